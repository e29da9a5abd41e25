//! A steady load keeps a failure alive after its trigger.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use stormglass_machine::{Env, Input, Kind, Machine, NodeId, RequestId};
use stormglass_simulator::{Clients, Deviation, Faults, NO_PANIC, Plain, Reply, Settings, World};

use super::{assert_passes, found};

const SECOND: Duration = Duration::from_secs(1);
const SERVICE: Duration = Duration::from_millis(50);
const TIMEOUT: Duration = Duration::from_millis(750);
const WORKER: NodeId = NodeId(1);

/// An attempt of a request.
type Job = (u64, u32);

#[derive(Clone, Debug, Hash, Kind)]
enum Message {
    Work(Job),
    Done(Job),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Kind)]
enum Timer {
    Served,
    Timeout(u64),
}

/// Each node passes its requests to node 1, which does 20 jobs a second. With three attempts, a long queue
/// turns 8 requests a second into 24 jobs.
#[derive(Default)]
struct Service {
    attempts: u32,
    open: BTreeMap<u64, u32>,
    queue: VecDeque<(NodeId, Job)>,
}

impl Service {
    fn begin(&mut self, (request, attempt): Job, env: &mut Env<'_, Self>) {
        self.open.insert(request, attempt);
        env.send(WORKER, Message::Work((request, attempt)));
        env.set_timer(Timer::Timeout(request), TIMEOUT);
    }
}

impl Machine for Service {
    type Message = Message;
    type Request = ();
    type Response = ();
    type Timer = Timer;
    type Record = ();

    fn restore(&mut self, (): ()) {}

    fn state(&self) -> &'static str {
        "Serving"
    }

    fn step(&mut self, input: Input<Self>, env: &mut Env<'_, Self>) {
        match input {
            Input::Start => {}
            Input::Request { id, .. } => self.begin((id.0, 1), env),
            Input::Timer(Timer::Timeout(request)) => {
                if let Some(made) = self.open.remove(&request).filter(|made| *made < self.attempts)
                {
                    self.begin((request, made + 1), env);
                }
            }
            Input::Message { from, message: Message::Work(job) } => {
                if self.queue.is_empty() {
                    env.set_timer(Timer::Served, SERVICE);
                }
                self.queue.extend((self.queue.len() < 64).then_some((from, job)));
            }
            Input::Timer(Timer::Served) => {
                if let Some((from, job)) = self.queue.pop_front() {
                    env.send(from, Message::Done(job));
                    env.set_timer(Timer::Served, SERVICE);
                }
            }
            Input::Message { message: Message::Done((request, attempt)), .. } => {
                if self.open.get(&request) == Some(&attempt) {
                    self.open.remove(&request);
                    env.cancel_timer(Timer::Timeout(request));
                    env.respond(RequestId(request), ());
                }
            }
        }
    }
}

fn service(attempts: u32) -> Plain<Service> {
    Plain::from_fn("retries", 2, move |_| Service { attempts, ..Service::default() })
        .settings(Settings::default().with_recovery_phase(15 * SECOND))
        .steady_load(8, |_, _| ())
        .throughput_returns(10 * SECOND, SECOND)
}

fn with_clients(service: Plain<Service>) -> Plain<Service> {
    service.clients(1, Clients::new(|_, _| Reply::Done))
}

#[test]
#[ignore = "slow"]
fn a_retry_storm_shrinks_to_the_load_and_its_trigger() {
    for scenario in [service(3), with_clients(service(3))] {
        let log = found(&scenario, 0..30, "throughput returns");
        let words = Vec::from_iter(log.deviations.iter().filter_map(Deviation::begins));
        assert_eq!(log.deviations.len(), 2, "{:?}", log.deviations);
        assert!(words.contains(&"clients send 8 requests per second".to_owned()), "{words:?}");
    }
}

#[test]
fn throughput_returns_without_retries() {
    assert_passes(&service(1), 0..30);
    assert_passes(&with_clients(service(1)), 0..30);
}

#[test]
fn the_load_lasts_for_the_whole_run_and_is_one_deviation() {
    let healthy = Settings { faults: Faults::NONE, calm: 15 * SECOND, ..Settings::default() };
    let scenario = with_clients(service(3)).settings(healthy);
    let mut world = World::new(&scenario);
    let recorded = world.record(5);
    assert_eq!((recorded.deviations.len(), world.history().calls().len()), (1, 8 * 25 - 1));
    assert_eq!(world.replay(5, &recorded.deviations, u64::MAX).outcome, recorded.outcome);
    world.replay(5, &[], u64::MAX);
    assert!(world.history().calls().is_empty());
}

#[test]
fn a_throughput_that_cannot_be_judged_is_a_mistake_of_the_test() {
    let idle = Plain::new("idle", 2, |_| Service::default()).throughput_returns(SECOND, SECOND);
    let short = service(1).settings(Settings::default());
    for (scenario, remedy) in [(idle, "add a `steady_load`"), (short, "make it longer")] {
        let failure = World::new(&scenario).search(0).failure.expect("it does not pass");
        assert_eq!(failure.property, NO_PANIC);
        assert!(failure.violation.detail.ends_with(remedy), "{failure:?}");
    }
}
