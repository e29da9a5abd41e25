//! The paths of the crate `stormglass`.

use std::collections::BTreeSet;
use std::path::Path;
use std::rc::Rc;
use std::sync::Arc;

use stormglass::{Kind, Machine, NodeId, Plain};

/// It must compile, though this platform does not use it.
#[expect(dead_code)]
#[path = "../src/elsewhere.rs"]
mod elsewhere;

/// The root of the first release. Hidden paths must compile, too.
#[expect(unused_imports)]
mod released {
    #[cfg(feature = "upgrades")]
    use stormglass::upgrades;
    use stormglass::{
        Asked, Attempt, ClientEvent, Clients, Cluster, Deviation, Dice, Effect, Env, Event, Facts,
        Fate, Faults, Foreign, Input, Kind, Knob, Knobs, Log, LogError, Machine, MachineInfo,
        NodeId, Options, Outcome, Plain, Planted, Property, RawLog, Registry, Reply, Report,
        RequestId, Scenario, Script, Settings, Shape, SmallWorld, Story, Time, Verdict, Violation,
        Watch, World, campaign, check, checkers, ensure, history, is_worker, log_of, machine,
        replay, script, shrinker, simulator,
    };
    #[cfg(feature = "_process")]
    use stormglass::{Node, Programs, process};
    #[cfg(feature = "cli")]
    use stormglass::{cli, incident};
}

/// Types that only pass between the crates of this project.
const INTERNAL: &str = "AnyWorld Around BugRow Countdown Future Job JobResult LatestStep MergeError \
    Merged Mirror Orders Part PartError PartFile Rank RepairedLog Reported Reporter RunOf Simulate \
    Stopwatch Totals TypedWorld";

/// The types that a file re-exports from the selected paths, without hidden ones.
fn exported(file: &str, is_selected: impl Fn(&str) -> bool) -> BTreeSet<String> {
    let code = std::fs::read_to_string(file).expect(file);
    let code = code.split_once("pub mod internal {").map_or(&*code, |(outside, _)| outside);
    let shown = code.split(';').filter(|item| !item.contains("#[doc(hidden)]"));
    let paths = shown.filter_map(|item| Some(item.split_once("pub use ")?.1));
    let paths = paths.filter(|path| is_selected(path));
    let names = paths.flat_map(|path| path.split(|letter: char| !letter.is_alphanumeric()));
    let is_type =
        |name: &&str| name.starts_with(char::is_uppercase) && *name != name.to_uppercase();
    names.filter(is_type).map(str::to_owned).collect()
}

/// The other crates are modules as a whole.
#[test]
fn each_public_type_has_a_documented_path() {
    for (name, file) in [
        ("stormglass_simulator", "simulator/src/lib.rs"),
        ("stormglass_simulator", "simulator/src/faults/mod.rs"),
        ("stormglass_replay", "replay/src/lib.rs"),
        ("stormglass_campaign", "campaign/src/lib.rs"),
    ] {
        let documented = exported("src/lib.rs", |path| path.starts_with(name));
        let mut missing = exported(file, |path| !path.starts_with("stormglass_"));
        assert!(!missing.is_empty(), "{file} exports no types");
        missing.retain(|it| !documented.contains(it) && INTERNAL.split(' ').all(|own| own != it));
        assert!(
            missing.is_empty(),
            "{file}: add {missing:?} to a module in src/lib.rs, or hide them"
        );
    }
}

/// The code of all files below a folder.
fn sources(path: &Path) -> String {
    match path.read_dir() {
        Ok(entries) => entries.map(|entry| sources(&entry.expect("it is listed").path())).collect(),
        Err(_) => std::fs::read_to_string(path).unwrap_or_default(),
    }
}

/// The folders of the crates that define the items of the root.
const OF_ROOT: [&str; 5] =
    ["machine/core/src", "simulator/src", "replay/src", "campaign/src", "programs/src"];

