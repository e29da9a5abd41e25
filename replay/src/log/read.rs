//! Reads logs, as JSON or in the compact form.

use std::cell::RefCell;
use std::io::Cursor;
use std::path::{Path, PathBuf};

use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::value::RawValue;
use stormglass_simulator::any::AnyScenario;
use stormglass_simulator::{Deviation, Scenario};

use crate::files::error::LogError;
use crate::files::limits::{LARGEST, MOST_DEVIATIONS};
use crate::files::read::{LOG, check_kind, decode, read_bounded};
use crate::log::compact::{self, MAGIC};
use crate::log::format::{FORMAT, Head, Log, LogOf, Misfit};
use crate::log::inputs::{HOSTS, inputs_in};
use crate::log::processor::{FIRST_PROCESSOR, PROCESSOR};
use crate::log::requests::try_map_requests;
use crate::text::escape::misleads;

/// Reads a request from JSON.
type FromJson<'f, R = ()> = &'f dyn Fn(&str) -> serde_json::Result<R>;
/// Reads a request from its compact form.
type FromCompact<'f, R = ()> = &'f dyn Fn(&mut Cursor<&[u8]>) -> Result<R, String>;

/// Maximum length of the name of a scenario or bug, in bytes.
const LONGEST_NAME: usize = 200;

/// Maximum length of an error's description, in characters.
const LONGEST_PROBLEM: usize = 300;

/// A log of which only the head has been parsed. The rest depends on the scenario, which defines
/// the type of requests.
#[derive(Clone, Debug)]
pub struct RawLog {
    path: PathBuf,
    bytes: Vec<u8>,
    head: Head,
    /// Position of the body.
    body: usize,
    ignores_context: bool,
}

impl RawLog {
    /// Reads a file and its head.
    ///
    /// # Errors
    ///
    /// If the file cannot be read, or is not a log of a known format.
    pub fn open(path: &Path) -> Result<RawLog, LogError> {
        let path = path.to_owned();
        let failed = |source| LogError::File { path: path.clone(), source };
        // Reading a pipe might never end.
        if !std::fs::metadata(&path).map_err(failed)?.is_file() {
            return Err(LogError::NoFile { path });
        }
        let bytes = read_bounded(&path, LARGEST).map_err(failed)?;
        RawLog::parse(path, bytes)
    }

    /// Parses the head of a compact log, or of a JSON log in UTF-8 or UTF-16. The path is used in
    /// errors.
    ///
    /// # Errors
    ///
    /// If this is not a log of a known format.
    pub fn parse(path: PathBuf, bytes: Vec<u8>) -> Result<RawLog, LogError> {
        if bytes.len() as u64 > LARGEST {
            return Err(LogError::TooLarge { path });
        }
        if bytes.trim_ascii().is_empty() {
            return Err(LogError::Empty { path });
        }
        let bytes = match bytes.starts_with(MAGIC) {
            true => bytes,
            false => decode(&path, bytes, LOG)?.into_bytes(),
        };
        let mut log = RawLog {
            path,
            bytes,
            head: Head { format: 0, scenario: String::new(), planted: None },
            body: 0,
            ignores_context: false,
        };
        (log.head, log.body) = match log.is_compact() {
            true => log.compact_head()?,
            false => (log.json()?, 0),
        };
        let names = [Some(&log.head.scenario), log.head.planted.as_ref()];
        if names.into_iter().flatten().any(|name| name.len() > LONGEST_NAME) {
            let problem = format!("a name has at most {LONGEST_NAME} bytes");
            return Err(log.malformed("scenario or planted", &problem));
        }
        match log.head.format {
            1..=FORMAT => Ok(log),
            0 => Err(log.malformed("format", "formats are numbered from 1")),
            format => Err(LogError::Newer { path: log.path, format, known: FORMAT }),
        }
    }

    /// The format, scenario and planted bug.
    pub fn head(&self) -> &Head {
        &self.head
    }

    /// Reads it without its context, so that no replay adapts it to changed code.
    #[doc(hidden)]
    pub fn ignore_context(&mut self) {
        self.ignores_context = true;
    }

    /// The path of the file.
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// The value of one of the [inputs](Scenario::inputs) of the log's run, if it has one of this name.
    ///
    /// # Errors
    ///
    /// If the log is invalid.
    pub fn input(&self, name: &str) -> Result<Option<String>, LogError> {
        #[derive(Deserialize)]
        struct Maker {
            made_by: String,
        }
        let made_by = match self.is_compact() {
            true => {
                let mut cursor = Cursor::new(&self.bytes[..]);
                cursor.set_position(self.body as u64);
                self.take::<(Head, u64, String)>(&mut cursor)?.2
            }
            false => self.json::<Maker>()?.made_by,
        };
        Ok(inputs_in(&made_by).find(|(other, _)| other == name).map(|(_, value)| value))
    }

