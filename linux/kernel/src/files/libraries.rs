//! Lets the dynamic loader find the libraries that it would find on the computer.
//!
//! Only the loader knows where it searches: `RUNPATH`, `RPATH`, `LD_LIBRARY_PATH`, `ld.so.cache` and the argument of `dlopen`
//! all decide that. So no library is looked for in advance. Instead, a lookup of the loader continues on the computer
//! at the place where its path leaves the files of the node.

use std::fs::File;
use std::io::Read as _;
use std::path::{Path, PathBuf};

use super::installed::is_program_link;
use super::lower::{Body, Handle, is_inside, join, split};
use super::open::Opening;
use super::path::{LINKS_MAX, next_part};
use super::real::{self, RealDisk};
use super::state::Libraries;
use super::times::MOUNTED;
use super::{Files, Image, PathAt, S_IFDIR};
use crate::descriptors::Object;
use crate::{Errno, Kernel, Result};

/// A path that leaves the files of a node.
struct Exit {
    /// Its absolute form in the node, which is the same in each checkout.
    name: Vec<u8>,
    real: PathBuf,
    /// It leaves a mount by `..`, and so also leads to an unrelated place of the node.
    is_above_mount: bool,
}

impl Files {
    /// Follows a path until it reaches a name that no mount has, or leaves a mount by `..`.
    fn exit_of(&self, disk: &RealDisk, path: PathAt<'_>) -> Option<Exit> {
        let (mut folder, mut text, mut links) =
            (self.start(path).ok()?, path.path.to_vec(), 0..LINKS_MAX);
        loop {
            let part = Some(next_part(&text, 0)).filter(|part| !part.is_empty())?;
            let (name, rest) = (&text[part.clone()], str::from_utf8(&text[part.start..]).ok()?);
            let here = self.path_of(&folder).ok()?;
            let exit = |real: &Path, is_above_mount| Exit {
                name: join(&here, rest.as_bytes()),
                real: real.join(rest),
                is_above_mount,
            };
            let mount = || disk.mounts.iter().rfind(|it| it.is_writable && *it.at == *here);
            if let Some(mount) = (name == b"..").then(mount).flatten() {
                return Some(exit(&mount.real, true));
            }
            let Some(file) = self.look_up(&folder, name, None).ok()? else {
                let missing = join(&here, name);
                let is_mounted = disk.mounts.iter().any(|it| is_inside(&missing, &it.at));
                let real = Path::new(str::from_utf8(&here).ok()?);
                return (!is_mounted && !self.is_covered(&missing)).then(|| exit(real, false));
            };
            text.drain(..part.end);
            let Some(target) = self.link_text(&file) else {
                folder = file;
                continue;
            };
            links.next()?;
            if target.starts_with(b"/") {
                folder = self.root();
            }
            text.splice(..0, target.iter().copied());
        }
    }
}

impl Kernel {
    /// The result of a lookup that only reads, if the computer decides it. `is_loader` is true for a lookup of the dynamic loader.
    #[inline]
    pub(crate) fn find_library(
        &mut self,
        path: PathAt<'_>,
        is_loader: bool,
    ) -> Option<Result<Handle>> {
        (is_loader || has_name_of_library(path.path))
            .then(|| self.find_on_computer(path, is_loader))?
    }

    fn find_on_computer(&mut self, path: PathAt<'_>, is_loader: bool) -> Option<Result<Handle>> {
        let disk = self.files.real.clone()?;
        let has_root = disk.mounts.iter().any(|mount| *mount.at == *b"/");
        if has_root || self.files.process.root.is_some() {
            return None;
        }
        let Exit { name, real, is_above_mount } = self.files.exit_of(&disk, path)?;
        // `/project/../lib` may mean the node's own or mounted files, but not those of the system.
        self.files.is_probing = true;
        let in_node = self.find_file(path, true).ok();
        self.files.is_probing = false;
        if in_node.as_ref().is_some_and(|file| !is_above_mount || is_of_node(file)) {
            return None;
        }
        let real = disk.unmounted.resolve(real);
        if is_loader && disk.installed.is_some() {
            return Some(real.ok_or(Errno::ENOENT).and_then(|it| self.show(&disk, &name, it)));
        }
        let real = real?;
        if let Some(found) = self.libraries.found.get(&real) {
            return Some(Ok(found.clone()));
        }
        let is_other =
            |file: Handle| !matches!(file.body(), Some(Body::RealFile(it)) if *it == real);
        if in_node.is_none_or(is_other) && is_elf(&real) {
            self.libraries.missed.insert(real);
        }
        None
    }

