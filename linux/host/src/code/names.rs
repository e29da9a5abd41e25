//! The names of functions in symbol tables, and the owners of their code.

use stormglass_decoders::rust_names::{defining_path, is_in_identifier, without_instance};

/// Number of characters that are kept of a name.
const LONGEST: usize = 200;

/// The origin of a function.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Origin {
    /// The program, or one of its libraries.
    Program,
    /// Any part of a stripped file.
    Unknown,
    /// Locks, channels, and schedulers of tasks.
    Runtime,
    /// It never has a breakpoint: the simulator and its handler of breakpoints call it, or it shares no memory.
    Excluded,
}

/// The first of these beginnings of a path in Rust decides its origin.
const RUST: &[(&str, Origin)] = &[
    // Optimised, these contain the functions of the program that they call.
    ("std::sys::backtrace::__rust_begin_short_backtrace", Origin::Program),
    ("stormglass_process::executable::", Origin::Program),
    ("stormglass_process::programs::everlasting", Origin::Program),
    ("std::thread::local::", Origin::Excluded),
    ("std::thread::", Origin::Runtime),
    ("std::sync::", Origin::Runtime),
    ("std::sys::sync::", Origin::Runtime),
    ("alloc::sync::", Origin::Runtime),
    ("std::", Origin::Excluded),
    ("alloc::", Origin::Excluded),
    ("tokio::", Origin::Runtime),
    ("mio::", Origin::Runtime),
    ("futures_", Origin::Runtime),
    ("parking_lot", Origin::Runtime),
    ("lock_api::", Origin::Runtime),
    ("crossbeam", Origin::Runtime),
    ("rayon", Origin::Runtime),
];

/// The crates that are [excluded](Origin::Excluded) as a whole, each with its family: `serde` also means `serde_json`.
///
/// No run can tell them, since the sites of a file are found before it runs, and a breakpoint in the simulator's own code
/// would be fatal.
const EXCLUDED: &[&str] = &[
    "proptest",
    "regex",
    "__rustc",
    "stormglass",
    "hashbrown",
    "serde",
    "bincode",
    "clap",
    "iced_x86",
    "gimli",
    "addr2line",
    "rustc_demangle",
    "blake3",
    "rand_chacha",
    "chacha20",
    "syscalls",
];

/// The beginnings of names in the runtimes of C, C++ and Go.
const RUNTIMES: &[&str] =
    &["_", "std::", "pthread_", "runtime", "sync.", "sync/", "internal/", "syscall."];

/// The beginnings of names in C++ whose optimised code contains the function of the program that they call.
const CALLERS: &[&str] = &["std::thread::_State_impl", "std::_Function_handler"];

/// The beginnings of names of code that V8 copies at its start. Only the copy runs, and each breakpoint in it would
/// have to be restored.
const COPIED: &[&str] = &["Builtins_", "v8_Default_embedded_blob"];

/// The beginnings of names in the runtimes of sanitizers, which would take most preemptions.
const SANITIZERS: &[&str] = &[
    "__sanitizer::",
    "__asan::",
    "__lsan::",
    "__tsan::",
    "__tsan_read",
    "__tsan_write",
    "__tsan_func_",
];

/// True if a path begins in an excluded crate.
fn is_excluded(path: &[u8]) -> bool {
    let mut rests = EXCLUDED.iter().filter_map(|name| path.strip_prefix(name.as_bytes()));
    rests.any(|rest| !rest.first().is_some_and(u8::is_ascii_alphabetic))
}

/// True for a function of a lock, an atomic variable or a channel.
pub(crate) fn synchronizes(name: &str) -> bool {
    let starts =
        ["std::sync::", "core::sync::", "tokio::sync::", "lock_api::", "std::mutex::", "sync."];
    // Compilers for ARM64 call functions for atomic operations.
    let helpers = ["__aarch64_cas", "__aarch64_swp", "__aarch64_ld"];
    starts.iter().chain(&helpers).any(|start| name.starts_with(start))
}

/// True for the function behind `spin_loop` in unoptimised Rust.
pub(crate) fn is_pause(name: &str) -> bool {
    name.ends_with("::_mm_pause") || name.ends_with("::__isb")
}

/// True for most symbols of excluded functions. It is much faster than [`name_of`].
pub(crate) fn is_surely_excluded(symbol: &[u8]) -> bool {
    if let Some(mut path) = defining_path(symbol) {
        return match (path.next().unwrap_or_default(), path.next()) {
            (b"core" | b"alloc", Some(b"sync" | b"core_arch")) | (b"stormglass_process", _) => {
                false
            }
            (b"core" | b"alloc", _) => true,
            (name, _) => is_excluded(name),
        };
    }
    let Some(mut path) = symbol.strip_prefix(b"_ZN") else { return false };
    while let [b'0'..=b'9', rest @ ..] = path {
        path = rest;
    }
    match path.strip_prefix(b"_$LT$").unwrap_or(path) {
        path if [&b"core4sync"[..], b"core9core_arch"].iter().any(|it| path.starts_with(it)) => {
            false
        }
        [b'c', b'o', b'r', b'e', b'.' | b'0'..=b'9', ..] => true,
        [b'a', b'l', b'l', b'o', b'c', b'.' | b'0'..=b'9', next, after, ..] => {
            *next != b's' && *after != b's'
        }
        path => is_excluded(path) && !path.starts_with(b"stormglass_process"),
    }
}

