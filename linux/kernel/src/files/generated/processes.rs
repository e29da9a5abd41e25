//! The folders of processes and threads in `/proc`: proc_pid(5).

use std::ops::Range;

use super::computer::sizes;
use super::{folder, link, text};
use crate::descriptors::Object;
use crate::files::Files;
use crate::files::lower::{Body, split};
use crate::files::{Handle, PathAt};
use crate::process::INIT;
use crate::process::credentials::Ids;
use crate::process::thread::name_of;
use crate::{Errno, Kernel, PAGE, ProcessId, Result, ThreadId, USED_MEMORY};

const NAMES: [&str; 22] = [
    "auxv",
    "cgroup",
    "cmdline",
    "comm",
    "cwd",
    "environ",
    "exe",
    "fd",
    "fdinfo",
    "io",
    "limits",
    "maps",
    "mountinfo",
    "mounts",
    "net",
    "oom_score_adj",
    "root",
    "smaps",
    "stat",
    "statm",
    "status",
    "task",
];

/// The path and the type of each file system.
const MOUNTS: [(&str, &str); 5] =
    [("/", "ext4"), ("/dev", "tmpfs"), ("/dev/shm", "tmpfs"), ("/proc", "proc"), ("/sys", "sysfs")];

impl Kernel {
    /// Sets the addresses of the first stack of the running process and its later children. The C library finds them in `/proc/self/maps`.
    pub fn set_stack(&mut self, stack: Range<u64>) {
        self.process_mut().inherited.stack = stack;
    }

    /// Notes the auxiliary vector of the program of the running process.
    #[doc(hidden)]
    pub fn set_auxiliary_vector(&mut self, pairs: &[(u64, u64)]) {
        let words = pairs.iter().copied().chain([(0, 0)]).flat_map(<[u64; 2]>::from);
        self.process_mut().inherited.auxiliary_vector = words.flat_map(u64::to_le_bytes).collect();
    }

    /// Writes the `comm` of a thread, or the `oom_score_adj` of its process.
    pub(crate) fn write_setting(&mut self, path: &[u8], bytes: &[u8]) -> Result<usize> {
        let number = |text: &[u8]| str::from_utf8(text).ok()?.trim().parse::<i32>().ok();
        let (folder, name) = split(path);
        let thread =
            number(split(folder).1).and_then(|tid| self.find_thread(tid)).ok_or(Errno::ESRCH)?;
        let process = self.process_of(thread);
        match (name, number(bytes)) {
            (b"comm", _) if process == self.processes.running => {
                self.threads[thread].name = name_of(bytes)
            }
            (b"oom_score_adj", Some(score @ 0..=1000)) => {
                self.processes[process].inherited.oom_score = score
            }
            (b"oom_score_adj", Some(-1000..0)) => return Err(Errno::EACCES),
            _ => return Err(Errno::EINVAL),
        }
        Ok(bytes.len())
    }

    pub(super) fn file_of_process(&self, id: ProcessId, path: &[&str]) -> Option<Body> {
        let threads = &self.processes[id].threads;
        match path {
            ["task"] => Some(folder(threads.iter().map(|thread| self.tid(*thread)))),
            ["task", tid, rest @ ..] => {
                let tid = tid.parse::<i32>().ok()?;
                let thread = threads.iter().find(|thread| self.tid(**thread) == tid)?;
                self.file_of_thread(id, Some(*thread), rest)
            }
            _ => self.file_of_thread(id, threads.first().copied(), path),
        }
    }

