//! A client that is a function gives up within its call: its future is dropped.
//!
//! The fault is decided when the request arrives. Its name has the request, and its number is that of the client's
//! operation, so it stays with its request while the shrinker removes others.
//!
//! It comes at a wait of the call, which tries the `.await`s of the client's library. Or it comes after a time, which
//! tries those of the server: the client waits only once for all of them.

use std::fmt::Debug;
use std::future::poll_fn;
use std::pin::pin;
use std::task::Poll;
use std::time::Duration;

use stormglass_machine::internal::{Point, hash_of};
use stormglass_machine::{FaultFamily, NodeId, RequestId, Rng, Sites};
use stormglass_simulator::internal::FIRST_LOAD_CLIENT;
use stormglass_simulator::internal::strategy::places::Aiming as _;
use stormglass_simulator::{Attempt, ordinal};

/// A [client](crate::Programs::clients) that is a function gives up within its call, as after a timeout or in a
/// `select!`. Its future is dropped at an `.await`, the outcome of the operation is unknown, and the client goes on
/// with its next request.
///
/// Without its switch, it follows `Faults::sites`. It only occurs in the fault phase, and before the first answer of
/// the call.
pub const CANCELLATION: FaultFamily = FaultFamily::new("a client gives up within its call", []);

/// The fault after a time. Its description follows from the request.
const AFTER_TIME: FaultFamily<1> = FaultFamily::new("after {} ms", [0..=u64::MAX]);

/// The beginning of each name in a log.
const GIVES_UP: &str = "gives up on ";
/// Most characters of a request in a name.
const LONGEST_REQUEST: usize = 80;
/// Calls are cancelled at most at this wait.
const LAST_WAIT: u32 = 16;
/// The highest chance of a call. The other calls of its kind must still show the damage.
const MOST_EIGHTHS: u64 = 6;

/// The moment at which a call is cancelled.
#[derive(Clone, Copy)]
pub(crate) enum Cancellation {
    /// When the call waits again after so many waits.
    AtWait(u32),
    /// So many milliseconds after its beginning.
    After(u64),
}

/// A request that has just arrived at the node of a client.
pub(crate) struct Call<'q> {
    pub(crate) node: NodeId,
    pub(crate) id: RequestId,
    pub(crate) kind: &'static str,
    pub(crate) request: &'q dyn Debug,
}

impl Call<'_> {
    /// The number of its operation. Each request of a steady load has a client of its own.
    fn number(&self) -> u32 {
        let Attempt { client, nth, .. } = Attempt::of(self.id);
        if client < FIRST_LOAD_CLIENT { nth } else { client }
    }

    /// The beginning of its names. Braces would stand for parameters.
    fn subject(&self) -> String {
        let request = format!("{:?}", self.request).replace('{', "(").replace('}', ")");
        format!("{GIVES_UP}{} ", String::from_iter(request.chars().take(LONGEST_REQUEST)))
    }
}

/// The chance that a call is cancelled.
struct Chance {
    seed: u64,
    eighths: u64,
}

/// `None` if the run cancels no call of this kind.
fn chance_of(call: &Call<'_>, sites: &mut Sites) -> Option<Chance> {
    let family = CANCELLATION.point();
    if !sites.allows_on(call.node, family) {
        return None;
    }
    if let Some(aims) = sites.aims()
        && let Some(cancelled) = aims.cancelled_kind
    {
        if !aims.kinds_of_calls.contains(&call.kind) {
            aims.kinds_of_calls.push(call.kind);
        }
        let is_cancelled = aims.kinds_of_calls.get(cancelled as usize) == Some(&call.kind);
        return is_cancelled.then_some(Chance { seed: aims.seed, eighths: MOST_EIGHTHS });
    }
    let seed = sites.seed()?;
    if !sites.focuses_on(family) && Rng::new(seed, "cancellations", 0).below(2) == 0 {
        return None;
    }
    // Some bugs need cancelled reads beside complete writes, and others the reverse.
    let mut of_kind = Rng::new(seed, "cancelled kind", hash_of(call.kind));
    Some(Chance { seed, eighths: *of_kind.pick(&[1, 1, 4, MOST_EIGHTHS]) })
}

