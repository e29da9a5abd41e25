//! One blocking task runs alone, and then two exchange a message. All end.

use std::sync::mpsc::channel;

use users::{rounds, runtime};

fn main() {
    let runtime = runtime();
    rounds(|| {
        runtime.block_on(runtime.spawn_blocking(|| ())).unwrap();
        let (sender, receiver) = channel();
        let consumer = runtime.spawn_blocking(move || receiver.recv().unwrap());
        let producer = runtime.spawn_blocking(move || sender.send(()).unwrap());
        for task in [consumer, producer] {
            runtime.block_on(task).unwrap();
        }
    })
}
