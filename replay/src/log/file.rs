use std::io::{self, Cursor, Write as _};
use std::path::{Path, PathBuf};

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;
use stormglass_simulator::any::AnyScenario;
use stormglass_simulator::{Deviation, Scenario};

use crate::files::error::LogError;
use crate::files::read::{LOG, check_kind, decode, read_bounded};
use crate::log::compact;
use crate::log::format::{FORMAT, Log, LogOf, MOST_DEVIATIONS, Misfit};
use crate::log::requests::{ReadRequests, WriteRequests, in_json};
use crate::text::escape::misleads;

/// Maximum size of a log in bytes. A log with 10,000 deviations has about 2 MB.
pub(crate) const LARGEST: u64 = 32 << 20;

/// Maximum length of the name of a scenario or bug, in bytes.
const LONGEST_NAME: usize = 200;

/// Maximum length of an error's description, in characters.
const LONGEST_PROBLEM: usize = 300;

/// First bytes of a compact log.
const MAGIC: &[u8; 8] = b"STORMGLS";

/// The part of a log that identifies its scenario.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(expecting = "a log")]
pub struct Head {
    /// Version of the format.
    pub format: u32,
    /// Name of the scenario.
    pub scenario: String,
    /// The planted bug, if there is one.
    #[serde(default)]
    pub planted: Option<String>,
}

/// A log of which only the head has been parsed. The rest depends on the scenario, which defines
/// the type of requests.
#[derive(Clone, Debug)]
pub struct RawLog {
    path: PathBuf,
    bytes: Vec<u8>,
    head: Head,
    /// Position of the body.
    body: usize,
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
            0 => Err(log.malformed("format", "a format is a number from 1")),
            format => Err(LogError::Newer { path: log.path, format, known: FORMAT }),
        }
    }

    /// The format, scenario and planted bug.
    pub fn head(&self) -> &Head {
        &self.head
    }

    /// The path of the file.
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// Parses the whole log of this scenario and checks it.
    ///
    /// # Errors
    ///
    /// If the log is invalid.
    pub fn read<S: Scenario>(&self, scenario: &S) -> Result<LogOf<S>, LogError> {
        let mut requests = Vec::new();
        Ok(self.read_apart(scenario, &mut requests)?.with_requests(requests))
    }

    /// Reads the whole log, passes its requests to `requests`, and checks the rest.
    pub(crate) fn read_apart(
        &self,
        scenario: &dyn AnyScenario,
        requests: &mut dyn ReadRequests,
    ) -> Result<Log<()>, LogError> {
        let mut log = self.read_unchecked(requests)?;
        log.check(scenario)
            .map_err(|Misfit { place, problem }| self.malformed(&place, &problem))?;
        // All formats have the same meaning, except that older ones lack some fields.
        log.format = FORMAT;
        Ok(log)
    }

    /// Reads the whole log without its scenario, and passes its requests to `requests`.
    pub(crate) fn read_unchecked(
        &self,
        requests: &mut dyn ReadRequests,
    ) -> Result<Log<()>, LogError> {
        let log = match self.is_compact() {
            true => self.compact_body(requests)?,
            false => self.json_body(requests)?,
        };
        if log.head() != self.head {
            let problem = "the head and the log itself speak of different scenarios or bugs";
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

    fn json_body(&self, requests: &mut dyn ReadRequests) -> Result<Log<()>, LogError> {
        let log: Log<&RawValue> = self.json()?;
        let mut failed = None;
        let mut read = |raw: &RawValue| {
            if failed.is_none()
                && let Err(error) = requests.json(raw.get())
            {
                let begins = raw.get().as_ptr().addr() - self.bytes.as_ptr().addr();
                failed = Some(self.no_json(&error, begins));
            }
        };
        let log = log.with_deviations(|deviations| {
            deviations.into_iter().map(|one| one.with_request(&mut read)).collect()
        });
        failed.map_or(Ok(log), Err)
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
    fn compact_body(&self, requests: &mut dyn ReadRequests) -> Result<Log<()>, LogError> {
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
                let read = requests.compact(from);
                read.map_err(|problem| self.damaged(from.position(), &problem))?;
            }
            deviations.push(deviation);
        }
        // The first format has no context.
        let context = if self.head.format == 1 { None } else { self.take(from)? };
        let story = self.take(from)?;
        let end = from.position();
        if end < self.bytes.len() as u64 {
            return Err(self.damaged(end, "something follows the log"));
        }
        Ok(Log { format, scenario, planted, seed, made_by, expected, deviations, context, story })
    }

    fn damaged(&self, byte: u64, problem: &str) -> LogError {
        self.malformed(&format!("byte {byte}"), problem)
    }
}

/// Writes a log as JSON or in the compact form, depending on the name of the file: `.json` or
/// `.bin`. Creates missing folders.
///
/// # Errors
///
/// If the name has another extension, if the log is too large to be read again, or if the file
/// cannot be written. Never leaves a partial file.
pub fn write<R: Serialize>(path: &Path, log: &Log<R>) -> Result<(), LogError> {
    write_whole(path, &encoded(path, log)?)
}

