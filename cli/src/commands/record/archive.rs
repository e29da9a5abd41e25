//! Writes a HAR file that is complete after each entry, so that even a killed recorder loses nothing.

use std::fs::{self, File};
use std::io::{self, Seek, SeekFrom, Write};
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use serde_json::{Value, json};
use stormglass_replay::{LogError, write_whole};

use super::message::{Answer, Message, Request};

const END: &str = "\n]}}\n";

pub(super) struct Archive {
    path: PathBuf,
    file: File,
    /// The first entry replaces the file, so that an attempt without requests keeps an earlier recording.
    has_entries: bool,
}

impl Drop for Archive {
    fn drop(&mut self) {
        if self.file.metadata().is_ok_and(|it| it.is_file() && it.len() == 0) {
            // An empty file that stays does no harm.
            let _ = fs::remove_file(&self.path);
        }
    }
}

impl Archive {
    /// Opens the file, so that no recording is made in vain. Only its owner may read it, since it gets passwords.
    pub(super) fn open(path: &Path) -> io::Result<Archive> {
        path.parent().map_or(Ok(()), fs::create_dir_all)?;
        let file = File::options().write(true).create(true).truncate(false).open(path)?;
        #[cfg(unix)]
        if file.metadata()?.is_file() {
            // Some file systems have no modes.
            let _ = file.set_permissions(std::os::unix::fs::PermissionsExt::from_mode(0o600));
        }
        Ok(Archive { path: path.to_owned(), file, has_entries: false })
    }

    pub(super) fn has_entries(&self) -> bool {
        self.has_entries
    }

    pub(super) fn add(&mut self, entry: &Value) -> io::Result<()> {
        if !self.has_entries {
            return self.begin(entry);
        }
        let file = &mut self.file;
        let end = file.seek(SeekFrom::End(-(END.len() as i64)))?;
        file.write_all(format!(",\n{entry}{END}").as_bytes()).or_else(|error| {
            file.seek(SeekFrom::Start(end))?;
            file.write_all(END.as_bytes())?;
            file.set_len(end + END.len() as u64).and(Err(error))
        })
    }

    /// Replaces an earlier recording, which stays if the first entry cannot be written.
    fn begin(&mut self, entry: &Value) -> io::Result<()> {
        write_whole(&self.path, whole_text([entry]).as_bytes()).map_err(|error| match error {
            LogError::File { source, .. } => source,
            other => io::Error::other(other),
        })?;
        self.file = File::options().write(true).open(&self.path)?;
        self.has_entries = true;
        Ok(())
    }
}

/// The text of a HAR file with these entries.
pub(super) fn whole_text<'e>(entries: impl IntoIterator<Item = &'e Value>) -> String {
    let creator = json!({ "name": "stormglass", "version": env!("CARGO_PKG_VERSION") });
    let start = format!(r#"{{"log": {{"version": "1.2", "creator": {creator}, "entries": ["#);
    let entries = Vec::from_iter(entries.into_iter().map(Value::to_string));
    format!("{start}\n{}{END}", entries.join(",\n"))
}

fn headers(message: &Message) -> Value {
    message.headers.iter().map(|(name, value)| json!({ "name": name, "value": value })).collect()
}

/// An entry with all fields that the format requires, so that browsers can import it.
pub(super) fn entry(
    started: SystemTime,
    origin: &str,
    request: &Request,
    answer: &Answer,
) -> Value {
    let (sent, received) = (&request.message, &answer.message);
    let kind = |message: &Message| message.get("content-type").unwrap_or_default().to_owned();
    let time = started.elapsed().unwrap_or_default().as_millis() as u64;
    let mut entry = json!({
        "startedDateTime": humantime::format_rfc3339_micros(started).to_string(),
        "time": time,
        "request": {
            "method": request.method, "url": format!("{origin}{}", request.target), "httpVersion": "HTTP/1.1",
            "headers": headers(sent), "cookies": [], "queryString": [], "headersSize": -1, "bodySize": sent.body.len(),
        },
        "response": {
            "status": answer.status, "statusText": answer.reason, "httpVersion": "HTTP/1.1",
            "headers": headers(received), "cookies": [], "headersSize": -1, "bodySize": received.body.len(),
            "redirectURL": received.get("location").unwrap_or_default(),
            "content": { "size": received.body.len(), "mimeType": kind(received) },
        },
        "cache": {},
        "timings": { "send": 0, "wait": time, "receive": 0 },
    });
    if !sent.body.is_empty() {
        // As text, an empty file would look like one that a browser has left out.
        let text =
            str::from_utf8(&sent.body).ok().filter(|_| !sent.has("content-type", "multipart/"));
        entry["request"]["postData"] = match text {
            Some(text) => json!({ "mimeType": kind(sent), "text": text }),
            None => {
                let text = BASE64_STANDARD.encode(&sent.body);
                json!({ "mimeType": kind(sent), "text": text, "_encoding": "base64" })
            }
        };
    }
    // Scripts and styles are most of the bytes, and a replay reads only the ids that their build has made.
    let is_static = request.method == "GET"
        && ["javascript", "text/css", "image/"].iter().any(|it| received.has("content-type", it));
    let content = &mut entry["response"]["content"];
    match received.text() {
        Some(script) if is_static && received.has("content-type", "javascript") => {
            if let Some(ids) =
                Some(stormglass_flows::excerpt_of_script(script)).filter(|it| !it.is_empty())
            {
                (content["text"], content["comment"]) =
                    (ids.into(), "only the ids of the script".into());
            }
        }
        _ if is_static || !received.is_text() => {}
        Some(text) => content["text"] = text.into(),
        None => {
            content["text"] = BASE64_STANDARD.encode(&received.body).into();
            content["encoding"] = "base64".into();
        }
    }
    entry
}
