//! HTTP with the user's certificates and proxies.

use std::fs;
use std::path::PathBuf;
use std::time::{Duration, SystemTime};

use rustls::crypto::CryptoProvider;
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::sign::CertifiedKey;
use rustls_native_certs::{load_certs_from_paths, load_native_certs};
use ureq::http::Uri;
use ureq::tls::{Certificate, ClientCert, PrivateKey, RootCerts, TlsConfig};
use ureq::{Agent, Proxy};

use super::endpoints::{Endpoint, files, invalid};
use super::urls::{Network, address, is_loopback, origin, parse, resolve};
use crate::Computer;
use crate::error::{Error, Result, excerpt};
use crate::progress::{Reporter, Stage};

pub(super) type Response = ureq::http::Response<ureq::Body>;

/// Time without any progress after which a connection counts as broken.
const SILENCE: Option<Duration> = Some(Duration::from_secs(30));
/// The pauses before the repetitions of a request, in milliseconds.
const PAUSES: [u64; 3] = [100, 1000, 4000];
/// A server that asks for a longer pause gets no further request.
const LONGEST_PAUSE: Duration = Duration::from_mins(1);
const STEP: Duration = Duration::from_millis(100);
const MOST_REDIRECTS: usize = 10;

pub(super) struct Transport<'t> {
    computer: &'t Computer,
    agent: Agent,
    pub(super) reporter: Reporter<'t>,
    /// The registry has no TLS. Otherwise each request needs it, also those to other servers.
    pub(super) is_plain: bool,
}

/// A `GET`, or the `POST` of a form.
#[derive(Clone, Copy, Default)]
pub(super) struct Request<'r> {
    /// Origins with their headers `Authorization`. No server gets that of another.
    pub(super) authorizations: &'r [(String, String)],
    pub(super) headers: &'r [(&'r str, &'r str)],
    pub(super) query: &'r [(&'r str, &'r str)],
    pub(super) form: &'r [(&'r str, &'r str)],
}

impl<'t> Transport<'t> {
    pub(super) fn new(
        computer: &'t Computer,
        endpoint: &Endpoint,
        reporter: Reporter<'t>,
    ) -> Result<Self> {
        let config = Agent::config_builder()
            .tls_config(tls(computer, endpoint)?)
            .user_agent(concat!("stormglass/", env!("CARGO_PKG_VERSION")))
            .http_status_as_error(false)
            .max_redirects(0)
            .timeout_connect(SILENCE)
            .timeout_per_read(SILENCE)
            .timeout_per_write(SILENCE);
        Ok(Transport { computer, agent: config.build().into(), reporter, is_plain: false })
    }

    /// True if a server answers at a URL, or at least shows a certificate.
    pub(super) fn has_tls(&self, url: &Uri) -> Result<bool> {
        let answer = self.once(url, Request::default(), self.proxy(url)?);
        Ok(answer.err().is_none_or(|error| {
            matches!(of_tls(&error), Some(rustls::Error::InvalidCertificate(_)))
        }))
    }

    /// Follows redirects. Returns the last response with the origin of its server.
    pub(super) fn send(&self, url: &str, mut request: Request) -> Result<(Response, String)> {
        let mut url = parse(url)?;
        for _ in 0..=MOST_REDIRECTS {
            let response = self.persistently(&url, request)?;
            let location = response.headers().get("location").and_then(|it| it.to_str().ok());
            match location.filter(|_| response.status().is_redirection()) {
                None => return Ok((response, origin(&url))),
                Some(location) => url = resolve(&url, location)?,
            }
            (request.query, request.form) = (&[], &[]);
        }
        Err(Error::new(format!("{} redirects in a loop; try again later", origin(&url))))
    }

    /// Waits in short steps, so that the observer can cancel the wait.
    #[expect(clippy::disallowed_methods, reason = "it waits for a real server")]
    fn pause(&self, time: Duration, is_demanded: bool) {
        let meter = is_demanded.then(|| self.reporter.begin(Stage::Throttled, 0));
        for _ in 0..time.as_millis().div_ceil(STEP.as_millis()) {
            std::thread::sleep(STEP);
            meter.iter().for_each(|it| it.set(0));
        }
    }

    /// Repeats a request after errors that may pass.
    fn persistently(&self, url: &Uri, request: Request) -> Result<Response> {
        use std::io::ErrorKind::{BrokenPipe, ConnectionReset, UnexpectedEof};
        let (server, proxy, mut pauses) = (origin(url), self.proxy(url)?, PAUSES.into_iter());
        if url.scheme_str() != Some("https") && !self.is_plain {
            return Err(Error::new(format!(
                "its registry refers to {server}, which has no TLS; correct the registry's URLs"
            )));
        }
        let answer = loop {
            let answer = self.once(url, request, proxy.clone());
            let may_pass = match &answer {
                Ok(response) => matches!(response.status().as_u16(), 429 | 500 | 502..=504),
                Err(ureq::Error::Io(error)) => {
                    matches!(error.kind(), BrokenPipe | ConnectionReset | UnexpectedEof)
                }
                Err(_) => false,
            };
            let demanded = answer.as_ref().ok().and_then(retry_after);
            match pauses.next().filter(|_| may_pass && demanded <= Some(LONGEST_PAUSE)) {
                Some(pause) => self.pause(
                    Duration::from_millis(pause).max(demanded.unwrap_or_default()),
                    demanded.is_some(),
                ),
                None => break answer,
            }
        };
        answer.map_err(|error| {
            let remedy = match of_tls(&error) {
                Some(rustls::Error::InvalidCertificate(_)) => {
                    "put the certificate of its authority into ~/.docker/certs.d/REGISTRY/ca.crt, or list it under insecure-registries in ~/.docker/daemon.json"
                }
                Some(rustls::Error::InvalidMessage(_)) => {
                    return Error::new(format!(
                        "{server} answers without TLS; check its port, or list it under insecure-registries in ~/.docker/daemon.json"
                    ));
                }
                _ => "check the name, the network and HTTPS_PROXY",
            };
            Error::new(format!("{server}: {}; {remedy}", excerpt(&error.to_string())))
        })
    }

