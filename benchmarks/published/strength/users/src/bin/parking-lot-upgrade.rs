//! Two writers, a reader, and a reader that upgrades share a lock. Each gets it.

use parking_lot_07::{RwLock, RwLockUpgradableReadGuard};
use users::{ms, rounds, together};

fn main() {
    rounds(|| {
        let count = RwLock::new(0);
        let write = || {
            let mut count = count.write();
            std::thread::sleep(ms(1));
            *count += 1;
        };
        let read = || assert!(*count.read() <= 3);
        let upgrade = || *RwLockUpgradableReadGuard::upgrade(count.upgradable_read()) += 1;
        together(&[&write, &read, &upgrade, &write]);
        assert_eq!(count.into_inner(), 3);
    })
}
