use stormglass_machine::Machine;

use crate::{Cluster, Event, Property, Scenario};

/// Ghost state that comes with its own properties, for any scenario of a kind of machine.
///
/// [`Plain::checked`](crate::Plain::checked) creates a scenario with it. Another scenario keeps it in
/// its ghost state, forwards each event to [`observe`](Checker::observe), and adds the
/// [`properties`](Checker::properties).
pub trait Checker<M: Machine>: Default {
    /// Updates the ghost state after an event.
    fn observe(&mut self, cluster: &Cluster<M>, event: Event<'_, M>);

    /// True if an `always` property may be violated; see [`Scenario::has_findings`].
    fn has_findings(&self) -> bool {
        true
    }

    /// The properties, for each scenario that has this ghost state.
    fn properties<S: Scenario<Machine = M, Ghost: Holds<Self>>>() -> Vec<Property<S>>;
}

/// No ghost state and no properties.
impl<M: Machine> Checker<M> for () {
    #[inline]
    fn observe(&mut self, _: &Cluster<M>, _: Event<'_, M>) {}

    fn properties<S: Scenario<Machine = M, Ghost: Holds<()>>>() -> Vec<Property<S>> {
        Vec::new()
    }
}

/// A ghost state that contains a [`Checker`]. Each checker contains itself.
pub trait Holds<C> {
    /// The checker.
    fn checker(&self) -> &C;
}

impl<C> Holds<C> for C {
    fn checker(&self) -> &C {
        self
    }
}
