//! The other names of faults, and the remedy for an unknown one.

use stormglass_kernel::internal::Family;

use super::values::Value;
use crate::Error;
use crate::error::{excerpt, nearest};
use crate::tree::QUOTED;

/// Our names, each with its former ones and with those that other tools use.
const ALIASES: &[(&str, &[&str])] = &[
    ("cut", &["partition", "network partition", "netsplit", "isolate"]),
    ("drop", &["packet loss", "message loss", "packet drop"]),
    ("delay", &["latency", "packet delay", "network delay", "jitter"]),
    ("duplicate", &["packet duplication"]),
    ("corrupt", &["packet corruption"]),
    ("throttle", &["bandwidth"]),
    ("crash", &["kill", "sigkill"]),
    ("graceful stop", &["stop", "sigterm", "terminate"]),
    ("pause", &["freeze", "hang", "sigstop"]),
    ("power failure", &["power loss", "power outage"]),
    ("clock offset", &["clock skew"]),
    ("clock step", &["clock jump"]),
    ("full disk", &["disk full", "enospc"]),
    ("failing sync", &["failing flush", "fsync error"]),
    ("connection reset", &["tcp reset"]),
    ("failing lookup", &["dns error"]),
];

/// The subjects by which an error lists the faults of all nodes. Those of programs follow.
const SUBJECTS: [(&str, &[&str]); 4] = [
    (
        "network",
        &["delay", "drop", "duplicate", "corrupt", "cut", "clog", "throttle", "slow link", "plane"],
    ),
    ("processes", &["crash", "crash loop", "blackout", "domain", "pause", "upgrade"]),
    ("time", &["late timer", "clock drift", "clock offset", "clock step"]),
    ("disks", &["power failure", "lose unflushed", "torn record", "slow flush", "slow disk"]),
];

/// Longer lists of names are divided by subjects.
const SHORT_LIST: usize = 10;

/// Our name for the fault that a user has named.
pub(super) fn own_name(name: &str) -> String {
    let name = name.to_lowercase().replace(['-', '_'], " ");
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

/// A question with the names whose spellings or aliases are nearest, if any are near.
fn guess(name: &str, all: &[&str]) -> String {
    let known = |own: &str| all.iter().find(|it| own_name(it) == own);
    let aliases = ALIASES.iter().filter(|it| known(it.0).is_some()).flat_map(|it| it.1);
    let spellings = Vec::from_iter(all.iter().chain(aliases).copied());
    let mut near = Vec::new();
    for own in nearest(name, &spellings).into_iter().filter_map(|it| known(&own_name(it))) {
        if near.len() < 3 && !near.contains(own) {
            near.push(*own);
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
    let of_programs = Vec::from_iter(Family::ALL.iter().map(|it| it.row().name()));
    let of_programs = Vec::from_iter(of_programs.iter().map(String::as_str));
    let line = |(subject, names): (&str, &[&str])| {
        let names = Vec::from_iter(names.iter().copied().filter(|it| all.contains(it)));
        (!names.is_empty()).then(|| format!("\n  {subject}: {}", names.join(", ")))
    };
    SUBJECTS.into_iter().chain([("inside of programs", &*of_programs)]).filter_map(line).collect()
}
