//! Properties, and the built-in checks of every run.

pub(crate) mod checker;
pub(crate) mod counter_kind;
pub(crate) mod counters;
pub(crate) mod coverage;
pub(crate) mod deadlock;
pub(crate) mod distribution;
pub(crate) mod fatal;
pub(crate) mod findings;
pub(crate) mod gap;
pub(crate) mod lasso;
pub(crate) mod linearizable;
pub(crate) mod liveness;
pub(crate) mod oracle;
pub(crate) mod panic;
pub(crate) mod property;
pub(crate) mod quotes;
pub(crate) mod twice;
