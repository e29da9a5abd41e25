//! Points the variables of an application from `localhost` at the nodes of its own services.
//!
//! The address of the web server stays, since browsers and links have it, too.

use std::collections::BTreeMap;

use stormglass_decoders::secrets::tokens_in_path;

use super::address::reachable;
use super::process::{Process, Role};
use super::repository::Repository;
use super::variables::{HOSTS, is_local};

/// The ends of the names of variables with a URL.
const URLS: [&str; 3] = ["URL", "URI", "ENDPOINT"];

/// An address on the application's own host, such as `localhost:7233` or `http://127.0.0.1:4000/api`.
struct LocalAddress<'a> {
    /// With its `://`.
    scheme: &'a str,
    port: Option<u16>,
    path: &'a str,
    /// It has a login, a query or a token, which must stay out of the manifest.
    may_be_secret: bool,
}

impl<'a> LocalAddress<'a> {
    fn parse(text: &'a str) -> Option<Self> {
        let (scheme, rest) = text.split_at(text.find("://").map_or(0, |it| it + "://".len()));
        let (authority, path) = rest.split_at(rest.find(['/', '?']).unwrap_or(rest.len()));
        let host = authority.rsplit('@').next().filter(|it| is_local(it))?;
        let port = match host.rsplit_once(':').filter(|_| !host.ends_with(']')) {
            Some((_, port)) => Some(port.parse().ok()?),
            None => None,
        };
        let is_plain = |it: char| it.is_ascii_alphanumeric() || ":/._-+[]".contains(it);
        let may_be_secret = !text.chars().all(is_plain) || tokens_in_path(path).next().is_some();
        Some(LocalAddress { scheme, port, path, may_be_secret })
    }
}

/// True if a text has a port other than in a local address, to which a client would connect.
fn has_port(text: &str, port: u16) -> bool {
    let port = port.to_string();
    let mut words = text.split(|it: char| !it.is_ascii_alphanumeric() && !".:".contains(it));
    words.any(|word| word.rsplit(':').next() == Some(&port) && !is_local(word))
}

/// True if the line of a process, or a file in that line, has a port at which it may listen.
fn listens_at(process: &Process, port: u16, repository: &Repository) -> bool {
    let mut files =
        process.line.split(' ').map(|it| repository.read(&format!("{}{it}", process.folder)));
    has_port(&reachable(&process.line).0, port) || files.any(|code| has_port(&code, port))
}

/// True for `PAYMENTS_URL` and the process `payments`.
fn is_named_after(variable: &str, process: &Process) -> bool {
    let own = process.name.to_uppercase().replace('-', "_") + "_";
    variable.strip_prefix(&own).is_some_and(|end| HOSTS.contains(&end) || URLS.contains(&end))
}

/// The position of the process that a variable names, or else of the only one that has its port.
fn service_of(
    (variable, address): (&str, &LocalAddress),
    processes: &[Process],
    repository: &Repository,
) -> Option<usize> {
    let candidates =
        || processes.iter().enumerate().filter(|(_, it)| it.is_active && it.role > Role::Web);
    if let Some((position, _)) = candidates().find(|(_, it)| is_named_after(variable, it)) {
        return Some(position);
    }
    let port = address.port?;
    let listening = Vec::from_iter(candidates().filter(|(_, it)| listens_at(it, port, repository)));
    if let [(position, _)] = listening[..] { Some(position) } else { None }
}

/// Lets a service listen for other hosts, and returns the port at which it probably does.
fn open(service: &mut Process, address: &LocalAddress, repository: &Repository) -> Option<u16> {
    let (line, own_port) = reachable(&service.line);
    let port = own_port.or(address.port)?;
    // A server whose line has no port gets the one of its address.
    let line = line.replace("--port $PORT", &format!("--port {port}"));
    if line != service.line {
        (service.line, service.starter) = (line, None);
    }
    if listens_at(service, port, repository) {
        service.service_port.get_or_insert(port);
    }
    // A service may have further ports. A variable without a port gets none.
    address.port.map(|it| if listens_at(service, it, repository) { it } else { port })
}

/// The new values of the variables that lead to some of these processes. A value may be a list of addresses.
pub(super) fn connect<'v>(
    processes: &mut [Process],
    variables: impl Iterator<Item = (&'v str, &'v str)>,
    repository: &Repository,
    notes: &mut Vec<String>,
) -> BTreeMap<String, String> {
    let mut all = BTreeMap::new();
    for (name, value) in variables {
        let find = |text| {
            let address = LocalAddress::parse(text)?;
            Some((service_of((name, &address), processes, repository)?, address))
        };
        let Some(found) = value.split(',').map(find).collect::<Option<Vec<_>>>() else { continue };
        let host = processes[found[0].0].name.clone();
        if found.iter().any(|(_, address)| address.may_be_secret) {
            notes.push(format!("{name} of .env names localhost, and may have a secret; set it in [env] with the host {host}"));
            continue;
        }
        let at_node = |(position, address): &(usize, LocalAddress)| {
            let service = &mut processes[*position];
            let port =
                open(service, address, repository).map(|it| format!(":{it}")).unwrap_or_default();
            format!("{}{}{port}{}", address.scheme, service.name, address.path)
        };
        all.insert(name.to_owned(), Vec::from_iter(found.iter().map(at_node)).join(","));
        notes.push(format!("set {name} for the node {host}, which must listen at 0.0.0.0"));
    }
    all
}