impl Cancellation {
    /// Decides the fault of a call, and reports it.
    pub(crate) fn decide(call: &Call<'_>, latency: Duration, sites: &mut Sites) -> Option<Self> {
        let family = CANCELLATION.point();
        if !sites.is_open() || !sites.allows(family) {
            return None;
        }
        sites.count(family, 1);
        let fault = match sites.is_listed() {
            true => Cancellation::listed(call, sites)?,
            false => Cancellation::drawn(call, latency, chance_of(call, sites)?)?,
        };
        let (point, value) = fault.point(&call.subject());
        let words = point.logged(&[value]).replace(['{', '}'], "");
        let account = Box::leak(Box::new(words));
        sites.report((family, point), (call.node, call.number()), [value, 0, 0, 0], account);
        Some(fault)
    }

    fn drawn(call: &Call<'_>, latency: Duration, Chance { seed, eighths }: Chance) -> Option<Self> {
        let mut rng = Rng::new(seed, "cancellation", call.id.0);
        if rng.below(8) >= eighths {
            return None;
        }
        if rng.below(3) == 0 {
            let waits = LAST_WAIT >> rng.below(4);
            return Some(Cancellation::AtWait(rng.below(waits.into()) as u32));
        }
        // Three round trips, or up to twelve.
        let longest = latency * (6 << rng.below(3));
        Some(Cancellation::After(1 + rng.below(longest.as_millis().max(1) as u64)))
    }

    fn listed(call: &Call<'_>, sites: &Sites) -> Option<Self> {
        let is_of_call =
            |(name, nth): &(&str, u32)| *nth == call.number() && name.starts_with(GIVES_UP);
        sites.listed(call.node).filter(is_of_call).find_map(|(name, _)| {
            let moment = name.strip_prefix(&call.subject())?;
            match AFTER_TIME.point().values_in(moment) {
                Some([millis, ..]) => Some(Cancellation::After(millis)),
                None => (0..LAST_WAIT).find(|it| at_wait(*it) == moment).map(Cancellation::AtWait),
            }
        })
    }

    /// The point that names it in a log, and its parameter.
    fn point(self, subject: &str) -> (Point, u64) {
        match self {
            Cancellation::AtWait(earlier) => {
                let name = format!("{subject}{}", at_wait(earlier)).leak();
                (*CANCELLATION.described_as(name).point(), 0)
            }
            Cancellation::After(millis) => {
                let name = format!("{subject}{}", AFTER_TIME.name()).leak();
                (*AFTER_TIME.described_as(name).point(), millis)
            }
        }
    }

    /// Runs a call up to this moment, and drops it there if `gives_up` returns true.
    pub(crate) async fn cut_short(
        self,
        call: impl Future<Output = ()>,
        gives_up: impl Fn() -> bool,
    ) {
        let mut call = pin!(call);
        let mut timer = match self {
            Cancellation::After(millis) => {
                Some(Box::pin(tokio::time::sleep(Duration::from_millis(millis))))
            }
            Cancellation::AtWait(_) => None,
        };
        let mut waits = 0_u32;
        poll_fn(|context| {
            let is_due = timer.take_if(|it| it.as_mut().poll(context).is_ready()).is_some();
            if is_due && gives_up() || call.as_mut().poll(context).is_ready() {
                return Poll::Ready(());
            }
            let is_at_wait = matches!(self, Cancellation::AtWait(earlier) if earlier == waits);
            waits = waits.saturating_add(1);
            if is_at_wait && gives_up() { Poll::Ready(()) } else { Poll::Pending }
        })
        .await;
    }
}

fn at_wait(earlier: u32) -> String {
    format!("at its {} wait", ordinal(earlier))
}
