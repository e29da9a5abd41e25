//! Three tasks share a pool of one connection. Each gets it within the default timeout of 30 s.

use std::convert::Infallible;

use bb8::{ManageConnection, Pool};
use users::{rounds, runtime};

struct Manager;

#[async_trait::async_trait]
impl ManageConnection for Manager {
    type Connection = ();
    type Error = Infallible;

    async fn connect(&self) -> Result<(), Infallible> {
        Ok(())
    }

    async fn is_valid(&self, (): &mut ()) -> Result<(), Infallible> {
        Ok(())
    }

    fn has_broken(&self, (): &mut ()) -> bool {
        false
    }
}

async fn query(pool: Pool<Manager>) {
    let _connection = pool.get().await.expect("the pool has a connection");
    tokio::task::yield_now().await;
}

fn main() {
    let runtime = runtime();
    let pool = runtime.block_on(Pool::builder().max_size(1).build(Manager)).unwrap();
    rounds(|| {
        for task in [(); 3].map(|()| runtime.spawn(query(pool.clone()))) {
            runtime.block_on(task).unwrap();
        }
    })
}
