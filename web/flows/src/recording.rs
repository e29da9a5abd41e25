//! Selects the entries of a recording that are steps, and turns each into a request with slots.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::OnceLock;

use stormglass_http::har::is_token;

use crate::document::Document;
use crate::exchange::Exchange;
use crate::expected::Expected;
use crate::protocol::Protocol;
use crate::step::Step;
use crate::template::{Encoding, Piece, Place, Slot, Template};
use crate::words::{evades_caches, is_password_key, mentions};
use crate::{Error, cookies, header, scripts, url, users};

/// The header in which a test may give its name.
pub(crate) const TEST: &str = "x-stormglass-test";

pub(crate) const MAX_STEPS: usize = 1000;

/// The requests to the application.
#[derive(Debug)]
pub(crate) struct Recording {
    pub exchanges: Vec<Exchange>,
    /// For each exchange, the request without any replacement.
    pub steps: Vec<Step>,
    pub dropped: Vec<Dropped>,
    /// The ids in its scripts.
    pub built: BTreeMap<String, Built>,
    /// The texts of all its pages, once a message has needed them.
    pub texts: OnceLock<BTreeSet<String>>,
}

/// The name of an id, and the entry of its script.
#[derive(Debug)]
pub(crate) struct Built {
    pub name: String,
    pub entry: usize,
}

/// A recorded request that is no step.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Dropped {
    /// Its method with its route, or with its origin if that is not the application.
    pub label: String,
    /// The reason.
    pub obstacle: Obstacle,
    /// It may have changed the data of the application.
    pub is_write: bool,
}

/// The reason why a request is no step.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Obstacle {
    /// It belongs to a WebSocket, whose messages may change data.
    WebSocket,
    /// It belongs to an event stream.
    Stream,
    /// It was cancelled or blocked.
    NoAnswer,
    /// It has not gone to the application.
    OtherOrigin,
    /// The user has not asked for it.
    Prefetch,
}

impl fmt::Display for Obstacle {
    fn fmt(&self, out: &mut fmt::Formatter) -> fmt::Result {
        out.write_str(match self {
            Obstacle::WebSocket | Obstacle::Stream => "flows have no WebSockets and event streams",
            Obstacle::NoAnswer => "the recording has no answer",
            Obstacle::OtherOrigin => "a flow goes to one host and port",
            Obstacle::Prefetch => "it is a prefetch",
        })
    }
}

/// The entries of the prefetches that are the only request for a page before the user goes on from it.
fn opened_prefetches(all: &[Exchange]) -> BTreeSet<usize> {
    let (mut waiting, mut opened, mut shown) = (BTreeMap::new(), BTreeSet::new(), None);
    for exchange in all {
        let page = header(&exchange.headers, "referer").map(url::path);
        opened.extend(page.and_then(|it| waiting.remove(it)));
        let path = url::path(&exchange.target);
        if exchange.is_prefetch() {
            // A page may link to itself.
            waiting.extend((page.or(shown) != Some(path)).then_some((path, exchange.entry)));
        } else if exchange.is_read() {
            waiting.remove(path);
            shown = Some(path);
        }
    }
    opened
}

/// The exchanges that are steps, and the requests that are dropped.
fn select(mut all: Vec<Exchange>) -> Result<(Vec<Exchange>, Vec<Dropped>), Error> {
    all.retain(|it| !is_incidental(it));
    let opened = opened_prefetches(&all);
    let obstacle = |it: &Exchange| {
        (it.is_prefetch() && !opened.contains(&it.entry))
            .then_some(Obstacle::Prefetch)
            .or(obstacle(it))
    };
    let usable = Vec::from_iter(all.iter().filter(|it| obstacle(it).is_none()));
    let Some(origin) = application(&usable) else {
        return Err(Error(match all.iter().any(|it| matches!(obstacle(it), Some(Obstacle::WebSocket | Obstacle::Stream))) {
                true => "the recording has only WebSockets and event streams, which flows leave out. \
                         Test them with a client program",
                false => "the recording has no answered request other than for static files. \
                          Start to record before you open the application, and keep the log across pages",
            }.into()));
    };
    let (own, others): (Vec<_>, Vec<_>) =
        all.into_iter().partition(|it| it.origin == origin && obstacle(it).is_none());
    let dropped = BTreeSet::from_iter(others.iter().map(|it| match obstacle(it) {
        Some(obstacle) if it.origin == origin => {
            Dropped { label: it.label(), obstacle, is_write: !it.is_read() }
        }
        obstacle => {
            let other = authority(&it.origin);
            // Another port of the application's host probably belongs to the application.
            let is_own = host(other) == host(authority(&origin));
            let websocket = obstacle.filter(|it| is_own && *it == Obstacle::WebSocket);
            Dropped {
                label: format!("{} {other}", it.method),
                obstacle: websocket.unwrap_or(Obstacle::OtherOrigin),
                is_write: is_own && !it.is_read(),
            }
        }
    }));
    Ok((own, Vec::from_iter(dropped)))
}

