//! A node that serves only S3, for tests in Rust.

use std::sync::Arc;
use std::time::Duration;

use stormglass_kernel::Kernel;
use stormglass_machine::Time;
use stormglass_outside::{Config, Ledger};

use super::server::Server;
use super::{Fires, Service, ServicePlan};
use crate::Executable;
use crate::cache::Key;
use crate::executable::Code;

/// The [name](ServicePlan::name) of its plan.
pub(super) const NAME: &str = "S3";

impl Executable {
    /// A simulated S3, which serves HTTP at the ports 80 and 9000. It needs the feature `s3` of the crate `stormglass`.
    ///
    /// Each bucket exists, and is empty at the start of a run. Any credentials are valid, and so are none. No fault
    /// crashes the node. A call may be [limited](crate::faults::RATE_LIMIT) or
    /// [refused](crate::faults::UNAVAILABLE_PROVIDER), or take effect and have a [lost](crate::faults::LOST_ANSWER) or
    /// [late](crate::faults::LATE_ANSWER) answer. A call that is not simulated ends the run, and is named.
    ///
    /// ```no_run
    /// # use stormglass_process::{Executable, Programs};
    /// # async fn write() {}
    /// let writers = Programs::new("writers", 2, |_| write()).beside("s3", 1, |_| Executable::s3());
    /// stormglass_campaign::check(&writers, 0..100);
    /// ```
    ///
    /// A test with `#[stormglass::test]` starts it as a host. The other nodes find it by its name, for example with the
    /// crate `object_store`:
    ///
    /// ```ignore
    /// stormglass::host("s3", Executable::s3());
    /// let store = AmazonS3Builder::new()
    ///     .with_endpoint("http://s3")
    ///     .with_allow_http(true)
    ///     .with_skip_signature(true)
    ///     .with_bucket_name("data")
    ///     .build()?;
    /// store.put(&"greeting".into(), "hello".into()).await?;
    /// ```
    pub fn s3() -> Self {
        Executable::of(Code::Outside(Arc::new(S3Plan)))
    }
}

#[derive(Debug)]
pub(super) struct S3Plan;

impl ServicePlan for S3Plan {
    fn start(&self) -> Box<dyn Service> {
        // No checker reads its ledger, since each call of S3 may be repeated.
        let ledger = Ledger::new(Duration::ZERO, false);
        Box::new(S3(Server::new(Config::only_s3().into(), Vec::new(), ledger)))
    }

    fn key(&self) -> Key {
        Key::of(NAME)
    }

    fn name(&self) -> Option<&'static str> {
        Some(NAME)
    }
}

/// A server whose refusals no manifest judges.
struct S3(Server);

impl Service for S3 {
    fn advance(&mut self, kernel: &mut Kernel, fires: &mut Fires<'_>) {
        self.0.advance(kernel, fires);
    }

    fn deadline(&self) -> Option<Time> {
        self.0.deadline()
    }

    fn set_healed(&self, is_healed: bool) {
        self.0.set_healed(is_healed);
    }

    fn unsimulated(&self) -> Vec<String> {
        self.0.refusals().into_iter().chain(self.0.problems.iter().cloned()).collect()
    }
}
