//! A shop with a replica, three bugs, and changes that mend none of them.

use std::cell::OnceCell;
use std::convert::Infallible;
use std::sync::Mutex;
use std::time::Duration;

use axum::Router;
use axum::body::Body;
use axum::extract::Path;
use axum::routing::{get, post};
use futures_util::{StreamExt as _, stream};
use reqwest::Client;
use serde::{Deserialize, Serialize};
use stormglass_machine::{Kind, NodeId};
use stormglass_process::{Node, Programs, publish};
use stormglass_simulator::{Faults, Settings, World, ensure};
use tokio::net::{TcpListener, TcpStream};
use tokio::time::sleep;

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Change {
    Nothing,
    Header,
    TwoWrites,
    HealthCheck,
    Connection,
    Pool,
    Await,
}

/// The bug that the property looks for.
#[derive(Clone, Copy)]
pub enum Bug {
    /// A client repeats an order that the shop has taken.
    Repeated,
    /// The shop does not repeat a copy that fails.
    Lost,
    /// Copies on two connections overtake each other.
    Overtaken,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Kind, Serialize, Deserialize)]
pub struct Order(u64);

pub type Shop = Programs<Order, ()>;

const SHOP: &str = "10.0.0.1:80";
const REPLICA: &str = "10.0.0.2:80";

/// Creates the connection pool of a node, which has one server.
fn connect(change: Change, server: &'static str) -> Client {
    let idle = if change == Change::Pool { 0 } else { 1 };
    let pool = Client::builder().timeout(Duration::from_millis(300)).pool_max_idle_per_host(idle);
    let pool = pool.build().unwrap();
    let checking = pool.clone();
    tokio::spawn(async move {
        match change {
            Change::Connection => {
                let _idle = TcpStream::connect(server).await;
                std::future::pending().await
            }
            Change::HealthCheck => loop {
                let _ = checking.get(format!("http://{server}/health")).send().await;
                sleep(Duration::from_secs(1)).await;
            },
            _ => {}
        }
    });
    pool
}

async fn send(change: Change, pool: Client, server: &str, number: u64) -> reqwest::Result<String> {
    let mut request = pool.post(format!("http://{server}/orders/{number}"));
    if change == Change::Header {
        request = request.header("x-trace", "on");
    }
    request.send().await?.text().await
}

async fn serve(node: Node, change: Change) {
    static ORDERS: Mutex<Vec<u64>> = Mutex::new(Vec::new());
    let replica = (node.id() == 0).then(|| connect(change, REPLICA));
    let take = async move |Path(number)| {
        if change == Change::Await {
            sleep(Duration::from_millis(1)).await;
        }
        let mut orders = ORDERS.lock().unwrap();
        orders.push(number);
        publish(orders.clone());
        if let Some(pool) = replica {
            tokio::spawn(send(change, pool, REPLICA, number));
        }
        if change != Change::TwoWrites {
            return Body::from("thank you");
        }
        // Without a pause, both writes would be one packet.
        Body::from_stream(stream::iter([(0, "thank "), (1, "you")]).then(async |(pause, part)| {
            sleep(Duration::from_millis(pause)).await;
            Ok::<_, Infallible>(part)
        }))
    };
    let routes = Router::new().route("/orders/{number}", post(take)).route("/health", get("well"));
    axum::serve(TcpListener::bind("0.0.0.0:80").await.unwrap(), routes).await.unwrap();
}

async fn order(Order(number): Order, change: Change) {
    thread_local!(static POOL: OnceCell<Client> = const { OnceCell::new() });
    let pool = POOL.with(|pool| pool.get_or_init(|| connect(change, SHOP)).clone());
    if send(change, pool.clone(), SHOP, number).await.is_err() {
        let _ = send(change, pool, SHOP, number).await;
    }
}

/// The orders of the shop and of its replica.
fn orders(world: &World<'_, Shop>) -> [Vec<u64>; 2] {
    [0, 1].map(|node| world.machine(NodeId(node)).published().cloned().unwrap_or_default())
}

pub fn shop(bug: Bug, change: Change) -> Shop {
    let faults = Faults { crash: false, crash_loop: false, blackout: false, ..Faults::ALL };
    let (storm, calm) = (Duration::from_secs(3), Duration::from_secs(4));
    let shop = Programs::new("shop", 2, move |node| serve(node, change))
        .settings(Settings { storm, calm, faults, ..Settings::default() })
        .clients(1, move |request| order(request, change))
        .ask_numbered(6, |number, _| Order(number));
    match bug {
        Bug::Repeated => shop.finally("no order is taken twice", |world| {
            let [mut taken, _] = orders(world);
            taken.sort_unstable();
            ensure(taken.is_sorted_by(|one, next| one != next), || format!("{taken:?}"))
        }),
        Bug::Lost => shop.finally("all orders are copied", |world| {
            let [taken, copied] = orders(world);
            ensure(taken.len() == copied.len(), || format!("{taken:?}, {copied:?}"))
        }),
        Bug::Overtaken => shop.finally("copies are in order", |world| {
            let [taken, copied] = orders(world);
            let mut rest = taken.iter();
            let is_ordered = copied.iter().all(|copy| rest.any(|order| order == copy));
            ensure(is_ordered, || format!("{taken:?}, {copied:?}"))
        }),
    }
}
