//! Writes and reads the names of preemptions in logs, and describes preemptions in stories.
//!
//! The wording of a name is a stored format, which only this file knows.

use std::fmt;
use std::hash::{Hash, Hasher};
use std::path::PathBuf;

use stormglass_host::internal::{Library, Line, LineName, SiteName, Source};
use stormglass_kernel::calls::Sysno;
use stormglass_kernel::faults::HOLD_AT_CALL;
use stormglass_kernel::internal::preemption::{Preempted, Preemption, PreemptionPoint};
use stormglass_simulator::internal::SourceLine;
use stormglass_symbols::internal::OWN_EXECUTABLE;
use stormglass_symbols::portable_path;

use super::Tables;

const GIVES_WAY: &str = "a thread gives way ";
const IS_HELD: &str = "a thread is held for {} ms ";
const ALONE_IS_HELD: &str = "the only thread is held for {} ms ";
const SIDES: [&str; 2] = ["before ", "after "];
const SITES: [&str; 2] = ["at instruction ", "at atomic operation "];
const OF_LIBRARY: &str = " of the library ";
const LINE: &str = "at line ";
const CLOCK: &str = "before it reads a clock";

/// The place and the milliseconds of a hold in a name of a log. `None` if it names another fault.
pub fn parse(name: &str) -> Option<(PreemptionPoint, Option<u64>)> {
    if let Some(rest) = name.strip_prefix("the only thread is held") {
        let (place, hold) = parse(&format!("a thread is held{rest}"))?;
        return place.call().map(|_| (place.alone(), hold));
    }
    let (text, hold) = match name.strip_prefix(GIVES_WAY) {
        Some(text) => (text, None),
        None => {
            let (start, text) = name.split_at(name.find(" ms ")? + " ms ".len());
            (text, Some(HOLD_AT_CALL.described_as(IS_HELD).point().values_in(start)?[0]))
        }
    };
    let call = |side| Some(text.strip_prefix(side)?.parse::<Sysno>().ok()?.id() as u64);
    let at_call =
        call(SIDES[0]).map(PreemptionPoint::before).or(call(SIDES[1]).map(PreemptionPoint::after));
    let in_code = || match text {
        CLOCK => Some(PreemptionPoint::CLOCK),
        _ if let Some(line) = parse_line(text) => Some(line.place()),
        _ => Some(parse_site(text)?.place()),
    };
    Some((at_call.or_else(in_code)?, hold))
}

/// `before fsync`.
fn describe_call((call, is_after): (u64, bool)) -> String {
    let name = Sysno::new(call as usize).map_or("", |call| call.name());
    format!("{}{name}", SIDES[usize::from(is_after)])
}

/// `at instruction 3 of 17 in bank::pay`, perhaps followed by `of the library libbank.so`.
fn describe_site(SiteName { function, library, is_atomic, position, count }: SiteName) -> String {
    let library = library.map(|name| format!("{OF_LIBRARY}{name}")).unwrap_or_default();
    format!("{}{position} of {count} in {function}{library}", SITES[usize::from(is_atomic)])
}

fn parse_site(text: &str) -> Option<SiteName> {
    let is_atomic = text.starts_with(SITES[1]);
    let (numbers, function) =
        text.strip_prefix(SITES[usize::from(is_atomic)])?.split_once(" in ")?;
    let (position, count) = numbers.split_once(" of ")?;
    let (position, count) = (position.parse().ok()?, count.parse().ok()?);
    let (function, library) = match function.split_once(OF_LIBRARY) {
        Some((function, library)) => (function, Some(library.to_owned())),
        None => (function, None),
    };
    Some(SiteName { function: function.to_owned(), library, is_atomic, position, count })
}

/// `at line 15 of shop/cache.py`.
fn describe_line(place: PreemptionPoint) -> String {
    let describe = |LineName { file, number }| format!("{LINE}{number} of {file}");
    Line::at(place).map(|line| describe(line.name)).unwrap_or_default()
}

fn parse_line(text: &str) -> Option<LineName> {
    let (number, file) = text.strip_prefix(LINE)?.split_once(" of ")?;
    Some(LineName { file: file.to_owned(), number: number.parse().ok()? })
}

/// The name of a place. Only its display reads the executable.
pub(crate) struct PlaceName<'t> {
    pub(super) place: PreemptionPoint,
    pub(super) tables: &'t Tables,
}

impl Hash for PlaceName<'_> {
    fn hash<H: Hasher>(&self, into: &mut H) {
        self.place.key().hash(into);
    }
}

impl fmt::Display for PlaceName<'_> {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(call) = self.place.call() {
            return out.write_str(&describe_call(call));
        }
        if self.place == PreemptionPoint::CLOCK {
            return out.write_str(CLOCK);
        }
        if self.place.is_line() {
            return out.write_str(&describe_line(self.place));
        }
        out.write_str(&self.tables.name(self.place).map(describe_site).unwrap_or_default())
    }
}

