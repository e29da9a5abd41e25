//! A folder in which tests run the program.

use std::fs::File;
use std::io::{Read, Seek};
use std::os::unix::fs::FileExt;
use std::path::PathBuf;
use std::process::{Child, Command};
use std::time::Duration;

use serde_json::Value;
use stormglass_campaign::Stopwatch;
use tempfile::TempDir;

pub const PROGRAM: &str = env!("CARGO_BIN_EXE_bank");

/// Time after which a test that hangs fails.
const PATIENCE: Duration = Duration::from_mins(if cfg!(feature = "raft") { 30 } else { 3 });

pub struct Project(TempDir);

impl Project {
    pub fn with_bugs(bugs: &str) -> Project {
        let project = Project(tempfile::tempdir().expect("a folder"));
        project.write("bugs", bugs);
        project
    }

    pub fn path(&self, file: &str) -> PathBuf {
        self.0.path().join(file)
    }

    pub fn write(&self, file: &str, content: impl AsRef<[u8]>) {
        std::fs::write(self.path(file), content).expect("the folder is writable");
    }

    pub fn read(&self, file: &str) -> String {
        std::fs::read_to_string(self.path(file)).expect(file)
    }

    pub fn files(&self, folder: &str) -> Vec<PathBuf> {
        let entries = std::fs::read_dir(self.path(folder)).expect(folder);
        entries.map(|entry| entry.expect(folder).path()).collect()
    }

    /// The program with these arguments. It logs in to NATS as the user for its subcommand.
    pub fn command(&self, arguments: &str) -> Command {
        let user = if arguments.starts_with("worker") { "worker" } else { "coordinator" };
        let mut command = Command::new(PROGRAM);
        command.args(arguments.split_whitespace()).current_dir(self.0.path());
        command
            .env("NATS_USER", user)
            .env("NATS_PASSWORD", user)
            .env("GITHUB_STEP_SUMMARY", "summary.md");
        command
    }

    pub fn start(&self, arguments: &str) -> Process {
        Process::start(&mut self.command(arguments))
    }

    pub fn run(&self, arguments: &str) -> Ran {
        self.start(arguments).wait()
    }

    /// The status of the only campaign on an exchange, or null.
    pub fn status(&self, exchange: &str) -> Value {
        let ran = self.run(&format!("status --json --exchange {exchange}"));
        if ran.code == Some(0) { ran.json()["campaigns"][0].clone() } else { Value::Null }
    }

    /// The reports of a campaign without their times, and with the content of each log in place of its path.
    pub fn timeless(&self, ran: &Ran) -> Value {
        let mut all = ran.json();
        self.remove_times(&mut all);
        all
    }

    fn remove_times(&self, value: &mut Value) {
        match value {
            Value::Array(items) => items.iter_mut().for_each(|item| self.remove_times(item)),
            Value::Object(fields) => {
                fields
                    .retain(|key, _| !["elapsed_s", "events_per_s", "warnings"].contains(&&**key));
                if let Some(Value::String(log)) = fields.get_mut("log") {
                    *log = self.read(log);
                }
                fields.values_mut().for_each(|field| self.remove_times(field));
            }
            _ => {}
        }
    }

    /// Runs git without the user's configuration.
    pub fn git(&self, arguments: &str) -> String {
        let mut git = Command::new("git");
        git.args(["-c", "user.name=test", "-c", "user.email=test@example.com"])
            .args(arguments.split(' '));
        let ran =
            Process::start(git.current_dir(self.0.path()).env("GIT_CONFIG_GLOBAL", "/dev/null"))
                .wait();
        ran.exits(0).out.trim().to_owned()
    }
}

/// A running process. Dropping it sends SIGKILL.
pub struct Process {
    child: Child,
    outputs: [File; 2],
}

impl Process {
    pub fn start(command: &mut Command) -> Process {
        let outputs = [(); 2].map(|()| tempfile::tempfile().expect("a file"));
        let [out, errors] = outputs.each_ref().map(|file| file.try_clone().expect("a file"));
        Process { child: command.stdout(out).stderr(errors).spawn().expect("it starts"), outputs }
    }

    pub fn has_ended(&mut self) -> bool {
        self.child.try_wait().expect("it is a child").is_some()
    }

    /// True once it has written a text to standard error.
    pub fn has_reported(&self, text: &str) -> bool {
        let file = &self.outputs[1];
        let mut bytes = vec![0; file.metadata().expect("a file").len() as usize];
        // The process shares the position in the file.
        file.read_exact_at(&mut bytes, 0).expect("it only grows");
        String::from_utf8_lossy(&bytes).contains(text)
    }

    /// Sends SIGTERM, and waits.
    pub fn terminate(self) -> Ran {
        let kill = format!("kill {}", self.child.id());
        assert!(Command::new("sh").args(["-c", &kill]).status().expect("a shell").success());
        self.wait()
    }

    pub fn wait(mut self) -> Ran {
        wait_until(|| self.has_ended());
        let [out, errors] = self.outputs.each_mut().map(|file| {
            let mut text = String::new();
            file.rewind().and_then(|()| file.read_to_string(&mut text)).expect("text");
            text
        });
        Ran { code: self.child.wait().expect("it has ended").code(), out, errors }
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        let _ = self.child.kill().and_then(|()| self.child.wait());
    }
}

#[derive(Debug)]
pub struct Ran {
    pub code: Option<i32>,
    pub out: String,
    pub errors: String,
}

impl Ran {
    #[track_caller]
    pub fn exits(self, code: i32) -> Ran {
        assert_eq!(self.code, Some(code), "{}{}", self.out, self.errors);
        self
    }

    #[track_caller]
    pub fn prints(self, text: &str) -> Ran {
        assert!(self.out.contains(text), "{text:?} is not in:\n{}{}", self.out, self.errors);
        self
    }

    /// Checks that it has ended with this error, and without a result.
    #[track_caller]
    pub fn refuses(self, text: &str) {
        let last = self.errors.lines().last().unwrap_or_default();
        assert!(
            self.code == Some(2) && self.out.is_empty() && last.contains(text),
            "{text}: {self:?}"
        );
    }

    pub fn json(&self) -> Value {
        serde_json::from_str(&self.out).unwrap_or_else(|_| panic!("{self:?}"))
    }
}

#[track_caller]
pub fn wait_until(mut condition: impl FnMut() -> bool) {
    let watch = Stopwatch::start();
    while !condition() {
        assert!(watch.elapsed() < PATIENCE, "it does not happen");
        std::thread::park_timeout(
            (watch.elapsed() / 20).clamp(Duration::from_millis(2), Duration::from_millis(500)),
        );
    }
}

/// The items of a list; none if it is null.
pub fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

/// Number of seeds in a status.
pub fn seeds_run(status: &Value) -> u64 {
    items(&status["scenarios"]).filter_map(|job| job["seeds_run"].as_u64()).sum()
}
