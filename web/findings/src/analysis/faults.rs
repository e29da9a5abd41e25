//! The faults of a run in words.

use super::runs::Analysis;
use crate::account::{Act, Fault, FaultKind};

impl Analysis<'_> {
    pub(super) fn describe(&self, fault @ Fault { kind, node, act, .. }: &Fault) -> String {
        let act = act.map(|it| &self.run.acts[it]);
        let server = act.map_or("the user", |it| it.server.as_ref().unwrap_or(node));
        let (event, link) = match kind {
            _ if self.is_departure(fault) => ("the user leaves during a delay".to_owned(), "at"),
            FaultKind::Reset => (format!("the connection to {server} breaks"), "before"),
            FaultKind::LostAnswer => (format!("the connection to {server} breaks"), "just after"),
            FaultKind::Close => (format!("{server} closes the connection"), "just after"),
            FaultKind::Victim => (format!("{server} reports a deadlock"), "for"),
            FaultKind::Kill => (
                format!("{node} is killed"),
                if act.is_some_and(Act::has_succeeded) { "after" } else { "before" },
            ),
            FaultKind::PowerFailure => (format!("{node} loses its power"), "at"),
            FaultKind::Silence => (format!("{server} cannot be reached for a while"), "at"),
            FaultKind::Lag(replica) => return format!("{replica} lags behind {node}"),
            FaultKind::Delay => (format!("{node} is delayed"), "before"),
            FaultKind::LateAnswer => (format!("{node} answers late"), "to"),
            FaultKind::Other(words) if act.is_some_and(|it| it.is_outside) => return words.clone(),
            FaultKind::Other(words) => (words.clone(), "at"),
        };
        // The text of a change of a file begins with its verb.
        let link = match act.is_some_and(Act::is_of_plain_file) {
            true => format!("{} it", if link == "at" { "as" } else { link }),
            false => link.to_owned(),
        };
        act.map_or(event.clone(), |it| format!("{event} {link} {}", it.text))
    }

    /// The likely cause, and the number of the other faults that are more than delays.
    pub(super) fn faults(&self) -> Vec<String> {
        let Some(first) = self.fault else { return Vec::new() };
        let is_further = |it: &&Fault| {
            let is_part = matches!(
                it.kind,
                FaultKind::Delay | FaultKind::LateAnswer | FaultKind::Silence | FaultKind::Lag(_)
            );
            !is_part && !std::ptr::eq(*it, first)
        };
        let further = match Vec::from_iter(self.run.faults.iter().filter(is_further))[..] {
            [] => None,
            [second] => Some(self.describe(second)),
            ref all => Some(format!("and {} more", all.len())),
        };
        [self.describe(first)].into_iter().chain(further).collect()
    }
}
