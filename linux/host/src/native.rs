//! The system calls that concern the registers or the code of threads.

use std::cell::RefCell;
use std::rc::Rc;

use libc::{
    CLONE_CHILD_CLEARTID, CLONE_CHILD_SETTID, CLONE_PARENT_SETTID, CLONE_PIDFD, CLONE_SETTLS,
};
use libc::{CLONE_FILES, CLONE_FS, CLONE_SIGHAND, CLONE_THREAD, CLONE_VFORK, CLONE_VM, SIGCHLD};
use stormglass_kernel::calls::{Memory, Sysno};
use stormglass_kernel::internal::{Reason, clone_arguments};
use stormglass_kernel::{Errno, ThreadId};

use crate::code::loader::{MOST_TEXT, Program};
use crate::memory::{Space, USABLE, text};
use crate::processes::Next;
use crate::processor::frames;
use crate::protocol::{RESULT, SP};
use crate::stub::Stub;
use crate::thread::Thread;
use crate::{End, Error, Processes};

const THREAD: i32 = CLONE_VM | CLONE_FS | CLONE_FILES | CLONE_SIGHAND | CLONE_THREAD;
pub(crate) const VFORK: i32 = CLONE_VM | CLONE_VFORK | SIGCHLD;
/// With `CLONE_UNTRACED`: the tracer of LeakSanitizer. It needs only a copy of the descriptors.
const TRACER: i32 = CLONE_VM | CLONE_FS | CLONE_FILES;
/// The flags of `clone` that any kind of child may have.
const OPTIONS: i32 = CLONE_SETTLS
    | CLONE_PARENT_SETTID
    | CLONE_CHILD_SETTID
    | CLONE_CHILD_CLEARTID
    | CLONE_PIDFD
    | libc::CLONE_SYSVSEM
    | libc::CLONE_DETACHED
    | libc::CLONE_UNTRACED;

const NAMESPACES: i32 = libc::CLONE_NEWNS
    | libc::CLONE_NEWCGROUP
    | libc::CLONE_NEWUTS
    | libc::CLONE_NEWIPC
    | libc::CLONE_NEWUSER
    | libc::CLONE_NEWPID
    | libc::CLONE_NEWNET;

pub(crate) fn set_result(thread: &mut Thread, result: Result<u64, Errno>) -> Next {
    thread.registers.general[RESULT] =
        result.unwrap_or_else(|Errno(number)| -i64::from(number) as u64);
    Next::Runs
}

impl Processes {
    pub(crate) fn native(
        &mut self,
        thread: &mut Thread,
        name: Sysno,
        arguments: [u64; 6],
    ) -> Result<Next, End> {
        let [a, b, c, d, e, _] = arguments;
        match name {
            Sysno::clone => self.clone_task(thread, a as i32, clone_arguments(arguments)),
            Sysno::execve => self.execveat(thread, libc::AT_FDCWD, [a, b, c], 0),
            Sysno::execveat => self.execveat(thread, a as i32, [b, c, d], e as i32),
            Sysno::ptrace => {
                let result = self.read_registers(thread, [a, b, c, d]);
                Ok(set_result(thread, result.map(|()| 0)))
            }
            Sysno::rt_sigreturn => {
                match frames::leave(&mut thread.registers, &mut *thread.space.borrow_mut()) {
                    Ok(mask) => self.kernel.return_from_signal(thread.id, mask),
                    Err(_) => self.kernel.raise_fault(thread.id, libc::SIGSEGV, libc::SI_KERNEL, 0),
                }
                Ok(Next::Runs)
            }
            _ => self
                .own_call(thread, name)
                .unwrap_or_else(|| Err(self.refusal(name.name().to_owned()))),
        }
    }

    /// Ends the run at a call that is not simulated, unless the test lets it fail.
    pub(crate) fn refuse(&mut self, thread: &mut Thread, call: String) -> Result<Next, End> {
        let value = self.kernel.fail_unsimulated(&call).ok_or_else(|| self.refusal(call))?;
        Ok(set_result(thread, Ok(value as u64)))
    }

