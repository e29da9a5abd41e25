//! The ids that a build makes, and the scripts in which a browser finds them.

use crate::url;

/// The lengths of the ids of server actions and of persisted queries.
const LENGTHS: std::ops::RangeInclusive<usize> = 32..=64;
/// Most characters between an id and its name.
const REACH: usize = 100;

pub(crate) fn is_built(value: &str) -> bool {
    LENGTHS.contains(&value.len()) && value.bytes().all(|it| it.is_ascii_hexdigit())
}

/// Each id with the name that follows it in the same call, as in `reference("70c0…", call, "addTask")`.
pub(crate) fn named_ids(script: &str) -> impl Iterator<Item = (&str, &str)> {
    script.match_indices('"').filter_map(|(at, _)| {
        let mut parts = script[at + 1..].split('"');
        let id = parts.next().filter(|it| is_built(it))?;
        parts.next().filter(|it| it.len() <= REACH && !it.contains([')', ';']))?;
        let is_name = |it: &&str| {
            !it.is_empty() && it.chars().all(|it| it.is_alphanumeric() || "_$".contains(it))
        };
        Some((id, parts.next().filter(is_name).filter(|it| !is_built(it))?))
    })
}

/// The part of a script that a replay needs, to find its ids in another build.
pub fn excerpt_of_script(script: &str) -> String {
    named_ids(script).map(|(id, name)| format!("(\"{id}\", \"{name}\");\n")).collect()
}

/// The targets of the scripts that an answer names, also in its inline data.
pub fn scripts_in(answer: &str) -> impl Iterator<Item = String> {
    let texts = answer.split(['"', '\'', '\\']).filter(|it| !it.contains([' ', '<', '\n']));
    texts.filter(|it| [".js", ".mjs"].iter().any(|end| url::path(it).ends_with(end))).map(|link| {
        match url::split_origin(link).1 {
            // Next.js leaves out its prefix in the data of a page.
            target if target.starts_with("static/chunks/") => format!("/_next/{target}"),
            target => format!("/{}", target.trim_start_matches(['.', '/'])),
        }
    })
}
