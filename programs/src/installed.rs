//! Finds the program of an [`Executable`], and lays out its files.

use std::ffi::OsString;
use std::os::unix::ffi::{OsStrExt as _, OsStringExt as _};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::{env, fs};

use stormglass_kernel::Launch;
use stormglass_kernel::files::{Files, Layout, S_IFMT, S_IFREG};
use stormglass_kernel::internal::Installed;

use crate::executable::Code;
use crate::files::{Given, bytes, mode_of, reason};
use crate::installations::Installations;
use crate::{Executable, Node};

impl Executable {
    /// Shows a real program at its own path, as the target of a symbolic link. Has no effect under another root.
    #[doc(hidden)]
    pub fn installed(mut self, real: PathBuf) -> Self {
        self.installed.push(real);
        self
    }

    /// Changes its mounts, each of which is a path in the node with a real one.
    #[doc(hidden)]
    pub fn map_mounts(mut self, map: impl Fn(PathBuf, PathBuf) -> Vec<(PathBuf, PathBuf)>) -> Self {
        self.mounts = self.mounts.into_iter().flat_map(|(path, real)| map(path, real)).collect();
        self
    }

    /// Sets the installations of its project.
    #[doc(hidden)]
    pub fn with_installations(mut self, installations: Arc<Installations>) -> Self {
        self.installations = Some(installations);
        self
    }

    /// `None` if the node runs no program of this computer.
    pub(crate) fn installations(&self) -> Option<&Installations> {
        (self.root.is_none() && (self.program().is_some() || !self.commands.is_empty()))
            .then(|| self.installations.as_deref().unwrap_or_else(|| Installations::of_test()))
    }

    pub(crate) fn given(&self) -> Given {
        self.files.iter().map(|(path, content)| (self.absolute(path), content.clone())).collect()
    }

    /// The real files that the node sees.
    pub(crate) fn real_files(&self) -> Result<Layout, String> {
        let exists = |real: &Path| match fs::metadata(real) {
            Ok(_) => Ok(()),
            Err(error) => Err(format!("{} cannot be mounted: {error}", real.display())),
        };
        let mut layout = match &self.root {
            Some(root) => exists(root).map(|()| Layout::new().root(root))?,
            None => self.installed_files(),
        };
        if self.has_sdk_library {
            layout = layout.sdk_library(stormglass_host::internal::SDK_LIBRARY);
        }
        layout = self.further_root.into_iter().fold(layout, Layout::further_root);
        // The folder in which a user happens to call a command must not matter.
        let is_package = Path::new("Cargo.toml").exists();
        if self.root.is_none() && (is_package || matches!(self.code, Code::Function(_))) {
            layout = layout.package(".");
        }
        for (path, real) in &self.mounts {
            exists(real)?;
            let path = self.absolute(path);
            if let Some(folder) = ["/dev", "/proc", "/sys"].iter().find(|it| path.starts_with(it)) {
                let path = path.display();
                return Err(format!("{path} cannot be mounted, since {folder} is generated"));
            }
            layout = layout.mount(path, real);
        }
        self.add_user(self.temporary.mount(layout))
    }

    fn add_user(&self, layout: Layout) -> Result<Layout, String> {
        let Some(user) = &self.user else { return Ok(layout) };
        layout.user(user, self.owners.clone(), |path| {
            Some(self.given().get(Path::new(path))?.to_vec())
        })
    }

    /// The system folders, and the installations of its programs.
    fn installed_files(&self) -> Layout {
        let Some(installations) = self.installations() else { return Layout::system() };
        let commands = self
            .commands
            .iter()
            .chain(&self.startup.command)
            .chain(&self.inner_commands)
            .filter_map(|command| command.first());
        let programs = self.program().into_iter().chain(commands.map(Path::new));
        let programs = programs.filter_map(|it| self.find_real(it)).chain(self.installed.clone());
        installations.layout(&Vec::from_iter(programs), &self.given_path().unwrap_or_default())
    }

