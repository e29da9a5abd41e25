//! A client, which looks for the leader and stays with it.

use std::cell::Cell;
use std::time::Duration;

use reqwest::Client;
use stormglass_process::{StoreAnswer, StoreRequest};

use crate::API;
use crate::network::url;

thread_local! {
    static POOL: Client = Client::new();
    static LEADER: Cell<u32> = const { Cell::new(0) };
}

/// Retries a request until it succeeds, or until a write may have taken effect.
pub async fn ask(nodes: u32, request: StoreRequest) -> StoreAnswer {
    let is_write = matches!(request, StoreRequest::Write { .. });
    loop {
        let answer = ask_node(LEADER.get(), request).await;
        if let Ok(Some(answer)) = answer {
            return answer;
        }
        LEADER.set((LEADER.get() + 1) % nodes);
        if is_write && answer.is_err_and(|error| !error.is_connect()) {
            return StoreAnswer::Unknown;
        }
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
}

async fn ask_node(node: u32, request: StoreRequest) -> reqwest::Result<Option<StoreAnswer>> {
    let post = POOL.with(|pool| pool.post(url(node.into(), API, "store")));
    post.json(&request).timeout(Duration::from_millis(400)).send().await?.json().await
}
