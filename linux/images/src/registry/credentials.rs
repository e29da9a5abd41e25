//! The credentials that `docker login` and `podman login` have stored.

use std::path::{Path, PathBuf};

use base64::prelude::{BASE64_STANDARD, Engine as _};
use serde_json::Value;

use super::endpoints::{Endpoint, json};
use crate::computer::{Computer, ask};
use crate::error::{Error, Result};
use crate::reference::{HUB, usual_name};

/// The name of Docker Hub in files and helpers.
const HUB_KEY: &str = "https://index.docker.io/v1/";

pub(super) enum Credentials {
    /// The value of the header `Authorization`.
    Basic(String),
    /// A refresh token of OAuth 2.
    Identity(String),
}

impl Credentials {
    fn of(user: &str, secret: &str) -> Credentials {
        match user {
            "<token>" => Credentials::Identity(secret.to_owned()),
            _ => Credentials::Basic(format!(
                "Basic {}",
                BASE64_STANDARD.encode(format!("{user}:{secret}"))
            )),
        }
    }
}

/// Adds unusable files and helpers to `problems`, since a public image needs none of them.
pub(super) fn find(
    computer: &Computer,
    endpoint: &Endpoint,
    problems: &mut Vec<String>,
) -> Option<Credentials> {
    let files = [
        computer.variable("REGISTRY_AUTH_FILE").map(PathBuf::from),
        computer.of_docker("config.json"),
        computer.below("XDG_RUNTIME_DIR", "containers/auth.json"),
        computer.of_user("containers/auth.json"),
    ];
    let given = computer.variable("DOCKER_AUTH_CONFIG").map(|text| {
        serde_json::from_str(text)
            .map_err(|error| Error::new(format!("DOCKER_AUTH_CONFIG: {error}")))
    });
    given.into_iter().chain(files.iter().flatten().map(|file| json(file))).find_map(|config| {
        let config = config.map_err(|error| problems.push(error.to_string())).ok()?;
        let helper = entry(&config["credHelpers"], endpoint).unwrap_or(&config["credsStore"]);
        let helped = text(helper).and_then(|helper| {
            of_helper(computer, helper, &endpoint.host)
                .map_err(|error| problems.push(error))
                .ok()?
        });
        helped.or_else(|| stored(entry(&config["auths"], endpoint)?))
    })
}

fn text(value: &Value) -> Option<&str> {
    value.as_str().filter(|text| !text.is_empty())
}

/// The most specific entry for a repository. A key is a URL of the registry, or its host with an optional namespace.
fn entry<'v>(table: &'v Value, endpoint: &Endpoint) -> Option<&'v Value> {
    let fitting = table.as_object()?.iter().filter_map(|(key, value)| {
        let (host, namespace) = match key.split_once("://") {
            Some((_, url)) => (url.split('/').next()?, ""),
            None => key.split_once('/').unwrap_or((key, "")),
        };
        let fits = usual_name(host) == endpoint.host
            && Path::new(&endpoint.repository).starts_with(namespace);
        fits.then_some((namespace.len(), key == HUB_KEY, value))
    });
    fitting.max_by_key(|it| (it.0, it.1)).map(|it| it.2)
}

fn stored(entry: &Value) -> Option<Credentials> {
    match (text(&entry["identitytoken"]), text(&entry["auth"])) {
        (Some(token), _) => Some(Credentials::Identity(token.to_owned())),
        (_, Some(encoded)) => Some(Credentials::Basic(format!("Basic {encoded}"))),
        _ => Some(Credentials::of(text(&entry["username"])?, text(&entry["password"])?)),
    }
}

fn of_helper(computer: &Computer, helper: &str, host: &str) -> Result<Option<Credentials>, String> {
    let program = format!("docker-credential-{helper}");
    let mut command =
        computer.command(&program).ok_or_else(|| format!("{program} is not on the PATH"))?;
    let answer = ask(command.arg("get"), if host == HUB { HUB_KEY } else { host });
    let answer = answer.map_err(|error| format!("{program}: {error}"))?;
    let answer: Value =
        serde_json::from_slice(&answer).map_err(|_| format!("{program} prints no JSON"))?;
    Ok(text(&answer["Username"])
        .zip(text(&answer["Secret"]))
        .map(|(user, secret)| Credentials::of(user, secret)))
}
