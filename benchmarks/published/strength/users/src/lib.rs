//! The frame of all programs. A program states its promises with assertions, and must end its rounds.

use std::thread;
use std::time::Duration;

use tokio::runtime::{Builder, Runtime};

pub const fn ms(count: u64) -> Duration {
    Duration::from_millis(count)
}

/// Works in 20 rounds that span most of the fault phase, reports their end, and idles.
pub fn rounds(mut work: impl FnMut()) -> ! {
    for _ in 0..20 {
        work();
        thread::sleep(ms(400));
    }
    println!("done");
    loop {
        thread::sleep(Duration::from_secs(3600));
    }
}

/// Runs each function on a thread of its own, and waits for all.
pub fn together(functions: &[&(dyn Fn() + Sync)]) {
    thread::scope(|scope| {
        for function in functions {
            scope.spawn(function);
        }
    });
}

/// A tokio runtime with two workers.
pub fn runtime() -> Runtime {
    Builder::new_multi_thread().worker_threads(2).enable_all().build().unwrap()
}

/// True on the node `server`, which programs with a network have beside their own.
pub fn is_server() -> bool {
    std::env::args().any(|argument| argument == "server")
}