    fn file_of_thread(
        &self,
        id: ProcessId,
        thread: Option<ThreadId>,
        path: &[&str],
    ) -> Option<Body> {
        let (process, table) = (&self.processes[id], self.descriptors_of(id));
        let launch = &process.inherited.launch;
        Some(match path {
            [] => folder(NAMES),
            // A zombie has no memory and no files any more.
            ["auxv" | "cmdline" | "environ" | "maps" | "smaps"] if thread.is_none() => text(""),
            ["statm"] if thread.is_none() => text("0 0 0 0 0 0 0\n"),
            ["cwd" | "exe" | "root"] if thread.is_none() => return None,
            ["auxv"] => text(&process.inherited.auxiliary_vector),
            ["cgroup"] => text("0::/\n"),
            ["cmdline"] => text(terminated(&launch.arguments)),
            ["comm"] => text(self.name_of(thread) + "\n"),
            ["cwd"] => self.link_to(self.files.working_folder_of(process.pid)?.clone()),
            ["environ"] => text(terminated(&launch.environment)),
            ["exe"] => self.link_to_executable(&launch.executable)?,
            ["fd" | "fdinfo"] => folder(table.entries().map(|(descriptor, _)| descriptor)),
            ["fd", number] => {
                let object = table.get(number.parse().ok()?).ok()?.object;
                self.link_to(self.handle_of_object(object).ok()?)
            }
            ["fdinfo", number] => {
                let entry = table.get(number.parse().ok()?).ok()?;
                let flags = self.status_flags(entry.object).ok()?
                    | if entry.closes_on_exec { libc::O_CLOEXEC } else { 0 };
                let position = match self.descriptors.get(entry.object).object {
                    Object::File(file) => self.files.file(file).ok()?.position,
                    _ => 0,
                };
                text(format!("pos:\t{position}\nflags:\t0{flags:o}\nmnt_id:\t1\n"))
            }
            ["io"] => {
                let names = ["rchar", "wchar", "syscr", "syscw", "read_bytes", "write_bytes"];
                text(
                    names.map(|name| format!("{name}: 0\n")).concat()
                        + "cancelled_write_bytes: 0\n",
                )
            }
            ["limits"] => text(self.limits(id)),
            ["maps"] => text(self.stack_lines(id, false)),
            ["mountinfo"] => text(mounts(&self.files, |number, path, kind, access| {
                format!("{number} 1 0:{number} / {path} {access} - {kind} {kind} rw\n")
            })),
            ["mounts"] => text(mounts(&self.files, |_, path, kind, access| {
                format!("{kind} {path} {kind} {access} 0 0\n")
            })),
            ["net"] => link("/proc/net"),
            ["oom_score_adj"] => text(format!("{}\n", process.inherited.oom_score)),
            ["root"] => link("/"),
            ["smaps"] => text(self.stack_lines(id, true)),
            ["stat"] => text(self.stat_line(id, thread)),
            ["statm"] => text(format!("{0} {0} 0 0 0 {0} 0\n", USED_MEMORY / PAGE)),
            ["status"] => text(self.status_lines(id, thread)),
            _ => return None,
        })
    }

    fn link_to(&self, file: Handle) -> Body {
        let path = self.files.path_of(&file).unwrap_or_else(|_| b"/ (deleted)".to_vec());
        Body::Descriptor(path[..].into(), file)
    }

    /// A function has no executable of its own, and runs in that of the test.
    fn link_to_executable(&self, path: &[u8]) -> Option<Body> {
        if !path.starts_with(b"/") {
            return Some(link(self.files.real.as_ref()?.executable.as_deref()?));
        }
        Some(link(self.files.realpath(PathAt::from(path)).as_deref().unwrap_or(path)))
    }

    fn name_of(&self, thread: Option<ThreadId>) -> String {
        let name = thread.map(|thread| self.threads[thread].name).unwrap_or_default();
        String::from_utf8_lossy(name.split(|byte| *byte == 0).next().unwrap_or_default()).into()
    }

