//! A reader and two writers share a lock. One writer gives up after 20 ms, and the other gets the lock.

use parking_lot::RwLock;
use users::{ms, rounds, together};

fn main() {
    rounds(|| {
        let lock = RwLock::new(());
        let read = || {
            let _guard = lock.read();
            std::thread::sleep(ms(1));
        };
        together(&[&read, &|| drop(lock.try_write_for(ms(20))), &|| drop(lock.write())]);
    })
}