/// The host and the port of an origin.
fn authority(origin: &str) -> &str {
    origin.rsplit(['/', '@']).next().unwrap_or_default()
}

fn host(authority: &str) -> &str {
    let with_port = authority.rsplit_once(':').filter(|(_, port)| port.parse::<u16>().is_ok());
    with_port.map_or(authority, |(host, _)| host)
}

impl Recording {
    /// It may have at most `limit` steps.
    pub(crate) fn of(all: Vec<Exchange>, limit: usize) -> Result<Self, Error> {
        let built = all.iter().filter(|it| it.answer_type.contains("javascript")).flat_map(|it| {
            scripts::named_ids(&it.answer)
                .map(|(id, name)| (id.to_owned(), Built { name: name.to_owned(), entry: it.entry }))
        });
        let (built, (own, dropped)) = (BTreeMap::from_iter(built), select(all)?);
        let (mut exchanges, mut steps) = (Vec::new(), Vec::new());
        let mut own = users::of(&own).into_iter().zip(own).peekable();
        let mut set_cookies = BTreeSet::new();
        while let Some((user, mut exchange)) = own.next() {
            // Repetitions of a read are one step, which waits for the last answer.
            let mut first = None;
            while let Some((_, next)) =
                own.next_if(|next| next.0 == user && repeats(&exchange, &next.1))
            {
                if next.status != 304 {
                    exchange.first_entry =
                        first.get_or_insert(std::mem::replace(&mut exchange, next)).entry;
                }
            }
            set_cookies.extend(first.iter().flat_map(cookies_set));
            let mut step = Step {
                user,
                ..step(&exchange, Expected::of(&exchange, first.as_ref()), &set_cookies)?
            };
            if let Some((protocol, name)) = Protocol::of(&step, &exchange.target) {
                step.operation = name.or_else(|| {
                    step.slots().find_map(|it| Some(built.get(&it.value)?.name.clone()))
                });
                step.expected.protocol =
                    protocol.error_in(&exchange.answer).is_none().then_some(protocol);
            }
            let route = url::path_in_query(url::split_query(&exchange.target).1);
            step.operation = step.operation.or((!route.is_empty()).then(|| url::route(route)));
            steps.push(step);
            set_cookies.extend(cookies_set(&exchange));
            exchanges.push(exchange);
        }
        if steps.len() > limit {
            return Err(Error(format!(
                "the recording has {} steps, and a flow may have {limit}. Record shorter flows",
                steps.len()
            )));
        }
        tell_apart(&mut steps);
        Ok(Self { exchanges, steps, dropped, built, texts: OnceLock::new() })
    }

    /// The answer of each step.
    pub(crate) fn documents(&self) -> Vec<Document<'_>> {
        self.exchanges.iter().map(|it| Document::of(&it.answer_headers, &it.answer)).collect()
    }
}

