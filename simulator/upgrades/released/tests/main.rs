//! All scenarios of raft, replica and fabric, with nodes of today and of the first release.
//!
//! `docs/guide/upgrades.md` lists the checks and their limits.

/// A struct with the listed fields cloned from a struct of the other release.
macro_rules! with_fields {
    ($type:path { $($field:ident: $value:expr),* $(,)? }, $from:expr, [$($same:ident)+]) => {{
        use $type as Target;
        Target { $($field: $value,)* $($same: Clone::clone(&$from.$same),)+ }
    }};
}

/// The variant of the same name in an enum of the other release.
macro_rules! same_variant {
    ($value:expr, $from:ty => $to:ty: $($variant:ident)+) => {
        match $value { $(<$from>::$variant => <$to>::$variant,)+ }
    };
}

mod fabric;
mod mixed;
mod node;
mod raft;
mod released;
mod replica;
mod search;
