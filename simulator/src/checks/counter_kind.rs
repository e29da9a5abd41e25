//! The kinds of counters. Reports and parts store a kind in the name of its counter, and only this file knows how.

use std::fmt;

use super::gap::GapKind;

/// The beginning of the names of the counters of [tolerated](stormglass_machine::CaughtPanic::Tolerated) panics.
pub const TOLERATED_PANICS: &str = "panics and exits";

/// Begins the name of a counter of the kind [`CounterKind::Unjudged`].
pub const UNJUDGED: &str = "not judged: ";

const ASSERTION: &str = "assertion \"";
const EDGES: &str = "instrumented edges of ";
const EDGE_SET: &str = "edge set ";
const REACHED_EDGES: &str = "reached edges of ";
const LAST_WORDS: &str = "last words [";
const WARNING: &str = "warning: ";
const PLACE_SEEN: &str = "place seen: ";
const PLACE_TRIED: &str = "place tried: ";
const OUTAGES: &str = "faults of servers: ";
const SCOPE: &str = "scope: ";
const SWEEP: &str = "sweep: ";
const SWEPT_FAILURE: &str = "sweep: runs that fail: ";

/// The meaning of a counter. `Display` writes its name, and [`CounterKind::of`] reads it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[doc(hidden)]
pub enum CounterKind<'n> {
    /// A counter without a special meaning, with its name.
    Plain(&'n str),
    /// The runs in which an assertion of a program has had this result.
    Assertion { message: &'n str, result: AssertionResult },
    /// Number of all edges of an instrumented module.
    Edges { module: &'n str },
    /// Its highest value has a bit for each reached one of the nth 64 edges. Merging unites the sets.
    EdgeSet { module: &'n str, nth: u32 },
    /// Number of edges that any run has reached. It replaces the sets in a report.
    ReachedEdges { module: &'n str },
    /// The panics and exits at a place that fail no run.
    Tolerated { place: &'n str, reason: &'n str },
    /// A message of those panics and exits. Its highest value is a seed that shows it.
    LastWords { place: &'n str, message: &'n str },
    /// A gap in a test. A report warns of it if all seeds raise the counter.
    Warning(&'n str),
    /// The reason why a check has seen nothing. A campaign fails if all its seeds raise the counter.
    Unjudged(&'n str),
    /// The runs that have reached a place of a program.
    PlaceSeen(&'n str),
    /// The runs that have had a fault there.
    PlaceTried(&'n str),
    /// A figure of the outages of one kind that have hit servers.
    Outages { kind: &'n str, figure: OutageFigure },
    /// A figure of the sweep.
    Sweep(&'n str),
    /// Its total counts the swept runs that fail with this signature, and its runs count such seeds.
    SweptFailure(&'n str),
    /// An item of the scope of a verdict. A report has it if any seed or swept run raises the counter.
    Scope { part: ScopePart, name: &'n str, detail: &'n str },
}

/// The meaning of an item of a [scope](CounterKind::Scope).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ScopePart {
    /// Data that are compared. The detail is their store.
    Compared,
    /// Data that are not compared. The detail is the reason.
    LeftOut,
    /// A recorded request that no client sends. The detail is the reason.
    Dropped,
    /// A promise that only some runs check. The detail is the remedy if none does.
    Promised,
    /// The run has checked this promise.
    Checked,
    /// A line of the test that accepts findings.
    Accepts,
    /// This line has hidden a finding of the run.
    Matched,
    /// Data whose difference a checker has accepted as a correct design. The detail is the reason.
    Excused,
    /// A place at which the search or a checker has given up. The detail is the remedy, or empty.
    Gap(GapKind),
    /// An executable that has no instruction at which a thread can be preempted.
    WithoutSites,
}

impl ScopePart {
    const NAMES: [(Self, &str); 10] = [
        (Self::Compared, "compared"),
        (Self::LeftOut, "left out"),
        (Self::Dropped, "dropped"),
        (Self::Promised, "promised"),
        (Self::Checked, "checked"),
        (Self::Accepts, "accepts"),
        (Self::Matched, "matched"),
        (Self::Excused, "excuse"),
        (Self::Gap(GapKind::Other), "doubt"),
        (Self::WithoutSites, "without sites"),
    ];

    /// All parts, with their names in counters. A gap has the name of its kind.
    fn all() -> impl Iterator<Item = (Self, &'static str)> {
        let gaps = GapKind::NAMES.map(|(kind, name)| (Self::Gap(kind), name));
        Self::NAMES.into_iter().chain(gaps)
    }

    /// The counter of an item.
    pub fn of<'n>(self, name: &'n str, detail: &'n str) -> CounterKind<'n> {
        CounterKind::Scope { part: self, name, detail }
    }
}

/// A figure of [outages](CounterKind::Outages).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OutageFigure {
    /// Number of those of a second or more.
    Long,
    /// The length of the longest one, in milliseconds.
    Longest,
    /// Number of all.
    All,
}

impl OutageFigure {
    fn suffix(self) -> &'static str {
        match self {
            Self::Long => ", of 1 s or more",
            Self::Longest => ", longest in ms",
            Self::All => "",
        }
    }
}

impl<'n> CounterKind<'n> {
    /// The kind of the counter with this name.
    pub fn of(name: &'n str) -> Self {
        Self::special(name).unwrap_or(Self::Plain(name))
    }

    fn special(name: &'n str) -> Option<Self> {
        Some(if let Some(rest) = name.strip_prefix(ASSERTION) {
            let (message, result) = rest.rsplit_once("\": ")?;
            let result = AssertionResult::ALL.into_iter().find(|it| it.name() == result)?;
            Self::Assertion { message, result }
        } else if let Some(module) = name.strip_prefix(EDGES) {
            Self::Edges { module }
        } else if let Some(rest) = name.strip_prefix(EDGE_SET) {
            let (nth, module) = rest.split_once(" of ")?;
            Self::EdgeSet { module, nth: nth.parse().ok()? }
        } else if let Some(module) = name.strip_prefix(REACHED_EDGES) {
            Self::ReachedEdges { module }
        } else if let Some(rest) = name.strip_prefix(TOLERATED_PANICS) {
            let (reason, place) = rest.strip_prefix(' ')?.strip_suffix(']')?.split_once(" [")?;
            Self::Tolerated { place, reason }
        } else if let Some(rest) = name.strip_prefix(LAST_WORDS) {
            let (place, message) = rest.split_once("]: ")?;
            Self::LastWords { place, message }
        } else if let Some(gap) = name.strip_prefix(WARNING) {
            Self::Warning(gap)
        } else if let Some(place) = name.strip_prefix(PLACE_SEEN) {
            Self::PlaceSeen(place)
        } else if let Some(place) = name.strip_prefix(PLACE_TRIED) {
            Self::PlaceTried(place)
        } else if let Some(rest) = name.strip_prefix(OUTAGES) {
            let with = |figure: OutageFigure| {
                Some(Self::Outages { kind: rest.strip_suffix(figure.suffix())?, figure })
            };
            [OutageFigure::Long, OutageFigure::Longest, OutageFigure::All]
                .into_iter()
                .find_map(with)?
        } else if let Some(rest) = name.strip_prefix(SCOPE) {
            let (part, rest) = rest.split_once(": ")?;
            let (part, _) = ScopePart::all().find(|(_, name)| *name == part)?;
            let (name, detail) = rest.strip_suffix(']')?.rsplit_once(" [")?;
            Self::Scope { part, name, detail }
        } else if let Some(signature) = name.strip_prefix(SWEPT_FAILURE) {
            Self::SweptFailure(signature)
        } else if let Some(figure) = name.strip_prefix(SWEEP) {
            Self::Sweep(figure)
        } else {
            Self::Unjudged(name.strip_prefix(UNJUDGED)?)
        })
    }

    /// The gap, if this is a warning.
    pub fn warning(self) -> Option<&'n str> {
        if let Self::Warning(gap) = self { Some(gap) } else { None }
    }

    /// The reason, if this counts the runs in which a check has seen nothing.
    pub fn unjudged(self) -> Option<&'n str> {
        if let Self::Unjudged(reason) = self { Some(reason) } else { None }
    }
}

impl fmt::Display for CounterKind<'_> {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Plain(name) => out.write_str(name),
            Self::Assertion { message, result } => {
                write!(out, "{ASSERTION}{message}\": {}", result.name())
            }
            Self::Edges { module } => write!(out, "{EDGES}{module}"),
            Self::EdgeSet { module, nth } => write!(out, "{EDGE_SET}{nth} of {module}"),
            Self::ReachedEdges { module } => write!(out, "{REACHED_EDGES}{module}"),
            Self::Tolerated { place, reason } => {
                write!(out, "{TOLERATED_PANICS} {reason} [{place}]")
            }
            Self::LastWords { place, message } => write!(out, "{LAST_WORDS}{place}]: {message}"),
            Self::Warning(gap) => write!(out, "{WARNING}{gap}"),
            Self::Unjudged(reason) => write!(out, "{UNJUDGED}{reason}"),
            Self::PlaceSeen(place) => write!(out, "{PLACE_SEEN}{place}"),
            Self::PlaceTried(place) => write!(out, "{PLACE_TRIED}{place}"),
            Self::Outages { kind, figure } => write!(out, "{OUTAGES}{kind}{}", figure.suffix()),
            Self::Sweep(figure) => write!(out, "{SWEEP}{figure}"),
            Self::SweptFailure(signature) => write!(out, "{SWEPT_FAILURE}{signature}"),
            Self::Scope { part, name, detail } => {
                let (_, part) = ScopePart::all().find(|(it, _)| it == part).ok_or(fmt::Error)?;
                write!(out, "{SCOPE}{part}: {name} [{}]", detail.replace(" [", "["))
            }
        }
    }
}

/// The result of an assertion in a run. The highest one of all runs is that of the campaign.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum AssertionResult {
    /// It is known, and was never true.
    NotMet,
    /// It should be true sometimes, and was only false. This also counts as `NotMet`.
    OnlyFalse,
    /// It need not be reached, and was not.
    Avoided,
    /// It was true, or reached.
    Met,
    /// It has failed the run.
    Failed,
}

impl AssertionResult {
    const ALL: [Self; 5] = [Self::NotMet, Self::OnlyFalse, Self::Avoided, Self::Met, Self::Failed];

    /// The end of the name of its counters.
    pub fn name(self) -> &'static str {
        match self {
            Self::NotMet => "not met",
            Self::OnlyFalse => "only false",
            Self::Avoided => "avoided",
            Self::Met => "met",
            Self::Failed => "failed",
        }
    }
}
