use alloc::vec::Vec;
use core::iter;
use core::mem::ManuallyDrop;
use core::time::Duration;

use crate::internal::Point;
use crate::{Effect, FaultFamily, Machine, NodeId, RequestId, Rng, Sites, Time};

/// The environment of a step: clocks, a random number generator, and the list of effects. The same
/// type in production and in a simulation.
///
/// ```
/// # use std::time::Duration;
/// # use stormglass_machine::{Env, Machine, NodeId};
/// /// Votes in a term. The message leaves only when the vote is durable.
/// fn vote<M>(term: u64, candidate: NodeId, env: &mut Env<'_, M>)
/// where
///     M: Machine<Message = u64, Record = u64, Timer = ()>,
/// {
///     env.persist(term);
///     env.send(candidate, term);
///     let timeout = Duration::from_millis(150 + env.rng().below(150));
///     env.set_timer((), timeout);
/// }
/// ```
pub struct Env<'a, M: Machine> {
    node: NodeId,
    now: Time,
    wall: Time,
    rng: &'a mut Rng,
    effects: &'a mut Vec<Effect<M>>,
    sites: Option<&'a mut Sites>,
}

impl<'a, M: Machine> Env<'a, M> {
    /// Creates the environment of one step. Called by the driver or simulator that runs the
    /// machine. Appends to `effects`.
    #[inline]
    pub fn new(
        node: NodeId,
        now: Time,
        wall: Time,
        rng: &'a mut Rng,
        effects: &'a mut Vec<Effect<M>>,
    ) -> Self {
        Env { node, now, wall, rng, effects, sites: None }
    }

    /// Enables buggify points, see [`sometimes_here`](Env::sometimes_here).
    #[inline]
    #[must_use]
    pub fn with_sites(self, sites: Option<&'a mut Sites>) -> Self {
        Env { sites, ..self }
    }

    /// Creates the environment for a step of a machine that is a part of this one. It has its own
    /// list of effects.
    #[inline]
    pub fn part<'b, P: Machine>(&'b mut self, effects: &'b mut Vec<Effect<P>>) -> Env<'b, P> {
        let Env { node, now, wall, .. } = *self;
        Env { node, now, wall, rng: self.rng, effects, sites: self.sites.as_deref_mut() }
    }

    /// The node on which this machine runs.
    #[inline]
    pub fn node(&self) -> NodeId {
        self.node
    }

    /// Reading of the node's monotonic clock. It never goes back.
    ///
    /// Each process counts from a different origin. A reading is meaningless to other nodes, and to
    /// this one after a restart: send and persist durations, or [`wall`](Env::wall).
    #[inline]
    pub fn now(&self) -> Time {
        self.now
    }

    /// Reading of the node's wall clock: time since the Unix epoch. It may be wrong, and may go
    /// back.
    #[inline]
    pub fn wall(&self) -> Time {
        self.wall
    }

    /// The node's random number generator.
    #[inline]
    pub fn rng(&mut self) -> &mut Rng {
        self.rng
    }

    /// Former name of [`rng`](Env::rng).
    #[doc(hidden)]
    #[inline]
    pub fn dice(&mut self) -> &mut Rng {
        self.rng()
    }

    /// A buggify point: returns true if the machine should do something here that is allowed but
    /// rare. For example give up early, repeat work, drop a cache, or choose the worst of several
    /// correct options.
    ///
    /// Always false in production. In a simulation some seeds make some points true now and then,
    /// which tests the rare cases. The machine must be correct for all answers. `site` is the name
    /// of the point in logs and reports.
    ///
    /// ```
    /// # use stormglass_machine::{Env, Machine};
    /// # fn is_full<M: Machine>(batch: usize, env: &mut Env<'_, M>) -> bool {
    /// batch == 64 || env.sometimes_here("a batch is sent before it is full")
    /// # }
    /// ```
    #[inline]
    pub fn sometimes_here(&mut self, site: &'static str) -> bool {
        self.fires(&Point::plain(site)).is_some()
    }

    /// Returns the parameters of a fault of this family, if one occurs at this call. The machine then
    /// carries it out. Always `None` in production and after the fault phase.
    #[inline]
    pub fn fault<const N: usize>(&mut self, family: &FaultFamily<N>) -> Option<[u64; N]> {
        self.fires(family.point())?.first_chunk().copied()
    }

    /// Counts a call of a point. Returns the values of its parameters if it fires.
    #[doc(hidden)]
    #[inline]
    pub fn fires(&mut self, point: &Point) -> Option<[u64; 4]> {
        self.sites.as_mut()?.ask(self.node, point)
    }

    /// The buggify points, for a machine that [reports](Sites::report) faults itself.
    #[doc(hidden)]
    pub fn sites(&mut self) -> Option<&mut Sites> {
        self.sites.as_deref_mut()
    }

    /// Sends a message.
    #[inline]
    pub fn send(&mut self, to: NodeId, message: M::Message) {
        self.push(Effect::Send { to, message });
    }

    /// Sets a timer. Moves it if it is already set.
    #[inline]
    pub fn set_timer(&mut self, timer: M::Timer, after: Duration) {
        self.push(Effect::SetTimer { timer, after });
    }

    /// Cancels a timer, if it is set.
    #[inline]
    pub fn cancel_timer(&mut self, timer: M::Timer) {
        self.push(Effect::CancelTimer { timer });
    }

    /// Writes a record and flushes it. All later effects wait until it is durable.
    #[inline]
    pub fn persist(&mut self, record: M::Record) {
        self.write(record);
        self.flush();
    }

    /// Writes a record that atomically replaces all earlier ones, and flushes it. All later effects
    /// wait until it is durable.
    #[inline]
    pub fn checkpoint(&mut self, record: M::Record) {
        self.push(Effect::Checkpoint(record));
        self.flush();
    }

    /// Writes a record without waiting for the disk. Until the next [`flush`](Env::flush) a crash
    /// may lose it, together with all records written after it.
    #[inline]
    pub fn write(&mut self, record: M::Record) {
        self.push(Effect::Write(record));
    }

    /// Makes all records written so far durable. All later effects wait for the disk.
    #[inline]
    pub fn flush(&mut self) {
        self.push(Effect::Flush);
    }

    /// Responds to a request.
    #[inline]
    pub fn respond(&mut self, id: RequestId, response: M::Response) {
        self.push(Effect::Respond { id, response });
    }

    /// Adds an effect, which the compiler can build in its place in the list. With `Vec::push` it is built on the
    /// stack, to be dropped if the list cannot grow, and the copy from there stalls the processor.
    #[inline(always)]
    fn push(&mut self, effect: Effect<M>) {
        let effect = ManuallyDrop::new(effect);
        self.effects.extend(iter::once(effect).map(ManuallyDrop::into_inner));
    }
}
