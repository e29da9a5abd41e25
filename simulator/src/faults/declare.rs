//! The macro that declares all families of faults from one list.

/// A switch of [`Faults`](super::Faults).
pub(super) trait Switch {
    /// Its value if the family is forbidden.
    const OFF: Self;
}

impl Switch for bool {
    const OFF: Self = false;
}

impl Switch for u32 {
    const OFF: Self = 0;
}

impl Switch for std::time::Duration {
    const OFF: Self = std::time::Duration::ZERO;
}

/// Declares [`Deviation`](crate::Deviation), [`Faults`](super::Faults) and the dispatch to the
/// families.
///
/// The usual entry is `module: Fault;`. It stands for `module: Fault(Fault) { module: bool = true,
/// }`: the variant of `Deviation`, its type in that module, and the switches in `Faults` with their
/// values in `Faults::ALL`. A module without a type of its own is `module: _;`, a variant without a
/// module `_: Variant;`.
macro_rules! families {
    ($($list:tt)*) => { read_families! { [] [] [] [] $($list)* } };
}

/// Reads the list entry by entry, and collects modules, variants, faults and switches.
macro_rules! read_families {
    ([$($module:ident)*] [$($variants:tt)*] [$($fault:ident)*]
        [$($(#[$about:meta])* $switch:ident: $kind:ty = $on:expr,)*]) => {
        /// The entries of all families.
        pub(crate) const ENTRIES: &[&Entry] = &[$(&$module::ENTRY,)*];

        /// One difference from the fault-free run, in which every message takes the base latency,
        /// every timer and every disk is on time, no node crashes and no client asks anything.
        ///
        /// Each is named by the event that it changes or by a time, never by a position in a stream
        /// of random numbers, so that leaving one out never changes the meaning of another. `R` is
        /// the machine's request, or its number in a world.
        #[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
        #[serde(rename_all = "kebab-case", deny_unknown_fields)]
        pub enum Deviation<R = RequestNumber> {
            /// The cluster is larger than the scenario's smallest. Since this is a deviation, the
            /// shrinker makes clusters smaller without knowing what they are.
            Nodes {
                /// Number of nodes.
                count: u32,
            },
            /// A client sends a request to a node.
            Request {
                /// Number of the client.
                client: u32,
                /// Number of its request, from 0.
                nth: u32,
                /// Time since the start.
                #[serde(with = "crate::decisions::span")]
                at: Duration,
                /// The receiver.
                node: NodeId,
                /// The request.
                request: R,
            },
            $($variants)*
        }

        impl<R> Deviation<R> {
            /// The same deviation with another request, if it is one.
            pub fn with_request<Q>(self, request: impl FnOnce(R) -> Q) -> Deviation<Q> {
                match self {
                    Deviation::Nodes { count } => Deviation::Nodes { count },
                    Deviation::Request { client, nth, at, node, request: asked } => {
                        Deviation::Request { client, nth, at, node, request: request(asked) }
                    }
                    Deviation::Beyond => Deviation::Beyond,
                    $(Deviation::$fault(fault) => Deviation::$fault(fault),)*
                }
            }

            /// The same deviation without its request, if it is one.
            pub fn without_request(&self) -> Deviation<()> {
                match self {
                    Deviation::Nodes { count } => Deviation::Nodes { count: *count },
                    Deviation::Request { client, nth, at, node, .. } => {
                        let (client, nth, at, node) = (*client, *nth, *at, *node);
                        Deviation::Request { client, nth, at, node, request: () }
                    }
                    Deviation::Beyond => Deviation::Beyond,
                    $(Deviation::$fault(fault) => Deviation::$fault(fault.clone()),)*
                }
            }

            /// The fault. `None` for the size of the cluster, for requests and for `Beyond`.
            pub(crate) fn fault(&self) -> Option<&dyn Fault> {
                match self {
                    Deviation::Nodes { .. } | Deviation::Request { .. } | Deviation::Beyond => None,
                    $(Deviation::$fault(fault) => Some(fault),)*
                }
            }

            pub(crate) fn fault_mut(&mut self) -> Option<&mut dyn Fault> {
                match self {
                    Deviation::Nodes { .. } | Deviation::Request { .. } | Deviation::Beyond => None,
                    $(Deviation::$fault(fault) => Some(fault),)*
                }
            }

            /// When the fault takes effect, and on what. Without dynamic dispatch, since impaired
            /// links ask for each message.
            #[inline]
            pub(crate) fn onset(&self) -> Option<Onset<'_>> {
                match self {
                    Deviation::Nodes { .. } | Deviation::Request { .. } | Deviation::Beyond => None,
                    $(Deviation::$fault(fault) => Some(fault.onset()),)*
                }
            }

            pub(crate) fn simpler_faults(&self) -> Vec<Self> {
                match self {
                    Deviation::Nodes { .. } | Deviation::Request { .. } | Deviation::Beyond => Vec::new(),
                    $(Deviation::$fault(fault) => {
                        fault.simpler().into_iter().map(Deviation::$fault).collect()
                    })*
                }
            }

            /// A number that all deviations of this variant share.
            #[doc(hidden)]
            pub fn variant(&self) -> u32 {
                enum Variant { Nodes, Request, Beyond, $($fault,)* }
                let variant = match self {
                    Deviation::Nodes { .. } => Variant::Nodes,
                    Deviation::Request { .. } => Variant::Request,
                    Deviation::Beyond => Variant::Beyond,
                    $(Deviation::$fault(_) => Variant::$fault,)*
                };
                variant as u32
            }
        }

        /// The families of faults that a scenario allows.
        ///
        /// ```
        /// # use stormglass_simulator::{Faults, Settings};
        /// let only_crashes = Faults { crash: true, ..Faults::NONE };
        /// let without_partitions = Faults { cut: false, ..Faults::ALL };
        /// let settings = Settings { faults: without_partitions, ..Settings::default() };
        /// ```
        #[derive(Clone, Debug, PartialEq, Eq, Hash)]
        pub struct Faults {
            $($(#[$about])* pub $switch: $kind,)*
        }

        impl Faults {
            /// Every family. Wall clocks are off by up to a second, are set by up to another, and
            /// drift by up to 200 parts per million.
            pub const ALL: Faults = Faults { $($switch: $on,)* };

            /// No family: only requests deviate from the fault-free run.
            pub const NONE: Faults = Faults { $($switch: <$kind as Switch>::OFF,)* };
        }
    };

    ([$($module:ident)*] [$($variants:tt)*] [$($fault:ident)*] [$($switches:tt)*]
        $(#[$about:meta])* _: $other:ident; $($rest:tt)*) => {
        read_families! {
            [$($module)*] [$($variants)* $(#[$about])* $other,] [$($fault)*] [$($switches)*] $($rest)*
        }
    };

    ([$($module:ident)*] [$($variants:tt)*] [$($fault:ident)*] [$($switches:tt)*]
        $(#[$about:meta])* $new:ident: _; $($rest:tt)*) => {
        read_families! {
            [$($module)* $new] [$($variants)*] [$($fault)*]
            [$($switches)* $(#[$about])* $new: bool = true,] $($rest)*
        }
    };

    ([$($module:ident)*] [$($variants:tt)*] [$($fault:ident)*] [$($switches:tt)*]
        $(#[$about:meta])* $new:ident: $type:ident; $($rest:tt)*) => {
        read_families! {
            [$($module)* $new] [$($variants)* $(#[$about])* $type($new::$type),] [$($fault)* $type]
            [$($switches)* $(#[$about])* $new: bool = true,] $($rest)*
        }
    };

    ([$($module:ident)*] [$($variants:tt)*] [$($fault:ident)*] [$($switches:tt)*]
        $(#[$about:meta])* $new:ident: $variant:ident($type:ident) { $($own:tt)* } $($rest:tt)*) => {
        read_families! {
            [$($module)* $new] [$($variants)* $(#[$about])* $variant($new::$type),]
            [$($fault)* $variant] [$($switches)* $($own)*] $($rest)*
        }
    };
}
