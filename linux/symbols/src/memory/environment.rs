//! The arguments and the environment variables of a node.

use std::ffi::{CString, c_char};
use std::ptr::null_mut;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicUsize, Ordering};

use stormglass_kernel::Launch;

use crate::system::objects::words_with;

unsafe extern "C" {
    static mut environ: *mut *mut c_char;
}

/// The statics in which Rust's standard library keeps the number of the arguments and their list.
static ARGUMENTS: OnceLock<[&AtomicUsize; 2]> = OnceLock::new();

/// Finds these statics, which have no public names: without either of them there are no arguments.
///
/// # Safety
///
/// No other thread runs, and these are the arguments of `main`.
pub(crate) unsafe fn find_arguments(count: usize, list: usize) {
    let find = |value: usize| {
        // SAFETY: each word gets its value back before anything but `args_os` reads it. The word that this
        // function reads is an atomic.
        words_with(value).find_map(|word| unsafe {
            word.write_volatile(0);
            let is_needed =
                std::hint::black_box(std::env::args_os as fn() -> std::env::ArgsOs)().len() == 0;
            word.write_volatile(value);
            is_needed.then(|| AtomicUsize::from_ptr(word))
        })
    };
    if let Some(found) = find(count).zip(find(list)) {
        let _ = ARGUMENTS.set(found.into());
    }
}

/// The arguments and variables of a node. Their texts are never freed, since programs keep their addresses.
pub(crate) struct Environment {
    /// Both lists end with null.
    arguments: &'static [*mut c_char],
    pub(crate) variables: Vec<*mut c_char>,
    /// True if no other real thread would notice a change of the process's lists.
    is_alone: bool,
}

/// The lists of the simulation while a node runs.
pub(crate) struct Outer {
    arguments: Option<usize>,
    variables: Option<*mut *mut c_char>,
}

pub(crate) fn leak(text: &[u8]) -> *mut c_char {
    let end = text.iter().position(|byte| *byte == 0).unwrap_or(text.len());
    CString::new(&text[..end]).expect("it ends before the first zero").into_raw()
}

pub(crate) fn name_of(variable: &[u8]) -> &[u8] {
    variable.split(|byte| *byte == b'=').next().unwrap_or_default()
}

impl Environment {
    /// The arguments of a launch, and its variables on top of those of the real process.
    pub(crate) fn new(launch: &Launch, is_alone: bool) -> Environment {
        let mut arguments: Vec<_> = launch.arguments.iter().map(|text| leak(text)).collect();
        if arguments.is_empty() {
            arguments.push(c"program".as_ptr().cast_mut());
        }
        arguments.push(null_mut());
        // SAFETY: the list ends with null. It is unsafe to change it while other threads run.
        let real = unsafe { (0..).map_while(|nth| environ.as_ref().map(|_| *environ.add(nth))) };
        let variables = real.take_while(|text| !text.is_null()).chain([null_mut()]).collect();
        let mut environment = Environment { arguments: arguments.leak(), variables, is_alone };
        // It names a folder of the real computer.
        environment.set(b"TMPDIR", None);
        for variable in &launch.environment {
            environment.set(name_of(variable), Some(leak(variable)));
        }
        environment
    }

    /// Gives the lists of the node to the real process, until [`Outer::restore`].
    #[inline]
    pub(crate) fn enter(&mut self) -> Outer {
        let length = self.arguments.len() - 1;
        // Other threads would see the arguments, too. The standard library stops at the null of a shorter list.
        let statics = ARGUMENTS.get().filter(|_| self.is_alone || length > 1);
        let arguments = statics.map(|[count, list]| {
            // Only one simulation runs a node at a time, so these need no locked instructions.
            let outer = list.load(Ordering::Relaxed);
            count.store(count.load(Ordering::Relaxed).max(length), Ordering::Relaxed);
            list.store(self.arguments.as_ptr() as usize, Ordering::Relaxed);
            outer
        });
        // SAFETY: no other thread exists.
        let variables = if self.is_alone { Some(unsafe { environ }) } else { None };
        self.show();
        Outer { arguments, variables }
    }

    /// Lets the C library's own code and `std::env::vars` find the variables.
    pub(crate) fn show(&mut self) {
        if self.is_alone {
            // SAFETY: no other thread exists.
            unsafe { environ = self.variables.as_mut_ptr() };
        }
    }

    pub(crate) fn position(&self, name: &[u8]) -> Option<usize> {
        // SAFETY: each text ends with a zero byte, and the comparison stops there.
        let has_name = |text: &*mut c_char| unsafe {
            libc::strncmp(*text, name.as_ptr().cast(), name.len()) == 0
                && *text.add(name.len()) == b'=' as c_char
        };
        self.variables[..self.variables.len() - 1].iter().position(has_name)
    }

    /// Sets a variable to a text of the form `NAME=value`, or removes it.
    pub(crate) fn set(&mut self, name: &[u8], text: Option<*mut c_char>) {
        let end = self.variables.len() - 1;
        let place = self.position(name).map_or(end..end, |place| place..place + 1);
        self.variables.splice(place, text);
    }
}

impl Outer {
    #[inline]
    pub(crate) fn restore(self) {
        if let Some(([_, list], outer)) = ARGUMENTS.get().zip(self.arguments) {
            list.store(outer, Ordering::Relaxed);
        }
        if let Some(outer) = self.variables {
            // SAFETY: no other thread exists.
            unsafe { environ = outer };
        }
    }
}
