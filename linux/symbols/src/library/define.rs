//! Defines C functions in place of those of the C library.

/// Defines C functions. The body runs on threads of nodes, and the function of the C library on all others.
macro_rules! symbols {
    ($(
        $(#[$attribute:meta])*
        fn $name:ident($($argument:ident: $type:ty),* $(,)?) -> $result:ty $body:block
    )*) => {$(
        $(#[$attribute])*
        /// See the manual page of the function.
        ///
        /// # Safety
        ///
        /// As for the function of the C library.
        #[allow(
            invalid_runtime_symbol_definitions,
            suspicious_runtime_symbol_definitions,
            reason = "the registers are those of C, whose functions unwind when a real thread is cancelled"
        )]
        #[unsafe(no_mangle)]
        pub unsafe extern "C-unwind" fn $name($($argument: $type),*) -> $result {
            if $crate::system::switches::is_simulated() {
                $body
            } else {
                let real = $crate::system::real::real!($name as fn($($type),*) -> $result);
                // SAFETY: the caller's.
                unsafe { real($($argument),*) }
            }
        }
    )*};
}
pub(crate) use symbols;
