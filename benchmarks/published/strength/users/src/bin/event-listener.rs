//! Four threads take turns with a lock that is made of a flag and an event. One gives up after 20 ms, and the
//! others get it.

use std::sync::atomic::{AtomicBool, Ordering::SeqCst};

use event_listener::Event;
use users::{ms, rounds, together};

fn lock(is_locked: &AtomicBool, unlocked: &Event, is_patient: bool) -> bool {
    while is_locked.swap(true, SeqCst) {
        let listener = unlocked.listen();
        if !is_locked.swap(true, SeqCst) {
            break;
        } else if is_patient {
            listener.wait();
        } else if !listener.wait_timeout(ms(20)) {
            return false;
        }
    }
    true
}

fn main() {
    rounds(|| {
        let (is_locked, unlocked) = (AtomicBool::new(false), Event::new());
        let work = |is_patient| {
            for _ in 0..2 {
                if lock(&is_locked, &unlocked, is_patient) {
                    std::thread::sleep(ms(1));
                    is_locked.store(false, SeqCst);
                    unlocked.notify(1);
                }
                std::thread::sleep(ms(1));
            }
        };
        together(&[&|| work(false), &|| work(true), &|| work(true), &|| work(true)]);
    })
}
