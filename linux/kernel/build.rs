//! Sets `cfg(system_calls)` for the systems whose calls the kernel answers.

fn main() {
    let target = |key| std::env::var(format!("CARGO_CFG_TARGET_{key}")).unwrap_or_default();
    println!("cargo::rerun-if-changed=build.rs");
    println!("cargo::rustc-check-cfg=cfg(system_calls)");
    if let ["linux", "gnu", "x86_64" | "aarch64"] =
        ["OS", "ENV", "ARCH"].map(target).each_ref().map(String::as_str)
    {
        println!("cargo::rustc-cfg=system_calls");
    }
}
