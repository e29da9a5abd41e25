//! Runs the commands that the command prints, in a shell.

#![cfg(feature = "manifests")]
#![cfg(all(
    target_os = "linux",
    target_env = "gnu",
    any(target_arch = "x86_64", target_arch = "aarch64")
))]

use std::collections::BTreeSet;
use std::fs;
use std::process::Command;

use tempfile::TempDir;

use crate::Ran;

/// The command by a relative path, which needs quotes.
const PROGRAM: &str = "'./my tools/stormglass'";
/// A folder for the manifest, and the same in a shell.
const FOLDER: [&str; 2] = ["-it's $HOME", r#""./-it's \$HOME""#];

const MANIFEST: &str =
    "name = 'short'\nfaults.only = []\nnodes.db.run = \"sh -c 'sleep 1; exit 3'\"";

struct Shell(TempDir);

impl Shell {
    fn with(files: &[(&str, &str)]) -> Shell {
        let shell = Shell(tempfile::tempdir().unwrap());
        let [tools, project] = ["my tools", FOLDER[0]].map(|it| shell.0.path().join(it));
        [&tools, &project].into_iter().for_each(|folder| fs::create_dir(folder).unwrap());
        std::os::unix::fs::symlink(env!("CARGO_BIN_EXE_stormglass"), tools.join("stormglass"))
            .unwrap();
        files.iter().for_each(|(file, text)| fs::write(project.join(file), text).unwrap());
        shell
    }

    fn run(&self, line: &str) -> Ran {
        let mut shell = Command::new("sh");
        shell.args(["-c", line]).current_dir(&self.0).env("STORMGLASS_OFFLINE", "1");
        let path = format!("{}/my tools:{}", self.0.path().display(), env!("PATH"));
        shell.env("STORMGLASS_CACHE", env!("CARGO_TARGET_TMPDIR")).env("PATH", path);
        Ran::of(shell.env_remove("CARGO_MANIFEST_DIR").env_remove("GITHUB_STEP_SUMMARY"))
    }

    /// Runs the command, then each line that it prints, and so on, but each subcommand only once. Returns the
    /// subcommands of the printed lines.
    #[track_caller]
    fn follow(&self, arguments: &str) -> Vec<String> {
        let (mut lines, mut seen) = (vec![format!("{PROGRAM} {arguments}")], BTreeSet::new());
        while let Some(line) = lines.pop() {
            let ran = self.run(&line);
            assert!(ran.code < 2, "{line}: {ran:?}");
            for printed in ran.out.lines().filter_map(|it| Some(&it[it.find(PROGRAM)?..])) {
                let subcommand = printed[PROGRAM.len()..].split(' ').nth(1).unwrap();
                lines.extend(seen.insert(subcommand.to_owned()).then(|| printed.to_owned()));
            }
        }
        seen.into_iter().collect()
    }
}

#[test]
#[ignore = "slow"]
fn the_lines_for_a_manifest_in_another_folder_work() {
    let shell = Shell::with(&[("my test.toml", MANIFEST)]);
    let file = format!("{}/'my test.toml'", FOLDER[1]);
    let campaign = format!("campaign {file} --seeds 1 -j1");
    assert_eq!(shell.follow(&format!("run {file} --seed 0")), ["campaign", "replay"]);
    assert_eq!(shell.follow(&format!("{campaign} --part 1/1 --out=-parts")), ["merge", "replay"]);
    let night = format!("{campaign} --part 1/1 --out 'of \"night\"' --ledger 'my ledger'");
    assert_eq!(shell.follow(&night), ["merge", "replay"]);
    assert!(fs::read_dir(shell.0.path().join("my ledger")).unwrap().next().is_some());
    let exhaust = format!("exhaust {file} --faults 0 --until 1s");
    assert_eq!(shell.follow(&exhaust), ["replay", "shrink"]);

    shell.run(&format!(
        "{PROGRAM} {campaign} --out=-logs --junit report.xml; cp ./-logs/*.json log.json"
    ));
    let junit = fs::read_to_string(shell.0.path().join("report.xml")).unwrap();
    assert!(junit.contains("replay ./-logs/") && junit.contains(" --manifest "), "{junit}");
    assert_eq!(shell.follow("shrink log.json --trust-log"), ["replay"]);
}

#[test]
#[ignore = "slow"]
fn the_lines_for_a_compose_file_work() {
    let compose = "x-stormglass: { faults: { only: [] } }
services: { db: { image: ./image, command: [/bin/sh, -c, 'exit 3'] } }";
    let shell = Shell::with(&[("compose.yaml", compose)]);
    let image = stormglass_images::testing::Builder::new().program("/bin/sh");
    image.write(shell.0.path().join(FOLDER[0]).join("image"));
    let part = format!("campaign {}/compose.yaml --seeds 1 -j1 --part 1/1", FOLDER[1]);
    assert_eq!(shell.follow(&part), ["merge", "replay"]);
}

#[test]
#[ignore = "slow"]
fn the_lines_for_flows_work() {
    let manifest = |status| {
        format!(
            "name = 'shop'
            nodes.db.server = 'redis'
            nodes.web = {{ run = '/usr/bin/python3 -S shop.py 80 db 6379', depends_on = 'db', env.API_TOKEN = 'a' }}
            faults = {{ only = ['connection reset'], lasts = '4s' }}
            clients = {{ url = 'http://web', flow.buy = [{{ request = 'POST /orders/{{fresh}}', status = {status} }}] }}"
        )
    };
    let shell = Shell::with(&[
        ("shop.toml", &manifest(201)),
        ("wrong.toml", &manifest(200)),
        ("shop.py", include_str!("shop.py")),
        ("flaws", "order"),
    ]);
    let errors = shell.run(&format!("{PROGRAM} campaign {}/wrong.toml", FOLDER[1])).errors;
    let line = errors.split('`').find(|it| it.starts_with("stormglass flow")).expect(&errors);
    assert!(shell.run(line).out.contains("POST /orders"), "{line}");
    let campaign = format!("campaign {}/shop.toml -j1 --fail-fast --out 'my logs'", FOLDER[1]);
    assert_eq!(shell.follow(&campaign), ["accept", "replay"]);
}

#[test]
fn the_lines_of_a_new_example_find_the_command() {
    let shell = Shell::with(&[]);
    let out = shell.run(&format!("{PROGRAM} new orders --executables")).out;
    let lines = Vec::from_iter(out.lines().filter(|it| it.starts_with("  ")));
    let ran = shell.run(&format!("{} --help", lines.join(" &&")));
    assert_eq!(ran.code, 0, "{out} {ran:?}");
}
