//! Chooses the lines that a finding shows of two stacks.
//!
//! A transaction or a lock must span both statements. So the fix usually changes the function in which their stacks part.
//! That holds for a library as for the project, and needs no list of frameworks.

use std::collections::BTreeSet;

use crate::account::{Act, Exception, Frame};
use crate::finding::Label;

/// Most frames that a finding lists beside its labels.
const MOST_FRAMES: usize = 3;

/// A statement whose source line a finding shows, with its remark. An empty remark only helps to choose the other line.
pub(super) type Cited<'a> = (&'a Act, &'static str);

/// The source lines of a finding.
#[derive(Default)]
pub(super) struct Source<'a> {
    pub(super) labels: Vec<Label>,
    /// The project's own line above a culprit in a library.
    pub(super) caller: Option<Frame>,
    /// The frames of the culprit's package between its statement and its label, from the innermost one on.
    callees: Vec<&'a Frame>,
    /// The frames above that label, until they leave its package.
    callers: Vec<&'a Frame>,
    /// If a framework commits for the application: the innermost frame of each package on the stack of that commit.
    committers: Vec<&'a Frame>,
}

impl Frame {
    /// Its place, and its function without the path of a module of Go.
    pub(crate) fn in_words(&self) -> String {
        match self.function.rsplit('/').next().filter(|it| !it.is_empty()) {
            Some(function) => format!("{}:{} in {function}", self.file, self.line),
            None => format!("{}:{}", self.file, self.line),
        }
    }

    fn with_code(&self) -> String {
        let code = self.text.as_ref().map(|it| format!(": {}", it.trim()));
        self.in_words() + &code.unwrap_or_default()
    }

    fn place(&self) -> (&str, u32) {
        (&self.file, self.line)
    }

    pub(crate) fn is_in_function_of(&self, other: &Frame) -> bool {
        self.file == other.file && self.function == other.function
    }

    /// Its package, or its file in the project.
    fn unit(&self) -> &str {
        self.package.as_ref().unwrap_or(&self.file)
    }

    fn is_own(&self) -> bool {
        self.package.is_none()
    }

    fn is_standard(&self) -> bool {
        self.unit() == Frame::STANDARD_LIBRARY
    }
}

/// The library that sends a statement for its callers. An installed application may call SQLite itself, but then also has outer frames.
fn sender(act: &Act) -> Option<&str> {
    let package = act.stack.first()?.package.as_deref()?;
    let mut outer = act.stack.iter().skip_while(|it| it.unit() == package);
    let is_driver = act.server.is_some() || outer.all(|it| it.unit() != package);
    (is_driver && !act.is_of_plain_file()).then_some(package)
}

/// The frames that a read and a write share, although their callers differ. Those of the driver are innermost. The project may
/// have further layers above it, in which both statements part and meet again.
fn layers<'s>(read: &'s [Frame], write: &[Frame]) -> Vec<&'s Frame> {
    let pairs = read.iter().zip(write).take_while(|(one, other)| one.place() == other.place());
    let mut shared = Vec::from_iter(pairs.map(|(frame, _)| frame));
    loop {
        let is_outer = |frame: &&Frame| shared.iter().all(|it| it.unit() != frame.unit());
        let (read, write) =
            (Vec::from_iter(read.iter().filter(is_outer)), write.iter().filter(is_outer));
        let pairs = read.iter().zip(write).take_while(|(one, other)| one.place() == other.place());
        let layer = Vec::from_iter(pairs.map(|(frame, _)| *frame));
        let is_whole_stack = layer.len() == read.len();
        if layer.is_empty() || is_whole_stack || !layer.iter().all(|it| it.is_own()) {
            return shared;
        }
        shared.extend(layer);
    }
}

