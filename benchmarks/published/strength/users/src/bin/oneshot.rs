//! A task asks two threads, and takes the first answer.

use std::thread;

use futures_lite::future::{block_on, or};
use users::rounds;

fn main() {
    rounds(|| {
        let [first, second] = [(); 2].map(|()| {
            let (sender, receiver) = oneshot::channel();
            thread::spawn(move || sender.send(7).is_ok());
            receiver
        });
        assert_eq!(block_on(or(first, second)), Ok(7));
    })
}