    /// Adds the working folder and the given files to a layout.
    pub(crate) fn give(&self, mut layout: Layout) -> Result<Layout, String> {
        let failed = |path: &Path, error| {
            format!("{} cannot be created on the node: {}", path.display(), reason(error))
        };
        if let Some(folder) = &self.working_folder
            && layout.files().stat(bytes(folder).into(), true).is_err()
        {
            layout = layout.folder(bytes(folder)).map_err(|error| failed(folder, error))?;
        }
        for (path, content) in self.given() {
            let with_file = layout.file(bytes(&path), &content, mode_of(&content));
            layout = with_file.map_err(|error| failed(&path, error))?;
        }
        Ok(layout)
    }

    /// The name or path of its executable file.
    fn program(&self) -> Option<&Path> {
        if let Code::File(program) = &self.code { Some(program) } else { None }
    }

    /// The first process of a node with these files.
    pub(crate) fn launch(&self, node: Node, files: &Files) -> Result<Launch, String> {
        self.launch_of(self.program(), &self.arguments, node, files)
    }

    /// The process of a command of the preparation.
    pub(crate) fn launch_command(
        &self,
        command: &[OsString],
        node: Node,
        files: &Files,
    ) -> Result<Launch, String> {
        let (program, arguments) = command.split_first().ok_or("the command is empty")?;
        let launch = self.launch_of(Some(Path::new(program)), arguments, node, files)?;
        crate::format::check(&launch, files).map(|()| launch)
    }

    /// The processes of its inner commands.
    pub(crate) fn launch_inner(&self, node: Node, layout: &Layout) -> Result<Vec<Launch>, String> {
        self.inner_commands
            .iter()
            .map(|it| self.launch_command(it, node, &layout.files()))
            .collect()
    }

    fn launch_of(
        &self,
        program: Option<&Path>,
        arguments: &[OsString],
        node: Node,
        files: &Files,
    ) -> Result<Launch, String> {
        let mut launch = Launch::default();
        let mut environment = self.environment.clone();
        if let Some(home) = self.root.as_ref().and(files.home()).or(self.default_home) {
            environment.entry("HOME".into()).or_insert(home.into());
        }
        let path = match program {
            Some(program) => {
                let folders =
                    Vec::from_iter(self.search_path().iter().map(|it| bytes(it).to_owned()));
                environment.insert("PATH".into(), OsString::from_vec(folders.join(&b':')));
                for (name, value) in self.installations().iter().flat_map(|it| it.variables.clone())
                {
                    environment.entry(name).or_insert(value);
                }
                if !self.mounts.is_empty() || self.disks.bound().next().is_some() {
                    // Otherwise the writes of a run would depend on the bytecode that a checkout has.
                    environment.entry("PYTHONDONTWRITEBYTECODE".into()).or_insert("1".into());
                }
                launch.executable = bytes(&self.find(program, files)?).to_owned();
                launch.executable.clone()
            }
            None => node.name().into_bytes(),
        };
        let arguments = arguments.iter().map(|argument| argument.as_bytes().to_owned());
        launch.arguments = [path].into_iter().chain(arguments).collect();
        for (name, value) in environment {
            if name.is_empty() || name.as_bytes().contains(&b'=') {
                return Err(format!("{name:?} is no name of an environment variable"));
            }
            launch.environment.push([name.into_vec(), value.into_vec()].join(&b'='));
        }
        let mut texts = launch.arguments.iter().chain(&launch.environment);
        if let Some(text) = texts.find(|text| text.contains(&0)) {
            return Err(format!("\"{}\" contains a zero byte", text.escape_ascii()));
        }
        launch.working_folder = self.working_folder.as_deref().map_or(&[][..], bytes).to_owned();
        launch.host_name = self.host_name.clone().unwrap_or_else(|| node.name());
        Ok(launch)
    }

