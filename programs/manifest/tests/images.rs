//! Nodes with container images.

use serde_json::{Value, json};
use stormglass_campaign::{Options, Runnable as _, campaign};
use stormglass_images::testing::Builder;
use stormglass_manifest::internal::Pinned;
use stormglass_manifest::{Manifest, Source};
use stormglass_replay::RawLog;

use crate::Project;

/// An image with a shell, whose `/app/show` prints its situation and fails.
fn image(config: Value) -> Builder {
    let show = "#!/bin/sh\necho \"[$*] in $PWD with $A$B.\"; exit 1";
    Builder::new().program("/bin/sh").file("/app/show", show, 0o755).config(config)
}

fn project(image: Builder, keys: &str) -> Project {
    let project = Project::new(&format!(
        "name = 'a'\nfaults.only = []\n[nodes.a]\nimage = './image'\n{keys}"
    ));
    image.write(project.0.path().join("image"));
    project
}

#[test]
fn the_keys_of_a_node_replace_the_defaults_of_its_image() {
    let config = json!({ "Entrypoint": ["./show", "{e}"], "Cmd": ["c"], "Env": ["A=1", "B=2", "PATH=/app"], "WorkingDir": "/app" });
    for (keys, shown) in [
        ("", "[{e} c] in /app with 12."),
        ("run = '--id={index}'\nenv.B = 3", "[{e} --id=0] in /app with 13."),
        ("run = []", "[{e}] in"),
        ("entrypoint = 'show x'\nworking_folder = '/new'", "[x] in /new"),
        ("unset_env = ['A', 'B']\nenv.B = 3", "[{e} c] in /app with 3."),
        ("entrypoint = []\nrun = './show y'", "[y] in /app"),
    ] {
        project(image(config.clone()), keys).assert_fails(1, "", shown);
    }
}

#[test]
fn an_empty_entry_point_keeps_the_command_of_the_image() {
    let image = image(json!({ "Entrypoint": ["missing"], "Cmd": ["app/show", "c"] }));
    project(image, "entrypoint = []").assert_fails(1, "", "[c] in /");
}

#[test]
fn without_a_working_folder_each_command_starts_beside_its_files() {
    let image = image(json!({ "Cmd": ["app/show"] }));
    project(image.clone(), "").assert_fails(1, "", "[] in / with");
    project(image, "run = 'sh own'").with("own", "/app/show").assert_fails(
        1,
        "",
        "in /project with",
    );
}

#[test]
fn the_user_and_the_owners_of_an_image_count() {
    let script = "read A </own; read B </other; export A B; /app/show $HOME";
    let image = image(json!({ "User": "app", "Cmd": ["sh", "-c", script] }))
        .file("/etc/passwd", "root:x:0:0::/root:\napp:x:7:7::/app:\n", 0o644)
        .file("/other", "2", 0o600)
        .owner(7, 7)
        .file("/own", "1", 0o400);
    project(image.clone(), "").assert_fails(1, "", "[/app] in / with 1.");
    project(image, "user = 'root'").assert_fails(1, "", "[/root] in / with 12.");
}

#[test]
fn a_volume_of_the_image_stays_writable() {
    let script = "echo >/app/a && A=volume; echo >/b && B=root; export A B; /app/show";
    let image = image(
        json!({ "Volumes": { "app/": {}, "/sys/fs/cgroup": {} }, "Cmd": ["sh", "-c", script] }),
    );
    project(image, "read_only = true").assert_fails(1, "", "with volume.");
}

#[test]
#[ignore = "slow"]
fn a_volume_of_the_image_alone_brings_no_new_container() {
    let script = "test -e /app/a -a ! -e /a && exit 1; : >/a; : >/app/a; sleep 999";
    let image = image(json!({ "Volumes": { "/app": {} }, "Cmd": ["sh", "-c", script] }));
    let manifest =
        "name = 'a'\nfaults.only = ['crash', 'new container']\nnodes.a.image = './image'\n";
    let project = project(image.program("/bin/sleep"), "")
        .with("stormglass.toml", format!("{manifest}nodes.a.recreate = true"));
    let seed = project.failure(40).expect("a new container loses /a").seed;
    project.with("stormglass.toml", manifest).assert_passes(seed + 1);
}

#[test]
fn a_new_volume_has_the_owners_of_the_files_that_it_hides() {
    let image = image(json!({ "Cmd": ["sleep", "999"] })).program("/bin/sleep");
    let keys = r#"volumes."/app" = "data"
        [checks]
        user = "80"
        finally = "sh -ec 'test ! -w /data -a $(stat -c %u:%g /data/sub/old) = 70:71'"
        volumes."/data" = "data""#;
    project(image.owner(70, 71).file("/app/sub/old", "", 0o644), keys).assert_passes(1);
}

#[test]
fn a_check_runs_in_its_image() {
    let image = image(json!({ "Cmd": ["sleep", "999"] })).program("/bin/sleep");
    project(image, "[checks]\nimage = './image'\nfinally = '/app/show z'")
        .assert_fails(1, "", "[z]");
}

#[test]
fn mistakes_name_their_lines() {
    let error = |keys| {
        let project = project(Builder::new(), keys);
        let scenario =
            |it: Manifest| it.scenario().map(drop).map_err(|it| project.without_folder(it));
        project.open().and_then(scenario).expect_err("it is invalid")
    };
    for (keys, line, text) in [
        ("", 4, "has no command"),
        ("root = '.'", 5, "remove `root` or `image`"),
        ("run = 'sh'", 5, "no executable \"sh\" in the image ./image"),
        ("run = 'a'\n[nodes.b]\nimage = './none'", 7, "check the path"),
        ("run = 'a'\n[nodes.b]\nimage = 'localhost/none'", 7, "stormglass images pull"),
        ("run = 'a'\n[nodes.b]\nrun = 'b'\npull = false", 8, "add `image`"),
    ] {
        let error = error(keys);
        assert!(
            error.starts_with(&format!("stormglass.toml:{line}: ")) && error.contains(text),
            "{error}"
        );
    }
}

#[test]
#[ignore = "slow"]
fn a_replay_takes_a_rebuilt_image_unless_it_is_pinned() {
    let project = project(image(json!({ "Cmd": ["/app/show"] })), "");
    let (folder, before) = (project.0.path(), project.open().unwrap());
    let options = Options { out: folder.join("logs"), ..Options::new(0..1) };
    let log = campaign(&before.scenario().unwrap(), &options).failures.remove(0).log.unwrap();
    image(json!({ "Cmd": ["sleep", "999"] })).program("/bin/sleep").write(folder.join("image"));
    assert_ne!(project.open().unwrap().fingerprint(), before.fingerprint());
    let log = RawLog::open(&log).unwrap();
    let replay = |pinned| {
        let manifest =
            Manifest::of_log_with(&log, Source::Folder(folder), pinned).unwrap().unwrap();
        let replay = manifest.scenario().unwrap().replay(&log).unwrap();
        (
            replay.verdict,
            replay.drift.changed_inputs().is_some_and(|it| it.contains("image ./image")),
        )
    };
    assert_eq!(
        [Pinned::Dependencies, Pinned::All].map(replay),
        [("absent", true), ("exact", false)]
    );
}