    pub(crate) fn clone_task(
        &mut self,
        parent: &mut Thread,
        flags: i32,
        addresses: [u64; 4],
    ) -> Result<Next, End> {
        let [stack, parent_tid, child_tid, storage] = addresses;
        let (kind, has) = (flags & !OPTIONS, |flag| flags & flag != 0);
        let is_thread = kind & !libc::CSIGNAL == THREAD;
        // Go probes with a child that has no exit signal, and has a fallback.
        if has(CLONE_PIDFD) && !matches!(kind, SIGCHLD | VFORK) {
            return Ok(set_result(
                parent,
                Ok(self.kernel.lack("CLONE_PIDFD without SIGCHLD", Errno::EINVAL) as u64),
            ));
        }
        if has(CLONE_PIDFD) && !self.kernel.has_free_descriptor() {
            return Ok(set_result(parent, Err(Errno::EMFILE)));
        }
        if (has(CLONE_PIDFD) && has(CLONE_PARENT_SETTID))
            || (has(CLONE_SETTLS) && storage >= USABLE.end)
        {
            return Ok(set_result(parent, Err(Errno::EINVAL)));
        }
        if has(NAMESPACES) {
            return Ok(set_result(parent, Ok(self.kernel.lack("namespaces", Errno::EPERM) as u64)));
        }
        if !is_thread && let Err(until) = self.forks.admit(self.kernel.now()) {
            self.kernel.wait_for(parent.id, Reason::Sleep, Some(until));
            parent.is_in_call = true;
            return Ok(Next::Stops);
        }
        let (id, space) = match kind {
            _ if is_thread => (self.kernel.clone_thread(parent.id, 0), parent.space.clone()),
            VFORK => (self.kernel.vfork(parent.id), parent.space.clone()),
            TRACER if has(libc::CLONE_UNTRACED) => {
                (self.kernel.fork_tracer(parent.id), parent.space.clone())
            }
            SIGCHLD => {
                let space = parent.space.borrow_mut().fork()?;
                (self.kernel.fork(parent.id), Rc::new(RefCell::new(space)))
            }
            _ => return self.refuse(parent, format!("clone({flags:#x})")),
        };
        let mut child = Thread::new(id, space, parent.registers.clone());
        child.registers.general[RESULT] = 0;
        if stack != 0 {
            child.registers.general[SP] = stack;
        }
        if has(CLONE_SETTLS) {
            child.registers.storage = storage;
        }
        if has(CLONE_CHILD_CLEARTID) {
            self.kernel.set_clear_tid(id, child_tid);
        }
        let tid = self.kernel.tid(id);
        for (flag, thread, address) in
            [(CLONE_PARENT_SETTID, &*parent, parent_tid), (CLONE_CHILD_SETTID, &child, child_tid)]
        {
            if has(flag) {
                // Linux ignores bad addresses too.
                let _ = thread.space.borrow_mut().write(address, &tid.to_le_bytes());
            }
        }
        if has(CLONE_PIDFD) {
            let descriptor =
                self.kernel.open_process(self.kernel.process_of(id)).expect("a number is free");
            let _ = parent.space.borrow_mut().write(parent_tid, &descriptor.to_le_bytes());
        }
        self.threads.insert(id, child.into());
        set_result(parent, Ok(tid as u64));
        if is_thread && self.traces_lines {
            self.attach_tracer(parent);
        }
        Ok(if kind == VFORK { Next::Stops } else { Next::Runs })
    }

    fn execveat(
        &mut self,
        thread: &mut Thread,
        folder: i32,
        addresses: [u64; 3],
        flags: i32,
    ) -> Result<Next, End> {
        let request = read_request(&mut *thread.space.borrow_mut(), addresses);
        let program = request.and_then(|(path, [arguments, environment])| {
            let (path, is_lost) = self.kernel.executable_at(folder, path, flags)?;
            let program = Program::open(&mut self.kernel, path, arguments, environment)
                .map_err(|(error, _)| error)?;
            if is_lost && program.is_script { Err(Errno::ENOENT) } else { Ok(program) }
        });
        let program = match program {
            Ok(program) => program,
            Err(error) => return Ok(set_result(thread, Err(error))),
        };
        self.note_loaded(&mut thread.space.borrow_mut());
        let process = self.kernel.process_of(thread.id);
        for id in self.threads.keys().copied().chain([thread.id]) {
            if self.kernel.process_of(id) == process {
                self.kernel.release_mutexes(id, &mut *thread.space.borrow_mut());
            }
        }
        match self.begin(thread.id, program)? {
            Some(new) => *thread = new,
            None => self.kernel.end_process(process, libc::SIGSEGV),
        }
        self.release_killed(Some(thread));
        self.threads.retain(|id, _| !self.kernel.has_ended(*id));
        Ok(Next::Runs)
    }

    /// Lets a thread begin a program in a new real process. `None` if the program does not fit into it.
    pub(crate) fn begin(
        &mut self,
        id: ThreadId,
        program: Program,
    ) -> Result<Option<Thread>, Error> {
        let stub = Stub::spawn(&self.channels, self.kernel.memory_file())?;
        let mut space = Space::new(stub, self.memory.clone());
        let Ok(registers) = program.load(&mut self.kernel, &mut space) else { return Ok(None) };
        space.stub.flush();
        space
            .stub
            .check()
            .map_err(|error| Error(format!("cannot execute {}: {error}", text(&program.path))))?;
        self.note_loaded(&mut space);
        self.kernel.exec(id, program.path, program.arguments, program.environment);
        self.kernel.set_dynamic(program.interpreter.is_some());
        Ok(Some(Thread::new(id, Rc::new(RefCell::new(space)), registers)))
    }
}

type Texts = Vec<Vec<u8>>;

/// Reads the path, the arguments and the environment of `execve`.
fn read_request(
    memory: &mut dyn Memory,
    [path, lists @ ..]: [u64; 3],
) -> Result<(Vec<u8>, [Texts; 2]), Errno> {
    let path = memory.text(path, libc::PATH_MAX as usize)?;
    let (mut texts, mut size) = ([Vec::new(), Vec::new()], 0);
    for (mut list, texts) in lists.into_iter().zip(&mut texts) {
        while let Some(address @ 1..) = memory.get_optional::<u64>(list)? {
            let text = memory.text(address, 128 << 10).map_err(|error| match error {
                Errno::ENAMETOOLONG => Errno::E2BIG,
                other => other,
            })?;
            (list, size) = (list + 8, size + text.len() + 9);
            if size > MOST_TEXT {
                return Err(Errno::E2BIG);
            }
            texts.push(text);
        }
    }
    Ok((path, texts))
}