/// The content of a log file with this name.
pub(crate) fn encoded<R: Serialize>(path: &Path, log: &Log<R>) -> Result<Vec<u8>, LogError> {
    let (log, requests) = log.apart();
    encode(path, log, &requests)
}

/// [`encoded`] for separate requests.
pub(crate) fn encode(
    path: &Path,
    log: Log<()>,
    requests: &dyn WriteRequests,
) -> Result<Vec<u8>, LogError> {
    let count = log.deviations.len();
    let bytes = match path.extension().and_then(|extension| extension.to_str()) {
        Some("json") => json(log, requests).map_err(|error| error.to_string()),
        Some("bin") => compact(&log, requests),
        _ => return Err(LogError::UnknownForm { path: path.to_owned() }),
    };
    let bytes = bytes.map_err(|problem| LogError::Malformed {
        path: path.to_owned(),
        place: "while writing".to_owned(),
        problem,
    })?;
    if bytes.len() as u64 > LARGEST || count > MOST_DEVIATIONS {
        return Err(LogError::TooLarge { path: path.to_owned() });
    }
    Ok(bytes)
}

/// Writes a file completely or not at all. Creates missing folders. Follows links, because renaming
/// the temporary file would replace them.
///
/// # Errors
///
/// If the path leads to something other than a file, if it is a dangling link, or if the file
/// cannot be written.
pub fn write_whole(path: &Path, bytes: &[u8]) -> Result<(), LogError> {
    let target = target(path)?;
    let written = temporary(&target, bytes)
        .and_then(|file| file.persist(&target).map_err(|error| error.error).map(drop));
    written.map_err(|source| LogError::File { path: path.to_owned(), source: without_path(source) })
}

/// Writes a temporary file to the folder of its target.
pub(crate) fn temporary(target: &Path, bytes: &[u8]) -> io::Result<tempfile::NamedTempFile> {
    let folder = target.parent().filter(|folder| !folder.as_os_str().is_empty());
    let folder = folder.unwrap_or(Path::new("."));
    std::fs::create_dir_all(folder)?;
    let mut file = readable_by_all().tempfile_in(folder)?;
    file.write_all(bytes)?;
    file.as_file().sync_all()?;
    Ok(file)
}

/// The path itself, or the target of a link.
///
/// # Errors
///
/// If the path leads to something other than a file, or if it is a dangling link.
pub fn target(path: &Path) -> Result<PathBuf, LogError> {
    if std::fs::metadata(path).is_ok_and(|found| !found.is_file()) {
        return Err(LogError::NoFile { path: path.to_owned() });
    }
    match std::fs::canonicalize(path) {
        Ok(target) => Ok(target),
        Err(_) if path.is_symlink() => Err(LogError::LostLink { path: path.to_owned() }),
        Err(_) => Ok(path.to_owned()),
    }
}

/// Tests whether files can be created in a folder, which need not exist yet. Leaves no file.
///
/// # Errors
///
/// The error of the file system.
pub fn probe(folder: &Path) -> io::Result<()> {
    let is_missing = |folder: &&Path| {
        let looked_up = folder.symlink_metadata();
        looked_up.is_err_and(|error| error.kind() == io::ErrorKind::NotFound)
    };
    let there = folder.ancestors().find(|folder| !is_missing(folder));
    tempfile::NamedTempFile::new_in(there.unwrap_or(Path::new("."))).map(drop).map_err(without_path)
}

/// Removes the name of a temporary file from an error. The message will name the requested file
/// instead.
pub(crate) fn without_path(error: io::Error) -> io::Error {
    // The name is in the inner error, if there is one.
    match error.get_ref() {
        Some(_) => error.kind().into(),
        None => error,
    }
}

/// Gives temporary files the usual permissions. By default, only their owner can read them.
fn readable_by_all() -> tempfile::Builder<'static, 'static> {
    let mut builder = tempfile::Builder::new();
    #[cfg(unix)]
    builder.permissions(std::os::unix::fs::PermissionsExt::from_mode(0o666));
    builder
}

fn json(log: Log<()>, requests: &dyn WriteRequests) -> Result<Vec<u8>, serde_json::Error> {
    let deviations = in_json(log.deviations.clone(), requests, true)?;
    let mut bytes = serde_json::to_vec_pretty(&log.with_deviations(|_| deviations))?;
    bytes.push(b'\n');
    Ok(bytes)
}

fn compact(log: &Log<()>, requests: &dyn WriteRequests) -> Result<Vec<u8>, String> {
    let mut bytes = MAGIC.to_vec();
    compact::put(&log.head(), &mut bytes)?;
    let Log { format, scenario, planted, seed, made_by, expected, .. } = log;
    compact::put(&(format, scenario, planted, seed, made_by, expected), &mut bytes)?;
    compact::put(&(log.deviations.len() as u64), &mut bytes)?;
    let mut nth = 0;
    for deviation in &log.deviations {
        compact::put(deviation, &mut bytes)?;
        if let Deviation::Request { .. } = deviation {
            requests.compact(nth, &mut bytes)?;
            nth += 1;
        }
    }
    compact::put(&(&log.context, &log.story), &mut bytes)?;
    Ok(bytes)
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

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
