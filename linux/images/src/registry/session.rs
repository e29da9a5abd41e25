//! The requests to one repository, with their authorization.

use serde_json::Value;

use super::challenge::Bearer;
use super::credentials::{self, Credentials};
use super::endpoints::Endpoint;
use super::transport::{Request, Response, Transport, retry_after};
use super::urls::{is_loopback, origin, parse};
use crate::Computer;
use crate::digest::Digest;
use crate::error::{Error, Result, excerpt};
use crate::progress::Reporter;
use crate::reference::HUB;
use crate::streams::document;

const ACCEPTED: &str = "application/vnd.oci.image.index.v1+json, application/vnd.oci.image.manifest.v1+json, \
    application/vnd.docker.distribution.manifest.list.v2+json, application/vnd.docker.distribution.manifest.v2+json, */*";

/// Most servers that may demand a token for one request.
const MOST_CHALLENGES: usize = 4;

pub(super) struct Session<'s> {
    computer: &'s Computer,
    endpoint: Endpoint,
    transport: Transport<'s>,
    /// The URL of the repository.
    url: String,
    /// The origin of that URL.
    origin: String,
    /// The header `Authorization` for each origin that has demanded one.
    authorizations: Vec<(String, String)>,
    /// The reasons why credentials may be missing.
    problems: Vec<String>,
}

impl<'s> Session<'s> {
    pub(super) fn open(
        computer: &'s Computer,
        endpoint: Endpoint,
        reporter: Reporter<'s>,
    ) -> Result<Self> {
        let mut transport = Transport::new(computer, &endpoint, reporter)?;
        let host = if endpoint.host == HUB { "registry-1.docker.io" } else { &endpoint.host };
        let secure = parse(&format!("https://{host}/v2/"))?;
        transport.is_plain =
            (endpoint.is_insecure || is_loopback(&secure)) && !transport.has_tls(&secure)?;
        let scheme = if transport.is_plain { "http" } else { "https" };
        let url = format!("{scheme}://{host}/v2/{}", endpoint.repository);
        Ok(Session {
            computer,
            endpoint,
            transport,
            origin: origin(&parse(&url)?),
            url,
            authorizations: Vec::new(),
            problems: Vec::new(),
        })
    }

    pub(super) fn document(&mut self, path: &str) -> Result<Vec<u8>> {
        let bytes = document(self.get(path, 0)?.into_body().into_reader())?;
        match bytes.trim_ascii_start().starts_with(b"<") {
            false => Ok(bytes),
            true => Err(Error::new(format!(
                "{} answers with a web page; check that it is the host of a registry, and that no proxy asks for a login",
                self.endpoint.host
            ))),
        }
    }

    /// The document with a digest, among the `manifests` or the `blobs`.
    pub(super) fn checked(&mut self, folder: &str, digest: &Digest) -> Result<Vec<u8>> {
        let bytes = self.document(&format!("{folder}/{digest}"))?;
        digest.check(&Digest::of(&bytes)).map(|()| bytes)
    }

    /// Requests the bytes from `start` on. A server may send all of them instead.
    pub(super) fn get(&mut self, path: &str, start: u64) -> Result<Response> {
        let (url, range) = (format!("{}/{path}", self.url), format!("bytes={start}-"));
        let headers = &[("accept", ACCEPTED), ("range", &range)][..if start > 0 { 2 } else { 1 }];
        let mut answered = Vec::new();
        loop {
            let authorizations = &self.authorizations;
            let request = Request { authorizations, headers, ..Request::default() };
            let (response, server) = self.transport.send(&url, request)?;
            // Tokens expire within minutes, so each request may need a new one for each server on its way.
            let is_challenge =
                response.status() == 401 && response.headers().contains_key("www-authenticate");
            if !is_challenge || answered.contains(&server) || answered.len() == MOST_CHALLENGES {
                return self.successful(response, &server);
            }
            let authorization = self.authorize(&response, &server)?;
            self.authorizations.retain(|it| it.0 != server);
            self.authorizations.extend(authorization.map(|it| (server.clone(), it)));
            answered.push(server);
        }
    }

