//! The keys `flows` and `flow` of `[clients]`, and `stores` of `[checks]`.

use std::path::Path;
use std::sync::{Arc, Mutex};

use stormglass_decoders::secrets::add_secret;
use stormglass_oracle::steps::Steps;
use stormglass_stores::Address;

use super::recording::{self, Recording};
use super::uploads::Uploads;
use super::values::{Table, Value};
use super::{http, steps};
use crate::Error;
use crate::error::excerpt;
use crate::flows::Flows;

/// The keys of other workloads. The checkers could not tell their changes of the data from those of the flows.
const OTHER_WORKLOADS: [&str; 5] = ["run", "http", "requests", "checker", "load"];

/// The first of the keys of flows, if `[clients]` has one.
pub(super) fn key<'t, 'm>(clients: &'t Table<'m>) -> Option<&'t Value<'m>> {
    clients.get("flows").or(clients.get("flow"))
}

/// The name of each flow, with its recording or its steps.
pub(super) fn named<'m>(clients: &Table<'m>) -> Result<Vec<(String, Value<'m>)>, Error> {
    let Some(key) = key(clients) else { return Ok(Vec::new()) };
    if let Some(other) = OTHER_WORKLOADS.iter().find_map(|key| clients.get(key)) {
        let remedy = "remove it, or write its requests as [[clients.flow.NAME]]";
        return Err(other.error(format!("flows are the whole workload; {remedy}")));
    }
    let mut all = Vec::new();
    for file in clients.items("flows") {
        let name = Path::new(file.string()?).file_stem().unwrap_or_default();
        all.push((name.to_string_lossy().into_owned(), file));
    }
    let written = clients.read("flow", Value::entries)?.unwrap_or_default();
    all.extend(written.into_iter().map(|(name, steps)| (name.to_owned(), steps)));
    match all.iter().enumerate().find(|(nth, it)| all[..*nth].iter().any(|other| other.0 == it.0)) {
        Some((_, (name, value))) => {
            Err(value.error(format!("another flow is called `{name}`; rename one")))
        }
        None if all.is_empty() => {
            Err(key.error_with("names no flow; write", "flows = [\"checkout.har\"]"))
        }
        None => Ok(all),
    }
}

pub(super) fn read(reader: http::Reader, folder: &Path) -> Result<Option<Arc<Flows>>, Error> {
    let clients = reader.clients;
    if key(clients).is_none() {
        return Ok(None);
    }
    let url = clients.require("url", "url = \"http://web:8000\", to which the flows go")?;
    let site = reader.at("GET", url, url.string()?)?;
    if site.url.target != "/" {
        return Err(url.error("flows have whole paths; write only the host and the port"));
    }
    let (mut listed, mut files, recorded) = (Vec::new(), Vec::new(), clients.items("flows").len());
    let (mut secrets, mut uploads) = (Vec::new(), Uploads::default());
    for (position, (name, value)) in named(clients)?.into_iter().enumerate() {
        let flow = if position < recorded {
            let file = folder.join(value.string()?);
            if !file.is_file() {
                let path = excerpt(value.string()?, 200);
                return Err(value
                    .error(format!("there is no file `{path}`; `stormglass record` writes one")));
            }
            let Recording { flow, checksum, secrets: own } =
                match file.extension().is_some_and(|it| it.eq_ignore_ascii_case("toml")) {
                    true => steps::file(&name, &file, &mut uploads)?,
                    false => recording::flow(&name, &file)?,
                };
            secrets.extend(own);
            files.push((file, checksum));
            flow
        } else {
            let (flow, own) = steps::flow(
                &name,
                &value,
                &[],
                (folder, &folder.join(format!("{name}.env"))),
                &mut uploads,
            )?;
            secrets.extend(own);
            flow
        };
        listed.push(Arc::new(flow));
    }
    let latest = Mutex::new(listed.clone()).into();
    let flows =
        Flows { site, latest, listed: Steps(listed), files, uploads: uploads.files, secrets };
    flows.secrets_in_base64().for_each(|secret| add_secret(&secret));
    Ok(Some(flows.into()))
}

pub(super) fn stores(checks: &Table) -> Result<Option<Vec<Address>>, Error> {
    let store = |url: &Value| {
        let problem = "this is no URL of PostgreSQL, MySQL, MongoDB or Redis; write one such as";
        Address::parse(url.string()?)
            .ok_or_else(|| url.error_with(problem, "\"postgres://user:password@db/shop\""))
    };
    checks.read("stores", |all| all.items().iter().map(store).collect())
}
