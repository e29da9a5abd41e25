//! The arrows of ARCHITECTURE.md: who may depend on whom, and that machines need no standard
//! library.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::process::Command;

use serde_json::Value;

/// Each package, and those of ours it may depend on. No arrow runs back.
const ARROWS: &[(&str, &[&str])] = &[
    ("stormglass-derive", &[]),
    ("stormglass-machine", &["stormglass-derive"]),
    ("stormglass-faction", &["stormglass-machine"]),
    ("stormglass-replica", &["stormglass-machine"]),
    ("stormglass-raft", &["stormglass-machine"]),
    ("stormglass-fabric", &["stormglass-machine", "stormglass-raft"]),
    ("stormglass-workflow", &["stormglass-machine"]),
    ("stormglass-shrinker", &[]),
    ("stormglass-history", &[]),
    ("stormglass-mutants", &["stormglass-replay"]),
    ("stormglass-simulator", &["stormglass-machine", "stormglass-shrinker", "stormglass-history"]),
    ("stormglass-checkers", &["stormglass-machine", "stormglass-simulator", "stormglass-history"]),
    ("stormglass-upgrades", &["stormglass-machine", "stormglass-simulator"]),
    ("stormglass-replay", &["stormglass-machine", "stormglass-simulator"]),
    ("stormglass-searchers", &["stormglass-machine", "stormglass-simulator"]),
    (
        "stormglass-campaign",
        &[
            "stormglass-machine",
            "stormglass-simulator",
            "stormglass-replay",
            "stormglass-searchers",
            "stormglass-shrinker",
        ],
    ),
    ("stormglass-exchange", &["stormglass-replay", "stormglass-campaign"]),
    ("stormglass-nats", &["stormglass-exchange"]),
    ("stormglass-nightly", &["stormglass-simulator", "stormglass-replay", "stormglass-campaign"]),
    (
        "stormglass-quick-tests",
        &[
            "stormglass-campaign",
            "stormglass-cli",
            "stormglass-faction-scenarios",
            "stormglass-replica-scenarios",
        ],
    ),
    (
        "stormglass-system-tests",
        &[
            "stormglass-machine",
            "stormglass-simulator",
            "stormglass-campaign",
            "stormglass-nats",
            "stormglass-cli",
            "stormglass-raft-scenarios",
        ],
    ),
    (
        "stormglass-incident",
        &[
            "stormglass-machine",
            "stormglass-simulator",
            "stormglass-replay",
            "stormglass-shrinker",
            "stormglass-campaign",
        ],
    ),
    (
        "stormglass-faction-scenarios",
        &["stormglass-machine", "stormglass-simulator", "stormglass-replay", "stormglass-faction"],
    ),
    (
        "stormglass-replica-scenarios",
        &["stormglass-machine", "stormglass-simulator", "stormglass-replay", "stormglass-replica"],
    ),
    (
        "stormglass-raft-scenarios",
        &[
            "stormglass-machine",
            "stormglass-simulator",
            "stormglass-replay",
            "stormglass-raft",
            "stormglass-history",
        ],
    ),
    (
        "stormglass-workflow-scenarios",
        &["stormglass-machine", "stormglass-simulator", "stormglass-replay", "stormglass-workflow"],
    ),
    (
        "stormglass-fabric-scenarios",
        &[
            "stormglass-machine",
            "stormglass-simulator",
            "stormglass-replay",
            "stormglass-fabric",
            "stormglass-raft",
            "stormglass-campaign",
        ],
    ),
    (
        "stormglass-scenarios",
        &[
            "stormglass-campaign",
            "stormglass-faction-scenarios",
            "stormglass-replica-scenarios",
            "stormglass-raft-scenarios",
            "stormglass-fabric-scenarios",
            "stormglass-workflow-scenarios",
        ],
    ),
    (
        "stormglass-cli",
        &[
            "stormglass-findings",
            "stormglass-machine",
            "stormglass-simulator",
            "stormglass-replay",
            "stormglass-shrinker",
            "stormglass-history",
            "stormglass-campaign",
            "stormglass-exchange",
            "stormglass-nats",
            "stormglass-nightly",
            "stormglass-images",
            "stormglass-flows",
            "stormglass-http",
            "stormglass-manifest",
            "stormglass-scenarios",
            "stormglass-fabric",
        ],
    ),
    (
        "stormglass-bench",
        &[
            "stormglass-machine",
            "stormglass-raft",
            "stormglass-simulator",
            "stormglass-replay",
            "stormglass-shrinker",
            "stormglass-campaign",
            "stormglass-scenarios",
            "stormglass-protocols",
        ],
    ),
    ("stormglass-protocols", &["stormglass-machine", "stormglass-simulator"]),
    (
        "stormglass-tour",
        &[
            "stormglass-replay",
            "stormglass-campaign",
            "stormglass-faction-scenarios",
            "stormglass-replica-scenarios",
        ],
    ),
    ("stormglass-decoders", &["stormglass-machine"]),
    (
        "stormglass-conversations",
        &["stormglass-machine", "stormglass-simulator", "stormglass-decoders"],
    ),
    ("stormglass-findings", &["stormglass-simulator", "stormglass-replay", "stormglass-searchers"]),
    ("stormglass-kernel", &["stormglass-machine", "stormglass-decoders"]),
    ("stormglass-http", &[]),
    ("stormglass-flows", &["stormglass-machine", "stormglass-http"]),
    ("stormglass-images", &[]),
    ("stormglass-stores", &["stormglass-machine", "stormglass-decoders"]),
    ("stormglass-outside", &["stormglass-http"]),
    (
        "stormglass-oracle",
        &[
            "stormglass-machine",
            "stormglass-simulator",
            "stormglass-decoders",
            "stormglass-findings",
            "stormglass-flows",
            "stormglass-http",
            "stormglass-outside",
            "stormglass-stores",
        ],
    ),
    ("stormglass-host", &["stormglass-machine", "stormglass-decoders", "stormglass-kernel"]),
    ("stormglass-symbols", &["stormglass-machine", "stormglass-decoders", "stormglass-kernel"]),
    (
        "stormglass-process",
        &[
            "stormglass-machine",
            "stormglass-simulator",
            "stormglass-checkers",
            "stormglass-conversations",
            "stormglass-decoders",
            "stormglass-kernel",
            "stormglass-searchers",
            "stormglass-symbols",
            "stormglass-history",
            "stormglass-host",
            "stormglass-http",
            "stormglass-outside",
        ],
    ),
    (
        "stormglass-manifest",
        &[
            "stormglass-machine",
            "stormglass-history",
            "stormglass-simulator",
            "stormglass-checkers",
            "stormglass-replay",
            "stormglass-decoders",
            "stormglass-kernel",
            "stormglass-conversations",
            "stormglass-findings",
            "stormglass-images",
            "stormglass-flows",
            "stormglass-http",
            "stormglass-stores",
            "stormglass-oracle",
            "stormglass-outside",
            "stormglass-process",
        ],
    ),
    // Hold tests only.
    ("stormglass-corpus", &[]),
    ("stormglass-generated", &[]),
    ("stormglass-servers", &[]),
    // Each new clone builds it before any check.
    ("stormglass-xtask", &[]),
    // Re-exports, and their stand-ins for other platforms.
    (
        "stormglass",
        &[
            "stormglass-derive",
            "stormglass-machine",
            "stormglass-history",
            "stormglass-simulator",
            "stormglass-checkers",
            "stormglass-replay",
            "stormglass-shrinker",
            "stormglass-campaign",
            "stormglass-incident",
            "stormglass-process",
            "stormglass-upgrades",
            "stormglass-cli",
        ],
    ),
];

