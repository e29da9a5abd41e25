use std::path::PathBuf;

/// Gives stories, debuggers and snapshots access to machines that run programs.
pub struct ProgramInfo<M> {
    /// Lets a program note its calls on files from now on.
    pub note_file_calls: fn(&M),
    /// Takes the calls on files of its last step in words, each with the number of sent messages before it.
    pub file_calls: fn(&M) -> Vec<(usize, String)>,
    /// Describes each thread that waits, with its stack.
    pub threads: fn(&M) -> Vec<String>,
    /// Calls the function before any further code of the program runs.
    pub before_it_runs: fn(&M, AtBreakpoint),
    /// Prepares a program for copies of this real process. It never runs again in the original.
    pub freeze: fn(&mut M),
    /// Lets a frozen program continue in such a copy. False if that fails.
    pub thaw: fn(&mut M) -> bool,
}

/// Gets the place at which a debugger can stop a program.
pub type AtBreakpoint = Box<dyn FnOnce(Breakpoint)>;

/// The next instruction of a thread.
pub struct Breakpoint {
    /// Id of its real process.
    pub process: u32,
    /// Address of the instruction.
    pub address: u64,
    /// The files with code that a debugger cannot find by itself, each with the distance of its relocation.
    pub files: Vec<(PathBuf, u64)>,
}
