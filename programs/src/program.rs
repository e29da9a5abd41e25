use std::any::Any;
use std::cell::RefCell;
use std::collections::VecDeque;
use std::fmt::Debug;
use std::future::{Future, poll_fn};
use std::hash::Hash;
use std::pin::Pin;
use std::rc::Rc;
use std::task::{Poll, Waker};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass_kernel::faults::{
    self, CONNECTION_FORGOTTEN, CONNECTION_RESET, SPLIT_SEGMENT, THREAD_ORDER,
};
use stormglass_kernel::files::{Change, Files};
use stormglass_kernel::{Action, Classifier, DiskCall, Kernel, Packet};
use stormglass_machine::{
    CaughtPanic, Effect, Env, Input, Kind, Machine, NodeId, Point, RequestId, Rng, Time,
};
use stormglass_simulator::LoggedRequest;
use stormglass_symbols::{Process, new_files};

use crate::panics::{Panics, Rules};

/// Time until a program starts again whose end was tolerated.
const RESTART: Duration = Duration::from_millis(500);

/// The main function of a node.
pub(crate) type Main = Pin<Box<dyn Future<Output = ()>>>;

/// The request of programs without clients. There is none.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Kind, Serialize, Deserialize)]
pub enum NoRequest {}

/// The timer of a program: a sleep, a timeout or an interval ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Kind)]
pub struct Wake;

/// A node that runs a program.
pub struct Program<Q, A> {
    node: NodeId,
    /// Number of nodes, with those of clients.
    nodes: u32,
    classifiers: Vec<(u16, Classifier)>,
    disk_errors: Vec<DiskCall>,
    panics: Rc<RefCell<Panics>>,
    main: Start<Q, A>,
    pub(crate) process: Option<Process>,
    /// The files that its disk has kept.
    files: Option<Files>,
    desk: Rc<Desk<Q, A>>,
    /// The time for which the timer is set.
    armed: Option<Time>,
    /// What it has printed last.
    printed: String,
}

/// Creates the main function, which may answer requests.
pub(crate) type Start<Q, A> = Rc<dyn Fn(Rc<Desk<Q, A>>) -> Main>;

/// The place where the simulation leaves requests for a program, and the program its answers.
pub(crate) struct Desk<Q, A> {
    requests: RefCell<VecDeque<(RequestId, Q)>>,
    answers: RefCell<Vec<(RequestId, A)>>,
    waiting: RefCell<Option<Waker>>,
}

impl<Q, A> Desk<Q, A> {
    /// Waits for the next request.
    pub(crate) async fn next(&self) -> (RequestId, Q) {
        poll_fn(|context| match self.requests.borrow_mut().pop_front() {
            Some(request) => Poll::Ready(request),
            None => {
                self.waiting.replace(Some(context.waker().clone()));
                Poll::Pending
            }
        })
        .await
    }

    pub(crate) fn answer(&self, id: RequestId, answer: A) {
        self.answers.borrow_mut().push((id, answer));
    }
}

/// Hands a packet to the operating system, unless a fault of the network affects its connection.
fn deliver<M: Machine>(kernel: &mut Kernel, from: NodeId, packet: Packet, env: &mut Env<'_, M>) {
    let Some(names) = packet.faults() else { return kernel.deliver(from, packet) };
    // Each is asked each time, so that their numbers do not depend on each other.
    let [reset, forget, split] = [
        CONNECTION_RESET.described_as(names.reset),
        CONNECTION_FORGOTTEN.described_as(names.forget),
        SPLIT_SEGMENT.described_as(names.split),
    ]
    .map(|family| env.fault(&family).is_some());
    if reset {
        kernel.reset(from, &packet);
    } else if forget {
        kernel.forget(from, &packet);
    } else if split {
        kernel.deliver_part(from, packet);
    } else {
        kernel.deliver(from, packet);
    }
}

impl<Q: 'static, A: 'static> Program<Q, A> {
    pub(crate) fn new(
        node: NodeId,
        nodes: u32,
        classifiers: Vec<(u16, Classifier)>,
        disk_errors: Vec<DiskCall>,
        rules: Rules,
        main: Start<Q, A>,
    ) -> Self {
        let desk = Desk {
            requests: RefCell::default(),
            answers: RefCell::default(),
            waiting: RefCell::default(),
        };
        Program {
            node,
            nodes,
            classifiers,
            disk_errors,
            panics: Rc::new(Panics::new(rules).into()),
            main,
            process: None,
            files: None,
            desk: desk.into(),
            armed: None,
            printed: String::new(),
        }
    }

    /// The last value of this type that the program has [published](crate::publish).
    pub fn published<T: Any>(&self) -> Option<&T> {
        self.process.as_ref()?.published()
    }

    /// What the program has printed last, in one step.
    pub fn printed(&self) -> &str {
        &self.printed
    }

    fn start(&mut self, rng: &mut Rng) -> Process {
        let kernel = Kernel::new(self.node, self.nodes, Rng::new(rng.next_u64(), "program", 0));
        let kernel = kernel.with_files(self.files.take().unwrap_or_else(new_files));
        let kernel = kernel.with_classifiers(std::mem::take(&mut self.classifiers));
        self.spawn(kernel.with_disk_errors(self.disk_errors.clone()), Duration::ZERO)
    }

