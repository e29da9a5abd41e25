//! The other names of faults, and the remedy for an unknown one.

use stormglass_kernel::internal::Family;

use super::values::Value;
use crate::Error;
use crate::error::{excerpt, nearest};
use crate::tree::QUOTED;

/// Our names, each with its former ones and with those that other tools use.
const ALIASES: &[(&str, &[&str])] = &[
    ("cut", &["partition", "network partition", "netsplit", "split brain", "isolate"]),
    ("drop", &["packet loss", "message loss", "packet drop"]),
    ("delay", &["latency", "packet delay", "network delay", "jitter", "reorder", "reordering"]),
    ("duplicate", &["packet duplication"]),
    ("corrupt", &["packet corruption"]),
    ("throttle", &["bandwidth"]),
    ("crash", &["kill", "sigkill", "node crash", "pod kill", "restart", "reboot"]),
    ("graceful stop", &["stop", "sigterm", "terminate"]),
    ("pause", &["freeze", "hang", "sigstop", "gc pause"]),
    ("power failure", &["power loss", "power outage"]),
    ("clock offset", &["clock skew"]),
    ("clock step", &["clock jump"]),
    ("full disk", &["disk full", "enospc"]),
    ("failing sync", &["failing flush", "fsync error"]),
    ("connection reset", &["tcp reset", "reset peer"]),
    // As the toxic `timeout` of Toxiproxy does, it stops all data and leaves the connection open.
    ("connection forgotten", &["timeout", "request timeout", "blackhole", "half open connection"]),
    ("split segment", &["slicer"]),
    ("slow link", &["slow network"]),
    ("slow disk", &["disk latency"]),
    ("failing lookup", &["dns error", "dns failure"]),
];

/// The subjects by which an error lists the faults of all nodes. Those of programs follow.
const SUBJECTS: [(&str, &[&str]); 4] = [
    (
        "network",
        &["delay", "drop", "duplicate", "corrupt", "cut", "clog", "throttle", "slow link", "plane"],
    ),
    (
        "processes",
        &["crash", "crash loop", "blackout", "domain", "pause", "upgrade", "deploy", "failover"],
    ),
    ("time", &["late timer", "clock drift", "clock offset", "clock step"]),
    ("disks", &["power failure", "lose unflushed", "torn record", "slow flush", "slow disk"]),
];

/// The subjects of the faults of programs, each with its first family in the kernel's table.
const SECTIONS: [(&str, Family); 7] = [
    ("connections", Family::CONNECTION_RESET),
    ("system calls", Family::SHORT_WRITE),
    ("signals and threads", Family::GRACEFUL_STOP),
    ("calls of files", Family::SLOW_SYNC),
    ("page cache", Family::LATE_WRITE),
    ("damaged files", Family::FLIPPED_BIT),
    ("containers", Family::NEW_CONTAINER),
];

/// Most names that an error suggests.
const GUESSES: usize = 4;

/// Longer lists of names are divided by subjects.
const SHORT_LIST: usize = 10;

/// A name in lower case, with spaces between its words.
pub(super) fn plain_name(name: &str) -> String {
    name.to_lowercase().replace(['-', '_'], " ")
}

/// Our name for the fault that a user has named.
pub(super) fn own_name(name: &str) -> String {
    let name = plain_name(name);
    let found = ALIASES.iter().find(|(_, others)| others.contains(&&*name));
    found.map_or(name, |(own, _)| (*own).to_owned())
}

impl Value<'_> {
    /// The meaning of one of these faults, by any of its names.
    pub(super) fn fault<T: Clone>(&self, all: &[(&str, T)]) -> Result<T, Error> {
        let (written, name) = (self.string()?, own_name(self.string()?));
        let found = all.iter().find(|(known, _)| own_name(known) == name);
        found.map(|(_, meaning)| meaning.clone()).ok_or_else(|| {
            let names = Vec::from_iter(all.iter().map(|(known, _)| *known));
            let (written, guess) = (excerpt(written, QUOTED), guess(&name, &names));
            self.error(format!("`{written}` is unknown; {guess}use one of:{}", listed(&names)))
        })
    }
}

/// A question with the names and aliases that are spelled alike or share a word, one for each fault.
fn guess(name: &str, all: &[&str]) -> String {
    let is_known = |own: &str| all.iter().any(|it| own_name(it) == own);
    let aliases = ALIASES.iter().filter(|it| is_known(it.0)).flat_map(|it| it.1);
    let spellings = Vec::from_iter(all.iter().chain(aliases).copied());
    let shares_word = |it: &&str| it.split(' ').any(|word| name.split(' ').any(|own| own == word));
    let mut near: Vec<&str> = Vec::new();
    for spelling in
        nearest(name, &spellings).into_iter().chain(spellings.iter().copied().filter(shares_word))
    {
        if near.len() < GUESSES && near.iter().all(|it| own_name(it) != own_name(spelling)) {
            near.push(spelling);
        }
    }
    if near.is_empty() {
        String::new()
    } else {
        format!("did you mean `{}`? Or ", near.join("` or `"))
    }
}

fn listed(all: &[&str]) -> String {
    if all.len() <= SHORT_LIST {
        return format!(" {}", all.join(", "));
    }
    let section_of = |family: Family| {
        SECTIONS.iter().rfind(|it| family as usize >= it.1 as usize).map(|it| it.0)
    };
    let of_programs = SECTIONS.map(|(subject, _)| {
        let families = Family::ALL.iter().filter(|it| section_of(**it) == Some(subject));
        (subject, Vec::from_iter(families.map(|it| it.row().name())))
    });
    let of_nodes = SUBJECTS
        .map(|(subject, names)| (subject, Vec::from_iter(names.iter().map(|it| (*it).to_owned()))));
    let line = |(subject, mut names): (&str, Vec<String>)| {
        names.retain(|it| all.contains(&&**it));
        (!names.is_empty()).then(|| format!("\n  {subject}: {}", names.join(", ")))
    };
    of_nodes.into_iter().chain(of_programs).filter_map(line).collect()
}