fn cargo(arguments: &[&str]) -> String {
    let output = Command::new(env!("CARGO")).args(arguments).output().expect("cargo runs");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).expect("cargo prints text")
}

fn metadata() -> Value {
    let text = cargo(&["metadata", "--no-deps", "--format-version=1", "--offline"]);
    serde_json::from_str(&text).expect("cargo prints JSON")
}

/// The packages of the workspace, each with those of ours it depends on, tests left aside.
fn dependencies() -> BTreeMap<String, BTreeSet<String>> {
    let metadata = metadata();
    let packages = metadata["packages"].as_array().expect("there are packages");
    let text = |value: &Value| value.as_str().expect("a text").to_owned();
    packages
        .iter()
        .map(|package| {
            let all = package["dependencies"].as_array().expect("there are dependencies");
            let ours = all
                .iter()
                .filter(|dependency| dependency["kind"].is_null())
                .map(|dependency| text(&dependency["name"]))
                .filter(|name| name.starts_with("stormglass"));
            (text(&package["name"]), ours.collect())
        })
        .collect()
}

#[test]
fn no_arrow_runs_back() {
    let dependencies = dependencies();
    let known: BTreeSet<_> = ARROWS.iter().map(|(name, _)| (*name).to_owned()).collect();
    let present: BTreeSet<_> = dependencies.keys().cloned().collect();
    assert_eq!(present, known, "the table of arrows and the workspace differ");
    for (name, allowed) in ARROWS {
        for dependency in &dependencies[*name] {
            assert!(allowed.contains(&dependency.as_str()), "{name} depends on {dependency}");
        }
    }
}

/// The dependencies of a package, each with the features that are on.
fn feature_tree(name: &str) -> String {
    let edges = "--edges=normal,features,no-proc-macro";
    cargo(&["tree", "--offline", "-p", name, edges, "--prefix=none"])
}