    /// The file of the node for a real one. It gets the `name`, unless the node has it already.
    fn show(&mut self, disk: &RealDisk, name: &[u8], real: PathBuf) -> Result<Handle> {
        if let Some(found) = self.file_for(&real) {
            return Ok(found);
        }
        if disk.path_in_node(&real).is_some() {
            // The node has removed it.
            return Err(Errno::ENOENT);
        }
        let mut lower = real::describe(name, real.clone(), false).ok_or(Errno::ENOENT)?;
        // It may belong to a checkout, whose times differ.
        let stat = &mut lower.stat;
        (stat.attributes.accessed, stat.attributes.modified) = (MOUNTED, MOUNTED);
        (stat.changed, stat.created) = (MOUNTED, MOUNTED);
        let file = Handle::from(lower);
        if let Some(Body::RealFile(_)) = file.body() {
            self.libraries.found.insert(real, file.clone());
        }
        Ok(file)
    }

    /// The file of the node that shows a real one, whose path has no symbolic links.
    pub(super) fn file_for(&self, real: &Path) -> Option<Handle> {
        self.libraries.found.get(real).cloned().or_else(|| {
            let path = self.files.real.as_ref()?.path_in_node(real)?;
            self.files.at_path(&path, None).ok()
        })
    }

    /// Opens a result of [`find_library`](Kernel::find_library).
    pub(crate) fn open_library(&mut self, file: Handle, flags: i32) -> Result<i32> {
        self.descriptors.table.free(0)?;
        let file = self.files(|files| files.finish_opening(Opening::Existing(file), flags, 0))?;
        self.open(Object::File(file))
    }

    /// Like [`open_executable`](Kernel::open_executable), for the dynamic loader that an executable names.
    #[doc(hidden)]
    pub fn open_loader(&mut self, path: &[u8]) -> Result<Image> {
        match self.find_library(path.into(), true) {
            Some(file) => self.image_of(&file?, path),
            None => self.open_executable(path),
        }
    }

    /// The real paths of the libraries that a program has looked for in vain, although the computer has them.
    #[doc(hidden)]
    pub fn missed_libraries(&self) -> impl Iterator<Item = &Path> {
        let Libraries { found, missed } = &self.libraries;
        missed.iter().filter(|real| !found.contains_key(*real)).map(PathBuf::as_path)
    }

    /// The program to which a path in [`Installed::PROGRAMS`](super::installed::Installed::PROGRAMS) leads. It must start under its own path, from which
    /// Python finds its venv, and a script its other files.
    #[doc(hidden)]
    pub fn installed_program(&self, path: &[u8]) -> Option<Vec<u8>> {
        is_program_link(path).then(|| Some(self.files.readlink(path.into()).ok()?.to_vec()))?
    }
}

/// True for the node's own files, for mounted ones, and for the folders that may contain either.
fn is_of_node(file: &Handle) -> bool {
    match file {
        Handle::Own(_) => true,
        Handle::Lower(lower) => lower.is_writable || lower.file_type() == S_IFDIR,
    }
}

/// True if a path ends like `libz.so` or `libz.so.1`.
fn has_name_of_library(path: &[u8]) -> bool {
    let name = if path.contains(&b'/') { split(path).1 } else { path };
    name.split(|byte| *byte == b'.').skip(1).any(|part| part == b"so")
}

fn is_elf(real: &Path) -> bool {
    let mut magic = [0; 4];
    real.is_file()
        && File::open(real).and_then(|mut file| file.read_exact(&mut magic)).is_ok()
        && magic == *b"\x7fELF"
}
