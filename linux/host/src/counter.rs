//! The counter that instructions such as `RDTSC` read.

use stormglass_kernel::Kernel;

/// The counter of a node's processors. It counts nanoseconds, and no two readings are equal.
#[derive(Default)]
pub(crate) struct Counter(u64);

impl Counter {
    pub(crate) fn read(&mut self, kernel: &mut Kernel) -> u64 {
        let [monotonic, _] = kernel.clocks();
        self.0 = (monotonic.as_nanos() as u64).max(self.0 + 1);
        self.0
    }
}
