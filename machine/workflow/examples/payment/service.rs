//! The child: a worker and its gateway on the driver, and a thread that makes the calls.

use std::net::SocketAddr;
use std::time::Duration;
use std::{io, thread};

use stormglass_machine::NodeId;
use stormglass_machine::driver::{Driver, Handle, Stopped};
use stormglass_workflow::{
    Action, Config, Gateway, GatewayRequest, Node, Outcome, Request, Response,
};

use crate::processes::{NodeArguments, Result, TIME_LIMIT};
use crate::wallet::{Payments, Wallet};

/// The default of `Workflow::system`.
const GATEWAY: NodeId = NodeId(1);

/// Serves the commands `pay CENTS` and `settle` until the parent closes the standard input.
pub fn run(node: NodeArguments) -> Result<()> {
    let NodeArguments { id, data, address: provider } = node;
    let any_port = "127.0.0.1:0".parse()?;
    let gateway = Driver::bind(GATEWAY, any_port, data.with_extension("gateway"))?;
    let worker = Driver::bind(id, any_port, data)?;
    let peers = [(id, worker.address()?), (GATEWAY, gateway.address()?)];
    let config = Config::default();
    let gateway = gateway.peers(peers).start(Gateway::<Payments>::new(id, config.window))?;
    let worker = worker.peers(peers).start(Node::<Payments>::worker(Wallet::default(), config))?;

    let handle = gateway.handle().clone();
    thread::spawn(move || execute_actions(&handle, provider));
    for line in io::stdin().lines() {
        match line?.split(' ').collect::<Vec<_>>()[..] {
            ["pay", cents] => pay(worker.handle(), cents.parse()?)?,
            ["settle"] => settle(worker.handle())?,
            _ => return Err("the commands are `pay CENTS` and `settle`".into()),
        }
    }
    worker.stop()?;
    gateway.stop()?;
    Ok(())
}

fn pay(worker: &Handle<Node<Payments>>, cents: u64) -> Result<()> {
    match worker.request(Request::new(cents))?.recv_timeout(TIME_LIMIT)? {
        Response::Consumed { outcome: Outcome::Done, .. } => println!("committed"),
        response => return Err(format!("the payment is refused: {response:?}").into()),
    }
    Ok(())
}

/// Waits until no payment is pending, and prints the receipts.
fn settle(worker: &Handle<Node<Payments>>) -> Result<()> {
    if !worker.wait_until(TIME_LIMIT, |node| wallet(node).pending.is_empty())? {
        return Err(format!("a payment is still pending after {TIME_LIMIT:?}").into());
    }
    let receipts = worker.inspect(|node| wallet(node).receipts.clone())?;
    println!("receipts {:?}", Vec::from_iter(receipts.values()));
    Ok(())
}

fn wallet(node: &Node<Payments>) -> &Wallet {
    node.as_worker().expect("it was started as a worker").committed()
}

/// Makes one call after the other, until the gateway stops.
fn execute_actions(
    gateway: &Handle<Gateway<Payments>>,
    provider: SocketAddr,
) -> std::result::Result<(), Stopped> {
    let config = ureq::Agent::config_builder().proxy(None).timeout_global(Some(TIME_LIMIT));
    let client = config.build().new_agent();
    loop {
        gateway.wait_until(Duration::MAX, Gateway::has_actions)?;
        let action = gateway.request(GatewayRequest::Take)?.recv().map_err(|_| Stopped)?;
        let Some(Action::Tracked(action)) = action else { continue };
        let (id, cents) = action.into_parts();
        match charge(&client, provider, id, cents) {
            Ok(result) => drop(gateway.request(GatewayRequest::Complete { id, result })?),
            // The card may have been charged. Without a result, the worker repeats the action.
            Err(error) => eprintln!("payment {id} will be repeated: {error}"),
        }
    }
}

/// Calls the provider, and returns the number of the receipt.
fn charge(client: &ureq::Agent, provider: SocketAddr, id: u64, cents: u64) -> Result<u64> {
    let mut response = client
        .post(format!("http://{provider}/charges"))
        .header("Idempotency-Key", format!("payment-{id}"))
        .send(cents.to_string())?;
    Ok(response.body_mut().read_to_string()?.parse()?)
}
