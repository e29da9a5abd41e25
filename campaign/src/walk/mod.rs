//! Walks through the run of a log, step by step.

use std::fmt::Write as _;
use std::time::Duration;

use stormglass_replay::internal::span_in_words;
use stormglass_replay::{NodeState, Step, Timeline, shown, write_line};

use crate::words::cut;

mod breakpoint;

use breakpoint::Breakpoint;

const KEYS: &str = "\
Enter or n  the next step            p  the previous step
c           its cause                v  the violation
NUMBER      the step of this number
/WORD       the next step with this word: a kind of message, a state, a node, a fault
?WORD       the same, backwards
b message KIND, b state NAME, b property NAME   add a breakpoint
r           run to a breakpoint      R  the same, backwards
b           list the breakpoints     d  delete them
f           toggle long effects      q  quit";

/// A command of the user.
enum Move {
    By(isize),
    To(usize),
    Cause,
    Violation,
    /// Finds a word, forwards or backwards.
    Find(String, bool),
    /// Adds the breakpoint with this description.
    Break(String),
    List,
    Delete,
    /// Runs to a breakpoint, forwards or backwards.
    Run(bool),
    Full,
    Help,
}

/// A position in a run.
pub struct Walker<'r> {
    timeline: &'r Timeline,
    /// The property that the run violates.
    property: Option<&'r str>,
    /// At least one step.
    steps: Vec<Step<'r>>,
    at: usize,
    full: bool,
    breakpoints: Vec<Breakpoint>,
}

impl<'r> Walker<'r> {
    /// Begins at the first step of a run that violates this property.
    ///
    /// # Errors
    ///
    /// If the run has no steps.
    pub fn new(timeline: &'r Timeline, property: Option<&'r str>) -> Result<Self, &'static str> {
        let steps = timeline.steps();
        if steps.is_empty() {
            return Err("the run of this replay log has no steps");
        }
        Ok(Walker { timeline, property, steps, at: 0, full: false, breakpoints: Vec::new() })
    }

    /// Prints a heading with the keys, and then prints steps and carries out commands until they end.
    pub fn interact(
        mut self,
        title: &str,
        signature: Option<&str>,
        commands: &mut dyn Iterator<Item = String>,
        print: &mut dyn FnMut(&str),
    ) {
        print(&format!("{title}: violates {}\n{KEYS}", shown(signature.unwrap_or("nothing"))));
        let mut latest = None;
        loop {
            print(&described(self.timeline, &self.steps[self.at], self.full));
            let Some(line) = commands.next().filter(|line| line.trim() != "q") else { return };
            let message = match read(line.trim(), &mut latest) {
                Some(command) => {
                    self.carry_out(command).unwrap_or_else(|error| Some(shown(&error)))
                }
                None => Some("h lists all commands".to_owned()),
            };
            if let Some(message) = message {
                print(&message);
            }
        }
    }

    /// Carries out a command. Returns its message, if it has one.
    fn carry_out(&mut self, command: Move) -> Result<Option<String>, String> {
        match command {
            Move::By(by) => self.at = self.at.saturating_add_signed(by).min(self.steps.len() - 1),
            Move::To(number) => self.go_to(number)?,
            Move::Cause => {
                self.go_to(*self.steps[self.at].causes.first().ok_or("nothing caused it")?)?
            }
            Move::Violation => {
                self.go_to(self.timeline.violating_step().ok_or("nothing is violated")?)?
            }
            Move::Find(word, forwards) => {
                let found = self.find(forwards, |step| has_word(step, &word));
                self.at = found.ok_or_else(|| format!("no further step has {word:?}"))?;
            }
            Move::Break(text) => {
                let run = (self.timeline, self.property);
                self.breakpoints.push(Breakpoint::new(&text, run, &self.steps)?);
                return Ok(Some(self.list()));
            }
            Move::List => return Ok(Some(self.list())),
            Move::Delete => self.breakpoints.clear(),
            Move::Run(forwards) => {
                let found = self.find(forwards, |step| self.breakpoint_at(step).is_some());
                self.at = found.ok_or("no further step has a breakpoint")?;
                let breakpoint = self.breakpoint_at(&self.steps[self.at]);
                return Ok(breakpoint.map(|breakpoint| format!("stopped at {breakpoint}")));
            }
            Move::Full => self.full = !self.full,
            Move::Help => return Ok(Some(KEYS.to_owned())),
        }
        Ok(None)
    }

    fn go_to(&mut self, number: usize) -> Result<(), String> {
        let [first, last] = [0, self.steps.len() - 1].map(|place| self.steps[place].number);
        let place = self.steps.iter().position(|step| step.number == number);
        self.at = place.ok_or_else(|| format!("steps are {first} to {last}"))?;
        Ok(())
    }

    /// The position of the nearest matching step in a direction.
    fn find(&self, forwards: bool, matches: impl Fn(&Step<'_>) -> bool) -> Option<usize> {
        let matches = |place: &usize| matches(&self.steps[*place]);
        match forwards {
            true => (self.at + 1..self.steps.len()).find(matches),
            false => (0..self.at).rev().find(matches),
        }
    }

    fn breakpoint_at(&self, step: &Step<'_>) -> Option<&Breakpoint> {
        self.breakpoints.iter().find(|breakpoint| breakpoint.stops_at(step))
    }

    fn list(&self) -> String {
        let all: Vec<_> = self.breakpoints.iter().map(Breakpoint::to_string).collect();
        match all.is_empty() {
            true => "no breakpoints".to_owned(),
            false => format!("breakpoints: {}", all.join("; ")),
        }
    }
}