    fn state_of(&self, id: ProcessId, thread: Option<ThreadId>) -> &'static str {
        match thread {
            None => "Z (zombie)",
            Some(_) if self.processes[id].stopped.is_some() => "T (stopped)",
            Some(thread) if self.threads[thread].waits.is_some() => "S (sleeping)",
            Some(_) => "R (running)",
        }
    }

    /// The numbers of a thread, its process and its parent.
    fn numbers_of(&self, id: ProcessId, thread: Option<ThreadId>) -> [i32; 3] {
        let process = &self.processes[id];
        let parent = process.parent.map_or(INIT, |parent| self.processes[parent].pid);
        [thread.map_or(process.pid, |thread| self.tid(thread)), process.pid, parent]
    }

    fn stat_line(&self, id: ProcessId, thread: Option<ThreadId>) -> String {
        let (process, [tid, _, parent]) = (&self.processes[id], self.numbers_of(id, thread));
        let (name, state) = (self.name_of(thread), &self.state_of(id, thread)[..1]);
        let (group, session) = (process.inherited.group, process.inherited.session);
        let (threads, stack) =
            (process.threads.len(), self.processes[id].inherited.stack.end.saturating_sub(PAGE));
        format!(
            "{tid} ({name}) {state} {parent} {group} {session} 0 -1 0 0 0 0 0 0 0 0 0 20 0 {threads} 0 0 \
             {USED_MEMORY} {} {} 0 0 {stack} 0 0 0 0 0 0 0 0 0 17{}\n",
            USED_MEMORY / PAGE,
            u64::MAX,
            " 0".repeat(14),
        )
    }

    fn status_lines(&self, id: ProcessId, thread: Option<ThreadId>) -> String {
        let [tid, pid, parent] = self.numbers_of(id, thread);
        let (name, state) = (self.name_of(thread), self.state_of(id, thread));
        let (credentials, threads) = (self.credential_lines(id), self.processes[id].threads.len());
        let used = ["VmPeak", "VmSize", "VmHWM", "VmRSS", "RssAnon", "VmData"];
        let memory = sizes(&used.map(|name| (name, USED_MEMORY))) + &sizes(&[("VmSwap", 0)]);
        format!(
            "Name:\t{name}\nState:\t{state}\nTgid:\t{pid}\nPid:\t{tid}\nPPid:\t{parent}\nTracerPid:\t0\n\
             {credentials}{memory}Threads:\t{threads}\n\
             Cpus_allowed:\t3\nCpus_allowed_list:\t0-1\nMems_allowed:\t1\nMems_allowed_list:\t0\n"
        )
    }

    fn credential_lines(&self, id: ProcessId) -> String {
        let it = &self.processes[id].inherited.credentials;
        let [user, group] = [it.user, it.group].map(|Ids { real, effective, saved, files }| {
            format!("{real}\t{effective}\t{saved}\t{files}")
        });
        let groups = Vec::from_iter(it.groups.iter().map(u32::to_string)).join(" ");
        let ids = format!("Uid:\t{user}\nGid:\t{group}\nGroups:\t{groups}");
        if !self.files.has_users() {
            return ids + "\n";
        }
        let sets = [
            ("Inh", it.inheritable),
            ("Prm", it.permitted),
            ("Eff", it.effective),
            ("Bnd", it.bounding),
            ("Amb", it.ambient),
        ];
        let sets = sets.map(|(name, set)| format!("Cap{name}:\t{set:016x}\n")).concat();
        format!("{ids} \n{sets}NoNewPrivs:\t{}\n", u8::from(it.no_new_privileges))
    }

    fn limits(&self, id: ProcessId) -> String {
        let line = |name: &str, [soft, hard]: [&str; 2], unit: &str| {
            format!("{name:25} {soft:20} {hard:20} {unit:10}\n")
        };
        let limits = [
            ("Max file size", libc::RLIMIT_FSIZE, "bytes"),
            ("Max stack size", libc::RLIMIT_STACK, "bytes"),
            ("Max processes", libc::RLIMIT_NPROC, "processes"),
            ("Max open files", libc::RLIMIT_NOFILE, "files"),
            ("Max address space", libc::RLIMIT_AS, "bytes"),
        ];
        let lines = limits.map(|(name, resource, unit)| {
            let print =
                |limit| if limit == u64::MAX { "unlimited".into() } else { format!("{limit}") };
            let [soft, hard] = self.limit(id, resource).map(print);
            line(name, [&soft, &hard], unit)
        });
        line("Limit", ["Soft Limit", "Hard Limit"], "Units") + &lines.concat()
    }
}

/// Texts with a zero byte after each.
fn terminated(texts: &[Vec<u8>]) -> Vec<u8> {
    texts.iter().flat_map(|text| text.iter().copied().chain([0])).collect()
}

fn mounts(files: &Files, line: impl Fn(u32, &str, &str, &str) -> String) -> String {
    let access = |is_read_only| if is_read_only { "ro" } else { "rw" };
    let fixed = (1..).zip(MOUNTS).map(|(number, (path, kind))| {
        line(number, path, kind, access(path == "/" && files.is_root_read_only()))
    });
    let volumes = files.tree.mounts().iter().map(|mount| {
        let path = String::from_utf8_lossy(&mount.at).replace(' ', "\\040");
        let kind = if mount.volume.root().is_volatile() { "tmpfs" } else { "ext4" };
        line(mount.volume.minor(), &path, kind, access(mount.is_read_only))
    });
    fixed.chain(volumes).collect()
}