/// The frames outside of the standard library, the driver and its [layers].
fn without_driver<'s>(act: &'s Act, references: [Option<&Act>; 2]) -> Vec<&'s Frame> {
    let [read, write] = references.map(|it| it.map_or(&[][..], |it| &it.stack));
    let shared = layers(read, write);
    let is_in_layer = |frame: &Frame| shared.iter().any(|it| it.file == frame.file);
    // A layer may call a helper of another package for some statements.
    let has_other_server = references[0].is_none_or(|it| it.server != act.server);
    let first = act.stack.iter().position(|it| has_other_server || it.is_own() || is_in_layer(it));
    let stack = &act.stack[first.unwrap_or(0)..];
    let mut units = BTreeSet::from_iter(shared.iter().map(|it| it.unit()));
    units.insert(Frame::STANDARD_LIBRARY);
    if has_other_server {
        units.extend(sender(act));
    }
    // A small application has its helper for statements in the same file as its handlers.
    let is_helper =
        |frame: &Frame| frame.is_own() && !shared.iter().any(|it| it.is_in_function_of(frame));
    let others = Vec::from_iter(stack.iter().filter(|it| !units.contains(it.unit())));
    if others.iter().any(|it| it.is_own()) {
        return others;
    }
    // If only a pool of threads is left, the layers are in the package of an installed application.
    let is_usual = |frame: &&Frame| {
        [read, write].iter().all(|it| it.iter().any(|it| it.place() == frame.place()))
    };
    let is_installed = !others.is_empty() && others.iter().all(is_usual);
    // A framework's frames around the handler are usual, too.
    let is_of_application =
        |it: &&Frame| is_installed && !it.is_standard() && !is_in_layer(it) && !is_usual(it);
    stack
        .iter()
        .filter(|it| !units.contains(it.unit()) || is_helper(it) || is_of_application(it))
        .collect()
}

/// The frames of the outermost function in which two stacks differ.
fn parting<'s>(earlier: &[&'s Frame], later: &[&'s Frame]) -> Option<[&'s Frame; 2]> {
    let lacks =
        |stack: &[&Frame], frame: &Frame| stack.iter().all(|it| it.place() != frame.place());
    let (position, both) =
        later.iter().enumerate().rev().filter(|it| lacks(earlier, it.1)).find_map(
            |(nth, frame)| {
                let other =
                    earlier.iter().rfind(|it| it.is_in_function_of(frame) && lacks(later, it))?;
                Some((nth, [*other, *frame]))
            },
        )?;
    // A framework may call the project twice, or an installed application that has frames on both sides of it.
    let (inner, outer) = later.split_at(position);
    let surrounds = |it: &&Frame| {
        it.package != both[1].package && outer.iter().any(|outer| outer.package == it.package)
    };
    let is_framework = inner.iter().any(|it| it.is_own()) || inner.first().is_some_and(surrounds);
    (both[1].is_own() || !is_framework).then_some(both)
}

fn innermost<'s>(stack: &[&'s Frame]) -> Option<&'s Frame> {
    stack.iter().find(|it| it.is_own()).or(stack.first()).copied()
}

