//! The table `[outside]`.

use stormglass_outside::{Answer, Config, Target};

use super::recording;
use super::values::{Table, Value};
use crate::error::excerpt;
use crate::{Error, Manifest};

const KEYS: &[&str] = &["answers", "recordings", "accept"];
const ANSWER_KEYS: &[&str] = &["status", "json", "text", "headers"];

/// Adds the outside world to a manifest that has all other nodes. Flows have it by default.
pub(super) fn complete(manifest: &mut Manifest, top: &Table) -> Result<(), Error> {
    let (mut config, mut recordings) = (Config::default(), Vec::new());
    let value = top.get("outside");
    let Some(table) = value.filter(|it| it.is_table()) else {
        let switch =
            |it: &Value| it.boolean().map_err(|_| it.error("write true, false or a table"));
        if value.map_or(Ok(manifest.flows.is_some()), switch)? {
            manifest.turn_outside_on(config, recordings);
        }
        return Ok(());
    };
    let table = table.table(KEYS)?;
    for (name, value) in table.read("answers", Value::entries)?.unwrap_or_default() {
        config
            .answer(Target::parse(name).map_err(|problem| value.error(problem))?, answer(&value)?);
    }
    for value in table.items("accept") {
        config.accept(Target::parse(value.string()?).map_err(|problem| value.error(problem))?);
    }
    for value in table.items("recordings") {
        let (name, file) = (excerpt(value.string()?, 200), manifest.folder.join(value.string()?));
        if !file.is_file() {
            let remedy = "write its path from the folder of the manifest";
            return Err(value.error(format!("there is no file `{name}`; {remedy}")));
        }
        config.add_entries(recording::calls(&file)?);
        recordings.push(file);
    }
    manifest.turn_outside_on(config, recordings);
    Ok(())
}

fn answer(value: &Value) -> Result<Answer, Error> {
    let table = value.table(ANSWER_KEYS)?;
    let status = table.read("status", |it| it.number(200..=599))?.unwrap_or(200) as u16;
    let mut answer = match (table.get("json"), table.get("text")) {
        (None, None) => Answer::json(status, "{}"),
        (Some(json), None) => Answer::json(status, &json.json()?.to_string()),
        (None, Some(text)) => Answer::text(status, text.string()?),
        (Some(_), Some(text)) => {
            return Err(text.error("an answer has one body; keep `json` or `text`"));
        }
    };
    for (name, value) in table.read("headers", Value::entries)?.unwrap_or_default() {
        answer.set_header(name, &value.scalar()?).map_err(|problem| value.error(problem))?;
    }
    Ok(answer)
}