    fn once(
        &self,
        url: &Uri,
        request: Request,
        proxy: Option<Proxy>,
    ) -> Result<Response, ureq::Error> {
        let Request { authorizations, headers, query, form } = request;
        if !form.is_empty() {
            return self
                .agent
                .post(url)
                .config()
                .proxy(proxy)
                .build()
                .send_form(form.iter().copied());
        }
        let get =
            self.agent.get(url).config().proxy(proxy).build().query_pairs(query.iter().copied());
        let own = authorizations.iter().find(|it| it.0 == origin(url));
        let headers = headers.iter().copied().chain(own.map(|it| ("authorization", &*it.1)));
        headers.fold(get, |get, (name, value)| get.header(name, value)).call()
    }

    fn proxy(&self, url: &Uri) -> Result<Option<Proxy>> {
        let variable = |name: &str| {
            self.computer.variable(name).or(self.computer.variable(&name.to_lowercase()))
        };
        let name = if url.scheme_str() == Some("https") { "HTTPS_PROXY" } else { "HTTP_PROXY" };
        let is_direct =
            is_loopback(url) || variable("NO_PROXY").is_some_and(|list| is_listed(url, list));
        let proxy = variable(name).filter(|_| !is_direct).map(Proxy::new).transpose();
        proxy.map_err(|_| Error::new(format!("{name} is invalid; write it as http://HOST:PORT")))
    }
}

/// The pause that a server asks for: RFC 9110, section 10.2.3.
#[expect(clippy::disallowed_methods, reason = "it waits for a real server")]
pub(super) fn retry_after(response: &Response) -> Option<Duration> {
    let header = |name: &str| response.headers().get(name)?.to_str().ok();
    let date = |name| httpdate::parse_http_date(header(name)?).ok();
    let seconds = header("retry-after")?.parse().ok().map(Duration::from_secs);
    // The server's own clock is the better measure of its date.
    seconds.or_else(|| {
        date("retry-after")?.duration_since(date("date").unwrap_or_else(SystemTime::now)).ok()
    })
}

/// True if a list of domains, hosts with ports, and networks covers a URL.
pub fn is_listed(url: &Uri, list: &str) -> bool {
    let is_in_network = |item: &str| Some(Network::parse(item)?.contains(address(url)?));
    let names = [url.host(), url.authority().map(|it| it.as_str())];
    list.to_lowercase().split(',').map(str::trim).any(|item| {
        let domain = format!(".{}", item.trim_start_matches(['*', '.']));
        item == "*"
            || is_in_network(item) == Some(true)
            || names.iter().flatten().any(|name| format!(".{name}").ends_with(&domain))
    })
}

fn of_tls(error: &ureq::Error) -> Option<&rustls::Error> {
    match error {
        ureq::Error::Rustls(error) => Some(error),
        ureq::Error::Io(error) => error.get_ref().and_then(|it| it.downcast_ref()),
        _ => None,
    }
}

/// The authorities of the system, and the files in the folders `certs.d` of Docker and Podman.
fn tls(computer: &Computer, endpoint: &Endpoint) -> Result<TlsConfig> {
    let name = format!("certs.d/{}", endpoint.host);
    let folders = Vec::from_iter(computer.docker_paths(&name).chain(computer.podman_paths(&name)));
    let all = |extension| folders.iter().flat_map(move |folder| files(folder, extension));
    let own = all("crt").flat_map(|file| load_certs_from_paths(Some(&file), None).certs);
    let roots =
        own.chain(load_native_certs().certs).map(|it| Certificate::from_der(&it).to_owned());
    let config = TlsConfig::builder()
        .unversioned_rustls_crypto_provider(provider().into())
        .root_certs(RootCerts::from(roots))
        .client_cert(all("cert").next_back().map(client_certificate).transpose()?)
        .disable_verification(endpoint.is_insecure);
    Ok(config.build())
}

#[allow(deprecated, reason = "the other provider takes minutes to compile")]
fn provider() -> CryptoProvider {
    rustls::crypto::ring::default_provider()
}

fn client_certificate(file: PathBuf) -> Result<ClientCert> {
    let chain =
        CertificateDer::pem_file_iter(&file).and_then(Iterator::collect::<Result<Vec<_>, _>>);
    let (chain, file) = (chain.map_err(|error| invalid(&file, error))?, file.with_extension("key"));
    let read = || -> Result<_, Box<dyn std::error::Error>> {
        let key = fs::read(&file)?;
        // The client of HTTP would panic for a key that does not fit.
        CertifiedKey::from_der(chain.clone(), PrivateKeyDer::from_pem_slice(&key)?, &provider())?;
        let chain = Vec::from_iter(chain.iter().map(|it| Certificate::from_der(it).to_owned()));
        Ok(ClientCert::new_with_certs(&chain, PrivateKey::from_pem(&key)?))
    };
    read().map_err(|error| invalid(&file, error))
}
