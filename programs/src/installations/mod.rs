//! Finds the installations that a project uses: those of the user's `PATH`, its venvs, and its linked packages.
//!
//! A folder that belongs to a checkout moves to a fixed path of the node. An installation that checkouts share keeps its
//! path, which its programs may have compiled in.

mod hints;
mod packages;
mod python;
mod shims;

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::sync::{Arc, LazyLock};
use std::{env, fs};

use stormglass_kernel::files::Layout;
use stormglass_kernel::internal::Installed;

use self::python::{base_of_venv, interpreter, is_of_uvx};
use self::shims::entries;
use crate::cache::{Key, stamp};
use crate::files::bytes;

/// The entries beside a folder `bin` from which its programs load their parts.
const BESIDE_BIN: [&str; 6] = ["conf", "lib", "lib64", "libexec", "pyvenv.cfg", "share"];

/// The entries that mark a whole folder as one installation: of conda, of Homebrew, or of RubyGems.
const MARKS: [&str; 3] = ["conda-meta", "Cellar", "specifications"];

/// `/installed/N` shows the Nth folder that a project uses outside of its own.
const MOVED: &str = "/installed";

/// The programs and packages that nodes find on this computer.
#[derive(Clone, Debug, Hash)]
pub struct Installations {
    pub(crate) places: Arc<Installed>,
    /// The system folders, and the installations that keep their paths.
    layout: Layout,
    /// The folders `bin` whose installations were added.
    added: BTreeSet<PathBuf>,
    /// For each folder of shims, the folders of the selected versions, or the error of their manager.
    shims: BTreeMap<PathBuf, Result<Vec<PathBuf>, String>>,
    /// The user's variables that name installations.
    pub(crate) variables: Vec<(OsString, OsString)>,
}

