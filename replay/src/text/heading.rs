use stormglass_simulator::NO_PANIC;

/// A signature for people. Executables exit or crash, and most of their languages have no panics.
pub fn heading(signature: &str, of_executables: bool) -> String {
    match signature.strip_prefix(NO_PANIC).filter(|_| of_executables) {
        Some(cause) => format!("programs keep running{cause}"),
        None => signature.to_owned(),
    }
}
