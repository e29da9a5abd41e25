//! A node of a rehearsal, and its state in the words of an error.

use stormglass_decoders::secrets::masked;

use crate::calendar::dates::invalid_certificates;
use crate::ends::missing_features;
use crate::output::{last_error, last_lines, without_colours};
use crate::startup::Progress;
use crate::{NoRequest, Program};

pub(super) type Actor = Program<NoRequest, ()>;

/// Number of lines of output in an error.
const LAST_LINES: usize = 30;

/// The last output of a node and the state of its threads, on further lines of an error.
pub(super) fn state_of(actor: &mut Actor) -> String {
    let indented = |line: &str| format!("\n    {line}");
    let output = masked(&without_colours(&actor.last_output()));
    let mut text =
        match last_lines(&output, LAST_LINES).into_iter().map(indented).collect::<String>() {
            nothing if nothing.is_empty() => "\nIt has printed nothing.".to_owned(),
            lines => format!("\nIts last output:{lines}"),
        };
    let error = last_error(&output).unwrap_or_default();
    if !text.contains(error) {
        text.insert_str(0, &format!("\nIts last error:\n    {:.300}", error.trim()));
    }
    if let Some(end) = &actor.restarts.last_end {
        text.insert_str(0, &format!("\nAfter start {}, it {end}.", actor.restarts.count));
    }
    if let Some(end) = actor.end.as_ref().filter(|_| actor.startup().progress() != Progress::Ready)
    {
        text.insert_str(0, &format!("\nIt {end}, and stays down."));
    }
    text += &actor.hidden_paths();
    text += &invalid_certificates(actor);
    let is_local = ["localhost", "127.0.0.1"].iter().any(|it| error.contains(it));
    if is_local && error.to_lowercase().contains("refused") {
        return text
            + "\nEach node has its own localhost. To reach another node, use the name of its group.";
    }
    text.extend(actor.running.as_mut().map(|running| missing_features(running.kernel())));
    if actor.is_alive() && !actor.kernel().live_threads().is_empty() {
        text += "\nIts threads:";
        text.extend(actor.kernel().describe_threads().iter().map(|line| indented(line)));
    }
    text
}