/// The documented items of the root, without its modules.
fn items_of_root() -> BTreeSet<String> {
    let code = std::fs::read_to_string("src/lib.rs").expect("there is a root");
    let shown = code.split(';').filter(|item| !item.contains("#[doc(hidden)]"));
    let paths = shown.filter_map(|item| Some(item.split_once("\npub use ")?.1));
    let lists = paths.filter_map(|path| Some(path.split_once("::")?.1));
    // A renamed item has its documentation in the root.
    let lists = lists.filter(|list| !list.contains(" as "));
    let names = lists.flat_map(|list| list.split(['{', '}', ',', ' ', '\n']));
    names.filter(|name| !name.is_empty()).map(str::to_owned).collect()
}

#[test]
fn each_item_of_the_root_has_an_example() {
    let code = String::from_iter(OF_ROOT.map(|folder| sources(Path::new(folder))));
    let mut missing = items_of_root();
    assert!(missing.contains("check") && missing.contains("World"), "this test sees nothing");
    let mut has_example = false;
    for line in code.lines().map(str::trim) {
        has_example |= line.starts_with("/// ```");
        if let Some(item) = line.strip_prefix("pub ") {
            let mut words = item.trim_start_matches("async ").split([' ', '<', '(', ':']);
            if let Some(name) = words.nth(1).filter(|_| has_example) {
                missing.remove(name);
            }
        }
        has_example &= !line.starts_with("pub ") && !line.is_empty();
    }
    assert!(missing.is_empty(), "add an example to the documentation of {missing:?}");
}

/// The documented functions in the blocks `impl NAME`.
fn methods(code: &str, name: &str) -> BTreeSet<String> {
    let start = format!("\nimpl {name} {{\n");
    let blocks = code.split(&start).skip(1).filter_map(|rest| Some(rest.split_once("\n}\n")?.0));
    let items = blocks.flat_map(|block| block.split("\n\n"));
    let shown = items.filter(|item| !item.contains("#[doc(hidden)]")).flat_map(str::lines);
    // A macro lists the stand-ins, without `pub`.
    let starts = ["    pub fn ", "    pub async fn ", "        fn ", "        async fn "];
    let signatures = shown.filter_map(|it| starts.iter().find_map(|start| it.strip_prefix(start)));
    signatures.filter_map(|it| it.split(['(', '<']).next()).map(str::to_owned).collect()
}

#[test]
fn each_method_for_the_body_of_a_test_has_a_stand_in() {
    let real = ["programs/src", "linux/kernel/src/limits"].map(Path::new).map(sources).concat();
    let stand_ins = sources(Path::new("src/elsewhere.rs"));
    for name in ["Executable", "Volume", "NodeLimits", "Host", "FaultPhase"] {
        let expected = methods(&real, name);
        assert!(!expected.is_empty(), "this test sees nothing of {name}");
        assert_eq!(methods(&stand_ins, name), expected, "mend {name} in src/elsewhere.rs");
    }
}

#[derive(Kind)]
struct Gossip;

/// Released programs may have this implementation.
impl Kind for Box<Gossip> {
    fn kind(&self) -> &'static str {
        "Boxed"
    }

    fn plane(&self) -> &'static str {
        "gossip"
    }
}

#[test]
fn the_usual_types_have_kinds() {
    let kinds: [(&dyn Kind, &str); 12] = [
        (&"Vote", "Vote"),
        (&String::new(), "String"),
        (&vec![0_u8], "Vec"),
        (&Arc::<[u8]>::from([0]), "slice"),
        (&Box::<str>::from("a"), "str"),
        (&[0_u8; 4], "array"),
        (&(NodeId(0), true), "tuple"),
        (&-1_i64, "i64"),
        (&None::<u8>, "None"),
        (&Err::<u8, u8>(0), "Err"),
        (&BTreeSet::from([0]), "BTreeSet"),
        (&Rc::new(Gossip), "Gossip"),
    ];
    for (value, kind) in kinds {
        assert_eq!(value.kind(), kind);
    }
    assert_eq!(("Vote".kind(), Arc::new(Box::new(Gossip)).plane()), ("Vote", "gossip"));
}

/// Released programs may pass on a function for a machine that is not known to be `'static`.
#[expect(dead_code)]
fn generic_scenario<M: Machine<Request = u64>>(machine: fn(NodeId) -> M) -> Plain<M> {
    Plain::new("generic", 1, machine)
}