/// The readable name of a symbol, and its origin. With `is_shared`, the file also has the simulator. Its functions
/// in other languages are then excluded, since they may belong to the C library.
pub(crate) fn name_of(symbol: &str, is_shared: bool) -> (String, Origin) {
    let (name, origin) = match name_in_rust(symbol) {
        Some(name) => {
            let origin = match defining_path(symbol.as_bytes()) {
                _ if name.contains("GlobalAlloc>") => Origin::Excluded,
                Some(path) => {
                    let parts = path.map(|it| String::from_utf8_lossy(it) + "::");
                    origin_in_rust(&String::from_iter(parts))
                }
                None => origin_in_rust(first_path(&name)),
            };
            (name, origin)
        }
        None => {
            let name = path_in_cpp(symbol).unwrap_or_else(|| symbol.to_owned());
            let is_among = |starts: &[&str]| starts.iter().any(|start| name.starts_with(start));
            let is_runtime = is_among(RUNTIMES) && !is_among(CALLERS);
            let origin = if is_runtime { Origin::Runtime } else { Origin::Program };
            let is_excluded = is_shared || is_among(COPIED) || is_among(SANITIZERS);
            (name, if is_excluded { Origin::Excluded } else { origin })
        }
    };
    if origin == Origin::Excluded || name.len() <= LONGEST && !name.bytes().any(is_special) {
        return (name, origin);
    }
    (printable(&name), origin)
}

/// The name of a function of Rust, which is equal for all its instances.
pub(crate) fn name_in_rust(symbol: &str) -> Option<String> {
    let name = format!("{:#}", rustc_demangle::try_demangle(symbol).ok()?);
    if !symbol.starts_with("_R") {
        return Some(name);
    }
    let name = without_instance(&name);
    // A method that a trait provides is the code of that trait, and not of its type.
    let provided = name.rsplit_once(" as ").filter(|_| defining_path(symbol.as_bytes()).is_none());
    match provided.and_then(|(_, rest)| rest.rsplit_once(">::")) {
        Some((path, method)) => Some(format!("{path}::{method}")),
        None => Some(name),
    }
}

/// A name in the form that a replay log can have. Braces stand for the parameters of a fault there.
pub(super) fn printable(name: &str) -> String {
    let name = name.chars().filter(|it| !it.is_control()).take(LONGEST).collect::<String>();
    name.replace("{{closure}}", "[closure]").replace('{', "[").replace('}', "]")
}

/// The last result of [`name_of`]. The instances of a generic function lie together, and in the former mangling differ only in
/// their hashes.
#[derive(Default)]
pub(crate) struct LastName(Option<(String, (String, Origin))>);

impl LastName {
    pub(crate) fn of(&mut self, symbol: &str, is_shared: bool) -> (String, Origin) {
        let path = without_hash(symbol);
        self.0.take_if(|(last, _)| last != path);
        self.0.get_or_insert_with(|| (path.to_owned(), name_of(symbol, is_shared))).1.clone()
    }
}

pub(crate) fn without_hash(symbol: &str) -> &str {
    let start = symbol.len().saturating_sub("17h0123456789abcdefE".len());
    match symbol.as_bytes().split_at(start) {
        ([b'_', b'Z', b'N', ..], [b'1', b'7', b'h', hash @ .., b'E'])
            if hash.iter().all(u8::is_ascii_hexdigit) =>
        {
            &symbol[..start]
        }
        _ => symbol,
    }
}

fn is_special(byte: u8) -> bool {
    byte == b'{' || byte == b'}' || byte.is_ascii_control()
}

/// A name from its first path on. For a method of a trait, that is usually the path of its type.
fn first_path(name: &str) -> &str {
    let first = name.find("::").unwrap_or(0);
    &name[name[..first].trim_end_matches(is_in_identifier).len()..]
}

/// The first two parts of the path of a function, such as `tokio::sync`.
pub(super) fn module_of(name: &str) -> &str {
    let path = first_path(name);
    let Some((_, rest)) = path.split_once("::") else { return path };
    &path[..path.len() - rest.trim_start_matches(is_in_identifier).len()]
}

fn origin_in_rust(path: &str) -> Origin {
    match RUST.iter().find(|(start, _)| path.starts_with(start)) {
        Some((_, origin)) => *origin,
        None if path.starts_with("core::") || is_excluded(path.as_bytes()) => Origin::Excluded,
        None => Origin::Program,
    }
}

/// The namespaces and the name in a symbol of C++, without its templates and parameters.
fn path_in_cpp(symbol: &str) -> Option<String> {
    let mut rest = symbol.strip_prefix("_Z")?.trim_start_matches(['Z', 'L']);
    let is_nested = rest.starts_with('N');
    rest = rest.trim_start_matches(['N', 'K', 'V', 'R', 'O']);
    let mut parts = Vec::from_iter(rest.starts_with('S').then_some("std"));
    rest = rest.strip_prefix("St").unwrap_or(rest);
    while let Some(digits @ 1..) = rest.find(|it: char| !it.is_ascii_digit()) {
        let (part, after) = rest[digits..].split_at_checked(rest[..digits].parse().ok()?)?;
        parts.push(part);
        rest = if is_nested { after } else { "" };
    }
    (!parts.is_empty()).then(|| parts.join("::"))
}
