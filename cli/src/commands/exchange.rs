//! `worker` and `status`, and the choice of an exchange.

use std::path::Path;

use serde_json::json;
use stormglass_campaign::{Options, build_digest, counted, say};
use stormglass_exchange::{Exchange, Folder, Status, Worker};

use crate::arguments;
use crate::exit::Exit;
use crate::problem::Problem;
use crate::session::Session;

/// Opens the exchange at a path or an address.
pub(super) fn open(place: &Path) -> Result<Box<dyn Exchange>, Problem> {
    let text = place.to_string_lossy();
    match text.split_once("://") {
        None => Ok(Box::new(Folder::new(place))),
        Some(("nats" | "tls", _)) => nats(&text),
        Some((scheme, _)) => Err(Problem::new(format!(
            "--exchange: {scheme}:// is not supported; name a folder, nats://HOST or tls://HOST"
        ))),
    }
}

#[cfg(feature = "nats")]
fn nats(url: &str) -> Result<Box<dyn Exchange>, Problem> {
    let login = std::env::var("NATS_USER").ok().zip(std::env::var("NATS_PASSWORD").ok());
    Ok(Box::new(stormglass_nats::Nats::connect(url, login)?))
}

#[cfg(not(feature = "nats"))]
fn nats(_: &str) -> Result<Box<dyn Exchange>, Problem> {
    Err(Problem::new(
        "--exchange: this program has no NATS client; build it with stormglass's feature \"nats\"",
    ))
}

pub(crate) fn worker(
    session: &mut Session,
    arguments: &arguments::Worker,
) -> Result<Exit, Problem> {
    let (exchange, build) = (&*open(&arguments.exchange)?, build_digest());
    let usual = Options::new(0..0);
    let (jobs, progress) = (arguments.jobs.unwrap_or(usual.jobs), session.progress);
    let options = &Options { jobs, progress, stop: session.interrupt.heed(), ..usual };
    if progress {
        say(&format!(
            "runs seeds for the build {build} on {}; Ctrl-C ends it",
            counted(jobs.get() as u64, "thread")
        ));
    }
    let worker = Worker { exchange, registry: session.registry, options };
    let seeds = worker.run(&|idle| !arguments.stay && idle >= arguments.idle)?;
    session.print(&json!({ "build": build, "seeds_run": seeds }), || match seeds {
        0 => format!(
            "there was no work for the build {build}; a campaign's name in `status` begins with its build, and a \
             campaign of manifests needs the same files after --manifest"
        ),
        seeds => format!("ran {}", counted(seeds, "seed")),
    });
    Ok(session.exit(true, false))
}

pub(crate) fn status(
    session: &mut Session,
    arguments: &arguments::Status,
) -> Result<Exit, Problem> {
    let exchange = &*open(&arguments.exchange)?;
    let campaigns = exchange.campaigns()?.into_iter().map(|name| Status::read(exchange, name));
    let campaigns = campaigns.collect::<Result<Vec<_>, _>>()?;
    session.print(&json!({ "campaigns": campaigns }), || match &campaigns[..] {
        [] => format!("{}: has no campaign", arguments.exchange.display()),
        all => all.iter().map(Status::to_string).collect(),
    });
    Ok(Exit::Fine)
}
