/// Declares a machine that is one of several versions, oldest first.
///
/// Each variant contains a machine of its version, as a [`Version`](crate::Version). The versions have
/// types of their own, such as those of two releases of a crate. All get the requests of the last one,
/// and their responses are converted to its responses, by their serialised form. A version gives no
/// response to requests that it does not know.
///
/// ```
/// # use stormglass_machine::Machine;
/// # macro_rules! release { ($name:ident) => { mod $name {
/// #     use stormglass_machine::{Env, Input, Machine};
/// #     pub struct Register;
/// #     impl Machine for Register {
/// #         type Message = u64;
/// #         type Request = u64;
/// #         type Response = ();
/// #         type Timer = ();
/// #         type Record = u64;
/// #         fn restore(&mut self, _: u64) {}
/// #         fn state(&self) -> &'static str { "Empty" }
/// #         fn step(&mut self, _: Input<Self>, _: &mut Env<'_, Self>) {}
/// #     }
/// # } } }
/// # release!(register_1);
/// # release!(register);
/// use stormglass_upgrades::{Versioned, versions};
///
/// versions! {
///     /// A register of either release.
///     pub enum Node {
///         Old("1.4", register_1::Register),
///         New("2.0", register::Register),
///     }
/// }
///
/// let node = Node::New(register::Register.into());
/// assert_eq!((node.version(), node.state()), ("2.0", "Empty (2.0)"));
/// ```
#[macro_export]
macro_rules! versions {
    (
        $(#[$about:meta])*
        $visibility:vis enum $node:ident {
            $($variant:ident($name:literal, $machine:ty)),+ $(,)?
        }
    ) => {
        $(#[$about])*
        $visibility enum $node {
            $(#[doc = concat!("Version ", $name, ".")] $variant($crate::Version<$machine>),)+
        }

        impl $crate::Versioned for $node {
            const VERSIONS: &'static [&'static str] = &[$($name),+];

            fn version(&self) -> &'static str {
                match self { $($node::$variant(_) => $name),+ }
            }

            fn incompatible(&self) -> Option<&$crate::Incompatible> {
                match self { $($node::$variant(version) => version.incompatible()),+ }
            }
        }

        impl $crate::machine::Machine for $node {
            type Message = $crate::Encoded;
            type Request = <$crate::versions!(@last $($machine),+) as $crate::machine::Machine>::Request;
            type Response = <$crate::versions!(@last $($machine),+) as $crate::machine::Machine>::Response;
            type Timer = $crate::Timer;
            type Record = $crate::Encoded;

            fn restore(&mut self, record: $crate::Encoded) {
                match self { $($node::$variant(version) => version.restore($name, &record)),+ }
            }

            fn restore_gap(&mut self, gap: $crate::machine::Gap) -> $crate::machine::AfterGap {
                match self { $($node::$variant(version) => version.restore_gap(gap)),+ }
            }

            fn flush_failed(
                &mut self,
                error: $crate::machine::FlushError,
            ) -> $crate::machine::AfterFlush {
                match self { $($node::$variant(version) => version.flush_failed(error)),+ }
            }

            fn step(
                &mut self,
                input: $crate::machine::Input<Self>,
                env: &mut $crate::machine::Env<'_, Self>,
            ) {
                match self { $($node::$variant(version) => version.step($name, input, env)),+ }
            }

            fn state(&self) -> &'static str {
                match self { $($node::$variant(version) => version.state($name)),+ }
            }
        }
    };
    (@last $machine:ty) => { $machine };
    (@last $first:ty, $($rest:ty),+) => { $crate::versions!(@last $($rest),+) };
}
