//! Three requests with a timeout take turns with a lock. After them it is free.

use std::sync::Arc;

use tokio::time::{sleep, timeout};
use tokio_02::sync::Mutex;
use users::{ms, rounds, runtime};

async fn request(lock: Arc<Mutex<()>>) {
    let work = async {
        let _guard = lock.lock().await;
        sleep(ms(5)).await;
    };
    let _ = timeout(ms(100), work).await;
}

fn main() {
    let (runtime, lock) = (runtime(), Arc::new(Mutex::new(())));
    rounds(|| {
        for task in [(); 3].map(|()| runtime.spawn(request(lock.clone()))) {
            runtime.block_on(task).unwrap();
        }
        runtime.block_on(lock.lock());
    })
}