/// The description of a preemption for logs, and that for stories.
pub(super) fn describe(mut preempted: Preempted, tables: &Tables) -> (String, Account) {
    let place = preempted.preemption.place;
    let (text, executable) = match place.call() {
        Some(call) => (describe_call(call), OWN_EXECUTABLE.into()),
        None if place == PreemptionPoint::CLOCK => (CLOCK.to_owned(), PathBuf::new()),
        None if place.is_line() => (describe_line(place), PathBuf::new()),
        None => {
            let (path, sites) = tables.with(place).expect("a breakpoint comes from a table");
            if preempted.stack.is_empty() {
                preempted.stack.extend(sites.at(place).take(1).map(|site| site.address));
            }
            let name = tables.name_in(&path, &sites, place);
            (name.map(describe_site).unwrap_or_default(), path)
        }
    };
    let start = match preempted.preemption.hold {
        Some(_) if place.is_alone() => ALONE_IS_HELD,
        Some(_) => IS_HELD,
        None => GIVES_WAY,
    };
    (format!("{start}{text}"), Account { preempted, text, executable, own_line: None })
}

/// The name of a thread that gives way at the place of a hold. `None` for another fault, and for the only thread.
pub(crate) fn switch_of_hold(name: &str) -> Option<String> {
    let (start, end) = IS_HELD.split_once("{}")?;
    Some(format!("{GIVES_WAY}{}", name.strip_prefix(start)?.split_once(end)?.1))
}

/// The path of a source file from the working directory, or else from its package.
pub(crate) fn in_project(file: &str) -> String {
    let folder = format!("{}/", std::env::current_dir().unwrap_or_default().display());
    portable_path(file.strip_prefix(&folder).unwrap_or(file)).to_owned()
}

/// The kind of the preemption that a log or an event names, as in the names of its families. `None` for another fault.
pub(crate) fn kind_of(name: &str) -> Option<&'static str> {
    let begins = |start: &str| start.split('{').next().is_some_and(|it| name.starts_with(it));
    let kinds = [(GIVES_WAY, "give way"), (IS_HELD, "hold"), (ALONE_IS_HELD, "hold")];
    kinds.into_iter().find(|(start, _)| begins(start)).map(|(_, kind)| kind)
}

/// Names the threads of a preemption, and its function and line.
#[derive(Debug)]
pub(super) struct Account {
    preempted: Preempted,
    /// The description of its place.
    text: String,
    /// The file to which its stack refers.
    executable: PathBuf,
    /// The innermost line of the user's code, if the run notes its threads.
    pub(super) own_line: Option<SourceLine>,
}

impl Account {
    pub(super) fn preemption(&self) -> Preemption {
        self.preempted.preemption
    }

    pub(super) fn place(&self) -> String {
        self.text.clone()
    }

    /// The preemption and its place, without the preempted thread.
    pub(super) fn action(&self) -> String {
        let Preempted { preemption, next, .. } = &self.preempted;
        let mut words = match (preemption.hold, next) {
            (Some(milliseconds), _) => format!("is held for {milliseconds} ms"),
            (None, Some(next)) => format!("gives way to {next}"),
            (None, None) => "gives way".to_owned(),
        };
        let (caller, own) = (self.caller(), self.own_line.as_ref().map(SourceLine::to_string));
        if preemption.place.call().is_some() || caller.is_none() {
            words += &format!(" {}", self.text);
        }
        match (caller, own) {
            (Some(caller), Some(own)) if !caller.starts_with(&own) => {
                format!("{words} in {caller}, within {own}")
            }
            (Some(line), _) | (_, Some(line)) => format!("{words} in {line}"),
            (None, None) => words,
        }
    }

    fn caller(&self) -> Option<String> {
        if let Some(Line { name, function }) = Line::at(self.preempted.preemption.place) {
            return Some(format!("{function} at {}:{}", name.file, name.number));
        }
        let (path, stack) = (&self.executable, &self.preempted.stack);
        let is_own = path.as_os_str() == OWN_EXECUTABLE;
        stack.first()?;
        let frame = Source::with(path, is_own, |source| source.caller(stack))?;
        Some(match &frame.line {
            Some((file, line)) => {
                let file = in_project(file);
                format!("{} at {file}:{line}", frame.function)
            }
            None if is_own => frame.function,
            None => {
                let library = Library::open(path).map(|it| format!("{OF_LIBRARY}{}", it.name));
                format!("{} at {:#x}{}", frame.function, frame.address, library.unwrap_or_default())
            }
        })
    }
}

impl fmt::Display for Account {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Preempted { preemption, name, next, .. } = &self.preempted;
        write!(out, "{name} {}", self.action())?;
        match next.as_ref().filter(|_| preemption.hold.is_some()) {
            Some(next) => write!(out, ", and {next} runs"),
            None => Ok(()),
        }
    }
}
