//! Flows against small applications in memory.
