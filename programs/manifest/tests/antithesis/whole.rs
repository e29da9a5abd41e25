//! A small set-up that uses each convention: a Compose file, three images, and no word about Stormglass.

use std::fs;

use stormglass_campaign::{Options, Runnable as _, campaign};
use stormglass_images::testing::Builder;
use stormglass_replay::RawLog;

use super::COMPLETE;
use crate::Project;
use crate::checkers::assertion;

const ADD: &str = "until counter $$; do sleep 1; done; echo >>$ANTITHESIS_OUTPUT_DIR/added.log";

/// The set-up. Its counter gets these variables, and its serial driver pauses the faults for so many seconds.
fn set_up(variables: &str, pause: u32) -> Project {
    let project = Project::new("name = 'test'\ncompose = 'docker-compose.yaml'\nfaults.lasts = '8s'\nantithesis.drivers = 6")
        .with("docker-compose.yaml", include_str!("docker-compose.yaml"))
        .with("counter.env", variables)
        .with("counter.c", include_str!("counter.c"))
        .after("cc counter.c -o counter -ldl");
    let folder = project.0.path();
    let image = |name: &str, scripts: &[(&str, &str)]| {
        let counter = fs::read(folder.join("counter")).expect("it was compiled");
        let base = Builder::new().program("/bin/sh").program("/bin/sleep").file(
            "/bin/counter",
            counter,
            0o755,
        );
        let path = |name: &str| {
            std::path::Path::new("/opt/antithesis/test/v1").join(name).display().to_string()
        };
        let add = |it: Builder, (name, text): &(&str, &str)| {
            it.file(&path(name), format!("#!/bin/sh -e\n{text}"), 0o755)
        };
        let links = (name == "client").then(|| path("main/parallel_driver_add"));
        let image = scripts.iter().fold(base, add);
        links
            .iter()
            .fold(image, |it, link| it.link(link, &path("main/helper_add")))
            .write(folder.join(name));
    };
    let count = format!(
        "n=0; while read -r _; do n=$((n + 1)); done <$ANTITHESIS_OUTPUT_DIR/added.log
        [ $(counter 0) = $n ] && holds=true || holds=false; {}",
        assertion("always", "$holds").replace("in stock", "each number counts once")
    );
    image(
        "waiter",
        &[("/bin/wait-for-counter", &format!("until counter 0; do sleep 1; done; {COMPLETE}"))],
    );
    image("server", &[("main/anytime_at_home", "[ ! -e $ANTITHESIS_OUTPUT_DIR/added.log ]")]);
    image(
        "client",
        &[
            ("main/helper_add", ADD),
            ("main/first_empty", "[ $(counter 0) = 0 ]; : >$ANTITHESIS_OUTPUT_DIR/added.log"),
            (
                "main/serial_driver_quiet",
                &format!("$ANTITHESIS_STOP_FAULTS {pause}; sleep 1.2; counter 0"),
            ),
            ("main/eventually_answers", "counter 0"),
            ("main/finally_count", &count),
            ("main/singleton_driver_add", &format!("sleep 2; {ADD}")),
        ],
    );
    project
}

#[test]
#[ignore = "slow"]
fn it_passes_and_reports_its_coverage() {
    let report = set_up("", 2).assert_runs_all(48);
    for line in [
        "2 of 200 edges, 1 %, in client.sym.tsv\n",
        "2 of 4 edges, 50 %, in counter\n",
        "each number counts once",
    ] {
        assert!(report.contains(line), "{report}");
    }
}

#[test]
#[ignore = "slow"]
fn its_compose_file_is_enough_and_its_probe_needs_the_pause() {
    let project =
        set_up("", 0).with("stormglass.toml", "name = 'test'\ncompose = 'docker-compose.yaml'");
    project.assert_fails(
        48,
        "test commands succeed [main/serial_driver_quiet]",
        "in client has exited with status 1",
    );
}

#[test]
#[ignore = "slow"]
fn its_planted_bug_shrinks_to_at_most_ten_deviations() {
    let project = set_up("FORGETFUL=1", 2);
    let seed = project.failure(300).expect("a request is repeated").seed;
    let scenario = project.open().expect("it is valid").scenario().expect("its nodes start");
    let options = Options { shrink_attempts: 25, ..project.options(seed..seed + 1) };
    let found = campaign(&scenario, &options).failures.remove(0);
    assert_eq!(found.signature, "assertions hold [each number counts once]");
    let shrunk = found.shrunk.expect("it was shrunk");
    assert!(
        shrunk.after.deviations < shrunk.before.deviations && shrunk.after.deviations <= 10,
        "{shrunk:?}"
    );
    let log = RawLog::open(&found.log.expect("it was written")).expect("it can be read");
    assert_eq!(scenario.replay(&log).expect("it is valid").verdict, "exact");
}
