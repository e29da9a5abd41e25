//! A workflow charges a card over HTTP, is killed before it records the result, and still pays once.
//!
//! ```text
//! cargo run -p stormglass-workflow --example payment
//! ```
//!
//! The program runs a provider, and starts itself again as the service with the worker. After the
//! kill, the service gets no new payment: it knows of the pending one from its data file only.

#[path = "../../../faction/examples/processes/mod.rs"]
mod processes;
mod provider;
mod service;
mod wallet;

use std::process::ExitCode;

use crate::processes::{Processes, Result, TIME_LIMIT};
use crate::provider::Call;

const WORKER: u32 = 0;

fn main() -> ExitCode {
    processes::main(run_parent, service::run)
}

fn run_parent(arguments: &[&str]) -> Result<()> {
    if !arguments.is_empty() {
        return Err("usage: payment".into());
    }
    let (provider, calls) = provider::start()?;
    let next_call = || calls.recv_timeout(TIME_LIMIT).map_err(|_| "the provider has got no call");
    let mut processes = Processes::new()?;

    processes.start(WORKER, provider)?;
    processes.write_line(WORKER, "pay 300")?;
    processes.read_line(.., "committed")?;
    println!("worker: committed a payment");
    let first = next_call()?;
    print_call(&first);
    processes.kill(WORKER)?;
    println!("worker: killed before the answer, started again");

    processes.start(WORKER, provider)?;
    processes.write_line(WORKER, "settle")?;
    let (_, receipts) = processes.read_line(.., "receipts")?;
    let second = next_call()?;
    print_call(&second);
    println!("worker: recorded the receipts {receipts}");
    processes.stop()?;

    // If the second answer was slow, the worker has repeated the call once more.
    let all = [first, second].into_iter().chain(calls.try_iter());
    let total: u64 = all.filter(|call| call.is_new).map(|call| call.cents).sum();
    println!("provider: charged {total} cents in total");
    Ok(())
}

fn print_call(Call { key, cents, receipt, is_new }: &Call) {
    let outcome = if *is_new { "charged" } else { "already charged" };
    println!("provider: {cents} cents with the key {key}: {outcome}, receipt {receipt}");
}
