//! A repository with three packages, of which `user` depends on `base`. Each check notes that it has run.

use std::fs::{self, File};
use std::path::PathBuf;
use std::process::Command;
use std::time::{Duration, SystemTime};

use tempfile::TempDir;

const WORKSPACE: &str = "workspace = { members = ['base', 'other', 'user'], resolver = '3' }
profile.full = { inherits = 'dev', debug = false }";

const CHECKS: &str = r#"prepare = ""
env.WORKSPACE = "--workspace --offline"
reads.other = ["*.md"]
lints = [{ name = "lint", run = "touch $RAN/lint; ! grep bad *.md", inputs = ["*.md"] }]
tests = [{ name = "guide", run = "touch $RAN/guide" }]
shards = [{ name = "broken", run = "false; true" }, { name = "long", run = "touch $RAN/long" }]"#;

pub struct Project {
    folder: TempDir,
    pub checkout: PathBuf,
    pub seeds: &'static str,
}

impl Project {
    pub fn new() -> Project {
        let folder = TempDir::new().unwrap();
        let project = Project { checkout: folder.path().join("checkout"), folder, seeds: "" };
        project.write("Cargo.toml", WORKSPACE);
        project.write(".ci/checks.toml", CHECKS);
        project.write(".gitignore", "/target\n*.ignored");
        project.write("manual.md", "a page");
        project.add_package("base", "", "42");
        project.add_package("other", "", "42");
        project.add_package("user", "dependencies.base.path = '../base'", "base::answer()");
        project.git("init --quiet");
        project.git("add .");
        project
            .git("-c user.name=test -c user.email=test@example.com commit --no-gpg-sign -qm First");
        project
    }

    fn add_package(&self, name: &str, keys: &str, answer: &str) {
        let manifest = format!(
            "package = {{ name = '{name}', edition = '2024' }}\nlib = {{ path = 'lib.rs', test = false }}\n{keys}"
        );
        let test = format!(
            r#"#[test] fn {name}() {{
                std::fs::write(std::env::var("RAN").unwrap() + "/{name}", "").unwrap();
                assert_eq!({name}::answer(), 42);
            }}"#
        );
        self.write(&format!("{name}/Cargo.toml"), &manifest);
        self.write(&format!("{name}/lib.rs"), &format!("pub fn answer() -> u8 {{ {answer} }}"));
        self.write(&format!("{name}/tests/main.rs"), &test);
    }

    /// Writes a file, always with the same old date.
    pub fn write(&self, file: &str, text: &str) {
        let path = self.checkout.join(file);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(&path, text).unwrap();
        let date = SystemTime::UNIX_EPOCH + Duration::from_secs(1_000_000_000);
        File::open(path).unwrap().set_modified(date).unwrap();
    }

    pub fn git(&self, line: &str) {
        let status = Command::new("git").args(line.split(' ')).current_dir(&self.checkout).status();
        assert!(status.unwrap().success(), "{line}");
    }

    pub fn switch_to_a_clone(&mut self) {
        self.git("clone --quiet . ../clone");
        fs::remove_dir_all(&self.checkout).unwrap();
        self.checkout.set_file_name("clone");
    }

    pub fn mirror(&self) -> PathBuf {
        self.folder.path().join("mirror")
    }

    /// Runs the command, expects an exit code and parts of its output, and returns the output.
    #[track_caller]
    pub fn assert_ends(&self, line: &str, code: i32, parts: &[&str]) -> String {
        let ran = self.folder.path().join("ran");
        let _ = fs::remove_dir_all(&ran);
        fs::create_dir(&ran).unwrap();
        let mut xtask = Command::new(env!("CARGO_BIN_EXE_xtask"));
        xtask.args(line.split(' ')).current_dir(&self.checkout).env_remove("NEXTEST_PROFILE");
        xtask.env("STORMGLASS_MIRROR", self.mirror()).env("CARGO_TERM_COLOR", "never");
        let output = xtask.env("STORMGLASS_SEEDS", self.seeds).env("RAN", ran).output().unwrap();
        let text = String::from_utf8([output.stderr, output.stdout].concat()).unwrap();
        assert_eq!(output.status.code(), Some(code), "{text}");
        assert!(parts.iter().all(|part| text.contains(part)), "{text}");
        text
    }

    /// Runs the command, expects it to pass, and returns the sorted names of the checks that have run.
    #[track_caller]
    pub fn passes(&self, line: &str) -> Vec<String> {
        self.assert_ends(line, 0, &[]);
        let files = self.folder.path().join("ran").read_dir().unwrap();
        let mut names =
            Vec::from_iter(files.map(|it| it.unwrap().file_name().display().to_string()));
        names.sort();
        names
    }
}
