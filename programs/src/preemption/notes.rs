//! Puts the kernel's notes of threads into words, with the lines of the user's code.

use std::collections::BTreeSet;
use std::path::PathBuf;

use stormglass_host::internal::{Line, is_installed, own_frame};
use stormglass_kernel::calls::Sysno;
use stormglass_kernel::internal::preemption::PreemptionPoint;
use stormglass_kernel::internal::thread_notes::{Deed, Note, Stack};
use stormglass_kernel::{Kernel, Woken};
use stormglass_machine::{NodeId, Sites};
use stormglass_simulator::internal::{SourceLine, ThreadAction, ThreadNote};
use stormglass_symbols::internal::OWN_EXECUTABLE;

use super::names::{Account, in_project, kind_of};

/// A list with more faults of one node, or with more different preemptions, is not shrunk. Stacks would only slow its run down.
const MOST_FAULTS: usize = 256;
const MOST_PREEMPTIONS: usize = 10;

/// True if the list of a run has preemptions of a node, and so few that a summary can tell them.
pub(crate) fn has_few_preemptions(node: NodeId, sites: &Sites) -> bool {
    let names = || sites.listed(node).map(|(name, _)| name);
    let count = || BTreeSet::from_iter(names().filter(|it| kind_of(it).is_some())).len();
    names().nth(MOST_FAULTS).is_none() && (1..=MOST_PREEMPTIONS).contains(&count())
}

/// The preemptions of a node that have notes.
#[derive(Default)]
pub(crate) struct Stops {
    /// The kinds and the words of those whose notes the kernel still has.
    untaken: Vec<(ThreadAction, String)>,
    /// The places at instructions, each with its line.
    lines: Vec<(PreemptionPoint, SourceLine)>,
}

impl Stops {
    /// Notes a preemption with its name in a log, and adds the user's line to its account.
    pub(super) fn add(&mut self, kernel: &mut Kernel, account: &mut Account, site: String) {
        let (preemption, folder) = (account.preemption(), working_folder(kernel));
        let Some(stack) = kernel.note_preemption(preemption.thread) else { return };
        let of_python = Line::at(preemption.place).map(|Line { name, function }| SourceLine {
            function,
            position: Some((name.file, name.number)),
        });
        account.own_line = of_python.or_else(|| own_line(stack, &folder));
        self.lines.extend(account.own_line.clone().map(|line| (preemption.place, line)));
        let stops = ThreadAction::Stops { site, nth: preemption.nth, place: account.place() };
        self.untaken.push((stops, account.action()));
    }

    /// Takes all notes of the kernel.
    pub(crate) fn take_notes(&mut self, kernel: &mut Kernel) -> Vec<ThreadNote> {
        let (mut stops, folder) = (self.untaken.drain(..), working_folder(kernel));
        let describe = |Note { thread, name, deed, stack }: Note| {
            let line = own_line(&stack, &folder).or_else(|| {
                let Deed::Passes(place) = deed else { return None };
                Some(self.lines.iter().find(|(known, _)| *known == place)?.1.clone())
            });
            let (kind, words) = match (in_words(&deed), &line) {
                (None, _) => stops.next()?,
                (Some((kind, words)), Some(line)) => (kind, format!("{words} in {line}")),
                (Some(action), None) => action,
            };
            let start = own_code(stack.start.as_slice()).map(|line| line.function);
            Some(ThreadNote { thread, name, start, kind, words, line })
        };
        kernel.take_thread_notes().into_iter().filter_map(describe).collect()
    }
}

/// `None` for a preemption, which has its own account.
fn in_words(deed: &Deed) -> Option<(ThreadAction, String)> {
    let name = |call: &u64| Sysno::new(*call as usize).map_or("", |call| call.name());
    Some(match deed {
        Deed::Stops => return None,
        Deed::Continues => (ThreadAction::Turns, "continues".to_owned()),
        Deed::Ends => (ThreadAction::Turns, "ends".to_owned()),
        Deed::Passes(_) => (ThreadAction::Passes, "passes that place".to_owned()),
        Deed::Calls(call) => (ThreadAction::Calls, format!("calls {}", name(call))),
        Deed::Waits(call) => (ThreadAction::Calls, format!("waits in {}", name(call))),
        Deed::Wakes(call, Woken::Ready) => {
            (ThreadAction::Calls, format!("returns from {}", name(call)))
        }
        Deed::Wakes(call, Woken::TimedOut) => {
            (ThreadAction::Calls, format!("reaches the timeout of {}", name(call)))
        }
        Deed::EndsProcess => (ThreadAction::Calls, "ends the process".to_owned()),
        Deed::Omitted => (ThreadAction::Omitted, String::new()),
    })
}

fn working_folder(kernel: &Kernel) -> String {
    format!("{}/", String::from_utf8_lossy(&kernel.launch().working_folder).trim_end_matches('/'))
}

/// The innermost line of the user on a stack. The scripts of a node are named from its working folder.
fn own_line(stack: &Stack, folder: &str) -> Option<SourceLine> {
    let of_script = stack.lines.iter().find(|it| !is_installed(&it.file)).map(|caller| {
        let file = caller.file.strip_prefix(folder).unwrap_or(&caller.file).to_owned();
        let function = if caller.function.is_empty() { "a function" } else { &caller.function };
        SourceLine { function: function.to_owned(), position: Some((file, caller.line)) }
    });
    of_script.or_else(|| own_code(&stack.code))
}

fn own_code(code: &[(PathBuf, u64)]) -> Option<SourceLine> {
    let frame = own_frame(code, OWN_EXECUTABLE.as_ref())?;
    let position = frame.line.map(|(file, line)| (in_project(&file), line));
    Some(SourceLine { function: frame.function, position })
}
