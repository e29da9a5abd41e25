//! The generated files of `/dev`, `/etc`, `/proc` and `/sys`. None of them depends on the real computer.

mod computer;
pub(crate) mod maps;
mod network;
mod processes;

use std::collections::BTreeSet;

use super::lower::{Body, Device};
use super::overlay::SDK_LIBRARY;
use super::users::{GROUP, PASSWD};
use crate::Kernel;
use crate::descriptors::terminals::TerminalFile;

const DEVICES: [(&str, Device); 5] = [
    ("full", Device::Full),
    ("null", Device::Null),
    ("random", Device::Random),
    ("urandom", Device::Urandom),
    ("zero", Device::Zero),
];
const DEVICE_LINKS: [(&str, &str); 4] = [
    ("fd", "/proc/self/fd"),
    ("stderr", "/proc/self/fd/2"),
    ("stdin", "/proc/self/fd/0"),
    ("stdout", "/proc/self/fd/1"),
];

fn text(text: impl AsRef<[u8]>) -> Body {
    Body::Text(text.as_ref().into())
}

fn link(target: impl AsRef<[u8]>) -> Body {
    Body::Link(target.as_ref().into())
}

fn folder<T: ToString>(names: impl IntoIterator<Item = T>) -> Body {
    Body::Names(names.into_iter().map(|name| name.to_string()).collect())
}

impl Kernel {
    /// The generated file at an absolute path.
    pub(super) fn generated(&self, path: &[u8]) -> Option<Body> {
        if path == SDK_LIBRARY {
            // A static program may be unable to load it, and some SDKs then stop.
            let is_dynamic = self.process().inherited.is_dynamic;
            return self.files.real.as_ref()?.sdk_library.filter(|_| is_dynamic).map(text);
        }
        let path = str::from_utf8(path).ok()?;
        match path.split('/').skip(1).collect::<Vec<_>>()[..] {
            ["dev"] => {
                let devices = DEVICES.iter().map(|(name, _)| *name);
                Some(folder(
                    devices
                        .chain(DEVICE_LINKS.map(|(name, _)| name))
                        .chain(["ptmx", "pts", "shm", "tty"]),
                ))
            }
            // Linux has no such file, so the folder does not list it.
            ["dev", "sdk.jsonl"] => Some(Body::Device(Device::Reports)),
            // Counts the restores of a virtual machine. Without it, aws-lc takes its entropy from the timing of the
            // processor, and aborts when that never varies.
            ["dev", "sysgenid"] => Some(text([0; 4])),
            ["dev", "ptmx"] => Some(Body::Terminal(TerminalFile::NewMaster)),
            ["dev", "tty"] => Some(Body::Terminal(TerminalFile::Controlling)),
            ["dev", "pts"] => Some(folder(
                (0..self.terminals.len()).filter(|it| self.terminals[*it].master.is_some()),
            )),
            ["dev", "pts", number] => {
                let number = number.parse::<usize>().ok()?;
                self.terminals
                    .get(number)?
                    .master
                    .map(|_| Body::Terminal(TerminalFile::Slave(number)))
            }
            ["dev", name] => {
                let device = DEVICES.iter().find(|it| it.0 == name).map(|it| Body::Device(it.1));
                device.or_else(|| DEVICE_LINKS.iter().find(|it| it.0 == name).map(|it| link(it.1)))
            }
            ["etc", name] => self.setting(name),
            ["proc", "self"] => Some(link(self.pid().to_string())),
            ["proc", "thread-self"] => {
                Some(link(format!("{}/task/{}", self.pid(), self.tid(self.processes.thread?))))
            }
            ["proc", "mounts"] => Some(link("self/mounts")),
            ["proc", pid, ref rest @ ..]
                if pid != "1" && pid.starts_with(|it: char| it.is_ascii_digit()) =>
            {
                self.file_of_process(self.processes.find(pid.parse().ok()?)?, rest)
            }
            _ => self.file_of_computer(path),
        }
    }

    fn file_of_computer(&self, path: &str) -> Option<Body> {
        let rests = computer::FILES
            .iter()
            .filter_map(|(name, generate)| Some((name.strip_prefix(path)?, generate)));
        let mut names = BTreeSet::new();
        for (rest, generate) in rests {
            if rest.is_empty() {
                return Some(text(generate(self)));
            }
            names.extend(rest.strip_prefix('/').and_then(|rest| rest.split('/').next()));
        }
        let mut names: Vec<_> = names.into_iter().map(str::to_owned).collect();
        if path == "/proc" {
            names.extend(["mounts", "self", "thread-self"].map(str::to_owned));
            names
                .extend(self.processes.listed.iter().map(|id| self.processes[*id].pid.to_string()));
        }
        (!names.is_empty()).then_some(Body::Names(names))
    }

    /// A file of `/etc`.
    fn setting(&self, name: &str) -> Option<Body> {
        Some(match name {
            "gai.conf" => text(""),
            "group" => text(GROUP),
            "host.conf" => text("multi on\n"),
            "hostname" => text(format!("{}\n", self.launch().host_name)),
            "hosts" => text(self.hosts_file()),
            "localtime" => text(universal_time()),
            "machine-id" => text(format!("{:032x}\n", self.node().index() + 1)),
            "nsswitch.conf" => {
                let databases = ["passwd", "group", "hosts", "networks", "protocols", "services"];
                let asks_server = |name| name == "hosts" && self.has_unlisted_names();
                let line = |name| {
                    format!("{name}: files{}\n", if asks_server(name) { " dns" } else { "" })
                };
                text(databases.map(line).concat())
            }
            // With an `x`, `su` would look for the account in `/etc/shadow`.
            "passwd" if self.files.has_users() => text(PASSWD.replace(":x:", ":*:")),
            "passwd" => text(PASSWD),
            // The kernel answers there. For most names, the C library needs only `hosts`.
            "resolv.conf" => text("nameserver 127.0.0.1\noptions timeout:2 attempts:1\n"),
            "timezone" => text("Etc/UTC\n"),
            _ => return None,
        })
    }
}

/// The time zone UTC in the format of RFC 8536.
fn universal_time() -> Vec<u8> {
    // One type of local time with a name of four bytes, and no transitions.
    let counts = [0_u32, 0, 0, 0, 1, 4].map(u32::to_be_bytes);
    let block = [&b"TZif2"[..], &[0; 15], counts.as_flattened(), &[0; 6], b"UTC\0"].concat();
    [&block[..], &block, b"\nUTC0\n"].concat()
}
