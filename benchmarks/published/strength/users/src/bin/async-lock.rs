//! Three threads take turns with a lock. Each gets it.

use async_lock::Lock;
use futures_lite::future::block_on;
use users::{ms, rounds, together};

fn main() {
    rounds(|| {
        let count = Lock::new(0);
        let add = || {
            for _ in 0..2 {
                let mut count = block_on(count.lock());
                std::thread::sleep(ms(1));
                *count += 1;
            }
        };
        together(&[&add, &add, &add]);
        assert_eq!(*block_on(count.lock()), 6);
    })
}