    /// The processor on which its programs have run, if this computer has another one.
    #[doc(hidden)]
    pub fn other_processor(&self) -> Option<String> {
        let input = |name| self.input(name).ok().flatten();
        let of_older_log =
            || input("manifest").or(input(HOSTS)).map(|_| FIRST_PROCESSOR.to_owned());
        input(PROCESSOR).or_else(of_older_log).filter(|it| it != std::env::consts::ARCH)
    }

    /// True if its file contains a text. All formats store the texts of requests as they are, but JSON escapes them.
    #[doc(hidden)]
    pub fn contains(&self, text: &str) -> bool {
        self.bytes.windows(text.len()).any(|it| it == text.as_bytes())
    }

    /// True if its nodes are programs with host names.
    #[doc(hidden)]
    pub fn has_hosts(&self) -> bool {
        self.input(HOSTS).is_ok_and(|hosts| hosts.is_some())
    }

    /// Parses the whole log of this scenario and checks it.
    ///
    /// # Errors
    ///
    /// If the log is invalid.
    pub fn read<S: Scenario>(&self, scenario: &S) -> Result<LogOf<S>, LogError> {
        self.read_with(scenario, &|text| serde_json::from_str(text), &compact::take)
    }

    /// Reads the whole log and checks it. The functions read its requests.
    pub(crate) fn read_with<R>(
        &self,
        scenario: &dyn AnyScenario,
        json: FromJson<'_, R>,
        compact: FromCompact<'_, R>,
    ) -> Result<Log<R>, LogError> {
        let requests = RefCell::new(Vec::new());
        let keep = |request| requests.borrow_mut().push(request);
        let mut log =
            self.read_unchecked(&|text| json(text).map(keep), &|from| compact(from).map(keep))?;
        let names = if log.scenario == scenario.name() {
            scenario.hooks().node_names()
        } else {
            Default::default()
        };
        log.follow_hosts(&names)
            .and_then(|()| log.check(scenario))
            .map_err(|Misfit { place, problem }| self.malformed(&place, &problem))?;
        log.keep_start_date(scenario.start_date());
        log.keep_timing(scenario);
        log.keep_instant_work(scenario);
        log.reword_faults();
        log.context.take_if(|_| self.ignores_context);
        // All formats have the same meaning, except that older ones lack some fields.
        Ok(Log { format: FORMAT, ..log }.with_requests(requests.into_inner()))
    }

    /// Reads the whole log without its scenario, and passes its requests to the functions.
    pub(crate) fn read_unchecked(
        &self,
        json: FromJson<'_>,
        compact: FromCompact<'_>,
    ) -> Result<Log<()>, LogError> {
        let log = match self.is_compact() {
            true => self.compact_body(compact)?,
            false => self.json_body(json)?,
        };
        if log.head() != self.head {
            let problem = "the head and the body of the log name different scenarios or bugs";
            return Err(self.malformed("head", problem));
        }
        Ok(log)
    }

    fn is_compact(&self) -> bool {
        self.bytes.starts_with(MAGIC)
    }

    /// Error at this place. The problem may quote untrusted text, so it becomes one short line.
    fn malformed(&self, place: &str, problem: &str) -> LogError {
        let shown = |letter: char| if misleads(letter) { '\u{fffd}' } else { letter };
        let place = place.to_owned();
        let mut letters = problem.chars().map(shown);
        let mut problem: String = letters.by_ref().take(LONGEST_PROBLEM).collect();
        if letters.next().is_some() {
            problem.push('…');
        }
        LogError::Malformed { path: self.path.clone(), place, problem }
    }

    fn json<'a, T: Deserialize<'a>>(&'a self) -> Result<T, LogError> {
        serde_json::from_slice(&self.bytes).map_err(|error| self.no_json(&error, 0))
    }

    /// Error in JSON that begins at this byte.
    fn no_json(&self, error: &serde_json::Error, begins: usize) -> LogError {
        let text = error.to_string();
        let before = &self.bytes[..begins];
        let in_line = before.iter().rev().take_while(|byte| **byte != b'\n').count();
        // An error that names no place is about all of it.
        let (line, column) = (error.line().max(1), error.column().max(1));
        let column = if line == 1 { column + in_line } else { column };
        let line = line + before.iter().filter(|byte| **byte == b'\n').count();
        let place = format!("line {line}, column {column}");
        let problem = text.rsplit_once(" at line ").map_or(text.as_str(), |(what, _)| what);
        let found = str::from_utf8(&self.bytes).unwrap_or_default();
        match check_kind(&self.path, found, LOG) {
            Ok(()) => self.malformed(&place, problem),
            Err(foreign) => foreign,
        }
    }

