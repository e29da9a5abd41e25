//! Infers the dependencies between committed transactions.
//!
//! An edge may skip writes whose order is unknown. It then stands for a path of Adya's graph that
//! has no more anti-dependencies than the edge. A level that forbids a cycle with the edge also
//! forbids the one with the path, so the verdict stays sound.

use super::anomaly::{Evidence, Findings};
use super::graph::{Builder, Dependency, Graph};
use super::index::{Index, NONE};
use super::reads::Observed;
use super::{Level, Phenomenon};

pub(super) fn infer(index: &Index, observed: &Observed, findings: &mut Findings) -> Graph {
    let level = findings.level;
    let real_time = level == Level::StrictSerializable;
    // These two are cycles with an anti-dependency already, and clearer witnesses than others.
    let anti_dependencies = level.forbids(Phenomenon::GSingle)
        && !findings.has(Phenomenon::LostUpdate)
        && !findings.has(Phenomenon::NonRepeatableRead);
    let mut inference = Inference {
        index,
        committed: &observed.committed,
        graph: Builder::new(index.transactions.len(), real_time),
        next: vec![NONE; index.writes.len()],
        is_ordered: vec![false; index.writes.len()],
        anti_dependencies,
    };
    let reads = ByKey::new(index, observed.reads.iter().map(|&read| (index.read(read).key, read)));
    let writes = (0..).zip(&index.writes);
    let writes = writes.filter(|(_, write)| observed.committed[write.transaction as usize]);
    let writes = ByKey::new(index, writes.map(|(number, write)| (write.key, number)));
    for key in 0..index.keys.len() as u32 {
        let (reads, writes) = (reads.of(key), writes.of(key));
        if !index.is_register(key) {
            inference.list(reads, writes, findings);
        } else if level.forbids(Phenomenon::G1c) {
            inference.register(reads, writes);
            if real_time && anti_dependencies {
                inference.register_in_real_time(reads, writes);
            }
        }
    }
    if real_time {
        inference.real_time();
    }
    inference.graph.build()
}

/// Numbers of reads or writes, grouped by key.
struct ByKey {
    starts: Vec<usize>,
    items: Vec<u32>,
}

impl ByKey {
    fn new(index: &Index, items: impl Iterator<Item = (u32, u32)> + Clone) -> ByKey {
        let (starts, items) = super::graph::group(index.keys.len(), items, NONE);
        ByKey { starts, items }
    }

    fn of(&self, key: u32) -> &[u32] {
        &self.items[self.starts[key as usize]..self.starts[key as usize + 1]]
    }
}

struct Inference<'a> {
    index: &'a Index,
    committed: &'a [bool],
    graph: Builder,
    /// For a write of a register, a write that is known to follow it.
    next: Vec<u32>,
    /// For an append, true if the longest read of its list has it.
    is_ordered: Vec<bool>,
    anti_dependencies: bool,
}

/// The time in which a register is known to have had a value.
#[derive(Clone, Copy)]
struct Span {
    write: u32,
    /// Of the transactions that wrote or read the value, the first to complete.
    first: u32,
    /// Of the same transactions, the last to begin.
    last: u32,
}

