//! A text diagram of calls over time, one row for each client.

use std::collections::{BTreeMap, BTreeSet};

use crate::call::{Call, CallId, ClientId};
use crate::history::History;
use crate::model::{HistoryOf, Model};

/// Maximum number of characters of a label.
const MAX_LABEL: usize = 32;

/// A call in the diagram.
struct Bar {
    id: CallId,
    client: ClientId,
    label: String,
    /// Event number of the invocation.
    from: u32,
    /// Event number at which the bar ends: the completion or, if the outcome is unknown, the next
    /// invocation of the client.
    to: Option<u32>,
    unknown: bool,
}

/// Draws calls, given in the order of their invocations, and underlines one.
pub(crate) fn draw<M: Model>(
    model: &M,
    history: &HistoryOf<M>,
    calls: &[CallId],
    marked: CallId,
) -> String {
    let bars = bars(history, calls, |_, call| model.describe(&call.operation, call.result()));
    text(&bars, Some(marked))
}

/// Draws calls, each with its place in the given order.
pub(crate) fn draw_order<M: Model>(model: &M, history: &HistoryOf<M>, order: &[CallId]) -> String {
    let mut calls: Vec<(CallId, usize)> = order.iter().copied().zip(1..).collect();
    calls.sort_unstable();
    let (calls, numbers): (Vec<_>, Vec<_>) = calls.into_iter().unzip();
    let bars = bars(history, &calls, |place, call| {
        format!("{}. {}", numbers[place], model.describe(&call.operation, call.result()))
    });
    text(&bars, None)
}

/// Creates the bars of calls, given in the order of their invocations, with labels from `describe`.
fn bars<O, R>(
    history: &History<O, R>,
    calls: &[CallId],
    describe: impl Fn(usize, &Call<O, R>) -> String,
) -> Vec<Bar> {
    let bars = calls.iter().enumerate().map(|(place, &id)| {
        let call = history.call(id);
        let next = calls[place + 1..].iter().map(|&next| history.call(next));
        let next = next.filter(|next| next.client == call.client).map(|it| it.invoked.event);
        bar(id, call, describe(place, call), next.min())
    });
    bars.collect()
}

/// Draws the row of each client, and a line under the marked call.
fn text(bars: &[Bar], marked: Option<CallId>) -> String {
    let columns = columns(bars);
    let mut rows: BTreeMap<ClientId, String> = BTreeMap::new();
    let mut mark = None;
    for bar in bars {
        let row = rows.entry(bar.client).or_default();
        row.push_str(&" ".repeat(columns[&bar.from].saturating_sub(row.chars().count())));
        let from = row.chars().count();
        row.push_str(&draw_bar(bar, bar.to.map(|to| columns[&to] - columns[&bar.from])));
        if Some(bar.id) == marked {
            mark = Some((bar.client, " ".repeat(from) + &"^".repeat(row.chars().count() - from)));
        }
    }
    let widest = rows.keys().map(|client| client.to_string().len()).max().unwrap_or(0);
    let mut text = String::new();
    for (client, row) in rows {
        text.push_str(&format!("{:widest$}  {row}\n", client.to_string()));
        if let Some((_, line)) = mark.take_if(|(marked, _)| *marked == client) {
            text.push_str(&format!("{:widest$}  {line}\n", ""));
        }
    }
    text
}

fn bar<O, R>(id: CallId, call: &Call<O, R>, mut label: String, next: Option<u32>) -> Bar {
    if label.chars().count() > MAX_LABEL {
        label = label.chars().take(MAX_LABEL - 3).chain("...".chars()).collect();
    }
    let completed = call.completion().map(|(at, _)| at.event);
    Bar {
        id,
        client: call.client,
        label,
        from: call.invoked.event,
        to: completed.or(next),
        unknown: completed.is_none(),
    }
}

/// Minimum distance between the first and the last character of a bar.
fn min_width(bar: &Bar) -> usize {
    bar.label.chars().count() + if bar.unknown { 9 } else { 7 }
}

/// Assigns a column to each event, in their order and with enough distance for the bars.
fn columns(bars: &[Bar]) -> BTreeMap<u32, usize> {
    let ends = bars.iter().filter_map(|bar| bar.to);
    let events: BTreeSet<u32> = bars.iter().map(|bar| bar.from).chain(ends).collect();
    let mut columns: BTreeMap<u32, usize> = BTreeMap::new();
    let mut column = 0;
    for event in events {
        for bar in bars.iter().filter(|bar| bar.to == Some(event)) {
            column = column.max(columns[&bar.from] + min_width(bar));
        }
        columns.insert(event, column);
        column += 2;
    }
    columns
}

fn draw_bar(bar: &Bar, width: Option<usize>) -> String {
    let min_width = min_width(bar);
    let extra = width.map_or(0, |width| width - min_width);
    if bar.unknown {
        return format!("|-- {} {}", bar.label, ".".repeat(extra + 3));
    }
    format!("|-- {} {}|", bar.label, "-".repeat(extra + 2))
}
