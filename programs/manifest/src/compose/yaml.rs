//! Turns YAML into trees, with its anchors, merge keys, and the tags of Compose.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use granit_parser::{ErrorKind, Event, Parser, ScalarStyle, StrInput, Tag};

use super::edit::combined;
use super::scalars::typed;
use crate::Error;
use crate::tree::{Data, Entries, Merge, Origin, Syntax, Tree};

const DEEPEST: usize = 64;
const TOO_DEEP: &str = "values are nested more than 64 levels deep; flatten them";
const MOST_VALUES: usize = 200_000;
const MOST_BYTES: usize = 16 << 20;

/// Bounds the size of all files of a project, with the copies that aliases, `extends` and variables make.
#[derive(Default)]
pub(super) struct Budget {
    values: usize,
    bytes: usize,
}

impl Budget {
    /// Counts a value of so many bytes.
    pub(super) fn spend(&mut self, bytes: usize, at: &Origin) -> Result<(), Error> {
        (self.values, self.bytes) = (self.values + 1, self.bytes + bytes);
        match self.values <= MOST_VALUES && self.bytes <= MOST_BYTES {
            true => Ok(()),
            false => Err(at.error("the project grows beyond 200,000 values or 16 MiB; repeat less through aliases, `extends` and variables")),
        }
    }

    /// Counts a copy of a tree, which begins at this depth.
    pub(super) fn spend_copy(
        &mut self,
        tree: &Tree,
        depth: usize,
        at: &Origin,
    ) -> Result<(), Error> {
        self.spend(tree.scalar().map_or(0, str::len), at)?;
        match &tree.data {
            _ if depth > DEEPEST => Err(at.error(TOO_DEEP)),
            Data::List(items) => {
                items.iter().try_for_each(|item| self.spend_copy(item, depth + 1, at))
            }
            Data::Table(entries) => entries.iter().try_for_each(|(key, value)| {
                self.bytes += key.len();
                self.spend_copy(value, depth + 1, at)
            }),
            _ => Ok(()),
        }
    }
}

/// The documents of a file.
pub(super) fn parse(file: &Path, text: &str, budget: &mut Budget) -> Result<Vec<Tree>, Error> {
    let text = with_required_spaces(text);
    let mut reader =
        Reader { file, parser: Parser::new_from_str(&text), anchors: BTreeMap::new(), budget };
    reader.items(&Origin::of_file(file, Syntax::Compose), 0)
}

/// Adds the spaces that YAML requires and Compose does not: before a comment, and before a further line of a quoted
/// string. They change no value and no line number.
fn with_required_spaces(text: &str) -> Cow<'_, str> {
    let (mut text, mut parsed) = (Cow::from(text), 0);
    // The parser cannot continue after an error, so each repair begins anew.
    while parsed <= MOST_BYTES
        && let Some(error) = Parser::new_from_str(&text).find_map(Result::err)
        && let Some((at, _)) = text.char_indices().nth(error.marker().index())
    {
        let (at, spaces) = match (error.kind(), text[at..].find('#')) {
            (ErrorKind::InvalidQuotedScalarIndent, _) => (at, 32),
            (ErrorKind::CommentNotSeparated, Some(distance)) => (at + distance, 1),
            _ => break,
        };
        text.to_mut().insert_str(at, &" ".repeat(spaces));
        parsed += text.len();
    }
    text
}

struct Reader<'r> {
    file: &'r Path,
    parser: Parser<'r, StrInput<'r>>,
    anchors: BTreeMap<usize, Tree>,
    budget: &'r mut Budget,
}

impl<'r> Reader<'r> {
    /// The first event of the next value, and its line. `None` at the end of a collection.
    fn next(&mut self) -> Result<Option<(Event<'r>, usize)>, Error> {
        for next in &mut self.parser {
            let (event, span) = next.map_err(|error| {
                let problem = format!("{}; correct the YAML there", error.info());
                Error::new(self.file, Some(error.marker().line()), problem)
            })?;
            match event {
                Event::SequenceEnd { .. } | Event::MappingEnd { .. } | Event::StreamEnd { .. } => {
                    break;
                }
                event if event.is_node() => return Ok(Some((event, span.start.line()))),
                _ => {}
            }
        }
        Ok(None)
    }

    fn value(&mut self, event: &Event, origin: Origin, depth: usize) -> Result<Tree, Error> {
        self.budget.spend(event.scalar().map_or(0, |(text, _)| text.len()), &origin)?;
        let tag = event.tag().map(Tag::suffix);
        let data = match event {
            _ if depth > DEEPEST => return Err(origin.error(TOO_DEEP)),
            Event::Scalar { value, style: ScalarStyle::Plain { .. }, .. } if tag != Some("str") => {
                typed(value)
            }
            Event::Scalar { value, .. } => Data::Text(value.to_string()),
            Event::SequenceStart { .. } => Data::List(self.items(&origin, depth + 1)?),
            Event::MappingStart { .. } => Data::Table(self.entries(&origin, depth + 1)?),
            alias => {
                let anchored = alias.alias_id().and_then(|id| self.anchors.get(&id));
                let anchored = anchored.ok_or_else(|| {
                    origin.error("this alias lies inside its own anchor; remove it")
                })?;
                self.budget.spend_copy(anchored, depth, &origin)?;
                return Ok(Tree { origin, ..anchored.clone() });
            }
        };
        let merge = match tag {
            Some("reset") => Merge::Remove,
            Some("override") => Merge::Replace,
            _ => Merge::Extend,
        };
        let tree =
            Tree { data: if merge == Merge::Remove { Data::Null } else { data }, origin, merge };
        if let Some(id) = event.anchor_id() {
            self.budget.spend_copy(&tree, depth, &tree.origin)?;
            self.anchors.insert(id, tree.clone());
        }
        Ok(tree)
    }

    fn items(&mut self, origin: &Origin, depth: usize) -> Result<Vec<Tree>, Error> {
        let mut items = Vec::new();
        while let Some((event, line)) = self.next()? {
            items.push(self.value(&event, Origin { line, ..origin.clone() }, depth)?);
        }
        Ok(items)
    }

    fn entries(&mut self, origin: &Origin, depth: usize) -> Result<Entries, Error> {
        let (mut own, mut merged, mut keys) = (Entries::new(), Entries::new(), BTreeSet::new());
        while let Some((event, line)) = self.next()? {
            let key = self.value(&event, Origin { line, ..origin.clone() }, depth)?;
            let key =
                event.scalar().map_or_else(|| key.text(), |(written, _)| Ok(written))?.to_owned();
            let Some((event, _)) = self.next()? else { break };
            let value = self.value(&event, origin.below(&key, line), depth)?;
            self.budget.bytes += value.origin.key.len();
            if !keys.insert(key.clone()) {
                return Err(value.error("this key appears twice; remove one"));
            }
            if key != "<<" {
                own.push((key, value));
                continue;
            }
            for table in value.items() {
                merged.extend_from_slice(table.entries()?);
            }
        }
        Ok(combined(own.into_iter().chain(merged), |_, _| {}))
    }
}
