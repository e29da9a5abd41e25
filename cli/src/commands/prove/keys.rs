//! Finds keys that a strategy does not have. The format ignores them, so a misspelt setting would be
//! dropped in silence.

use std::fmt;

use serde::de::{IgnoredAny, MapAccess, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer};
use serde_json::Value;
use serde_saphyr::Spanned;
use stormglass_fabric::strategy::{FabricStrategy, PlacementPolicy};
use stormglass_replay::shown;

/// Longer keys are cut, in messages and for comparisons.
const LONGEST_KEY: usize = 60;
/// Least similarity of a right key that is proposed for a wrong one.
const SIMILAR: f64 = 0.5;

/// The keys of a YAML value with their positions and values. Only a mapping has any.
#[derive(Default)]
pub(super) struct Keys(Vec<(Spanned<String>, Keys)>);

/// A key of strategies.
#[derive(PartialEq)]
struct Known {
    /// The enclosing keys, joined by dots.
    parent: String,
    name: String,
}

impl Keys {
    /// Describes the first unknown key, beginning with `LINE:COLUMN: `. `strategy` is the result of
    /// reading the same text, if there is one.
    pub(super) fn first_unknown(&self, strategy: Option<&FabricStrategy>) -> Option<String> {
        let policies = [
            PlacementPolicy::ZoneAware { min_zones: 0 },
            PlacementPolicy::RackAware { min_racks: 0 },
            PlacementPolicy::LatencyAware { max_p99_ms: 0 },
        ];
        let all =
            policies.map(|placement| FabricStrategy { placement, ..FabricStrategy::homelab() });
        let mut known = Vec::new();
        for one in strategy.map_or(&all[..], std::slice::from_ref) {
            collect("", &serde_json::to_value(one).expect("a strategy is JSON"), &mut known);
        }
        self.unknown_below("", &known)
    }

    fn unknown_below(&self, parent: &str, known: &[Known]) -> Option<String> {
        // A mapping in place of a single value is an error of its type.
        if known.iter().all(|one| one.parent != parent) {
            return None;
        }
        self.0.iter().find_map(|(key, value)| {
            if known.iter().any(|one| one.parent == parent && one.name == key.value) {
                return value.unknown_below(&path(parent, &key.value), known);
            }
            let name: String = key.value.chars().take(LONGEST_KEY).collect();
            let (line, column) = (key.referenced.line(), key.referenced.column());
            let (wrong, advice) = (shown(&path(parent, &name)), advice(parent, &name, known));
            Some(format!("{line}:{column}: unknown key {wrong}; {advice}"))
        })
    }
}

fn path(parent: &str, name: &str) -> String {
    if parent.is_empty() { name.to_owned() } else { format!("{parent}.{name}") }
}

/// Adds the keys in a value.
fn collect(parent: &str, value: &Value, known: &mut Vec<Known>) {
    for (name, value) in value.as_object().into_iter().flatten() {
        let key = Known { parent: parent.to_owned(), name: name.clone() };
        if !known.contains(&key) {
            known.push(key);
        }
        collect(&path(parent, name), value, known);
    }
}

/// Names the nearest right key, or else all keys of this level.
fn advice(parent: &str, name: &str, known: &[Known]) -> String {
    let rated = known.iter().map(|one| {
        let is_here = one.parent == parent;
        (strsim::normalized_damerau_levenshtein(name, &one.name), is_here, one)
    });
    let nearest = rated.max_by(|one, other| one.0.total_cmp(&other.0).then(one.1.cmp(&other.1)));
    match nearest.filter(|(similarity, ..)| *similarity >= SIMILAR) {
        Some((_, true, key)) => format!("did you mean {}?", key.name),
        Some((.., key)) if key.parent.is_empty() => {
            format!("did you mean {}, at the top level?", key.name)
        }
        Some((.., key)) => format!("did you mean {}, under {}?", key.name, key.parent),
        None => {
            let here = known.iter().filter(|one| one.parent == parent);
            let names: Vec<_> = here.map(|one| one.name.as_str()).collect();
            format!("remove it, the keys here are: {}", names.join(", "))
        }
    }
}

impl<'de> Deserialize<'de> for Keys {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Keys, D::Error> {
        deserializer.deserialize_any(KeysVisitor)
    }
}

struct KeysVisitor;

macro_rules! scalars {
    ($($method:ident($($kind:ty)?))*) => {$(
        fn $method<E>(self $(, _: $kind)?) -> Result<Keys, E> {
            Ok(Keys::default())
        }
    )*};
}

impl<'de> Visitor<'de> for KeysVisitor {
    type Value = Keys;

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("a mapping, a list or a single value")
    }

    scalars! {
        visit_bool(bool) visit_i64(i64) visit_u64(u64) visit_f64(f64) visit_str(&str)
        visit_unit() visit_none()
    }

    fn visit_seq<A: SeqAccess<'de>>(self, list: A) -> Result<Keys, A::Error> {
        IgnoredAny.visit_seq(list).map(|_| Keys::default())
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Keys, A::Error> {
        let mut keys = Vec::new();
        while let Some(entry) = map.next_entry()? {
            keys.push(entry);
        }
        Ok(Keys(keys))
    }
}
