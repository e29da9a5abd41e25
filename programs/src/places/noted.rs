//! Shows the steps of an input to a [witness](stormglass_simulator::internal::Witness), with their contents and their stacks.

use stormglass_decoders::stacks::Caller;
use stormglass_kernel::internal::FileOperation;
use stormglass_kernel::{Action, Kernel, Packet};
use stormglass_machine::NodeId;
use stormglass_simulator::internal::steps::{Meaning, Operation};

use super::Places;
use super::kinds::verb;
use crate::running::Running;

/// A message that a node sends, or its change of a file.
#[derive(Default)]
pub struct NotedStep {
    /// Its position among the actions of its input.
    pub position: usize,
    /// Number of the input's later sends, writes and flushes. A crash that prevents more of them prevents it, too.
    pub later: usize,
    /// The receiver and the packet of a message.
    pub message: Option<(NodeId, Packet)>,
    /// The words of a change of a file are its verb and its path.
    pub operation: Operation,
    /// See [`Message::name`](stormglass_conversations::Message::name).
    pub name: Option<String>,
    /// See [`Message::calls`](stormglass_conversations::Message::calls).
    pub calls: Vec<u32>,
    /// Its work.
    pub meaning: Meaning,
    /// See [`Step::request`](stormglass_simulator::internal::steps::Step::request).
    pub request: Option<u32>,
    /// The stacks from which it may come, the likeliest first, if the witness has asked for them.
    pub stacks: Vec<Vec<Caller>>,
}

impl Places {
    /// The steps of an input before its write-back, each with the kernel's progress in place of its later actions.
    #[cold]
    pub(super) fn note_steps(&mut self, kernel: &Kernel) -> Vec<NotedStep> {
        let (actions, mut all) = (kernel.pending_actions(), Vec::new());
        let step_at = |position| NotedStep {
            position,
            later: kernel.progress_after(position),
            ..NotedStep::default()
        };
        kernel.visit_file_operations(&mut |position, operation, path| {
            if !matches!(operation, FileOperation::Sync) {
                let path = &self.databases.path(path.to_vec(), actions.get(position));
                let words = Some(format!("{} {}", verb(operation), String::from_utf8_lossy(path)));
                let key =
                    stormglass_machine::internal::hash_of((verb(operation), super::FileKind(path)));
                let meaning = self.databases.meaning(path, actions.get(position));
                let (operation, request) = (Operation { key, words }, self.tap.request());
                all.push(NotedStep { operation, meaning, request, ..step_at(position) });
            }
        });
        for (position, action) in actions.iter().enumerate() {
            if let Action::Send { to, packet } = action
                && let Some(heard) = self.tap.heard(packet)
            {
                all.push(NotedStep {
                    message: Some((*to, packet.clone())),
                    operation: heard.message.operation(),
                    name: heard.message.name(),
                    calls: heard.message.calls().to_vec(),
                    meaning: heard.message.meaning(),
                    request: heard.request,
                    ..step_at(position)
                });
            }
        }
        all.sort_by_key(|it| it.position);
        all
    }

    /// Completes these steps after the write-back, and leaves them for the witness.
    #[cold]
    pub(super) fn leave_steps(&self, mut steps: Vec<NotedStep>, running: &mut Running) {
        let mut stacks =
            if let Running::Executable(it) = running { it.take_callers() } else { [].into() };
        for step in &mut steps {
            step.later = running.kernel().actions_after(step.later);
            step.stacks = stacks.remove(&step.position).unwrap_or_default();
        }
        self.noted.set(Some(steps));
    }
}
