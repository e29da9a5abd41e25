use std::collections::BTreeMap;
use std::env;
use std::ffi::OsString;
use std::fs::File;
use std::io::{self, Seek as _};
use std::os::unix::fs::FileExt as _;
use std::path::PathBuf;
use std::process::{Child, Command};
use std::time::Duration;

use crate::error::excerpt;
use crate::streams::document;

/// The variable that keeps a store offline.
pub(crate) const OFFLINE: &str = "STORMGLASS_OFFLINE";

/// Time between two looks at a program that runs.
const POLL: Duration = Duration::from_millis(5);

/// Time within which a program must answer a question.
const PATIENCE: Duration = Duration::from_mins(1);

/// The variables and the configuration through which a store finds engines, registries and credentials.
pub struct Computer {
    variables: BTreeMap<OsString, OsString>,
    #[cfg_attr(not(feature = "registries"), expect(dead_code))]
    pub(crate) etc: PathBuf,
}

/// Kills its process if the wait is cancelled.
struct Running(Child);

impl Drop for Running {
    fn drop(&mut self) {
        let _ = (self.0.kill(), self.0.wait());
    }
}

impl Computer {
    /// The variables of this process, and `/etc`.
    pub fn real() -> Computer {
        Computer::new(env::vars_os(), "/etc")
    }

    /// Only these variables, and this folder in place of `/etc`.
    pub fn new(
        variables: impl IntoIterator<Item = (impl Into<OsString>, impl Into<OsString>)>,
        etc: impl Into<PathBuf>,
    ) -> Computer {
        let variables = variables.into_iter().map(|(name, value)| (name.into(), value.into()));
        Computer { variables: variables.collect(), etc: etc.into() }
    }

    /// `None` also if it is empty.
    pub(crate) fn variable(&self, name: &str) -> Option<&str> {
        self.variables.get(&OsString::from(name))?.to_str().filter(|value| !value.is_empty())
    }

    pub(crate) fn is_online(&self) -> bool {
        matches!(self.variable(OFFLINE), None | Some("0" | "false"))
    }

    /// The command for a program on the `PATH`.
    pub(crate) fn command(&self, name: &str) -> Option<Command> {
        let mut paths = env::split_paths(self.variable("PATH")?).map(|folder| folder.join(name));
        let mut command = Command::new(paths.find(|path| path.is_absolute() && path.is_file())?);
        command.env_clear().envs(&self.variables);
        Some(command)
    }
}

/// Runs a command while `waits` is true for the time since its start. The error has its messages.
#[expect(clippy::disallowed_methods, reason = "it waits for another process")]
pub(crate) fn run(
    command: &mut Command,
    input: &str,
    output: &File,
    waits: impl Fn(Duration) -> bool,
) -> io::Result<()> {
    let (given, errors) = (tempfile::tempfile()?, tempfile::tempfile()?);
    given.write_all_at(input.as_bytes(), 0)?;
    let mut child = Running(
        command.stdin(given).stdout(output.try_clone()?).stderr(errors.try_clone()?).spawn()?,
    );
    for _ in (0..).take_while(|round| waits(POLL * *round)) {
        match child.0.try_wait()? {
            None => std::thread::sleep(POLL),
            Some(status) if status.success() => return Ok(()),
            Some(status) => {
                let texts = [&errors, output].into_iter().flat_map(content);
                let text = texts
                    .flat_map(String::from_utf8)
                    .map(|it| excerpt(&it))
                    .find(|it| !it.is_empty());
                return Err(io::Error::other(text.unwrap_or_else(|| status.to_string())));
            }
        }
    }
    Err(io::ErrorKind::TimedOut.into())
}

/// The short output of a command.
pub(crate) fn ask(command: &mut Command, input: &str) -> io::Result<Vec<u8>> {
    // It may be a password, which must reach no disk.
    let output = File::from(rustix::fs::memfd_create("output", rustix::fs::MemfdFlags::CLOEXEC)?);
    run(command, input, &output, |time| time < PATIENCE)?;
    content(&output)
}

fn content(mut file: &File) -> io::Result<Vec<u8>> {
    file.rewind()?;
    document(file).map_err(io::Error::other)
}