/// Adds the first words of their queries to equal labels, for applications that route by `?action=save`.
fn tell_apart(steps: &mut [Step]) {
    let words = |step: &Step| {
        let is_word = |slot: &&Slot| {
            (1..=32).contains(&slot.value.len())
                && slot.value.bytes().all(|b| b.is_ascii_alphabetic() || b"_-./".contains(&b))
                && !is_password_key(&slot.key)
                && !mentions(&slot.key, &["token", "secret", "key"])
        };
        let query = step.target.slots().filter(|it| it.place == Place::Query && !it.key.is_empty());
        let pairs = query
            .take(2)
            .filter(is_word)
            .map(|it| format!("{}={}", url::encode(&it.key), it.value));
        Vec::from_iter(pairs).join("&")
    };
    let all = Vec::from_iter(steps.iter().map(|step| (step.label.clone(), words(step))));
    let mut queries = BTreeMap::<_, BTreeSet<_>>::new();
    all.iter().for_each(|(label, query)| _ = queries.entry(label).or_default().insert(query));
    for (step, (label, query)) in steps.iter_mut().zip(&all) {
        if !query.is_empty() && queries[label].len() > 1 {
            step.label = format!("{label}?{query}");
        }
        // A front controller has the route in its first parameter. Released labels stay, since manifests name them.
        let first = step.target.slots().find(|it| it.place == Place::Query);
        let route = first.filter(|it| {
            it.value.contains('/')
                && mentions(&it.key, &["route"])
                && !step.label.contains(&it.value)
        });
        step.operation = step.operation.take().or(route.map(|it| url::route(&it.value)));
    }
}

fn repeats(exchange: &Exchange, next: &Exchange) -> bool {
    let parameters = |target| {
        let pairs = url::pairs(url::split_query(target).1, true).map(|it| url::decode_form(it.0));
        pairs.filter(|it| {
            let (name, value) = it.split_once('=').unwrap_or(("", it));
            !evades_caches(name, value)
        })
    };
    exchange.is_read()
        && next.method == exchange.method
        && !(300..400).contains(&exchange.status)
        // A read that creates is no poll.
        && exchange.status != 201
        && url::path(&next.target) == url::path(&exchange.target)
        && parameters(&next.target).eq(parameters(&exchange.target))
}

fn cookies_set(exchange: &Exchange) -> Vec<String> {
    let mut jar = cookies::Jar::default();
    jar.update(&exchange.target, &exchange.answer_headers);
    jar.all().map(|(name, _)| name.to_owned()).collect()
}

fn obstacle(exchange: &Exchange) -> Option<Obstacle> {
    if exchange.status == 101 || exchange.resource == "websocket" {
        return Some(Obstacle::WebSocket);
    }
    let is_stream = exchange.answer_type.contains("event-stream")
        && (exchange.is_read() || exchange.answer.is_empty())
        || url::parameters(&exchange.target).any(|(name, _)| name == "EIO");
    is_stream.then_some(Obstacle::Stream).or((exchange.status < 200).then_some(Obstacle::NoAnswer))
}

/// True for a static file, a preflight, and a URL that is not one of HTTP.
pub(crate) fn is_incidental(exchange: &Exchange) -> bool {
    const RESOURCES: [&str; 7] =
        ["stylesheet", "style", "script", "image", "font", "media", "manifest"];
    const TYPES: [&str; 7] =
        ["image/", "font", "audio/", "video/", "text/css", "javascript", "application/wasm"];
    const EXTENSIONS: [&str; 13] = [
        "css", "js", "mjs", "map", "ico", "png", "jpg", "gif", "svg", "webp", "woff", "woff2",
        "ttf",
    ];
    let path = url::path(&exchange.target);
    let is_static = RESOURCES.contains(&exchange.resource.as_str())
        || TYPES.iter().any(|kind| exchange.answer_type.contains(kind))
        || path.rsplit_once('.').is_some_and(|(_, end)| EXTENSIONS.contains(&end))
        || path.starts_with("/.well-known/appspecific/");
    let is_preflight = header(&exchange.headers, "access-control-request-method").is_some()
        || exchange.resource == "preflight";
    exchange.origin.is_empty() || is_preflight || is_static && exchange.is_read()
}