impl Inference<'_> {
    /// The longest read of a list shows the order of its appends. All other appends follow these.
    fn list(&mut self, reads: &[u32], writes: &[u32], findings: &mut Findings) {
        let index = self.index;
        let longest = reads.iter().copied().max_by_key(|&read| index.result(read).len());
        let Some(longest) = longest else { return };
        let order = index.result(longest);
        let mut last = NONE;
        for &write in order.iter().filter(|&&write| self.committed[index.writer(write) as usize]) {
            self.is_ordered[write as usize] = true;
            self.overwrite(std::mem::replace(&mut last, write), write);
        }
        if !findings.level.forbids(Phenomenon::IncompatibleOrder) {
            return;
        }
        for &read in reads {
            if let Some(position) = order.iter().zip(index.result(read)).position(|(a, b)| a != b) {
                let reads = [read.min(longest), read.max(longest)];
                findings.add(Evidence::Incompatible { reads, position });
                return;
            }
        }
        let unread = writes.iter().copied().filter(|&write| !self.is_ordered[write as usize]);
        let unread: Vec<u32> = unread.collect();
        unread.iter().for_each(|&write| self.overwrite(last, write));
        let mut latest = Vec::new();
        // A read after an own append adds nothing to the order of the appends.
        for &read in reads.iter().filter(|&&read| index.read(read).own == NONE) {
            self.read(read);
            match order.get(index.result(read).len()) {
                Some(&write) => self.miss(read, write),
                None => latest.push(read),
            }
        }
        self.miss_all(&latest, &unread);
    }

    /// All values of a register follow its empty state, and the value that their writer has read.
    fn register(&mut self, reads: &[u32], writes: &[u32]) {
        let index = self.index;
        let reads = reads.iter().copied().filter(|&read| index.read(read).own == NONE);
        let writes: Vec<u32> = writes.iter().copied().filter(|&w| index.write(w).is_last).collect();
        for read in reads.clone().filter(|&read| index.read(read).updates) {
            if let [value] = *index.result(read) {
                let reader = index.read(read).transaction;
                let own = writes.partition_point(|&write| index.writer(write) < reader);
                self.next[value as usize] = writes[own];
            }
        }
        let mut empty = Vec::new();
        for read in reads {
            self.read(read);
            match *index.result(read) {
                [value] => self.miss(read, self.next[value as usize]),
                _ => empty.push(read),
            }
        }
        self.miss_all(&empty, &writes);
    }

    /// If a transaction with one value of a register completes before one with another value
    /// begins, the second value is the later one. Of all such values, an edge to the first that is
    /// known to exist is enough to find each stale read.
    fn register_in_real_time(&mut self, reads: &[u32], writes: &[u32]) {
        let index = self.index;
        let completed = |transaction| index.transaction(transaction).completed;
        let invoked = |transaction| index.transaction(transaction).invoked;
        let span = |&write: &u32| {
            let writer = index.writer(write);
            index.write(write).is_last.then_some(Span { write, first: writer, last: writer })
        };
        let mut spans: Vec<Span> = writes.iter().filter_map(span).collect();
        let mut readers = Vec::new();
        for &read in reads.iter().filter(|&&read| index.read(read).own == NONE) {
            let [value] = *index.result(read) else { continue };
            let position = spans.partition_point(|span| span.write < value);
            let (span, reader) = (&mut spans[position], index.read(read).transaction);
            span.first = std::cmp::min_by_key(span.first, reader, |&it| completed(it));
            span.last = span.last.max(reader);
            readers.push((read, position));
        }
        let mut sorted = spans.clone();
        sorted.sort_by_key(|span| span.last);
        // The two earliest of each suffix, because one may be the value that was read.
        let mut earliest: Vec<[Option<Span>; 2]> = vec![[None; 2]; sorted.len() + 1];
        for (position, &span) in sorted.iter().enumerate().rev() {
            let mut three = [earliest[position + 1][0], earliest[position + 1][1], Some(span)];
            three.sort_by_key(|span| (span.is_none(), span.map(|span| completed(span.first))));
            earliest[position] = [three[0], three[1]];
        }
        for (read, position) in readers {
            let old = spans[position];
            let suffix = sorted.partition_point(|span| invoked(span.last) < completed(old.first));
            let new = earliest[suffix].into_iter().flatten().find(|new| new.write != old.write);
            // If the writers have the opposite order, the read of the other value is the stale one.
            let is_plausible =
                |new: &Span| invoked(index.writer(old.write)) < completed(index.writer(new.write));
            if let Some(Span { write, last, .. }) = new.filter(is_plausible) {
                let late = self.graph.late_miss(read, write, [old.first, last]);
                self.graph.add(index.read(read).transaction, index.writer(write), late);
            }
        }
    }

    fn real_time(&mut self) {
        let transactions = &self.index.transactions;
        for (number, transaction) in (0..).zip(transactions) {
            let next = transactions.partition_point(|next| next.invoked < transaction.completed);
            self.graph.precede_all_from(number, next as u32);
        }
    }

    fn overwrite(&mut self, earlier: u32, later: u32) {
        if earlier != NONE {
            let (from, to) = (self.index.writer(earlier), self.index.writer(later));
            self.graph.add(from, to, Dependency::Overwrite { earlier, later });
        }
    }

    fn read(&mut self, read: u32) {
        if let Some(&write) = self.index.result(read).last() {
            let (from, to) = (self.index.writer(write), self.index.read(read).transaction);
            self.graph.add(from, to, Dependency::Read { read, write });
        }
    }

    fn miss(&mut self, read: u32, write: u32) {
        if self.anti_dependencies && write != NONE {
            let (from, to) = (self.index.read(read).transaction, self.index.writer(write));
            self.graph.add(from, to, Dependency::Miss { read, write });
        }
    }

    /// Each of the reads has missed each of the writes.
    fn miss_all(&mut self, reads: &[u32], writes: &[u32]) {
        if !self.anti_dependencies || reads.is_empty() || writes.is_empty() {
            return;
        }
        let index = self.index;
        let hub = self.graph.hub(writes.iter().map(|&write| (index.writer(write), write)));
        let mut previous = NONE;
        for &read in reads {
            let reader = index.read(read).transaction;
            if std::mem::replace(&mut previous, reader) == reader {
                continue;
            }
            match index.read(read).updates {
                // The hub would lead back to the reader. A second such reader is a lost update.
                true => writes.iter().for_each(|&write| self.miss(read, write)),
                false => self.graph.add(reader, hub, Dependency::Miss { read, write: NONE }),
            }
        }
    }
}
