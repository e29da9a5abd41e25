use std::ffi::OsString;
use std::path::PathBuf;

use clap::Args;

/// Record the requests of a browser or a command to your running application, as a flow.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  stormglass record --url http://localhost:8000 --out checkout.har
  stormglass record --url http://localhost:8000 --out checkout.har -- npx playwright test checkout
  stormglass record --url http://localhost:8000 --out order.har -- sh -c 'curl -d item=book $STORMGLASS_URL/orders'

The recorder is a proxy on the loopback address, which forwards only to --url. Without a command, open the address that it \
prints in a private window of your browser, and press Ctrl-C when you are done.

A command gets that address in STORMGLASS_URL, BASE_URL, PLAYWRIGHT_TEST_BASE_URL, CYPRESS_BASE_URL and HTTP_PROXY. If the \
command fails, the recording is kept, and the exit code is 1.")]
pub(crate) struct Record {
    /// Address of the running application, such as http://localhost:8000.
    #[arg(long, value_name = "URL")]
    #[allow(rustdoc::bare_urls, reason = "this is the text of the help")]
    pub(crate) url: String,
    /// File for the recording.
    #[arg(long, value_name = "FILE.har", default_value = "flow.har")]
    pub(crate) out: PathBuf,
    /// Also write one recording for each test of the command, into a new folder with the name of --out.
    #[arg(long)]
    pub(crate) split: bool,
    /// Port of the recorder [default: a free one].
    #[arg(long, value_name = "N")]
    pub(crate) port: Option<u16>,
    /// Command that sends the requests, after --.
    #[arg(last = true, value_name = "COMMAND")]
    pub(crate) command: Vec<OsString>,
}
