//! A key-value store: `mini-redis` asked by `redis`.

use std::cell::RefCell;
use std::time::Duration;

use mini_redis::client::{self, Client};
use serde::{Deserialize, Serialize};
use stormglass_machine::Kind;
use stormglass_process::Programs;
use stormglass_simulator::ensure;
use tokio::net::TcpListener;
use tokio::time::timeout;

/// A request for one of the keys 0 to 9.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Kind, Serialize, Deserialize)]
pub enum Request {
    /// Reads the value of this key.
    Get(u64),
    /// Sets a value, whose last digit is its key.
    Set(u64),
}

/// The value after the request.
type Answer = Result<Option<u64>, String>;

const PATIENCE: Duration = Duration::from_millis(500);

async fn serve() {
    let listener = TcpListener::bind("0.0.0.0:6379").await.unwrap();
    let _ = mini_redis::server::run(listener, std::future::pending::<()>()).await;
}

async fn ask(request: Request) -> Answer {
    let asking = async {
        let client = redis::Client::open("redis://node-0/")?;
        let mut connection = client.get_multiplexed_async_connection().await?;
        match request {
            Request::Get(key) => redis::cmd("GET").arg(key).query_async(&mut connection).await,
            Request::Set(value) => {
                let command = redis::cmd("SET").arg(value % 10).arg(value).to_owned();
                command.query_async::<()>(&mut connection).await?;
                Ok(Some(value))
            }
        }
    };
    match timeout(PATIENCE, asking).await {
        Ok(answer) => answer.map_err(|error: redis::RedisError| error.to_string()),
        Err(_) => Err("no answer".to_owned()),
    }
}

thread_local! {
    /// The idle connection of a client.
    static IDLE: RefCell<Option<Client>> = const { RefCell::new(None) };
}

/// Uses a connection again after a timeout. The next request then gets the late answer.
async fn ask_with_an_old_connection(request: Request) -> Answer {
    let failed = |error: mini_redis::Error| error.to_string();
    let mut idle = match IDLE.take() {
        Some(client) => client,
        None => match timeout(PATIENCE, client::connect("node-0:6379")).await {
            Ok(client) => client.map_err(failed)?,
            Err(_) => return Err("no connection".to_owned()),
        },
    };
    let asking = async {
        match request {
            Request::Get(key) => {
                let value = idle.get(&key.to_string()).await?;
                Ok(value.and_then(|value| str::from_utf8(value.as_ref()).ok()?.parse().ok()))
            }
            Request::Set(value) => {
                idle.set(&(value % 10).to_string(), value.to_string().into()).await?;
                Ok(Some(value))
            }
        }
    };
    let answer = timeout(PATIENCE, asking).await;
    if !matches!(answer, Ok(Err(_))) {
        IDLE.set(Some(idle));
    }
    answer.unwrap_or_else(|_| Err("no answer".into())).map_err(failed)
}

/// One server and two clients.
pub fn store(bug: Option<&str>) -> Programs<Request, Answer> {
    let server = Programs::new("store", 1, |_| serve());
    let programs = match bug {
        None => server.clients(2, ask),
        Some(_) => server.clients(2, ask_with_an_old_connection),
    };
    programs
        .ask(20, |rng| match rng.below(2) {
            0 => Request::Get(rng.below(10)),
            _ => Request::Set(rng.below(100)),
        })
        .always("a value belongs to its key", |world, _| {
            let wrong = world.history().calls().iter().find(|call| {
                let (Request::Get(key) | Request::Set(key)) = call.operation;
                matches!(call.result(), Some(Ok(Some(value))) if value % 10 != key % 10)
            });
            ensure(wrong.is_none(), || format!("{wrong:?}"))
        })
}