    fn json_body(&self, request: FromJson<'_>) -> Result<Log<()>, LogError> {
        let mut log: Log<&RawValue> = self.json()?;
        let deviations = try_map_requests(std::mem::take(&mut log.deviations), |raw| {
            let begins = raw.get().as_ptr().addr() - self.bytes.as_ptr().addr();
            request(raw.get()).map_err(|error| self.no_json(&error, begins))
        })?;
        Ok(log.with_deviations(deviations))
    }

    fn take<T: DeserializeOwned>(&self, cursor: &mut Cursor<&[u8]>) -> Result<T, LogError> {
        compact::take(cursor).map_err(|problem| self.damaged(cursor.position(), &problem))
    }

    fn compact_head(&self) -> Result<(Head, usize), LogError> {
        let mut cursor = Cursor::new(&self.bytes[..]);
        cursor.set_position(MAGIC.len() as u64);
        let head = self.take(&mut cursor)?;
        Ok((head, cursor.position() as usize))
    }

    /// Reads a compact log field by field.
    fn compact_body(&self, request: FromCompact<'_>) -> Result<Log<()>, LogError> {
        let mut cursor = Cursor::new(&self.bytes[..]);
        cursor.set_position(self.body as u64);
        let from = &mut cursor;
        let (format, scenario, planted, seed, made_by, expected) = self.take(from)?;
        let count: u64 = self.take(from)?;
        if count > MOST_DEVIATIONS as u64 {
            let problem = format!("a log has at most {MOST_DEVIATIONS} deviations");
            return Err(self.damaged(from.position(), &problem));
        }
        let mut deviations: Vec<Deviation<()>> = Vec::new();
        for _ in 0..count {
            let deviation = self.take(from)?;
            if let Deviation::Request { .. } = deviation {
                request(from).map_err(|problem| self.damaged(from.position(), &problem))?;
            }
            deviations.push(deviation);
        }
        // The first format has no context.
        let context = if self.head.format == 1 { None } else { self.take(from)? };
        let story = self.take(from)?;
        let end = from.position();
        if end < self.bytes.len() as u64 {
            return Err(self.damaged(end, "more bytes follow the end of the log"));
        }
        Ok(Log { format, scenario, planted, seed, made_by, expected, deviations, context, story })
    }

    fn damaged(&self, byte: u64, problem: &str) -> LogError {
        self.malformed(&format!("byte {byte}"), problem)
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use serde::Serialize;
    use stormglass_machine::NodeId;
    use stormglass_simulator::Plain;
    use stormglass_simulator::shared::Idle;

    use super::*;
    use crate::log::format::Expected;

    /// A log of the first format.
    #[derive(Serialize)]
    struct Written {
        format: u32,
        scenario: String,
        planted: Option<String>,
        seed: u64,
        made_by: &'static str,
        expected: Expected,
        deviations: Vec<Deviation<u64>>,
        story: Vec<&'static str>,
    }

    #[test]
    fn compact_logs_of_the_first_format_are_read() {
        let [property, cause, detail] = ["property", "cause", "detail"].map(str::to_owned);
        let expected = Expected { property, cause, detail, event: 5, chain: 6 };
        let at = Duration::from_secs(1);
        let request = Deviation::Request { client: 1, nth: 0, at, node: NodeId(2), request: 700 };
        let deviations = vec![request, Deviation::Beyond];
        let head = Head { format: 1, scenario: "idles".into(), planted: Some("bug".into()) };
        let Head { format, scenario, planted } = head.clone();
        let written = Written {
            format,
            scenario,
            planted,
            seed: 7,
            made_by: "a test",
            expected: expected.clone(),
            deviations: deviations.clone(),
            story: vec!["once"],
        };
        let mut bytes = MAGIC.to_vec();
        compact::put(&(head, written), &mut bytes).expect("it can be written");
        let raw = RawLog::parse("log.bin".into(), bytes).expect("it has a head");
        let log = raw.read(&Plain::new("idles", 4, |_| Idle)).expect("it is a log");
        assert_eq!((log.format, log.seed, log.context), (FORMAT, 7, None));
        assert_eq!((log.scenario.as_str(), log.planted.as_deref()), ("idles", Some("bug")));
        assert_eq!((log.expected, log.deviations), (expected, deviations));
        assert_eq!((log.made_by.as_str(), log.story), ("a test", vec!["once".to_owned()]));
    }
}
