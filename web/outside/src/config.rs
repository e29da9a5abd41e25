//! The behaviour of providers: their ports, their answers, and the calls whose repetition a manifest accepts.

use std::collections::BTreeSet;

use stormglass_http::har::{self, Entries};
use stormglass_http::url::Absolute;

use crate::answers::Answer;
use crate::call::{Call, MAIL, Request, path_of, without_ids};
use crate::har::{Recorded, recorded};

/// The ports of SMTP that begin without TLS, and those that begin with it.
pub(crate) const MAIL_PORTS: [u16; 5] = [25, 587, 1025, 2525, 2587];
pub(crate) const SECURE_MAIL_PORTS: [u16; 2] = [465, 2465];

/// The usual ports of HTTP. Each takes it with and without TLS.
const WEB_PORTS: [u16; 12] = [80, 443, 3000, 4000, 4318, 5000, 8000, 8080, 8443, 8888, 9000, 9443];

/// The ports of a provider that serves only S3: those of HTTP and of MinIO.
const S3_PORTS: [u16; 2] = [80, 9000];

/// The behaviour of all providers.
#[derive(Clone, Debug, Default, Hash)]
pub struct Config {
    answers: Vec<(Target, Answer)>,
    recorded: Vec<Recorded>,
    accepted: Vec<Target>,
    /// The parts of paths that no pattern shows.
    tokens: BTreeSet<String>,
    is_only_s3: bool,
}

/// A set of calls: those of a host, of one method or all, and of one path or all.
#[derive(Clone, Debug, Hash)]
pub struct Target {
    method: Option<String>,
    host: String,
    port: Option<u16>,
    path: Option<String>,
}

impl Config {
    /// A provider that takes each request for one to S3, whatever its host and its signature.
    pub fn only_s3() -> Config {
        Config { is_only_s3: true, ..Config::default() }
    }

    /// True for [that provider](Config::only_s3).
    pub fn is_only_s3(&self) -> bool {
        self.is_only_s3
    }

    /// Adds an answer, in which `{id}` stands for a fresh id. The first that fits a call counts.
    pub fn answer(&mut self, target: Target, answer: Answer) {
        self.answers.push((target, answer));
    }

    /// Accepts that these calls take effect twice. The host `mail` stands for all mail.
    pub fn accept(&mut self, target: Target) {
        self.accepted.push(target);
    }

    /// Keeps a secret part of a path out of the names of calls.
    pub fn hide(&mut self, token: &str) {
        self.tokens.insert(token.to_owned());
    }

    pub(crate) fn route(&self, path: &str) -> String {
        let parts = path.split('/').map(|it| if self.tokens.contains(it) { "*" } else { it });
        without_ids(&Vec::from_iter(parts).join("/"))
    }

    /// The usual ports, and those that its answers name.
    pub fn ports(&self) -> BTreeSet<u16> {
        if self.is_only_s3 {
            return S3_PORTS.into();
        }
        let targets = self.answers.iter().map(|it| &it.0).chain(&self.accepted);
        let named = targets.map(|it| it.port).chain(self.recorded.iter().map(|it| it.port));
        named.flatten().chain(WEB_PORTS).chain(MAIL_PORTS).chain(SECURE_MAIL_PORTS).collect()
    }

    pub(crate) fn accepts(&self, call: &Call) -> bool {
        self.accepted.iter().any(|target| match call {
            Call::Http(request) => target.has(request),
            Call::Mail { .. } => target.host == MAIL,
        })
    }

    /// The answer of the manifest, or else the closest one of a recording.
    pub(crate) fn answer_to(&self, request: &Request, id: &str) -> Option<Answer> {
        if let Some((_, answer)) = self.answers.iter().find(|(target, _)| target.has(request)) {
            return Some(answer.with_id(id));
        }
        let of_host = self
            .recorded
            .iter()
            .filter(|it| it.method == request.method && it.host == request.host);
        let closest = |form: fn(&str) -> String| {
            let wanted = form(&request.target);
            of_host.clone().find(|it| form(&it.target) == wanted)
        };
        closest(str::to_owned)
            .or_else(|| closest(|it| path_of(it).to_owned()))
            .or_else(|| closest(|it| without_ids(path_of(it))))
            .map(|it| it.answer.clone())
    }

    /// Adds the answers of a HAR file. Those of the application itself are never asked for.
    ///
    /// # Errors
    ///
    /// The problem and its remedy, if it is no such file.
    pub fn add_recording(&mut self, har: &str) -> Result<(), String> {
        har::read(har).map(|entries| self.add_entries(entries))
    }

    /// Adds the answers of a recording that was read.
    #[doc(hidden)]
    pub fn add_entries(&mut self, entries: Entries) {
        self.recorded.extend(entries.into_iter().flatten().filter_map(recorded));
    }
}

impl Target {
    /// Reads `HOST`, `HOST/PATH` or `METHOD HOST/PATH`. A `*` stands for any characters.
    ///
    /// # Errors
    ///
    /// The problem and its remedy.
    pub fn parse(text: &str) -> Result<Target, String> {
        let (method, url) = text.split_once(' ').map_or((None, text), |it| (Some(it.0), it.1));
        let is_method = |it: &str| !it.is_empty() && it.bytes().all(|it| it.is_ascii_uppercase());
        let is_in_host = |it: char| it.is_ascii_alphanumeric() || "-_.*".contains(it);
        let target = Absolute::parse(url).filter(|it| {
            method.is_none_or(is_method)
                && it.host.chars().all(is_in_host)
                && !it.has_user
                && !url.contains(' ')
        });
        match target {
            _ if url.contains('?') => Err("a query does not choose an answer; remove it".to_owned()),
            Some(Absolute { host, port, target, .. }) => {
                let path = (!target.is_empty()).then(|| target.to_owned());
                Ok(Target { method: method.map(str::to_owned), host, port, path })
            }
            None => Err(
                r#"this names no calls; write "api.example.com" or "POST api.example.com/v1/orders/*""#
                    .to_owned(),
            ),
        }
    }

    fn has(&self, request: &Request) -> bool {
        self.method.as_ref().is_none_or(|method| *method == request.method)
            && fits(&self.host, &request.host)
            && self.path.as_ref().is_none_or(|path| fits(path, request.path()))
    }
}

/// True if a text has the form of a pattern, in which `*` stands for any characters.
fn fits(pattern: &str, text: &str) -> bool {
    let Some((first, others)) = pattern.split_once('*') else { return pattern == text };
    let (middle, last) = others.rsplit_once('*').unwrap_or(("", others));
    let inner = text.strip_prefix(first).and_then(|rest| rest.strip_suffix(last));
    middle.split('*').fold(inner, |rest, part| Some(rest?.split_once(part)?.1)).is_some()
}
