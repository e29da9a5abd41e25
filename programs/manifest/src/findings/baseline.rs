//! Adds findings to `accept` in the text of a manifest, and leaves the rest of that text as it is.

use stormglass_findings::Finding;
use stormglass_replay::shown;
use toml::de::{DeTable, DeValue};

use super::severity::line_for;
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
            let mut comment = Some(format!("    # {}\n", shown(&finding.title)));
            for line in finding.signatures.iter().filter_map(|it| line_for(&finding.harm, it)) {
                if !known.contains(&line) {
                    items.extend(comment.take());
                    items += &format!("    {},\n", serde_json::Value::from(&*line));
                    known.push(line);
                }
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
