//! Compiles the stub, the tracer of Python and the native library of SDKs, which this crate embeds.

use std::env;
use std::path::Path;
use std::process::Command;

// Lets `cargo fmt` find them.
#[cfg(any())]
#[path = "stub/stop_faults.rs"]
mod stop_faults;
#[cfg(any())]
#[path = "stub/main.rs"]
mod stub;
#[cfg(any())]
#[path = "stub/tracer/main.rs"]
mod tracer;
#[cfg(any())]
#[path = "stub/voidstar.rs"]
mod voidstar;

fn main() {
    println!("cargo::rerun-if-changed=stub");
    let processor = variable("CARGO_CFG_TARGET_ARCH");
    if variable("CARGO_CFG_TARGET_OS") != "linux" || !["x86_64", "aarch64"].contains(&&*processor) {
        return;
    }
    // The code is position-independent because its fixed address does not fit in 32 bits.
    for (name, folder) in [("stub", "stub"), ("tracer", "stub/tracer")] {
        let link = format!("-Clink-args=-static -no-pie -Wl,--no-relax,-T,{folder}/link.ld");
        compile(name, &[&format!("{folder}/main.rs"), "-Crelocation-model=pie", &link]);
    }
    compile(
        "stop_faults",
        &["stub/stop_faults.rs", "-Crelocation-model=static", "-Clink-args=-static"],
    );
    compile(
        "voidstar",
        &["stub/voidstar.rs", "--crate-type=cdylib", "-Ctarget-feature=-crt-static"],
    );
}

fn variable(name: &str) -> String {
    env::var(name).unwrap_or_else(|_| panic!("cargo sets {name}"))
}

/// Compiles a crate that has no C library.
fn compile(name: &str, arguments: &[&str]) {
    // Under `cargo clippy`, the wrapper lints it.
    let wrapper = env::var("RUSTC_WORKSPACE_WRAPPER").ok().filter(|path| path.contains("clippy"));
    let mut words = wrapper.into_iter().chain([variable("RUSTC")]);
    let mut rustc = Command::new(words.next().expect("there is a compiler"));
    rustc.args(words).args(arguments).args(["--crate-name", name, "--edition=2024"]);
    rustc.args(["--target", &variable("TARGET")]);
    rustc.args(["-Copt-level=2", "-Cpanic=abort", "-Clto", "-Cstrip=symbols"]);
    rustc.args((variable("CARGO_CFG_TARGET_ENV") == "musl").then_some("-Clink-self-contained=no"));
    rustc.arg("-Clink-args=-nostdlib -Wl,--build-id=none");
    if variable("CARGO_CFG_TARGET_ARCH") == "aarch64" {
        // The functions for atomic operations need a C library. Only pages of 4 KiB are supported.
        rustc.args(["-Ctarget-feature=-outline-atomics", "-Clink-args=-Wl,-z,max-page-size=4096"]);
    }
    rustc.args(env::var("RUSTC_LINKER").map(|linker| format!("-Clinker={linker}")));
    rustc.arg("-o").arg(Path::new(&variable("OUT_DIR")).join(name));
    assert!(rustc.status().expect("the compiler starts").success(), "{name} does not compile");
}
