//! The temporary folders of a test, as its nodes see them.
//!
//! Several processes run a test, and each draws other names for its folders. Their runs must be the same, so a node
//! has each folder under a stable name, to which the random one leads.

use std::ffi::OsString;
use std::os::unix::ffi::{OsStrExt as _, OsStringExt as _};
use std::sync::Arc;

use stormglass_kernel::files::Layout;

use crate::Executable;
use crate::executable::Temporary;
use crate::files::bytes;
use crate::groups::Describe;

impl Temporary {
    /// The folders that the calling thread has created so far, except for the one in which it works.
    pub(crate) fn of_test() -> Temporary {
        let working = std::env::current_dir().unwrap_or_default();
        let all = stormglass_symbols::internal::temporary_folders().into_iter();
        let named = all.filter(|real| !working.starts_with(real)).zip(0..).map(|(real, nth)| {
            let stable = real.with_file_name(format!("test-folder-{nth}"));
            (real, stable)
        });
        Temporary(named.collect())
    }

    pub(crate) fn mount(&self, layout: Layout) -> Layout {
        self.0.iter().fold(layout, |layout, (real, stable)| layout.mount_with_alias(stable, real))
    }

    /// Gives the folders to the programs that a function describes.
    pub(crate) fn give(self, describe: Describe) -> Describe {
        if self.0.is_empty() { describe } else { Arc::new(move |node| self.apply(describe(node))) }
    }

    /// Replaces the random paths in the texts of a program, which may write them to a file or a socket.
    fn apply(&self, mut program: Executable) -> Executable {
        // The test's computer searches for the executables.
        let variables = program.environment.iter_mut().filter(|(name, _)| *name != "PATH");
        let words = program.commands.iter_mut().flat_map(|command| command.iter_mut().skip(1));
        for text in variables.map(|(_, value)| value).chain(words).chain(&mut program.arguments) {
            *text = OsString::from_vec(self.replace(text.as_bytes()));
        }
        for content in program.files.values_mut().filter(|content| !content.contains(&0)) {
            *content = self.replace(content).into();
        }
        Executable { temporary: self.clone(), ..program }
    }

    fn replace(&self, mut text: &[u8]) -> Vec<u8> {
        let is_in_name = |byte: &u8| byte.is_ascii_alphanumeric() || b"._-".contains(byte);
        let mut replaced = Vec::with_capacity(text.len());
        while !text.is_empty() {
            let found = self.0.iter().find_map(|(real, stable)| {
                let rest = text.strip_prefix(bytes(real))?;
                (!rest.first().is_some_and(is_in_name)).then(|| (bytes(stable), rest))
            });
            let (part, rest) = found.unwrap_or(text.split_at(1));
            replaced.extend(part);
            text = rest;
        }
        replaced
    }
}
