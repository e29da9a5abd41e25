//! Two threads send while the receiver goes away. The C library checks each `free`.

use std::thread;

use users::rounds;

fn main() {
    rounds(|| {
        let (sender, receiver) = crossbeam_channel::unbounded();
        thread::scope(|scope| {
            for sender in [sender.clone(), sender] {
                scope.spawn(move || sender.send(7));
            }
            scope.spawn(move || drop(receiver));
        });
    })
}