/// The origin with the most writes on the site of the first request. A page and its API often have different ports.
fn application(exchanges: &[&Exchange]) -> Option<String> {
    fn site(origin: &str) -> Vec<&str> {
        let authority = origin.rsplit('/').next().unwrap_or(origin);
        match authority.rsplit_once(':').map_or(authority, |(host, _)| host) {
            "127.0.0.1" | "[::1]" => vec!["localhost"],
            host => host.rsplit('.').take(2).collect(),
        }
    }
    let is_local = |exchange: &&&Exchange| site(&exchange.origin)[0] == "localhost";
    let first = site(&exchanges.iter().find(is_local).or(exchanges.first())?.origin);
    let mut counts = BTreeMap::<&str, (usize, usize)>::new();
    for exchange in exchanges.iter().filter(|exchange| site(&exchange.origin) == first) {
        let (writes, all) = counts.entry(&exchange.origin).or_default();
        *writes += usize::from(!exchange.is_read());
        *all += 1;
    }
    counts.into_iter().max_by_key(|(_, count)| *count).map(|(origin, _)| origin.to_owned())
}

/// Whether a header describes the recorded connection or the browser's cache, and not the request.
fn is_dropped(name: &str) -> bool {
    const DROPPED: [&str; 14] = [
        "host",
        "cookie",
        "connection",
        "keep-alive",
        "content-length",
        "transfer-encoding",
        "te",
        "expect",
        "upgrade",
        "accept-encoding",
        "if-modified-since",
        "priority",
        "http2-settings",
        "upgrade-insecure-requests",
    ];
    DROPPED.contains(&name)
        || name == TEST
        || name.starts_with("sec-")
        || name.starts_with("proxy-")
}

pub(crate) fn origin_template() -> Template {
    let mut template = Template::single(Place::Referer, "", "", Encoding::Plain);
    template.slots_mut().for_each(|slot| slot.pieces = vec![Piece::Origin]);
    template
}

pub(crate) fn header_template(name: &str, value: &str) -> Template {
    let mut template = Template::default();
    match (name.to_ascii_lowercase().as_str(), value.split_once(' ')) {
        ("origin", _) => template = origin_template(),
        ("referer", _) => {
            template = origin_template();
            template.push_target(url::split_origin(value).1, [Place::Referer; 2]);
        }
        ("user-agent" | "content-type" | "accept" | "accept-language" | "x-requested-with", _) => {
            template.push(value)
        }
        (_, Some((scheme, token))) if name.to_ascii_lowercase().ends_with("authorization") => {
            let is_basic = scheme.eq_ignore_ascii_case("basic");
            template.push(&value[..=scheme.len()]);
            let encoding = if is_basic { Encoding::Base64 } else { Encoding::Plain };
            template.push_slot(Place::Header, name, token, encoding);
        }
        _ => template.push_slot(Place::Header, name, value, Encoding::Plain),
    }
    template
}

fn step(
    exchange: &Exchange,
    expected: Expected,
    set_cookies: &BTreeSet<String>,
) -> Result<Step, Error> {
    let label = exchange.label();
    let body = exchange.body.clone().ok_or_else(|| {
        Error(format!(
            "entry {} ({label}): the recording lacks the body of the request. \
             Record the flow with `stormglass record`, which keeps all bodies",
            exchange.entry
        ))
    })?;
    let mut target = Template::default();
    target.push_target(&exchange.target, [Place::Path, Place::Query]);
    let is_kept = |name: &str| {
        let name = name.to_ascii_lowercase();
        is_token(&name) && !is_dropped(&name) && !(exchange.is_read() && name == "if-none-match")
    };
    let headers = (exchange.headers.iter().filter(|(name, _)| is_kept(name)))
        .map(|(name, value)| (name.clone(), header_template(name, value)));
    // A script has set these cookies, or they are older than the recording.
    let cookies = cookies::sent(&exchange.headers)
        .filter(|(name, _)| !set_cookies.contains(*name))
        .map(|(name, raw)| {
            (name.into(), Template::single(Place::Cookie, name, raw, Encoding::Percent))
        });
    let (headers, cookies) = (headers.collect(), cookies.collect());
    Ok(Step {
        label,
        method: exchange.method.clone(),
        target,
        headers,
        cookies,
        body,
        expected,
        ..Step::default()
    })
}
