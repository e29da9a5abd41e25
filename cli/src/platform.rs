//! The advice for a build that cannot run executables.

/// The ways to run executables from a computer with an ARM processor.
pub(crate) const ON_ARM: &str = "\
On ARM, run the tests in CI, or emulate a whole x86-64 computer, which is about 35 times slower:
  qemu-system-x86_64 -accel tcg -cpu max,-smap,-la57 -m 4G -nographic -drive file=linux.qcow2
`stormglass story LOG` shows a failure on any computer. See docs/reference/platforms.md.";

/// The target of a build, with the names of [`std::env::consts`].
#[derive(Clone, Copy)]
pub(crate) struct Platform {
    pub(crate) system: &'static str,
    pub(crate) processor: &'static str,
    pub(crate) has_glibc: bool,
}

impl Platform {
    pub(crate) const THIS: Platform = Platform {
        system: std::env::consts::OS,
        processor: std::env::consts::ARCH,
        has_glibc: cfg!(all(target_os = "linux", target_env = "gnu")),
    };

    pub(crate) fn is_x86_64(self) -> bool {
        self.processor == "x86_64"
    }

    /// The reason why executables do not run, and the lines that say how `stormglass ARGUMENTS` does run.
    pub(crate) fn refusal(self, arguments: &str) -> (&'static str, String) {
        if !self.is_x86_64() {
            let remedy = format!(
                "Rosetta, QEMU's user mode and Docker's --platform linux/amd64 do not work either.\n{ON_ARM}"
            );
            return ("executables run only on x86-64 Linux, and ARM is not supported", remedy);
        }
        if self.has_glibc {
            return (
                "this program cannot run executables; use the installed command stormglass",
                String::new(),
            );
        }
        let remedy = format!(
            "Build the image once, with `docker build -t stormglass .` in a checkout of Stormglass. Then run:\n  \
             docker run --rm -v \"${{PWD}}:/project\" -v stormglass:/cache stormglass {arguments}"
        );
        ("executables run only on Linux with glibc, so use a container", remedy)
    }
}
