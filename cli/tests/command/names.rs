//! The names of scenarios, of packages and of the program, and the variables of the terminal.

#[allow(dead_code, reason = "the library uses the rest")]
#[path = "../../src/pattern.rs"]
mod pattern;

use stormglass_cli::tested;

use self::pattern::{closest, distance};

#[test]
fn a_star_matches_any_text() {
    for (pattern, matches) in [
        ("*", true),
        ("raft-steady", true),
        ("raft-*", true),
        ("*steady", true),
        ("r*t-*dy", true),
        ("**raft-steady*", true),
        ("raft-", false),
        ("*-", false),
        ("steady*raft", false),
        ("raft-steady?", false),
    ] {
        assert_eq!(distance(pattern, "raft-steady") == Some(0), matches, "{pattern}");
    }
    assert_eq!(distance(&"*".repeat(1_000_000), "raft-steady"), None);
}

#[test]
fn the_closest_names_are_suggested_nearest_first() {
    let names = ["raft-steady", "raft-disks", "replica-steady", "other"].into_iter();
    assert_eq!(closest("rafd-*", names.clone()), ["raft-disks", "raft-steady"]);
    assert_eq!(closest("*-steddy", names.clone()), ["raft-steady", "replica-steady"]);
    assert!(closest("*x*", names).is_empty(), "a single letter suggests nothing");
}

#[test]
fn the_program_is_named_as_it_was_started() {
    let program = |argument| tested::program(Some(argument));
    assert_eq!(program("stormglass"), "stormglass");
    assert_eq!(program("target/release/stormglass"), "target/release/stormglass");
    assert_eq!(program("/my tools/stormglass"), "'/my tools/stormglass'");
    assert_eq!(tested::program(None), "stormglass");
}

#[test]
fn colours_can_be_turned_off() {
    let with = tested::has_colours;
    assert!(with("TERM", "xterm") && with("NO_COLOR", ""));
    assert!(!with("TERM", "dumb") && !with("NO_COLOR", "1"));
}

#[test]
fn a_project_gets_the_source_from_which_the_command_was_installed() {
    let keys = |source: &str| {
        let other = "\"other 1.0.0 (git+https://example.com/other#ff)\" = [\"other\"]";
        let own = format!("\"stormglass-cli 0.1.0 ({source})\" = [\"stormglass\"]");
        tested::installed_keys(&format!("[v1]\n{other}\n{own}\n"))
    };
    for (source, url) in [
        ("git+https://example.com/s#a1", "https://example.com/s"),
        ("git+https://example.com/s?branch=next#a1", "https://example.com/s"),
        ("git+https://user:token@example.com/@s#a1", "https://example.com/@s"),
        ("git+ssh://git@example.com/s#a1", "ssh://git@example.com/s"),
    ] {
        assert_eq!(keys(source), Some(format!("git = \"{url}\", rev = \"a1\"")));
    }
    assert!(keys("registry+https://example.com/index").unwrap().starts_with("version = "));
    assert_eq!(keys("path+file:///stormglass/cli"), None);
}

#[test]
fn only_names_of_packages_are_accepted() {
    for name in ["gossip", "my-store", "a", "Raft_2", &"a".repeat(64)] {
        assert!(tested::is_package_name(name), "{name}");
    }
    for name in ["", "-a", "2pc", "a b", "a/b", "..", "é", "a.b", "match", "proc-macro", "std"] {
        assert!(!tested::is_package_name(name), "{name}");
    }
    assert!(!tested::is_package_name(&"a".repeat(65)));
}
