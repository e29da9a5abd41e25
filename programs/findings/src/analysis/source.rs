//! Chooses the lines that a finding shows of two stacks.
//!
//! A transaction or a lock must span both statements. So the fix usually changes the function in which their stacks part.
//! That holds for a library as for the project, and needs no list of frameworks.

use std::collections::BTreeSet;

use super::Cited;
use crate::account::{Act, Frame};
use crate::finding::Label;

impl Frame {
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
}

/// The frames outside of the driver, whose innermost frames a read and a write share.
fn without_driver<'s>(stack: &'s [Frame], [read, write]: [&[Frame]; 2]) -> Vec<&'s Frame> {
    let shared = read.iter().zip(write).take_while(|(one, other)| one.place() == other.place());
    let shared = Vec::from_iter(shared.map(|it| it.0));
    let units = BTreeSet::from_iter(shared.iter().map(|it| it.unit()));
    // A small application has its helper for statements in the same file as its handlers.
    let is_helper =
        |frame: &Frame| frame.is_own() && !shared.iter().any(|it| it.is_in_function_of(frame));
    let others = Vec::from_iter(stack.iter().filter(|it| !units.contains(it.unit())));
    match others.iter().any(|it| it.is_own()) {
        true => others,
        false => stack.iter().filter(|it| !units.contains(it.unit()) || is_helper(it)).collect(),
    }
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
    // A framework may call the project twice.
    (both[1].is_own() || !later[..position].iter().any(|it| it.is_own())).then_some(both)
}

fn innermost<'s>(stack: &[&'s Frame]) -> Option<&'s Frame> {
    stack.iter().find(|it| it.is_own()).or(stack.first()).copied()
}

/// The labels of an earlier statement and of the culprit, and the project's own line above a culprit in a library.
pub(super) fn labels<'a>(
    earlier: Option<Cited<'a>>,
    culprit: Cited<'a>,
    references: [Option<&Act>; 2],
) -> (Vec<Label>, Option<Frame>) {
    let references = references.map(|it| it.map_or(&[][..], |it| &it.stack));
    let cited = [earlier, Some(culprit)];
    let mut stacks =
        cited.map(|it| it.map(|it| without_driver(&it.0.stack, references)).unwrap_or_default());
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
    let has_both =
        frames[0].take_if(|_| is_one_line).is_some() && earlier.is_some_and(|it| !it.1.is_empty());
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
    (frames.into_iter().zip(cited).filter_map(label).collect(), caller.copied().cloned())
}
