//! gRPC with a stream of answers: `tonic`.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass_machine::Kind;
use stormglass_process::{Node, Programs};
use stormglass_simulator::ensure;
use tonic::transport::{Endpoint, Server};
use tonic_health::ServingStatus;
use tonic_health::pb::HealthCheckRequest;
use tonic_health::pb::health_client::HealthClient;

/// Watches the status of a service for so many changes.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Kind, Serialize, Deserialize)]
pub struct Watch(u64);

async fn serve(_: Node) {
    let (reporter, service) = tonic_health::server::health_reporter();
    tokio::spawn(async move {
        for status in [ServingStatus::Serving, ServingStatus::NotServing].into_iter().cycle() {
            reporter.set_service_status("shop", status).await;
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    });
    let address = ([0, 0, 0, 0], 50051).into();
    Server::builder().add_service(service).serve(address).await.unwrap();
}

/// Sees so many changes. Without an answer in time, or at the end of a stream, gives up.
async fn watch(Watch(changes): Watch, continues: bool) -> Result<Vec<i32>, String> {
    let mut seen = Vec::new();
    let watching = async {
        loop {
            let watched = watch_once(changes as usize, &mut seen).await;
            if !continues || seen.len() >= changes as usize {
                return watched;
            }
        }
    };
    let watched = tokio::time::timeout(Duration::from_secs(2), watching).await;
    watched.unwrap_or_else(|_| Err("no answer".to_owned())).map(|()| seen)
}

async fn watch_once(changes: usize, seen: &mut Vec<i32>) -> Result<(), String> {
    let endpoint = Endpoint::from_static("http://node-0:50051");
    let channel = endpoint.connect().await.map_err(|error| error.to_string())?;
    let request = HealthCheckRequest { service: "shop".to_owned() };
    let answer = HealthClient::new(channel).watch(request).await;
    let mut stream = answer.map_err(|error| error.message().to_owned())?.into_inner();
    while seen.len() < changes {
        match stream.message().await.map_err(|error| error.message().to_owned())? {
            Some(answer) => seen.push(answer.status),
            None => break,
        }
    }
    Ok(())
}

/// One server and two clients, each of which sees the status change. With the bug, clients continue with
/// another stream, which begins with the status that they know.
pub fn health(bug: Option<&str>) -> Programs<Watch, Result<Vec<i32>, String>> {
    let continues = bug.is_some();
    Programs::new("health", 1, serve)
        .clients(2, move |request| watch(request, continues))
        .ask(10, |rng| Watch(1 + rng.below(5)))
        .always("the status changes each time", |world, _| {
            let calls = world.history().calls().iter();
            let mut seen = calls.filter_map(|call| call.result()?.as_ref().ok());
            let wrong = seen.find(|seen| seen.windows(2).any(|pair| pair[0] == pair[1]));
            ensure(wrong.is_none(), || format!("{wrong:?}"))
        })
}