    /// The folders of the `PATH` among its variables.
    fn given_path(&self) -> Option<Vec<PathBuf>> {
        let folders = env::split_paths(self.environment.get(&OsString::from("PATH"))?);
        Some(match self.installations() {
            Some(installations) => installations.without_shims(folders),
            None => folders.collect(),
        })
    }

    /// The `PATH` of the node.
    fn search_path(&self) -> Vec<PathBuf> {
        let folders = self.given_path().unwrap_or_else(|| {
            let of_user = self.installations().map(|_| Installed::PROGRAMS.into());
            let usual = env::split_paths(Installed::USUAL_PATH);
            self.real_folder().into_iter().chain(of_user).chain(usual).collect()
        });
        folders.into_iter().map(|folder| self.in_node(folder)).collect()
    }

    /// The folder of an executable that is given by its real path.
    fn real_folder(&self) -> Option<PathBuf> {
        unusual_folder(&self.find_real(self.program().filter(|own| is_path(own))?)?)
    }

    fn in_node(&self, real: PathBuf) -> PathBuf {
        self.installations().map(|it| it.places.in_node(&real)).unwrap_or(real)
    }

    /// The absolute path of a program on this computer, if it is there and the node has no other root.
    fn find_real(&self, program: &Path) -> Option<PathBuf> {
        let of_user = &self.installations()?.places.search;
        let folders = match is_path(program) {
            true => vec![PathBuf::new()],
            false => {
                let path = self.given_path().unwrap_or_else(|| of_user.clone());
                self.real_folder().into_iter().chain(path).collect()
            }
        };
        let found = folders.iter().map(|it| it.join(program)).find(|it| Installed::is_program(it));
        std::path::absolute(found?).ok()
    }

    /// The absolute path of a program in the node.
    fn find(&self, program: &Path, files: &Files) -> Result<PathBuf, String> {
        let (real, is_path) = (self.find_real(program), is_path(program));
        if let Some((installations, real)) = self.installations().zip(real.as_ref()) {
            installations.check(real)?;
        }
        let real = real.map(|real| self.in_node(real));
        let candidates: Vec<_> = match is_path {
            true => [self.absolute(program)].into_iter().chain(real).collect(),
            false => {
                let own = self.program().filter(|own| self::is_path(own));
                let beside = own.and_then(|own| unusual_folder(&self.absolute(own)));
                let folders =
                    beside.into_iter().chain(self.real_folder()).chain(self.search_path());
                let path = |folder: PathBuf| match folder == Path::new(Installed::PROGRAMS) {
                    true => real.clone(),
                    false => Some(self.absolute(&folder).join(program)),
                };
                folders.filter_map(path).chain(real.clone()).collect()
            }
        };
        let mode = |path: &PathBuf| {
            let mode = files.stat(bytes(path).into(), true).ok()?.attributes.mode;
            (mode & S_IFMT == S_IFREG).then_some(mode)
        };
        let is_executable = |path: &&PathBuf| mode(path).is_some_and(|mode| mode & 0o111 != 0);
        if let Some(found) = candidates.iter().find(is_executable) {
            return Ok(found.components().collect());
        }
        let exists = candidates.iter().any(|path| mode(path).is_some())
            || is_path && self.root.is_none() && program.is_file();
        Err(match &self.root {
            _ if exists => format!("{program:?} is not executable: run `chmod +x` on it"),
            Some(root) => format!("there is no executable {program:?} in {}", root.display()),
            None if is_path => format!("there is no executable {program:?}: build or install it"),
            None => format!(
                "there is no executable {program:?} on the PATH: install it, or give its path"
            ),
        })
    }
}

/// False for a name that a shell searches in the `PATH`.
fn is_path(program: &Path) -> bool {
    bytes(program).contains(&b'/')
}

/// The folder of a program, unless each `PATH` has it.
fn unusual_folder(program: &Path) -> Option<PathBuf> {
    let folder = program.parent()?;
    env::split_paths(Installed::USUAL_PATH).all(|usual| usual != folder).then(|| folder.to_owned())
}
