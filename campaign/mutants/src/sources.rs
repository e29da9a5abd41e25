//! The files of a library, and their copy with mutants.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::ops::Range;
use std::path::{Component, Path, PathBuf};

use crate::cargo::Span;
use crate::find::{find, is_test};
use crate::mutant::{Mutant, with_mutants};
use crate::{Result, in_file};

pub struct Sources {
    /// The folder of the package. The other paths are relative to it.
    folder: PathBuf,
    root: PathBuf,
    texts: BTreeMap<PathBuf, String>,
    /// The mutants that the compiler has not refused.
    pub mutants: Vec<Mutant>,
    /// The bytes of each mutant in the copy, by its number.
    written: Vec<Range<usize>>,
}

impl Sources {
    /// Reads the root of a library and all its modules.
    pub fn read(folder: &Path, root: &Path) -> Result<Sources> {
        let mut sources = Sources {
            folder: folder.to_owned(),
            root: root.to_owned(),
            texts: BTreeMap::new(),
            mutants: Vec::new(),
            written: Vec::new(),
        };
        sources.read_file(root, &root.with_file_name(""))?;
        sources.written = vec![0..0; sources.mutants.len()];
        Ok(sources)
    }

    /// Reads a file whose modules are in the folder `inner`. Skips a missing file: its module may be turned off.
    fn read_file(&mut self, file: &Path, inner: &Path) -> Result<()> {
        let path = self.folder.join(file);
        // The copy of any other file might be written outside of its folder.
        let is_inside = file.components().all(|part| matches!(part, Component::Normal(_)));
        if !is_inside || !path.is_file() || self.texts.contains_key(file) {
            return Ok(());
        }
        let text = fs::read_to_string(&path).map_err(in_file(&path))?;
        let text = text.trim_start_matches('\u{feff}');
        let syntax: syn::File = syn::parse_str(text).map_err(|error| {
            let line = error.span().start().line;
            format!("{}:{line}: {error}; the package must compile", path.display())
        })?;
        if is_test(&syntax.attrs) {
            return Ok(());
        }
        find(file, text, &syntax, &mut self.mutants);
        self.texts.insert(file.to_owned(), text.to_owned());
        self.read_modules(&syntax.items, &file.with_file_name(""), inner)
    }

    /// Reads the modules among these items. `#[path]` is relative to `base`.
    fn read_modules(&mut self, items: &[syn::Item], base: &Path, inner: &Path) -> Result<()> {
        for item in items {
            let syn::Item::Mod(module) = item else { continue };
            let named = module.attrs.iter().find_map(path_of).map(|path| base.join(path));
            let folder = inner.join(module.ident.to_string().trim_start_matches("r#"));
            match (&module.content, named) {
                _ if is_test(&module.attrs) => {}
                (Some((_, items)), named) => {
                    let folder = named.unwrap_or(folder);
                    self.read_modules(items, &folder, &folder)?;
                }
                (None, Some(file)) => self.read_file(&file, &file.with_file_name(""))?,
                (None, None) => {
                    self.read_file(&folder.with_extension("rs"), &folder)?;
                    self.read_file(&folder.join("mod.rs"), &folder)?;
                }
            }
        }
        Ok(())
    }

    /// Writes the files with their mutants into a copy of the package.
    pub fn write(&mut self, copy: &Path) -> Result<()> {
        for (file, source) in &self.texts {
            let mutants = Vec::from_iter(self.mutants.iter().filter(|one| one.file == *file));
            let (mut text, ranges) = with_mutants(source, &mutants);
            for (mutant, range) in mutants.iter().zip(ranges) {
                self.written[mutant.id] = range;
            }
            if *file == self.root {
                text +=
                    &include_str!("switch.rs").replace("COUNT", &self.written.len().to_string());
            }
            let path = copy.join(file);
            let written = fs::create_dir_all(path.with_file_name("")).and(fs::write(&path, text));
            written.map_err(in_file(&path))?;
        }
        Ok(())
    }

    /// Removes the mutants that have probably caused these compiler errors. Returns false if there are none.
    pub fn remove_invalid(&mut self, copy: &Path, errors: &[Vec<Span>]) -> bool {
        let invalid: BTreeSet<_> =
            errors.iter().flat_map(|spans| self.suspects(copy, spans)).collect();
        self.mutants.retain(|mutant| !invalid.contains(&mutant.id));
        !invalid.is_empty()
    }

    /// The innermost mutant at an error, or else all mutants of its function.
    fn suspects(&self, copy: &Path, spans: &[Span]) -> Vec<usize> {
        let in_function = || {
            let pairs =
                spans.iter().flat_map(|span| self.mutants.iter().map(move |one| (span, one)));
            pairs.filter(|(span, mutant)| {
                mutant.function_lines.contains(&span.line_start)
                    && span.file_name == copy.join(&mutant.file)
            })
        };
        let around = in_function().filter(|(span, mutant)| {
            let written = &self.written[mutant.id];
            written.start <= span.byte_start && span.byte_end <= written.end
        });
        match around.min_by_key(|(span, mutant)| (!span.is_primary, self.written[mutant.id].len()))
        {
            Some((_, innermost)) => vec![innermost.id],
            None => in_function().map(|(_, mutant)| mutant.id).collect(),
        }
    }
}

/// The value of `#[path = "…"]`.
fn path_of(attribute: &syn::Attribute) -> Option<String> {
    let pair =
        attribute.meta.require_name_value().ok().filter(|pair| pair.path.is_ident("path"))?;
    match &pair.value {
        syn::Expr::Lit(syn::ExprLit { lit: syn::Lit::Str(path), .. }) => Some(path.value()),
        _ => None,
    }
}