impl Installations {
    /// Those of a test in Rust, in which no folder moves.
    pub(crate) fn of_test() -> &'static Installations {
        static FOUND: LazyLock<Installations> = LazyLock::new(|| {
            let mut found = Installations::new(&env::current_dir().unwrap_or_default());
            found.add_path();
            found
        });
        &FOUND
    }

    /// Those of a real folder that nodes have at the path `at`. `named` are the paths in its commands.
    pub fn of_project(folder: &Path, at: &Path, home: &Path, named: &[PathBuf]) -> Installations {
        let mut found = Installations::new(folder);
        found.move_to(folder, at.to_owned());
        found.add_node_modules(folder);
        let named = Vec::from_iter(named.iter().map(|path| folder.join(path)));
        let bins = named.iter().flat_map(|path| path.ancestors().take(2)).filter(|it| is_bin(it));
        let bins = Vec::from_iter(bins.map(Path::to_owned));
        let own = entries(folder).into_iter().map(|entry| entry.join("bin"));
        for bin in own.chain(bins.clone()).chain(found.places.search.clone()) {
            found.add_environment(bin.parent().unwrap_or(&bin));
        }
        bins.iter().filter(|bin| !bin.starts_with(folder)).for_each(|bin| found.add_bin(bin));
        named.iter().filter_map(|it| interpreter(it)).for_each(|it| found.add_program(&it));
        found.add_user_packages(folder, home);
        found.add_path();
        found
    }

    /// Reads the `PATH` as a shell in this folder does.
    fn new(folder: &Path) -> Installations {
        let path = env::var_os("PATH").unwrap_or_default();
        let folders = env::split_paths(&path).filter_map(|it| fs::canonicalize(it).ok());
        let folders = Vec::from_iter(folders.filter(|it| !is_of_uvx(it)));
        let shims =
            folders.iter().filter_map(|it| Some((it.clone(), shims::selected(it, folder)?)));
        let (places, added, variables) = Default::default();
        let mut found = Installations {
            places,
            layout: Layout::system(),
            added,
            shims: shims.collect(),
            variables,
        };
        found.places_mut().search = found.without_shims(folders);
        found
    }

    /// Replaces each folder of shims by those of the versions that its manager selects.
    pub(crate) fn without_shims(&self, path: impl IntoIterator<Item = PathBuf>) -> Vec<PathBuf> {
        let selected = |folder: PathBuf| match self.shims.get(&folder) {
            Some(Ok(folders)) => folders.clone(),
            _ => vec![folder],
        };
        path.into_iter().flat_map(selected).collect()
    }

    /// Fails for a shim whose manager selects no version.
    pub(crate) fn check(&self, program: &Path) -> Result<(), String> {
        match program.parent().and_then(|folder| self.shims.get(folder)) {
            Some(Err(problem)) => Err(format!(
                "{program:?} is a shim, and {problem}; install that version, or select another"
            )),
            _ => Ok(()),
        }
    }

    /// The real files of a node that also runs these programs, and those of these folders.
    pub(crate) fn layout(&self, programs: &[PathBuf], folders: &[PathBuf]) -> Layout {
        let mut all = self.clone();
        programs.iter().for_each(|program| all.add_program(program));
        folders.iter().filter(|it| is_bin(it)).for_each(|folder| all.add_bin(folder));
        all.layout.installed(all.places)
    }

    /// A key that changes if a name may stand for another program.
    pub(crate) fn stamp(&self) -> Key {
        let folders = Vec::from_iter(self.places.search.iter().map(|it| stamp(it, true)));
        Key::of((&self.places, folders))
    }

    fn places_mut(&mut self) -> &mut Installed {
        Arc::make_mut(&mut self.places)
    }

    fn add_path(&mut self) {
        // The links of the system lead to its own folders.
        let is_of_system = |it: &Path| it.parent() == Some(Path::new("/usr"));
        for folder in self.places.search.clone().into_iter().filter(|it| !is_of_system(it)) {
            self.add_bin(&folder);
            links_in(&folder).iter().for_each(|link| self.add_program(link));
        }
    }

    /// Shows a program and each link on the way to it, with the parts that are installed along with them.
    fn add_program(&mut self, program: &Path) {
        let mut next = Some(program.to_owned()).filter(|it| it.is_file());
        while let Some(path) = next {
            let folder = path.parent().unwrap_or(&path);
            if is_bin(folder) {
                self.add_bin(folder);
            } else {
                self.show(&path);
            }
            next = fs::read_link(&path).ok().map(|target| folder.join(target));
        }
    }

    /// Shows a folder of programs with the rest of its installation.
    fn add_bin(&mut self, bin: &Path) {
        if !self.added.insert(bin.to_owned()) {
            return;
        }
        if let Some(top) = bin.parent().filter(|_| is_bin(bin)) {
            if MARKS.iter().any(|mark| top.join(mark).is_dir()) {
                self.show(top);
            }
            BESIDE_BIN.iter().for_each(|name| self.show(&top.join(name)));
            if let Some(base) = base_of_venv(top) {
                self.add_bin(&base);
                self.add_program(&bin.join("python"));
            }
        }
        self.show(bin);
    }

    /// Lets nodes read a real file or folder at its own path.
    fn show(&mut self, real: &Path) {
        if !self.is_shown(real) && !is_nodes_own(real) {
            self.layout = self.layout.clone().visible(real);
        }
    }

    fn is_shown(&self, real: &Path) -> bool {
        let Ok(target) = fs::canonicalize(real) else { return true };
        let is_moved = |path: &Path| self.places.moved.iter().any(|it| path.starts_with(&it.0));
        [real, &target].iter().all(|path| is_moved(path) || self.layout.shows(bytes(path)))
    }

    /// Gives a real folder the next fixed path. Returns false if nodes have it already.
    fn add_folder(&mut self, folder: &Path) -> bool {
        let Ok(real) = fs::canonicalize(folder) else { return false };
        let is_new = real.is_dir() && !self.is_shown(&real) && !is_nodes_own(&real);
        if is_new {
            self.move_to(&real, self.next_path());
        }
        if folder.is_absolute() && !self.is_shown(folder) {
            self.link(folder, self.places.in_node(&real));
        }
        is_new
    }

    fn next_path(&self) -> PathBuf {
        let taken = self.places.moved.iter().filter(|it| it.1.starts_with(MOVED)).count();
        Path::new(MOVED).join((taken + 1).to_string())
    }

    fn move_to(&mut self, real: &Path, at: PathBuf) {
        if real.parent().is_some() {
            self.places_mut().moved.push((real.to_owned(), at.clone()));
            self.link(real, at);
        }
    }

    /// Lets a path of the node lead to another one. Names such as `/data` stay free for the node's own folders.
    fn link(&mut self, path: &Path, target: PathBuf) {
        if path.ancestors().count() > 2 && path != target {
            self.places_mut().links.push((path.to_owned(), target));
        }
    }
}

fn is_bin(folder: &Path) -> bool {
    folder.is_absolute() && (folder.ends_with("bin") || folder.ends_with("sbin"))
}

/// True for the folders in which each node must be able to write.
fn is_nodes_own(real: &Path) -> bool {
    Path::new("/tmp").starts_with(real)
}

/// The symbolic links among them.
fn links_in(folder: &Path) -> BTreeSet<PathBuf> {
    let all = fs::read_dir(folder).into_iter().flatten().flatten();
    all.filter(|it| it.file_type().is_ok_and(|it| it.is_symlink())).map(|it| it.path()).collect()
}
