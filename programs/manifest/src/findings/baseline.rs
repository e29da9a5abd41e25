//! Adds findings to `accept` in the text of a manifest, and leaves the rest of that text as it is.

use stormglass_findings::Finding;
use stormglass_replay::shown;
use toml::de::{DeTable, DeValue};

use super::severity::{AND, has_signature, line_for};
use crate::read::without_accepted;
use crate::{Error, Manifest};

/// The text with further items at the beginning of the list.
fn with_items(text: &str, items: &str) -> Option<String> {
    let root = DeTable::parse(text).ok()?.into_inner();
    let Some(checks) = root.get("checks") else {
        return Some(format!("{}\n\n[checks]\naccept = [\n{items}]\n", text.trim_end()));
    };
    let insert =
        |at: usize, new: &str| Some(format!("{}{new}{}", text.get(..at)?, text.get(at..)?));
    let start = checks.span().start;
    match checks.get_ref().get("accept").map(|it| (it.get_ref(), it.span())) {
        Some((DeValue::Array(_), span)) => {
            let gap = if text.get(span.start + 1..)?.starts_with('\n') { "" } else { "\n    " };
            insert(span.start + 1, &format!("\n{}{gap}", items.trim_end()))
        }
        Some((_, span)) => Some(format!(
            "{}[\n{items}    {},\n]{}",
            text.get(..span.start)?,
            text.get(span.clone())?,
            text.get(span.end..)?
        )),
        None => match text.get(start..)?.chars().next()? {
            '[' => insert(
                text[start..].find('\n').map_or(text.len(), |it| start + it),
                &format!("\naccept = [\n{items}]"),
            ),
            '{' => insert(start + 1, &format!(" accept = [\n{items}],")),
            // The table has only dotted keys, or only tables of its own such as `[[checks.work]]`.
            _ if text[..start].trim_end().ends_with('[') => {
                Some(format!("{}\n\n[checks]\naccept = [\n{items}]\n", text.trim_end()))
            }
            _ => insert(start, &format!("checks.accept = [\n{items}]\n")),
        },
    }
}

/// The line for a finding, with those of its signatures that no `known` line has.
fn new_line(
    Finding { harm, signatures, synonyms, .. }: &Finding,
    known: &[String],
) -> Option<String> {
    let mut all = Vec::from_iter(signatures.iter().chain(synonyms));
    // A signature with one step also stands for those that have it among several.
    all.sort_by_key(|it| it.len());
    let mut new = Vec::new();
    for signature in all {
        if !known.iter().chain(&new).any(|line| has_signature(line, harm, signature)) {
            new.extend(line_for(harm, signature));
        }
    }
    new.sort();
    (!new.is_empty()).then(|| new.join(AND))
}

impl Manifest {
    /// True if a baseline may have a finding. A failure without any fault would hide all others.
    #[doc(hidden)]
    pub fn can_accept(finding: &Finding) -> bool {
        !finding.needs_no_fault
            && finding.signatures.iter().all(|it| line_for(&finding.harm, it).is_some())
    }

    /// The `text` of its file with these findings in `accept`. `None` if it has them all.
    ///
    /// # Errors
    ///
    /// If the list is not in that file, as with a Compose file. The error has the lines to add.
    #[doc(hidden)]
    pub fn with_accepted(
        &self,
        text: &str,
        findings: &[&Finding],
    ) -> Result<Option<String>, Error> {
        let (mut known, mut items) = (self.checks.automatic.accepted.clone(), String::new());
        for finding in findings {
            if let Some(line) = new_line(finding, &known) {
                let quoted = serde_json::Value::from(&*line);
                items += &format!("    # {}\n    {quoted},\n", shown(&finding.title));
                known.push(line);
            }
        }
        if items.is_empty() {
            return Ok(None);
        }
        let plain = text.replace("\r\n", "\n");
        let rest = without_accepted(&self.file, &plain);
        let new = with_items(&plain, &items)
            .filter(|it| rest.is_some() && without_accepted(&self.file, it) == rest);
        match new {
            Some(new) if plain == text => Ok(Some(new)),
            Some(new) => Ok(Some(new.replace('\n', "\r\n"))),
            None => Err(Error::new(
                &self.file,
                None,
                format!("cannot be edited; add these lines to `accept` of its `checks`:\n{items}"),
            )),
        }
    }
}