    /// Answers the challenge of a server. Only that of the registry itself is answered with the user's credentials.
    fn authorize(&mut self, refusal: &Response, server: &str) -> Result<Option<String>> {
        self.problems.clear();
        let is_own = server == self.origin;
        let found =
            is_own.then(|| credentials::find(self.computer, &self.endpoint, &mut self.problems));
        let (basic, identity) = match found.flatten() {
            Some(Credentials::Basic(header)) => (Some(header), None),
            Some(Credentials::Identity(token)) => (None, Some(token)),
            None => (None, None),
        };
        let Some(Bearer { realm, service, mut scopes }) = Bearer::of(refusal) else {
            return Ok(basic);
        };
        if scopes.is_empty() {
            scopes.push(format!("repository:{}:pull", self.endpoint.repository));
        }
        // A form has all scopes in one value.
        if identity.is_some() {
            scopes = vec![scopes.join(" ")];
        }
        let mut pairs = Vec::from_iter(scopes.iter().map(|it| ("scope", &**it)));
        pairs.extend(service.as_deref().map(|it| ("service", it)));
        let url = parse(&realm)?;
        let authorizations = &Vec::from_iter(basic.map(|it| (origin(&url), it)));
        let request = match &identity {
            Some(token) => {
                pairs.extend([
                    ("grant_type", "refresh_token"),
                    ("client_id", "stormglass"),
                    ("refresh_token", token),
                ]);
                Request { form: &pairs, ..Request::default() }
            }
            None => Request { query: &pairs, authorizations, ..Request::default() },
        };
        // An insecure registry does not make other hosts so.
        let secure = Endpoint { is_insecure: false, ..self.endpoint.clone() };
        let (response, _) = match url.host() == parse(server)?.host() {
            true => self.transport.send(&realm, request),
            false => Transport::new(self.computer, &secure, self.transport.reporter)?
                .send(&realm, request),
        }?;
        let answer = json(self.successful(response, server)?);
        Ok(answer["token"]
            .as_str()
            .or(answer["access_token"].as_str())
            .map(|token| format!("Bearer {token}")))
    }

    /// `server` is the origin that has sent the response, or for which a token server has.
    fn successful(&self, response: Response, server: &str) -> Result<Response> {
        let (status, host) = (response.status(), &self.endpoint.host);
        if status.is_success() {
            return Ok(response);
        }
        let pause = retry_after(&response).map(|it| format!(" {} s", it.as_secs()));
        let message =
            json(response)["errors"][0]["message"].as_str().map(|it| format!(" ({})", excerpt(it)));
        let is_own = server == self.origin;
        let way = if is_own { String::new() } else { format!(" redirects to {server}, which") };
        let problem = format!("{host}{way} answers {status}{}", message.unwrap_or_default());
        let build = "build the image with `docker build -t NAME FOLDER`";
        Err(match status.as_u16() {
            401 | 403 if !is_own => Error::missing(format!(
                "{problem}; that server gets no credentials, so check the name, or name the image by that server and log in there"
            )),
            // Registries do not reveal whether a private repository exists.
            401 | 403 => Error::missing(format!(
                "{problem}; check the name, run `docker login {host}`, or {build}"
            ))
            .with_remarks(&self.problems),
            404 => Error::missing(format!("{problem}; check the name and its tag, or {build}")),
            429 => {
                let pause = pause.unwrap_or_default();
                Error::new(format!(
                    "{problem}; wait{pause}, run `docker login {host}`, or use a mirror"
                ))
            }
            _ => Error::new(format!("{problem}; try again later")),
        })
    }
}

/// `null` if the body is no JSON.
fn json(response: Response) -> Value {
    let bytes = document(response.into_body().into_reader()).unwrap_or_default();
    serde_json::from_slice(&bytes).unwrap_or_default()
}
