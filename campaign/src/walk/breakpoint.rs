//! Breakpoints on a kind of message, a state or a property.

use std::collections::BTreeSet;
use std::fmt;

use stormglass_replay::{Step, Timeline};

/// The steps of a run, and the property that it violates.
type Run<'r> = (&'r Timeline, Option<&'r str>);

/// The steps that receive a kind of message, enter a state, or violate a property.
pub(super) struct Breakpoint {
    description: String,
    numbers: BTreeSet<usize>,
}

impl Breakpoint {
    /// Reads a description such as `state Leader`. Without a name, any name matches.
    pub(super) fn new(text: &str, run: Run<'_>, steps: &[Step<'_>]) -> Result<Self, String> {
        let (sort, wanted) = text.split_once(' ').unwrap_or((text, ""));
        let wanted = wanted.trim();
        let (mut numbers, mut names) = (BTreeSet::new(), BTreeSet::new());
        for step in steps {
            let Some(name) = name_at(sort, run, step.number)? else { continue };
            names.insert(name);
            if wanted.is_empty() || name.eq_ignore_ascii_case(wanted) {
                numbers.insert(step.number);
            }
        }
        if names.is_empty() {
            return Err(format!("no step of this run has a {sort}"));
        }
        if numbers.is_empty() {
            let names = Vec::from_iter(names).join(", ");
            return Err(format!("no step has the {sort} {wanted:?}; this run has {names}"));
        }
        Ok(Breakpoint { description: text.to_owned(), numbers })
    }

    pub(super) fn stops_at(&self, step: &Step<'_>) -> bool {
        self.numbers.contains(&step.number)
    }
}

/// The message, state or property of a step.
fn name_at<'r>(sort: &str, run: Run<'r>, number: usize) -> Result<Option<&'r str>, String> {
    let (timeline, property) = run;
    match sort {
        "message" => Ok(timeline.message_of(number)),
        "state" => Ok(timeline.state_entered(number)),
        "property" => Ok(property.filter(|_| timeline.violating_step() == Some(number))),
        _ => Err("write b message KIND, b state NAME or b property NAME".to_owned()),
    }
}

impl fmt::Display for Breakpoint {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(&self.description)
    }
}
