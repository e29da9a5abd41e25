use std::net::{Ipv4Addr, SocketAddr};
use std::path::PathBuf;
use std::time::Duration;

use clap::Args;

use super::values::parse_time;
use super::{DEFAULT_OUT, LogManifest};

/// Accept the findings of the last campaign, so that later campaigns fail only for new ones.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  stormglass accept
  stormglass accept tests/shop.toml --out findings

The command adds the findings that fail a test of flows to `accept` in the manifest, and makes no run. \
A later campaign names each of these lines that no longer matches a failure.")]
pub(crate) struct Accept {
    /// The manifest.
    #[arg(value_name = "FILE.toml", default_value = "stormglass.toml")]
    pub(crate) manifest: PathBuf,
    /// Folder with the replay logs of its last campaign.
    #[arg(long, value_name = "DIR", default_value = DEFAULT_OUT)]
    pub(crate) out: PathBuf,
}

/// Show a finding on your running test system, without the simulator. This writes data.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  stormglass confirm LOG --url http://localhost:8000 --database postgres://shop:secret@localhost/shop --listen 6432

The command is a proxy between the application and its database. Start the application with the address of --listen \
as its database, before this command or within --wait. The command replays the flow as a control, and again while it breaks \
or holds one statement. It connects only to --url and --database.

The exit code is 0 if the finding shows, 1 if it does not, and 2 if its fault cannot be made or the control fails.")]
#[allow(rustdoc::bare_urls, reason = "this is the text of the help")]
pub(crate) struct Confirm {
    /// The replay log of the finding.
    pub(crate) log: PathBuf,
    /// Address of the application, such as http://localhost:8000.
    #[arg(long, value_name = "URL")]
    pub(crate) url: String,
    /// Address and login of the real PostgreSQL, MySQL or Redis.
    #[arg(long, value_name = "URL")]
    pub(crate) database: String,
    /// Port of the proxy on the loopback address, or another address with a port.
    #[arg(long, value_name = "PORT", value_parser = parse_listen)]
    pub(crate) listen: SocketAddr,
    /// Time for the start of the application, for each answer, and for background work.
    #[arg(long, value_name = "TIME", value_parser = parse_time, default_value = "20s")]
    pub(crate) wait: Duration,
    /// Make the fault before the control, for a bug that only the first user of new data meets.
    #[arg(long)]
    pub(crate) first_use: bool,
    #[command(flatten)]
    pub(crate) manifest: LogManifest,
}

fn parse_listen(text: &str) -> Result<SocketAddr, &'static str> {
    let address =
        text.parse().map(|port: u16| (Ipv4Addr::LOCALHOST, port).into()).or_else(|_| text.parse());
    address
        .ok()
        .filter(|it: &SocketAddr| it.port() > 0)
        .ok_or("write a port such as 6432, or an address such as 127.0.0.2:5432")
}
