use stormglass_simulator::Deviation;

/// Observes the attempts of the shrinker, of which each may be the last if a machine loops or aborts.
pub(crate) trait Observer {
    /// These deviations are about to be run.
    fn attempt(&self, _seed: u64, _deviations: &[Deviation]) {}

    /// These deviations fail in the same way, and are the best so far.
    fn better(&self, _seed: u64, _deviations: &[Deviation]) {}
}

impl Observer for () {}
