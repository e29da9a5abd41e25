//! A task awaits one message from each of two threads. Both arrive.

use std::thread;

use futures_lite::future::{block_on, zip};
use users::rounds;

fn main() {
    rounds(|| {
        let [first, second] = [1, 2].map(|number| {
            let (sender, receiver) = flume::unbounded();
            thread::spawn(move || sender.send(number).unwrap());
            receiver
        });
        let received = block_on(zip(first.recv_async(), second.recv_async()));
        assert_eq!(received, (Ok(1), Ok(2)), "a message is lost");
    })
}