impl<'a> Source<'a> {
    /// The line of the last statement of a transaction, if a framework commits after the application's handler has returned.
    fn of_outer_commit(commit: &'a Act, [earlier, later]: &[Vec<&'a Frame>; 2]) -> Option<Self> {
        let has =
            |stack: &[&Frame], frame: &Frame| stack.iter().any(|it| it.place() == frame.place());
        if later.iter().any(|it| it.is_own() || !has(earlier, it)) {
            return None;
        }
        let frame = innermost(earlier).filter(|it| !has(later, it))?.clone();
        let remark = "the fault hits the commit of this transaction".to_owned();
        let mut units = BTreeSet::from([Frame::STANDARD_LIBRARY]);
        Some(Source {
            labels: vec![Label { frame, remark }],
            committers: commit.stack.iter().filter(|it| units.insert(it.unit())).collect(),
            ..Source::default()
        })
    }

    /// The lines of an earlier statement and of the culprit.
    pub(super) fn of(
        earlier: Option<Cited<'a>>,
        culprit: Cited<'a>,
        references: [Option<&Act>; 2],
    ) -> Self {
        let cited = [earlier, Some(culprit)];
        let mut stacks =
            cited.map(|it| it.map(|it| without_driver(it.0, references)).unwrap_or_default());
        let is_last_of_transaction = |(act, remark): Cited<'_>| {
            remark.is_empty() && act.server.is_some() && act.connection == culprit.0.connection
        };
        if culprit.0.is_commit()
            && earlier.is_some_and(is_last_of_transaction)
            && let Some(source) = Source::of_outer_commit(culprit.0, &stacks)
        {
            return source;
        }
        // A pool may send each statement from the same callback, whose stack does not reach the caller.
        let is_callback = |it: &[&Frame]| !it.iter().any(|it| it.is_own());
        if is_callback(&stacks[0]) && stacks[1].starts_with(&stacks[0]) {
            let shared = std::mem::take(&mut stacks[0]).len();
            stacks[1].drain(..shared);
        }
        let is_alone =
            earlier.is_none_or(|it| it.1.is_empty()) && stacks[1].iter().any(|it| it.is_own());
        let mut frames = match parting(&stacks[0], &stacks[1]).filter(|_| !is_alone) {
            Some(both) => both.map(Some),
            None => stacks.each_ref().map(|it| innermost(it)),
        };
        let is_one_line = frames[0].map(Frame::place) == frames[1].map(Frame::place);
        let has_both = frames[0].take_if(|_| is_one_line).is_some()
            && earlier.is_some_and(|it| !it.1.is_empty());
        let label = |(frame, cited): (Option<&Frame>, Option<Cited<'_>>)| {
            let remark = if has_both { "both statements come from here" } else { cited?.1 };
            Some(Label {
                frame: frame.filter(|_| !remark.is_empty())?.clone(),
                remark: remark.to_owned(),
            })
        };
        let caller = stacks[1]
            .iter()
            .find(|it| it.is_own())
            .filter(|_| frames[1].is_some_and(|it| !it.is_own()));
        // Without its sources, each folder of a program looks like a package.
        let is_in_package = |it: &&Frame| {
            frames[1].is_some_and(|own| own.package == it.package || own.text.is_none())
        };
        let is_inner = |it: &&Frame| frames[1].is_none_or(|own| !std::ptr::eq(own, *it));
        let outer =
            culprit.0.stack.iter().skip_while(is_inner).skip(1).filter(|it| !it.is_standard());
        Source {
            labels: frames.into_iter().zip(cited).filter_map(label).collect(),
            caller: caller.copied().cloned(),
            callees: stacks[1].iter().copied().take_while(is_inner).filter(is_in_package).collect(),
            callers: outer.take_while(is_in_package).collect(),
            committers: Vec::new(),
        }
    }

    /// Adds the lines of another service, which then has the culprit, unless it has no lines.
    pub(super) fn followed_by(self, other: Source<'a>) -> Source<'a> {
        if other.labels.is_empty() {
            return self;
        }
        Source { labels: [self.labels, other.labels].concat(), ..other }
    }

    /// The frames that the labels leave open, and an exception with its line.
    ///
    /// A label far above the write of a race may be a mere dispatch. One close to its statement may be a helper of many callers.
    pub(super) fn facts(
        &self,
        exception: Option<&Exception>,
        is_race: bool,
    ) -> Vec<(String, String)> {
        let culprit = self.labels.last().map(|it| &it.frame);
        let (heading, frames) = match self.labels.len() {
            _ if !self.committers.is_empty() => ("sent by", &self.committers[..]),
            _ if is_race && self.callees.len() > 1 => ("sent by", &self.callees[..]),
            2.. if !is_race => ("", &[][..]),
            _ => ("callers", &self.callers[..]),
        };
        let mut all =
            Vec::from_iter(frames.iter().take(MOST_FRAMES).map(|it| (heading, it.with_code())));
        if let Some(Exception { text, stack }) = exception {
            let is_in_package =
                |it: &&Frame| it.is_own() || culprit.is_some_and(|own| own.package == it.package);
            let frame =
                stack.iter().find(is_in_package).or(stack.iter().find(|it| !it.is_standard()));
            all.push(("exception", text.clone()));
            all.extend(frame.map(|it| ("exception", it.with_code())));
        }
        all.into_iter().map(|(heading, fact)| (heading.to_owned(), fact)).collect()
    }
}
