//! Compiles the stub, which the library embeds.

use std::env;
use std::path::Path;
use std::process::Command;

// Lets `cargo fmt` find the stub.
#[cfg(any())]
#[path = "stub/main.rs"]
mod stub;

fn main() {
    println!("cargo::rerun-if-changed=stub");
    let variable = |name| env::var(name).unwrap_or_else(|_| panic!("cargo sets {name}"));
    if variable("CARGO_CFG_TARGET_OS") != "linux" || variable("CARGO_CFG_TARGET_ARCH") != "x86_64" {
        return;
    }
    // Under `cargo clippy`, the wrapper lints the stub.
    let wrapper = env::var("RUSTC_WORKSPACE_WRAPPER").ok().filter(|path| path.contains("clippy"));
    let mut words = wrapper.into_iter().chain([variable("RUSTC")]);
    let mut rustc = Command::new(words.next().expect("there is a compiler"));
    rustc.args(words).args(["stub/main.rs", "--crate-name=stub", "--edition=2024"]);
    rustc.args(["--target", &variable("TARGET")]);
    rustc.args(["-Copt-level=2", "-Cpanic=abort", "-Clto", "-Cstrip=symbols"]);
    // The code is position-independent because its fixed address does not fit in 32 bits.
    rustc.arg("-Crelocation-model=pie");
    rustc.args((variable("CARGO_CFG_TARGET_ENV") == "musl").then_some("-Clink-self-contained=no"));
    rustc.arg(
        "-Clink-args=-nostdlib -static -no-pie -Wl,--no-relax,--build-id=none,-T,stub/link.ld",
    );
    rustc.args(env::var("RUSTC_LINKER").map(|linker| format!("-Clinker={linker}")));
    rustc.arg("-o").arg(Path::new(&variable("OUT_DIR")).join("stub"));
    assert!(rustc.status().expect("the compiler starts").success(), "the stub does not compile");
}
