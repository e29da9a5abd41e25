//! The real processes in which the runs of programs take place.

use std::any::Any;
use std::env;
use std::io::{self, Read, Write};
use std::os::unix::net::UnixStream;
use std::process::ExitStatus;

use stormglass_host::internal::{
    Fallback, allow_visits, can_protect_visits, count_visit, end_visits, move_to_free_core,
    private_memory, release_core,
};
use stormglass_simulator::Isolation;
use stormglass_simulator::internal::{Copies, Link, Snapshots, Split, cancel, execution};
use stormglass_symbols::internal::{
    Connection, ForkServer, Listener, Orders, Side, end_copies, fork_until, has_other_threads,
    repeat, serve, split,
};
use stormglass_symbols::try_to_fix_addresses;

/// Calls `child` in a new process, and `parent` with its output. It polls `is_cancelled`, which may kill the process
/// for a [cancellation](cancel).
pub(crate) fn fork(
    is_cancelled: fn() -> bool,
    child: &mut dyn FnMut(&mut dyn Write),
    parent: &mut dyn FnMut(&mut dyn Read),
) -> io::Result<ExitStatus> {
    let status = fork_until(is_cancelled, child, parent);
    cancel::check();
    status
}

/// [`Listener::fork_for_each`] in a process with frozen executables.
pub(crate) fn fork_for_each(
    listener: &mut Listener,
    is_outdated: &dyn Fn(&UnixStream) -> bool,
    detach: &dyn Fn() -> bool,
) -> Option<UnixStream> {
    end_visits();
    release_core();
    listener.fork_for_each(is_outdated, &|| {
        move_to_free_core();
        detach()
    })
}

/// The programs that run in a real process.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Mix {
    Functions,
    Both,
    Executables,
}

impl Mix {
    /// Prepares a new process.
    pub(crate) fn prepare_process(self) {
        match self {
            Mix::Functions => {}
            Mix::Both => count_visit(Err(Fallback::Functions)),
            Mix::Executables => match env::var_os("STORMGLASS_VISITS") {
                Some(wish) if wish == "0" => count_visit(Err(Fallback::SwitchedOff)),
                None if !can_protect_visits() => count_visit(Err(Fallback::NoKeys)),
                _ => allow_visits(has_other_threads),
            },
        }
    }
}

/// Runs each seed in a child of this process.
pub(crate) struct Forked {
    mix: Mix,
    has_snapshots: bool,
}

impl Forked {
    pub(crate) fn of(mix: Mix, has_snapshots: bool) -> &'static Forked {
        const fn both(mix: Mix) -> [Forked; 2] {
            [Forked { mix, has_snapshots: false }, Forked { mix, has_snapshots: true }]
        }
        static ALL: [[Forked; 2]; 3] =
            [both(Mix::Functions), both(Mix::Both), both(Mix::Executables)];
        &ALL[mix as usize][usize::from(has_snapshots)]
    }
}

impl Isolation for Forked {
    fn run(
        &self,
        child: &mut (dyn FnMut(&mut dyn Write) + Send),
        parent: &mut dyn FnMut(&mut dyn Read),
    ) -> io::Result<ExitStatus> {
        let mut child = |to: &mut dyn Write| {
            self.mix.prepare_process();
            child(to);
            stormglass_host::end_all();
        };
        fork(cancel::is_due, &mut child, parent)
    }

    fn cost(&self, events: u64) -> u64 {
        let (start, each) = if self.mix == Mix::Functions { (20_000, 50) } else { (500_000, 200) };
        events.saturating_mul(each).saturating_add(start)
    }

    fn snapshots(&self) -> Option<&dyn Snapshots> {
        self.has_snapshots.then_some(self)
    }

    fn why_processes_differ(&self) -> Option<String> {
        let error = try_to_fix_addresses().err()?;
        Some(format!(
            "this computer refuses personality(ADDR_NO_RANDOMIZE): {error}. So each process has other \
             addresses, from which some hash maps take their order. Docker and Podman allow the call with \
             --security-opt seccomp=unconfined"
        ))
    }
}

impl Snapshots for Forked {
    fn start(&self, child: &mut dyn FnMut(&mut dyn Link)) -> io::Result<Box<dyn Link>> {
        let server = serve(&mut |link| {
            self.mix.prepare_process();
            child(link);
            stormglass_host::end_all();
        })?;
        Ok(Box::new(server.until(cancel::is_due)))
    }

    fn accept(&self, name: &str, announce: &mut dyn FnMut()) -> Option<Box<dyn Link>> {
        Some(Box::new(Orders::accept(name, announce).ok()?))
    }

    fn split(&self) -> Split {
        end_visits();
        match split() {
            Ok(Side::Copy(release)) => Split::Copy(Box::new(|| release.send())),
            Ok(Side::Original) => Split::Original,
            Ok(Side::Bereft) => Split::Failed(execution::Fallback::CopyDied),
            Err(_) => Split::Failed(execution::Fallback::NoCopy),
        }
    }

    fn private_memory(&self) -> u64 {
        private_memory()
    }

    fn end_programs(&self) {
        stormglass_host::end_all();
        end_copies();
    }

    fn listen(&self, name: &str, child: &mut dyn FnMut(&mut Copies<'_>)) -> Option<Box<dyn Any>> {
        let server = ForkServer::start(name, &mut |listener| {
            self.mix.prepare_process();
            child(&mut |detach| Some(Box::new(fork_for_each(listener, &|_| false, detach)?)));
            stormglass_host::end_all();
        });
        Some(Box::new(server.ok()?))
    }

    fn connect(&self, name: &str) -> Option<Box<dyn Link>> {
        Some(Box::new(Connection::open(name, cancel::is_due)?))
    }

    fn rewinds(&self) -> bool {
        self.mix == Mix::Functions
    }

    fn repeat(&self, work: &mut dyn FnMut() -> bool) {
        repeat(work);
    }
}
