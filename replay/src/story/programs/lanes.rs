//! Shows the first preempted thread of a run beside the threads that run meanwhile.

use std::collections::BTreeSet;

use stormglass_machine::NodeId;
use stormglass_simulator::internal::ThreadAction;

use crate::text::escape::shown;
use crate::text::plural::counted;
use crate::trace::entries::{NotedThread, Trace};

/// So many equal preemptions are told once.
pub(crate) const MANY: usize = 3;
/// Most rows at the beginning and at the end.
const MOST_ROWS: [usize; 2] = [8, 4];
/// The least width of the left lane.
const WIDTH: usize = 24;

/// A thread by its node and its id.
type Id = (NodeId, i32);

/// The thread and its action. `None` stands for actions that are left out.
type Row = Option<(Id, String)>;

fn id(noted: &NotedThread) -> Id {
    (noted.node, noted.note.thread)
}

/// The node and the name of a preemption.
fn site(noted: &NotedThread) -> Option<(NodeId, &str)> {
    let ThreadAction::Stops { site, .. } = &noted.note.kind else { return None };
    Some((noted.node, site))
}

/// The heads of two lanes, and their rows. A long action of the left lane runs on into the right one.
pub(super) fn side_by_side(trace: &Trace) -> Vec<String> {
    let rows = rows(&trace.threads);
    let Some(first) = trace.threads.iter().find(|it| site(it).is_some()).map(id) else {
        return Vec::new();
    };
    let others =
        BTreeSet::from_iter(rows.iter().flatten().map(|it| it.0).filter(|it| *it != first));
    let head = title(trace, first);
    let width = head.chars().count().max(WIDTH);
    let line = |left: &str, right: &str| format!("{left:width$} │ {right}").trim_end().to_owned();
    let other = match Vec::from_iter(&others)[..] {
        [] => return [head].into_iter().chain(rows.into_iter().map(alone)).collect(),
        [only] => title(trace, *only),
        _ => "other threads".to_owned(),
    };
    let describe = |row: &Row| match row {
        None => line("", "…"),
        Some((id, words)) if *id == first && words.chars().count() > width => words.clone(),
        Some((id, words)) if *id == first => line(words, ""),
        Some((_, words)) if others.len() == 1 => line("", words),
        Some((id, words)) => line("", &format!("{} {words}", title(trace, *id))),
    };
    [line(&head, &other)].into_iter().chain(rows.iter().map(describe)).collect()
}

fn alone(row: Row) -> String {
    row.map_or_else(|| "…".to_owned(), |(_, words)| words)
}

/// A thread with its start function, or else its name. It has its node if the threads of several are told.
fn title(trace: &Trace, (node, thread): Id) -> String {
    let notes = || trace.threads.iter().filter(|it| id(it) == (node, thread)).map(|it| &it.note);
    let name = notes().find_map(|it| it.start.as_ref()).or(notes().next_back().map(|it| &it.name));
    let mut title = format!("thread {thread}");
    title.extend(name.filter(|it| !it.is_empty()).map(|name| format!(" ({name})")));
    if trace.threads.iter().any(|it| it.node != node) {
        title += &format!(" of {}", trace.names.node(node));
    }
    shown(&title)
}

fn rows(all: &[NotedThread]) -> Vec<Row> {
    // Without a line of the user, a call belongs to a runtime. But a stripped program has no lines at all.
    let has_lines = all.iter().any(|it| it.note.line.is_some());
    let (mut rows, mut told, mut folded) = (Vec::new(), BTreeSet::new(), BTreeSet::new());
    let mut last_call = None;
    for (nth, noted @ NotedThread { note, .. }) in (1..).zip(all) {
        let call = note.line.as_ref().filter(|_| note.kind == ThreadAction::Calls);
        let call = call.map(|line| (id(noted), line));
        let mut words = shown(&note.words);
        match (&note.kind, site(noted)) {
            (_, Some(place)) => {
                let equal = Vec::from_iter(all.iter().filter(|it| site(it) == Some(place)).map(id));
                if equal.len() >= MANY && !told.insert(place) {
                    continue;
                } else if equal.len() >= MANY {
                    let threads = BTreeSet::from_iter(equal.iter().copied());
                    words +=
                        &format!(" ({} times, {})", equal.len(), counted(threads.len(), "thread"));
                    folded.extend(threads.into_iter().filter(|it| *it != id(noted)));
                }
            }
            (ThreadAction::Calls, _) if has_lines && note.line.is_none() => continue,
            // The first call stands for its line. The last action of all may be the failure.
            (ThreadAction::Calls, _) if call.is_some() && call == last_call && nth < all.len() => {
                continue;
            }
            (ThreadAction::Turns, _) if folded.contains(&id(noted)) => continue,
            _ => {}
        }
        last_call = call;
        rows.push((note.kind != ThreadAction::Omitted).then(|| (id(noted), words)));
    }
    rows.dedup();
    let [first, last] = MOST_ROWS;
    if rows.len() > first + last + 1 {
        rows.splice(first..rows.len() - last, [None]);
        rows.dedup();
    }
    rows
}