/// Reads a command. `/` and `?` alone repeat the latest search.
fn read(line: &str, latest: &mut Option<String>) -> Option<Move> {
    if let Some(word) = line.strip_prefix(['/', '?']) {
        if !word.is_empty() {
            *latest = Some(word.to_owned());
        }
        return Some(
            latest.clone().map_or(Move::Help, |word| Move::Find(word, line.starts_with('/'))),
        );
    }
    if let Some(text) = line.strip_prefix("b ") {
        return Some(Move::Break(text.trim().to_owned()));
    }
    Some(match line {
        "" | "n" => Move::By(1),
        "p" => Move::By(-1),
        "c" => Move::Cause,
        "v" => Move::Violation,
        "f" => Move::Full,
        "h" => Move::Help,
        "b" => Move::List,
        "d" => Move::Delete,
        "r" => Move::Run(true),
        "R" => Move::Run(false),
        number => Move::To(number.parse().ok()?),
    })
}

/// True if a step has a word in its text, its new state or its kind, in any case.
fn has_word(step: &Step<'_>, word: &str) -> bool {
    let word = word.to_lowercase();
    let texts = [Some(step.text), step.becomes, Some(step.kind)];
    texts.into_iter().flatten().any(|text| text.to_lowercase().contains(&word))
}

/// A step, its effects, and all nodes after it.
fn described(timeline: &Timeline, step: &Step<'_>, full: bool) -> String {
    let Step { number, time_s, text, effects, causes, .. } = step;
    let time = span_in_words(Duration::from_nanos((time_s * 1e9).round() as u64));
    let mut lines = format!("\n{number}  {time}  {}\n", shown(text));
    if let Some(cause) = causes.first() {
        let _ = writeln!(lines, "    caused by {cause}");
    }
    for effect in *effects {
        let effect = if full { effect.clone() } else { cut(effect, LONGEST) };
        let _ = write_line!(lines, "    → {effect}");
    }
    for NodeState { node, state, description, change } in timeline.nodes_after(*number) {
        let sign = if change.is_empty() { ' ' } else { '●' };
        let node = timeline.name_of(node);
        let _ = write_line!(lines, "  {sign} {node}  {}  {description}", state.unwrap_or("down"));
        if !change.is_empty() {
            let _ = write_line!(lines, "      {change}");
        }
    }
    lines
}

/// Longer effects are cut off, unless they are wanted in full.
const LONGEST: usize = 100;
