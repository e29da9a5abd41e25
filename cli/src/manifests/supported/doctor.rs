//! The findings of `doctor` in a build that runs executables.

use std::io;
use std::path::Path;

use rustix::fs::{Access, access};
use stormglass_images::Computer;
use stormglass_manifest::internal::computer::{
    Interception, cache_folder, can_protect_visits, probe, try_to_fix_addresses,
};

use crate::commands::doctor::Finding;
use crate::commands::doctor::State::{Failed, Limited};

pub(crate) fn findings() -> Vec<Finding> {
    let interception = probe();
    let executables = match &interception {
        Ok(Interception::Dispatch) => Finding::ok("executables", "through syscall user dispatch"),
        Ok(Interception::Seccomp) if cfg!(target_arch = "aarch64") => {
            Finding::ok("executables", "through seccomp")
        }
        Ok(Interception::Seccomp) => {
            Finding::ok("executables", "through seccomp, since syscall user dispatch is refused")
        }
        Err(error) => Finding::lacks(Failed, "executables", "cannot start", error.to_string()),
    };
    let of_processor = if cfg!(target_arch = "x86_64") { protection_keys() } else { counter() };
    vec![executables, of_processor, functions(interception.ok()), cache(), engine()]
}

/// On ARM64, older versions of Linux cannot trap the reads of the processor's counter.
fn counter() -> Finding {
    const SUBJECT: &str = "counter";
    match rustix::process::time_stamp_counter_readability() {
        Ok(_) => Finding::ok(SUBJECT, "simulated in all code"),
        Err(_) => Finding::lacks(
            Limited,
            SUBJECT,
            "code that programs generate reads the real one, so its runs may not repeat",
            "Use Linux 6.12 or later.",
        ),
    }
}

fn protection_keys() -> Finding {
    const SUBJECT: &str = "protection keys";
    match can_protect_visits() {
        true => Finding::ok(SUBJECT, "available"),
        false => Finding::lacks(
            Limited,
            SUBJECT,
            "not available, so executables that make many system calls run more slowly",
            "STORMGLASS_VISITS=1 restores the speed, but lets a wild pointer of your program damage the simulator.",
        ),
    }
}

fn functions(interception: Option<Interception>) -> Finding {
    const SUBJECT: &str = "Rust functions as nodes";
    if interception != Some(Interception::Dispatch) {
        let remedy = match cfg!(target_arch = "x86_64") {
            true => {
                "They need Linux 5.11 or later, without a sandbox or a setting that refuses syscall user dispatch."
            }
            false => "They need x86-64. Build such a program as an executable.",
        };
        return Finding::lacks(Limited, SUBJECT, "cannot run; manifests do not use them", remedy);
    }
    match try_to_fix_addresses() {
        Ok(()) => Finding::ok(SUBJECT, "can run"),
        Err(error) => Finding::lacks(
            Limited,
            SUBJECT,
            format!("get random addresses, so some runs may not repeat: {error}"),
            "Allow personality(ADDR_NO_RANDOMIZE), in Docker with --security-opt seccomp=unconfined. Manifests do not need it.",
        ),
    }
}

fn cache() -> Finding {
    const SUBJECT: &str = "cache folder";
    const REMEDY: &str =
        "Set STORMGLASS_CACHE to a writable folder, which keeps images and prepared files.";
    let Some(folder) = cache_folder() else {
        return Finding::lacks(Limited, SUBJECT, "none, since HOME is not set", REMEDY);
    };
    match check_writable(&folder) {
        Ok(()) => Finding::ok(SUBJECT, folder.display().to_string()),
        Err(error) => {
            Finding::lacks(Limited, SUBJECT, format!("{}: {error}", folder.display()), REMEDY)
        }
    }
}

/// Checks that a folder can be created and written to, without doing either.
fn check_writable(folder: &Path) -> io::Result<()> {
    let folder = std::path::absolute(folder)?;
    let existing = folder.ancestors().find(|it| it.symlink_metadata().is_ok()).unwrap_or(&folder);
    match existing.is_dir() {
        true => Ok(access(existing, Access::WRITE_OK | Access::EXEC_OK)?),
        false => Err(io::ErrorKind::NotADirectory.into()),
    }
}

fn engine() -> Finding {
    const SUBJECT: &str = "container engine";
    const WITHOUT: &str =
        "Without an engine, add the images that you build with `stormglass images load FILE`.";
    let Some(engines) = Computer::real().try_engines() else {
        let remedy = "Unset STORMGLASS_OFFLINE to get images from Docker, Podman and registries.";
        return Finding::lacks(
            Limited,
            SUBJECT,
            "not asked, so only the images of the cache are available",
            remedy,
        );
    };
    let describe = |(name, answer): &(&str, io::Result<()>)| match answer {
        Ok(()) => format!("{name} answers"),
        Err(error) => format!("`{name} version` fails: {error}"),
    };
    let found = Vec::from_iter(engines.iter().map(describe)).join("; ");
    if engines.is_empty() {
        Finding::lacks(Limited, SUBJECT, "neither docker nor podman is on the PATH", WITHOUT)
    } else if engines.iter().any(|(_, answer)| answer.is_ok()) {
        Finding::ok(SUBJECT, found)
    } else {
        Finding::lacks(
            Limited,
            SUBJECT,
            found,
            format!("Start the engine, or get access to it. {WITHOUT}"),
        )
    }
}
