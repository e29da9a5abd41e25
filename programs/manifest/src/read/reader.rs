//! Reads the texts and paths of one node, and fills in their placeholders.

use std::path::{Path, PathBuf};

use super::placeholders::Member;
use super::values::{Table, Value};
use crate::Error;
use crate::change::{Argument, Change};
use crate::error::excerpt;
use crate::images::Images;

/// Reads the keys of one node.
#[derive(Clone, Copy)]
pub(super) struct Reader<'r> {
    pub(super) place: Member<'r>,
    /// The folder of the manifest.
    pub(super) folder: &'r Path,
    /// The keys before the first table.
    pub(super) top: &'r Table<'r>,
    pub(super) images: Images<'r>,
}

impl Reader<'_> {
    pub(super) fn fill(self, text: &str, value: &Value) -> Result<String, Error> {
        let fill = if value.is_literal() { Member::keep } else { Member::fill };
        fill(self.place, text).map_err(|problem| value.error(problem))
    }

    pub(super) fn fill_varying(self, text: &str, value: &Value) -> Result<String, Error> {
        let fill = if value.is_literal() { Member::keep } else { Member::fill_varying };
        fill(self.place, text).map_err(|problem| value.error(problem))
    }

    pub(super) fn text(self, value: &Value) -> Result<String, Error> {
        self.fill(value.string()?, value)
    }

    pub(super) fn user(self, value: &Value) -> Result<String, Error> {
        let user = self.fill(&value.scalar()?, value)?;
        let is_name =
            |part: &str| !part.is_empty() && !part.starts_with('-') && !part.contains([':', ' ']);
        match user.splitn(2, ':').all(is_name) {
            true => Ok(user),
            false => {
                Err(value.error("this is no user; write one like \"root\", 999 or \"999:999\""))
            }
        }
    }

    /// A path of this computer, which must be of the given kind.
    pub(super) fn path(
        self,
        value: &Value,
        is: fn(&Path) -> bool,
        kind: &str,
    ) -> Result<PathBuf, Error> {
        let text = self.text(value)?;
        let path = self.folder.join(&text);
        match is(&path) {
            true => Ok(path),
            false => Err(value.error(format!(
                "there is no {kind} `{}`; write its path from the folder of the manifest",
                excerpt(&text, 200)
            ))),
        }
    }
}

pub(super) fn set<T: 'static, V: Argument>(
    value: V,
    method: fn(T, V) -> T,
) -> Result<Change<T>, Error> {
    Ok(Change::new(value, method))
}
