//! The results that one command leaves to the next.

#![cfg(feature = "manifests")]
#![cfg(all(
    target_os = "linux",
    target_env = "gnu",
    any(target_arch = "x86_64", target_arch = "aarch64")
))]

use std::fs;
use std::os::unix::fs::MetadataExt as _;
use std::process::Command;

use tempfile::{TempDir, tempdir};

use crate::Ran;
use crate::manifests::project;

/// Its warm-up makes it count as a large application.
const MANIFEST: &str = r#"name = "kept"
warm_up = "1s"
faults.only = []
nodes.job = { run = "cp schema /v/data", once = true, cache = true, volumes."/v" = "v" }
nodes.db = { run = "sh -c 'sleep 3; exit 3'", depends_on = "job", volumes."/v" = "v" }"#;

const SERVER: &str = r#"name = "kept"
warm_up = "1s"
faults.only = ["crash"]
nodes.db = { run = "sleep 1000", restart = true }"#;

struct User {
    project: TempDir,
    cache: TempDir,
}

impl User {
    fn with_log() -> User {
        let user = User { project: project(MANIFEST), cache: tempdir().expect("a folder") };
        user.save("schema", "one");
        let ran = user.runs("campaign stormglass.toml --seeds 1 --json");
        let log = ran.object()["failures"][0]["log"].as_str().expect("it has a log").to_owned();
        user.save(
            "log.json",
            &fs::read_to_string(user.project.path().join(log)).expect("it exists"),
        );
        user
    }

    /// Replaces a file, as a checkout does.
    fn save(&self, name: &str, text: &str) {
        let [new, file] = ["new", name].map(|it| self.project.path().join(it));
        fs::write(&new, text).and_then(|()| fs::rename(new, file)).expect("it is writable");
    }

    fn runs(&self, line: &str) -> Ran {
        let mut command = Command::new(env!("CARGO_BIN_EXE_stormglass"));
        command.env_remove("CARGO_MANIFEST_DIR").env("STORMGLASS_CACHE", self.cache.path());
        Ran::of(command.args(line.split(' ')).current_dir(&self.project))
    }

    /// The times at which the entries of a kind were written.
    fn entries(&self, kind: &str) -> Vec<(i64, i64)> {
        let all = fs::read_dir(&self.cache).expect("it exists").flatten();
        let own = all.filter(|it| {
            it.file_name().to_string_lossy().starts_with(kind) && it.path().extension().is_none()
        });
        own.filter_map(|it| it.metadata().ok()).map(|it| (it.ctime(), it.ctime_nsec())).collect()
    }

    /// The processes that lead a session in the project's folder.
    fn keepers(&self) -> Vec<String> {
        let folder = self.project.path().canonicalize().ok();
        let all = fs::read_dir("/proc").expect("it exists").flatten().map(|it| it.path());
        let own = all.filter(|it| it.join("cwd").read_link().ok() == folder);
        let leader = |status: String| {
            let words = Vec::from_iter(status.split(' '));
            (words.first() == words.get(5)).then(|| words[0].to_owned())
        };
        own.filter_map(|it| leader(fs::read_to_string(it.join("stat")).ok()?)).collect()
    }
}

#[test]
#[ignore = "slow"]
fn a_set_up_is_repeated_only_if_a_file_that_it_has_read_differs() {
    let user = User::with_log();
    let state = || {
        let ran = user.runs("run stormglass.toml --seed 0");
        (ran.out, ["set-up", "rehearsed"].map(|kind| user.entries(kind)))
    };
    let warm = state();
    assert!(warm.0.contains("run hash") && warm.1.iter().all(|it| it.len() == 1), "{warm:?}");
    user.save("unread", "");
    assert_eq!(state(), warm);
    fs::remove_dir_all(&user.cache).expect("it exists");
    assert_eq!(state().0, warm.0);
    user.save("schema", "two");
    assert_eq!(user.runs("exec log.json --keep 0s --node db-0 -- cat /v/data").out, "two");
}

#[test]
#[ignore = "slow"]
fn commands_get_copies_of_one_run_until_a_file_changes() {
    let user = User::with_log();
    let exec = |rest| user.runs(&format!("exec log.json --node db-0 {rest}"));
    assert_eq!(exec("-- rm /v/data").code, 0);
    let keepers = user.keepers();
    assert_eq!(keepers.len(), 1);
    assert_eq!((&*exec("-- cat /v/data").out, &user.keepers()), ("one", &keepers));
    user.save("query", "new");
    assert_eq!(exec("-- cat query").out, "new");
    assert_ne!(user.keepers(), keepers);
    assert_eq!(exec("--keep 1s -- cat query").out, "new");
    let has_ended = |_| {
        std::thread::park_timeout(std::time::Duration::from_millis(100));
        user.keepers().is_empty()
    };
    assert!((0..600).any(has_ended));
}

#[test]
#[ignore = "slow"]
fn an_explanation_is_kept_until_a_file_changes() {
    let user = User::with_log();
    let explain = || (user.runs("explain log.json").out, user.entries("explained"));
    let first = explain();
    assert!(first.0.contains("status 3") && first.1.len() == 1, "{first:?}");
    assert_eq!(explain(), first);
    user.save("unread", "");
    assert_eq!(explain().1.len(), 2);
}

#[test]
#[ignore = "slow"]
fn a_fault_free_run_is_kept_until_a_check_or_a_file_that_it_reads_differs() {
    let manifest = format!("{SERVER}\nchecks.finally = \"sh -c 'sleep 1; grep -q yes late'\"");
    let user = User { project: project(&manifest), cache: tempdir().expect("a folder") };
    user.save("late", "yes");
    let campaign = || {
        let ran = user.runs("campaign stormglass.toml --seeds 2 --sweep 5 --jobs 2");
        (ran.code, ran.out.contains("without any fault"), user.entries("learned"))
    };
    let run = || user.runs("run stormglass.toml --seed 17 --story").out;
    let (cold, first) = (run(), campaign());
    assert_eq!((first.0, first.2.len()), (0, 1));
    assert_eq!((run(), campaign()), (cold, first.clone()));
    user.save("late", "no");
    assert_eq!(campaign(), (1, true, first.2.clone()));
    user.save("late", "yes");
    let again = campaign();
    // This order keeps the ranks of the files' times.
    user.save("stormglass.toml", &format!("{manifest}\nchecks.within = '1ms'"));
    user.save("late", "yes");
    assert_eq!((again.0, campaign().1), (0, true));
}
