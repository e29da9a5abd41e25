//! Prints the tables into which a Compose file is translated, for `tools/compare_compose.py`.

fn main() -> Result<(), String> {
    #[cfg(all(
        target_os = "linux",
        target_env = "gnu",
        any(target_arch = "x86_64", target_arch = "aarch64")
    ))]
    for file in std::env::args().skip(1) {
        let tables = stormglass_manifest::internal::tables_of(file.as_ref());
        println!("{}", tables.map_err(|error| error.to_string())?);
    }
    Ok(())
}
