//! The container and the advice for a build that cannot run executables.

/// The advice if Linux refuses to catch system calls.
pub(crate) const UNDER_EMULATION: &str = "\
Rosetta, QEMU's user mode and Docker's --platform cannot run executables; use the build for your own processor.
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

    pub(crate) fn has_known_processor(self) -> bool {
        matches!(self.processor, "x86_64" | "aarch64")
    }

    /// True if executables run on this computer, but only in a container.
    pub(crate) fn needs_container(self) -> bool {
        self.has_known_processor() && !self.has_glibc
    }

    /// The reason why executables do not run, and the lines that say how `stormglass ARGUMENTS` does run.
    pub(crate) fn refusal(self, arguments: &str) -> (&'static str, String) {
        if !self.has_known_processor() {
            return ("executables run only on x86-64 and ARM64 Linux", UNDER_EMULATION.to_owned());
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

/// Runs `stormglass ARGUMENTS` in a container, or prints the line that does. The packages have the same script.
#[cfg(unix)]
pub(crate) fn in_container(arguments: &[std::ffi::OsString]) -> std::process::Command {
    let mut command = std::process::Command::new("/bin/sh");
    command.args(["-c", include_str!("container.sh"), "stormglass", ""]).args(arguments);
    command
}
