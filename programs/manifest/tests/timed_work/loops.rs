use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::sync::{Arc, Mutex, mpsc};
use std::thread::{scope, sleep, spawn};
use std::time::Duration;

fn main() {
    let stop = Arc::new(AtomicBool::new(false));
    let seen = stop.clone();
    let worker = spawn(move || {
        let mut rounds = 0_u64;
        while !seen.load(Relaxed) {
            rounds += 1;
        }
        rounds
    });
    sleep(Duration::from_millis(30));
    stop.store(true, Relaxed);
    let mut rounds = worker.join().unwrap();

    let is_done = Mutex::new(false);
    scope(|scope| {
        scope.spawn(|| *is_done.lock().unwrap() = true);
        while !*is_done.lock().unwrap() {
            rounds += 1;
        }
    });

    let (sender, receiver) = mpsc::channel();
    spawn(move || receiver.recv());
    while sender.send(1).is_ok() {
        rounds += 1;
    }
    println!("{rounds} rounds");
}
