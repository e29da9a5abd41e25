//! The programs of `users` as executables. The planted bug `old` selects the build with the buggy releases.

use std::time::Duration;

use stormglass_campaign::{Planted, Registry};
use stormglass_machine::NodeId;
use stormglass_process::faults::{ABORTED_ACCEPT, NO_DESCRIPTOR, UNWRITTEN_PAGES};
use stormglass_process::{CrashModel, Executable, Programs};
use stormglass_simulator::{NO_PANIC, Settings, ensure};

const ENDS: &str = "the program ends its rounds";

/// The programs, each with the property that its bug violates.
const PROGRAMS: [(&str, &str); 15] = [
    ("async-lock", NO_PANIC),
    ("atomicwrites", NO_PANIC),
    ("axum", NO_PANIC),
    ("bb8", NO_PANIC),
    ("crossbeam-channel", NO_PANIC),
    ("event-listener", NO_PANIC),
    ("flume", NO_PANIC),
    ("modbus", NO_PANIC),
    ("oneshot", NO_PANIC),
    ("parking-lot-timeout", NO_PANIC),
    ("parking-lot-upgrade", NO_PANIC),
    ("redb", NO_PANIC),
    ("tokio-blocking", ENDS),
    ("tokio-mutex", ENDS),
    ("tungstenite", ENDS),
];

const WITH_SERVER: [&str; 3] = ["axum", "modbus", "tungstenite"];

pub fn scenarios(registry: Registry) -> Registry {
    PROGRAMS.into_iter().fold(registry, |registry, (name, caught_by)| {
        let old = Planted { name: "old", about: "the release before the fix", caught_by };
        registry.with_planted(name, "a user of a published crate", vec![old], move |bug| {
            scenario(name, if bug.is_some() { "buggy" } else { "fixed" })
        })
    })
}

fn scenario(name: &'static str, releases: &str) -> Programs {
    let command = std::env::current_exe().expect("the command has a path");
    // Without its cache for each thread, the C library notices a block that two threads free.
    let program = Executable::new(command.with_file_name(releases).join(name))
        .env("GLIBC_TUNABLES", "glibc.malloc.tcache_count=0");
    let server = program.clone().arg("server").host_name("server");
    let mut programs = Programs::executables(name, 1, move |_| program.clone());
    if WITH_SERVER.contains(&name) {
        programs = programs.beside("servers", 1, move |_| server.clone());
    }
    if name == "atomicwrites" {
        // On ext4, only the first version of the file can lack its data.
        programs = programs.crash_model(CrashModel::Posix);
    }
    if name == "axum" {
        // `axum::serve` promises to survive the errors that end most loops of `accept`.
        programs = programs.switch(NO_DESCRIPTOR.on()).switch(ABORTED_ACCEPT.on());
    }
    if name == "redb" {
        // The fixed release does not survive this either: its recovery trusts the page cache.
        programs = programs.switch(UNWRITTEN_PAGES.off());
    }
    let calm = Duration::from_secs(60);
    programs.settings(Settings { calm, ..Settings::default() }).end_early().eventually(
        ENDS,
        calm,
        |world| {
            let is_done = world.get(NodeId(0)).is_some_and(|node| node.printed().contains("done"));
            ensure(is_done, || "it is stuck")
        },
    )
}