#[test]
fn no_dependency_of_a_machine_turns_on_the_standard_library() {
    let standard = "feature \"std\"";
    assert!(feature_tree("stormglass-simulator").contains(standard), "this test sees nothing");
    let (metadata, machines) = (metadata(), Path::new(env!("CARGO_MANIFEST_DIR")).join("machine"));
    for package in metadata["packages"].as_array().expect("there are packages") {
        let [name, manifest] =
            ["name", "manifest_path"].map(|key| package[key].as_str().expect(key));
        if !Path::new(manifest).starts_with(&machines) {
            continue;
        }
        let tree = feature_tree(name);
        let library = tree.lines().find(|line| line.contains(standard));
        assert_eq!(library, None, "in the dependencies of {name}");
        assert!(!tree.contains("feature \"driver\""), "{name} turns on the driver");
    }
}

#[test]
fn a_test_does_without_the_dependencies_of_the_command() {
    let arguments = ["tree", "--offline", "-p", "stormglass", "--edges=normal", "--prefix=none"];
    let depends = |tree: &str, name| tree.lines().any(|line| line.split(' ').next() == Some(name));
    assert!(depends(&cargo(&arguments), "clap"), "this test sees nothing");
    assert!(!depends(&cargo(&arguments), "async-nats"), "it is behind a feature");
    let tree = cargo(&[&arguments[..], &["--no-default-features"]].concat());
    for name in ["stormglass-cli", "clap", "indicatif", "signal-hook", "ctrlc", "serde-saphyr"] {
        assert!(!depends(&tree, name), "{name}");
    }
}

/// The crates that a user's test compiles on a platform, each with its features, such as `stormglass-searchers sweep`.
fn compiled(features: &str, target: &str) -> BTreeSet<String> {
    let tree = cargo(&[
        "tree",
        "--offline",
        "--package=stormglass",
        "--edges=normal,build",
        "--prefix=none",
        "--format={p}|{f}",
        "--no-default-features",
        &format!("--features={features}"),
        &format!("--target={target}"),
    ]);
    let mut all = BTreeSet::new();
    for (package, features) in tree.lines().filter_map(|line| line.split_once('|')) {
        let name = package.split(' ').next().expect("it has a name");
        all.insert(name.to_owned());
        all.extend(features.split([',', ' ']).map(|feature| format!("{name} {feature}")));
    }
    all
}

const LINUX: &str = "x86_64-unknown-linux-gnu";

#[test]
fn a_test_of_programs_compiles_nothing_of_web_applications() {
    let all = compiled("test", LINUX);
    assert!(!compiled("default,test", LINUX).contains("sqlparser"));
    assert!(all.contains("stormglass-searchers sweep"), "programs need their searchers");
    for name in [
        "sqlparser",
        "kafka-protocol",
        "brotli-decompressor",
        "stormglass-findings",
        "stormglass-flows",
    ] {
        assert!(!all.contains(name), "{name}");
    }
    assert!(compiled("process", LINUX).contains("sqlparser"), "released tests keep the parser");
}

#[test]
fn a_test_of_machines_compiles_no_searcher() {
    let all = compiled("default", LINUX);
    assert!(all.contains("stormglass-searchers"), "this test sees nothing");
    assert!(!all.contains("stormglass-searchers sweep") && !all.contains("stormglass-kernel"));
}

#[test]
fn no_code_for_linux_is_compiled_where_programs_cannot_run() {
    assert!(compiled("process", LINUX).contains("stormglass-kernel"), "this test sees nothing");
    for target in ["aarch64-apple-darwin", "x86_64-unknown-linux-musl"] {
        let all = compiled("test,sql,s3", target);
        for name in ["stormglass-kernel", "stormglass-host", "stormglass-symbols", "sqlparser"] {
            assert!(!all.contains(name), "{name} for {target}");
        }
    }
}

#[test]
fn every_machine_is_without_standard_library_and_unsafe_code() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("machine");
    for machine in std::fs::read_dir(root).expect("there is a folder of machines") {
        let path = machine.expect("it can be listed").path().join("src/lib.rs");
        let text = std::fs::read_to_string(&path).expect("a machine is a library");
        for attribute in ["#![no_std]", "#![forbid(unsafe_code)]"] {
            assert!(text.contains(attribute), "{} lacks {attribute}", path.display());
        }
    }
}

/// Unit tests cost a second build of their library, and never run if it has `test = false`.
#[test]
fn a_library_is_built_for_unit_tests_exactly_if_it_has_some() {
    fn has_tests(path: &Path) -> bool {
        match path.read_dir() {
            // Its tests belong to the projects that `stormglass new` writes.
            Ok(_) if path.ends_with("new/template") => false,
            Ok(mut entries) => entries.any(|entry| has_tests(&entry.expect("it is listed").path())),
            Err(_) => {
                let text = std::fs::read_to_string(path).unwrap_or_default();
                text.lines().any(|line| line.trim_start().starts_with("#[test]"))
            }
        }
    }
    let metadata = metadata();
    let list = |value: &Value| value.as_array().expect("it is a list").clone();
    for package in list(&metadata["packages"]) {
        for library in list(&package["targets"]).iter().filter(|it| it["kind"][0] == "lib") {
            let root = Path::new(library["src_path"].as_str().expect("it is a path"));
            assert_eq!(library["test"], has_tests(&root.with_file_name("")), "{}", package["name"]);
        }
    }
}
