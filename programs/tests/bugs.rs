//! Small programs with common kinds of bugs, and their repairs. The benchmark in `benchmarks/published/strength` shares them.

use std::io;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::SeqCst;
use std::sync::{Arc, Condvar, Mutex};
use std::thread;
use std::time::Duration;

use stormglass_process::{Node, publish};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};
use tokio::time::sleep;

pub const fn ms(count: u64) -> Duration {
    Duration::from_millis(count)
}

/// Node 0 has ended its rounds.
pub struct Finished;

pub async fn repeat(mut round: impl AsyncFnMut(u8) -> io::Result<()>) {
    for number in 1..=8 {
        let _ = round(number).await;
        sleep(ms(100)).await;
    }
    publish(Finished);
}

/// Node 0 connects to node 1 in each round.
pub async fn pair<F: Future<Output = io::Result<()>> + 'static>(
    node: Node,
    client: impl AsyncFn(TcpStream) -> io::Result<()>,
    server: impl Fn(io::Result<TcpStream>) -> F,
) {
    if node.id() == 0 {
        return repeat(async |_| client(TcpStream::connect("10.0.0.2:80").await?).await).await;
    }
    let listener = TcpListener::bind("0.0.0.0:80").await.unwrap();
    loop {
        tokio::task::spawn_local(server(listener.accept().await.map(|(stream, _)| stream)));
    }
}

/// Reads a header with one `read`.
pub async fn short_header(node: Node, has_bug: bool) {
    let client = async |mut stream: TcpStream| {
        stream.write_all(&[7; 1_000]).await?;
        stream.read_u8().await.map(drop)
    };
    pair(node, client, move |stream| async move {
        let (mut stream, mut header) = (stream?, [0; 4]);
        let count = match has_bug {
            true => stream.read(&mut header).await?,
            false => stream.read_exact(&mut header).await?,
        };
        assert!(count == 0 || header == [7; 4], "the header is incomplete");
        stream.read_exact(&mut [0; 996]).await?;
        stream.write_u8(0).await
    })
    .await;
}

/// Calls `read_exact` in `select!`.
pub async fn cancelled_read(node: Node, has_bug: bool) {
    let client = async |mut stream: TcpStream| {
        for _ in 0..2 {
            stream.write_all(b"a frame.").await?;
            sleep(ms(50)).await;
        }
        stream.shutdown().await?;
        stream.read(&mut [0]).await.map(drop)
    };
    pair(node, client, move |stream| async move {
        let (mut stream, mut frame, mut done) = (stream?, [0; 8], 0);
        loop {
            let end = if has_bug { frame.len() } else { done + 1 };
            tokio::select! {
                read = stream.read_exact(&mut frame[done..end]) => done += read?,
                () = sleep(ms(100)) => {}
            }
            if done == frame.len() {
                assert!(&frame == b"a frame.", "a part of a frame is lost");
                done = 0;
            }
        }
    })
    .await;
}

/// Runs two functions on threads of their own, with a shared value. Returns that.
pub fn both<T: Default + Send + Sync + 'static>(first: fn(&T), second: fn(&T)) -> Arc<T> {
    let shared = Arc::<T>::default();
    let threads = [first, second].map(|work| {
        let shared = shared.clone();
        thread::spawn(move || work(&shared))
    });
    threads.into_iter().for_each(|thread| thread.join().unwrap());
    shared
}

/// Reads a count in one lock section, and writes it in another.
pub fn lost_update(has_bug: bool) {
    fn add(count: &Mutex<u64>) {
        let seen = *count.lock().unwrap();
        *count.lock().unwrap() = seen + 1;
    }
    let add: fn(&Mutex<u64>) = if has_bug { add } else { |count| *count.lock().unwrap() += 1 };
    assert!(*both(add, add).lock().unwrap() == 2, "an update is lost");
}

/// Takes two locks in opposite orders.
pub fn lock_order(has_bug: bool) {
    let locks = [Mutex::new(()), Mutex::new(())];
    let lock = |first: usize| drop((locks[first].lock(), locks[1 - first].lock()));
    let firsts = [0, usize::from(has_bug)];
    thread::scope(|scope| drop(firsts.map(|first| scope.spawn(move || lock(first)))));
}

/// Checks a condition without the lock, and then waits.
pub fn lost_wake_up(has_bug: bool) {
    type Flag = (AtomicBool, Mutex<()>, Condvar);
    fn wait((is_set, lock, changed): &Flag) {
        while !is_set.load(SeqCst) {
            drop(changed.wait(lock.lock().unwrap()));
        }
    }
    fn set((is_set, _, changed): &Flag) {
        is_set.store(true, SeqCst);
        changed.notify_one();
    }
    if has_bug {
        return drop(both(wait, set));
    }
    both::<(Mutex<bool>, Condvar)>(
        |(is_set, changed)| drop(changed.wait_while(is_set.lock().unwrap(), |is_set| !*is_set)),
        |(is_set, changed)| {
            *is_set.lock().unwrap() = true;
            changed.notify_one();
        },
    );
}

/// Drops a `tokio::fs::File` without a flush, and reads it.
pub async fn dropped_file(has_bug: bool) {
    let mut file = tokio::fs::File::create("data").await.unwrap();
    file.write_all(b"saved").await.unwrap();
    if !has_bug {
        file.flush().await.unwrap();
    }
    drop(file);
    assert!(tokio::fs::read("data").await.unwrap() == b"saved", "the file is empty");
}