    fn spawn(&self, kernel: Kernel, delay: Duration) -> Process {
        let (main, desk) = (self.main.clone(), self.desk.clone());
        let mut process = Process::new(kernel, move || {
            #[expect(clippy::disallowed_methods, reason = "this thread has the virtual clock")]
            std::thread::sleep(delay);
            let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
            let runtime = runtime.expect("the simulated system has all that a runtime needs");
            tokio::task::LocalSet::new().block_on(&runtime, main(desk));
        });
        let panics = self.panics.clone();
        process.tolerate_panics(move |panic, kernel| panics.borrow_mut().tolerate(panic, kernel));
        process
    }

    /// Runs the program until all its threads wait. `fires` decides each fault. False if the run fails.
    fn run(&mut self, fires: &mut dyn FnMut(&Point) -> Option<[u64; 4]>) -> bool {
        let process = self.process.as_mut().expect("it has been started");
        let mut running = process.run();
        while running.is_ok()
            && (process.decide_fault(&mut *fires)
                || process
                    .kernel()
                    .resume_disk_call(|name| fires(faults::of_disk(name).point()).is_some())
                || process.kernel().deliver_rest())
        {
            running = process.run();
        }
        let printed = process.take_printed();
        if !printed.is_empty() {
            self.printed.clone_from(&printed);
        }
        let Err(ended) = running else { return true };
        if !self.panics.borrow_mut().tolerate_end(ended, &printed, process.kernel()) {
            return false;
        }
        process.kernel().kill();
        let kernel = process.kernel().restarted();
        // No destructor of the old process may run.
        std::mem::forget(self.desk.waiting.take());
        self.process = Some(self.spawn(kernel, RESTART));
        self.run(fires)
    }
}

impl<Q, A> Machine for Program<Q, A>
where
    Q: LoggedRequest + Kind + Clone + Hash + Debug + 'static,
    A: Clone + Hash + Debug + 'static,
{
    type Message = Packet;
    type Request = Q;
    type Response = A;
    type Timer = Wake;
    type Record = Change;

    fn restore(&mut self, change: Change) {
        self.files.get_or_insert_with(new_files).restore(&change);
    }

    fn step(&mut self, input: Input<Self>, env: &mut Env<'_, Self>) {
        if self.process.is_none() {
            self.process = Some(self.start(env.rng()));
        }
        let process = self.process.as_mut().expect("it has been started");
        process.kernel().begin_step(env.now(), env.wall());
        if env.fault(&THREAD_ORDER).is_some() {
            process.kernel().swap_threads();
        }
        match input {
            Input::Start => {}
            Input::Timer(Wake) => self.armed = None,
            Input::Message { from, message } => deliver(process.kernel(), from, message, env),
            Input::Request { id, request } => {
                // The shrinker tries requests at other nodes. Silence there would look like a stuck service.
                if Rc::strong_count(&self.desk) == 1 {
                    let message = "only the nodes of clients take requests".to_owned();
                    return self.panics.borrow_mut().fail("request".to_owned(), message);
                }
                self.desk.requests.borrow_mut().push_back((id, request));
                if let Some(waker) = self.desk.waiting.take() {
                    process.call(|| waker.wake());
                }
            }
        }
        if !self.run(&mut |point| env.fires(point)) {
            return;
        }
        let process = self.process.as_mut().expect("it has been started");
        process.kernel().reorder_writes(|name| env.fault(faults::of_disk(name)).is_some());
        for action in process.kernel().actions() {
            match action {
                Action::Send { to, packet } => env.send(to, packet),
                Action::Write(tree @ Change::Checkpoint(_)) => env.checkpoint(tree),
                Action::Write(change) => env.write(change),
                Action::Flush => env.flush(),
            }
        }
        for (id, answer) in self.desk.answers.borrow_mut().drain(..) {
            env.respond(id, answer);
        }
        let deadline = process.kernel().deadline();
        if deadline != self.armed {
            match deadline {
                Some(deadline) => env.set_timer(Wake, deadline.since(env.now())),
                None => env.cancel_timer(Wake),
            }
            self.armed = deadline;
        }
    }

    fn take_panic(&mut self) -> Option<CaughtPanic> {
        self.panics.borrow_mut().caught.pop_front()
    }

    fn killed(&mut self, undone: &[Effect<Self>], env: &mut Env<'_, Self>) {
        let Some(process) = &mut self.process else { return };
        let kernel = process.kernel();
        for effect in undone.iter().rev() {
            if let Effect::Send { to, message } = effect {
                kernel.take_back(*to, message);
            }
        }
        let is_write_or_packet = |effect: &&Effect<Self>| {
            matches!(effect, Effect::Write(_) | Effect::Checkpoint(_) | Effect::Send { .. })
        };
        for change in kernel.cached_writes(undone.iter().filter(is_write_or_packet).count()) {
            env.write(change);
        }
        kernel.kill();
        for action in kernel.actions() {
            if let Action::Send { to, packet } = action {
                env.send(to, packet);
            }
        }
    }

    fn refusal(packet: &Packet) -> Option<Packet> {
        packet.refusal()
    }

    fn state(&self) -> &'static str {
        "Running"
    }
}
