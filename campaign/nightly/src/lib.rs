//! Nightly campaigns: a ledger of known failures, and a morning report of the changes.
//!
//! A [`Night`] replays the logs of its [`Ledger`] before the first seed. Failures that still happen are known:
//! the search counts them, continues after them, and does not shrink them again. Then the night compares the
//! reports with the ledger, which gives the [`Morning`] report.
//!
//! ```no_run
//! use stormglass_campaign::{Job, Options, Registry};
//! use stormglass_nightly::{Ledger, Night};
//!
//! let registry = Registry::new(); // with the scenario "gossip"
//! let options = Options::new(0..100_000);
//! let mut jobs = [Job::new("gossip", None, &options)];
//! let ledger = Ledger::open("ledger".as_ref())?;
//! ledger.continue_seeds(&mut jobs);
//! let night = Night::begin(ledger, &registry, &mut jobs, &options);
//! let report = jobs[0].build(&registry)?.campaign(&jobs[0].options(&options));
//! let (morning, ledger) = night.end(&[report], None);
//! println!("{}", morning.text("stormglass"));
//! ledger.save()?;
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```

#![forbid(unsafe_code)]

mod bisect;
mod finding;
mod ledger;
mod morning;
mod night;
mod recheck;

pub use bisect::Origin;
pub use finding::Subject;
pub use ledger::{Ledger, LedgerError};
pub use morning::{
    Canary, Failure, Frequency, Morning, Overview, Regression, Related, Searched, Status,
};
pub use night::Night;
