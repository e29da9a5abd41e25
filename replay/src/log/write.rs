//! Writes logs, as JSON or in the compact form.

use std::path::Path;

use serde::Serialize;
use serde_json::value::RawValue;
use stormglass_simulator::Deviation;

use crate::files::error::LogError;
use crate::files::limits::{LARGEST, MOST_DEVIATIONS};
use crate::files::write::write_whole;
use crate::log::compact::{MAGIC, put};
use crate::log::format::Log;

/// Indentation of requests in a JSON log.
const INDENT: &str = "        ";

/// Writes a log as JSON or in the compact form, depending on the name of the file: `.json` or
/// `.bin`. Creates missing folders.
///
/// # Errors
///
/// If the name has another extension, if the log is too large to be read again, or if the file
/// cannot be written. Never leaves a partial file.
pub fn write<R: Serialize>(path: &Path, log: &Log<R>) -> Result<(), LogError> {
    write_whole(path, &encode(path, log, serde_json::to_string_pretty, put)?)
}

/// The content of a log file with this name. The functions encode a request in either form.
pub(crate) fn encode<R>(
    path: &Path,
    log: &Log<R>,
    json: impl Fn(&R) -> serde_json::Result<String>,
    compact: impl Fn(&R, &mut Vec<u8>) -> Result<(), String>,
) -> Result<Vec<u8>, LogError> {
    let (bare, requests) = log.apart();
    let bytes = match path.extension().and_then(|extension| extension.to_str()) {
        Some("json") => {
            as_json(bare, &mut requests.into_iter().map(json)).map_err(|error| error.to_string())
        }
        Some("bin") => as_compact(&bare, &|nth, bytes| compact(requests[nth], bytes)),
        _ => return Err(LogError::UnknownForm { path: path.to_owned() }),
    };
    let bytes = bytes.map_err(|problem| LogError::Malformed {
        path: path.to_owned(),
        place: "while writing".to_owned(),
        problem,
    })?;
    if bytes.len() as u64 > LARGEST || log.deviations.len() > MOST_DEVIATIONS {
        return Err(LogError::TooLarge { path: path.to_owned() });
    }
    Ok(bytes)
}

fn as_json(
    log: Log<()>,
    requests: &mut dyn Iterator<Item = serde_json::Result<String>>,
) -> serde_json::Result<Vec<u8>> {
    let indented = |text: String| RawValue::from_string(text.replace('\n', &format!("\n{INDENT}")));
    let requests = requests.map(|text| indented(text?)).collect::<Result<_, _>>()?;
    let mut bytes = serde_json::to_vec_pretty(&log.with_requests(requests))?;
    bytes.push(b'\n');
    Ok(bytes)
}

/// Appends the nth request of a log.
type PutRequest<'f> = &'f dyn Fn(usize, &mut Vec<u8>) -> Result<(), String>;

fn as_compact(log: &Log<()>, put_request: PutRequest<'_>) -> Result<Vec<u8>, String> {
    let mut bytes = MAGIC.to_vec();
    put(&log.head(), &mut bytes)?;
    let Log { format, scenario, planted, seed, made_by, expected, .. } = log;
    put(&(format, scenario, planted, seed, made_by, expected), &mut bytes)?;
    put(&(log.deviations.len() as u64), &mut bytes)?;
    let mut nth = 0;
    for deviation in &log.deviations {
        put(deviation, &mut bytes)?;
        if let Deviation::Request { .. } = deviation {
            put_request(nth, &mut bytes)?;
            nth += 1;
        }
    }
    put(&(&log.context, &log.story), &mut bytes)?;
    Ok(bytes)
}
