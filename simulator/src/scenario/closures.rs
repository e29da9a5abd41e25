//! Properties whose functions capture values.
//!
//! A [`Property`] is `Copy`, so it cannot own a closure. The scenario owns it, and the property has its position.

use std::panic::AssertUnwindSafe;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use stormglass_machine::NodeId;

use crate::checks::property::{Check, Eventually};
use crate::{Property, Scenario, Verdict, World, ensure};

/// The function of a property.
#[derive(Clone, Copy)]
pub(crate) enum Function<F> {
    Pointer(F),
    Closure(Position),
}

/// The place of a closure.
#[derive(Clone, Copy)]
pub(crate) struct Position {
    /// The id of its [`Closures`].
    owner: u32,
    index: u32,
}

pub(crate) type NodeCheck<S> = Function<fn(&World<'_, S>, NodeId) -> Verdict>;
pub(crate) type NodeCondition<S> = Function<fn(&World<'_, S>, NodeId) -> bool>;
pub(crate) type WorldCheck<S> = Function<fn(&World<'_, S>) -> Verdict>;

impl<S: Scenario> NodeCheck<S> {
    #[inline(always)]
    pub(crate) fn call(self, world: &World<'_, S>, node: NodeId) -> Verdict {
        match self {
            Function::Pointer(check) => check(world, node),
            Function::Closure(position) => call_closure(world, position, node),
        }
    }
}

impl<S: Scenario> NodeCondition<S> {
    #[inline]
    pub(crate) fn holds(self, world: &World<'_, S>, node: NodeId) -> bool {
        match self {
            Function::Pointer(check) => check(world, node),
            Function::Closure(position) => call_closure(world, position, node).is_ok(),
        }
    }
}

impl<S: Scenario> WorldCheck<S> {
    pub(crate) fn verdict(self, world: &World<'_, S>) -> Verdict {
        match self {
            Function::Pointer(check) => check(world),
            Function::Closure(position) => call_closure(world, position, NodeId(0)),
        }
    }
}

#[inline]
fn call_closure<S: Scenario>(world: &World<'_, S>, position: Position, node: NodeId) -> Verdict {
    let closures = world.scenario.closures().filter(|closures| closures.id == position.owner);
    let closures = closures.expect("a property with a closure must stay in its scenario");
    closures.all[position.index as usize].0(world, node)
}

/// A closure in a scenario. Programs may rely on scenarios being unwind safe.
pub(crate) type Stored<F> = AssertUnwindSafe<Box<F>>;

type Closure<S> = dyn Fn(&World<'_, S>, NodeId) -> Verdict + Send + Sync;

/// The closures of a scenario's properties. Each method stores one, and returns its property.
pub struct Closures<S: Scenario> {
    /// Differs between scenarios, so that a property of another one is detected.
    id: u32,
    all: Vec<Stored<Closure<S>>>,
}

impl<S: Scenario> Default for Closures<S> {
    fn default() -> Self {
        static NEXT_ID: AtomicU32 = AtomicU32::new(0);
        Closures { id: NEXT_ID.fetch_add(1, Ordering::Relaxed), all: Vec::new() }
    }
}

impl<S: Scenario> Closures<S> {
    /// See [`Property::always`].
    pub fn always(
        &mut self,
        name: &'static str,
        check: impl Fn(&World<'_, S>, NodeId) -> Verdict + Send + Sync + 'static,
    ) -> Property<S> {
        Property { name, check: Check::Always(self.store(Box::new(check))) }
    }

    /// See [`Property::finally`].
    pub fn finally(
        &mut self,
        name: &'static str,
        check: impl Fn(&World<'_, S>) -> Verdict + Send + Sync + 'static,
    ) -> Property<S> {
        let check = self.store(Box::new(move |world, _| check(world)));
        Property { name, check: Check::Finally(check) }
    }

    /// See [`Property::sometimes`].
    pub fn sometimes(
        &mut self,
        name: &'static str,
        check: impl Fn(&World<'_, S>, NodeId) -> bool + Send + Sync + 'static,
    ) -> Property<S> {
        let check =
            self.store(Box::new(move |world, node| ensure(check(world, node), String::new)));
        Property { name, check: Check::Sometimes(check) }
    }

    /// See [`Property::eventually`].
    pub fn eventually(
        &mut self,
        name: &'static str,
        within: Duration,
        check: impl Fn(&World<'_, S>) -> Verdict + Send + Sync + 'static,
    ) -> Property<S> {
        let check = self.store(Box::new(move |world, _| check(world)));
        let eventually = Eventually { within: Some(within), stays: false, check };
        Property { name, check: Check::Eventually(eventually) }
    }

    fn store<F>(&mut self, closure: Box<Closure<S>>) -> Function<F> {
        let index = self.all.len() as u32;
        self.all.push(AssertUnwindSafe(closure));
        Function::Closure(Position { owner: self.id, index })
    }
}
