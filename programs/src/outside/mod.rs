//! The node that stands for the outside world, and the trust of the other nodes in it. Not a stable API.
//!
//! Unlike an [`Agent`](crate::agent::Agent), it takes no requests of the test. So it also runs in the rehearsal, and
//! a server may call it before it is ready.

#[cfg(feature = "providers")]
mod s3;
#[cfg(feature = "providers")]
pub(crate) mod server;
mod service;

use std::any::Any;
use std::ffi::{OsStr, OsString};
use std::net::Ipv4Addr;
use std::sync::Arc;

use stormglass_machine::NodeId;
use stormglass_simulator::internal::strategy::{Bound, Limits, NodeFaults, Outage};

pub use self::service::{Fires, Service, ServicePlan};
use crate::duty::Duty;
use crate::executable::{Code, WrittenCode};
use crate::{Executable, Program};

/// Its address in the simulated network. Programs that guard against forged requests refuse private addresses.
const ADDRESS: Ipv4Addr = Ipv4Addr::new(11, 0, 0, 1);

// The files of the authority in each node. No real trust store may get it, since its private key is public.
const PEM: &str = "/etc/stormglass/outside.pem";
const JAVA_STORE: &str = "/etc/stormglass/outside.jks";

const JAVA_OPTIONS: &str = "JAVA_TOOL_OPTIONS";

/// The plan that has this [name](ServicePlan::name).
fn plan_named(name: &str) -> Option<Arc<dyn ServicePlan>> {
    match name {
        #[cfg(feature = "providers")]
        s3::NAME => Some(Arc::new(s3::S3Plan)),
        _ => None,
    }
}

/// Keeps all crashes from the node of a service, whose state is only in memory.
pub(crate) fn spare_service(limits: &mut Limits, node: NodeId, count: u32) {
    if limits.of(node).crash {
        limits.nodes.resize(count as usize, NodeFaults::ALL);
        limits.nodes[node.index()] = NodeFaults::OF_TEST;
        limits.bounds.push(Bound { nodes: node.0..node.0 + 1, outage: Outage::Crash, most: 0 });
    }
}

impl Executable {
    /// The program of the node that has all names which no other node has.
    #[doc(hidden)]
    pub fn outside(plan: Arc<dyn ServicePlan>) -> Self {
        Executable::of(Code::Outside(plan)).address(ADDRESS)
    }

    /// Lets the node trust an authority, which is given in PEM and as a key store of Java. Call it after the node has
    /// its variables, which keep their values.
    #[doc(hidden)]
    pub fn trust(mut self, pem: &'static str, java_store: &[u8]) -> Self {
        // Node.js has its roots compiled in, and an image may have no bundle.
        for name in ["SSL_CERT_FILE", "NODE_EXTRA_CA_CERTS"] {
            self.environment.entry(name.into()).or_insert_with(|| PEM.into());
        }
        // A later option of the user replaces this one.
        let mut options = OsString::from(format!("-Djavax.net.ssl.trustStore={JAVA_STORE}"));
        if let Some(own) = self.environment.get(OsStr::new(JAVA_OPTIONS)) {
            options.extend([" ".as_ref(), own.as_os_str()]);
        }
        self.further_root = Some(pem);
        self.env(JAVA_OPTIONS, options).file(PEM, pem).file(JAVA_STORE, java_store)
    }

    /// True if it is a [`Service`], such as S3. A crash of its node would lose all its data.
    pub(crate) fn is_provider(&self) -> bool {
        matches!(self.code, Code::Outside(_))
    }

    /// True if it has all names which no other node has. A provider with a name of its own has only those of its node.
    pub(crate) fn has_all_other_names(&self) -> bool {
        matches!(&self.code, Code::Outside(plan) if plan.name().is_none())
    }

    /// The duty of its node, if that is the outside world.
    pub(crate) fn outside_duty<Q, A>(&self) -> Option<Duty<Q, A>> {
        let Code::Outside(plan) = &self.code else { return None };
        Some(Duty::Service(plan.start()))
    }
}

impl<Q: 'static, A: 'static> Program<Q, A> {
    /// Its service, if that has this type.
    #[doc(hidden)]
    pub fn service<T: Service>(&self) -> Option<&T> {
        (self.duty.as_ref()?.service()? as &dyn Any).downcast_ref()
    }

    /// See [`Kernel::take_outside_answer`](stormglass_kernel::Kernel::take_outside_answer).
    #[doc(hidden)]
    pub fn outside_answer(&self) -> Option<u32> {
        self.output.outside_answer
    }
}

impl From<WrittenCode> for Code {
    fn from(code: WrittenCode) -> Self {
        match code {
            WrittenCode::File(path) => Code::File(path),
            WrittenCode::Function => Code::absent_function(),
            WrittenCode::None => Code::None,
            WrittenCode::Outside(name) => plan_named(&name).map_or(Code::None, Code::Outside),
        }
    }
}
