//! A [`Program`] as a machine: its inputs go to the kernel, and the kernel's actions become its effects.

use std::fmt::Debug;
use std::hash::Hash;
use std::time::Duration;

use stormglass_kernel::faults::{NEW_CONTAINER, THREAD_ORDER};
use stormglass_kernel::files::Change;
use stormglass_kernel::internal::{Family, earlier};
use stormglass_kernel::{Action, Packet, Segment};
use stormglass_machine::internal::Point;
use stormglass_machine::{CaughtPanic, Effect, Env, Input, Kind, Machine, Time};
use stormglass_simulator::{Cluster, LoggedRequest};

use super::{Code, Program, Wake};
use crate::cancellation::{Call, Cancellation};
use crate::damage::damage;
use crate::ends::Verdict;
use crate::running::Running;
use crate::startup::Progress;
use crate::stop::{INTERVAL, Stop};

impl<Q, A> Program<Q, A>
where
    Q: LoggedRequest + Kind + Clone + Hash + Debug + 'static,
    A: Clone + Hash + Debug + 'static,
{
    /// Notes the present addresses of the nodes that change theirs.
    #[inline]
    pub(crate) fn follow_moves(&self, cluster: &Cluster<Self>) {
        for &node in &self.boot.names.moving {
            let restarts = cluster.crashes(node).saturating_sub(cluster.get(node).is_none().into());
            let mut moves = self.moves.borrow_mut();
            moves.resize(self.boot.nodes as usize, 0);
            moves[node.index()] = restarts.try_into().unwrap_or(u8::MAX);
        }
    }

    /// The grace period, if a graceful stop may begin at this true time.
    fn grace_at(&self, elapsed: Duration) -> Option<Duration> {
        let (grace, until) = self.boot.stops.filter(|_| self.end.is_none())?;
        (elapsed < until && !matches!(self.running, Some(Running::Waiting(..)))).then_some(grace)
    }

    /// Begins or continues a graceful stop.
    fn stop_gracefully(&mut self, env: &mut Env<'_, Self>) {
        if self.boot.stops.is_none() || self.end.is_some() {
            return;
        }
        if let Some(grace) = self.grace_at(self.elapsed.get()) {
            self.stop.ask(grace, &self.places, env);
        }
        if self.stop.advance(env.now()) {
            self.send_stop_signal();
        }
    }

    /// Kills the worker that a fault has chosen, once that has handled the input of the step. False if the run fails.
    #[inline]
    fn kill_worker(&mut self, env: &mut Env<'_, Self>) -> bool {
        !self.is_alive() || !self.kernel().kill_worker() || self.run(env)
    }

    /// Gives the kernel the time and the surroundings of a step.
    #[inline]
    fn begin_step(&mut self, input: &Input<Self>, env: &mut Env<'_, Self>) {
        self.output.calls.borrow_mut().clear();
        self.output.reports.clear();
        self.output.is_new = false;
        if !self.output.edges.is_empty() {
            self.output.edges.clear();
        }
        if matches!(self.code, Code::Client(..)) && env.sites().is_some_and(|it| !it.is_open()) {
            self.desk.cancellable.borrow_mut().clear();
        }
        self.places.begin_step(self.elapsed.get(), env.sites());
        let packet = if let Input::Message { message, .. } = input { Some(message) } else { None };
        self.places.tap.begin_input(packet, self.inspection.notes_activity.get());
        self.kernel().begin_step(env.now(), env.wall());
        self.stepped_at = env.now();
        let (elapsed, warm_up) = (self.elapsed.get(), self.boot.warm_up);
        self.kernel().set_disk_time(elapsed, elapsed < warm_up);
        self.borrow_volumes(matches!(input, Input::Start));
        let kernel = self.running.as_mut().expect("it has been started").kernel();
        if !self.boot.names.moving.is_empty() {
            kernel.set_moves(self.moves.get_mut());
        }
        if let Some(board) = self.board.get() {
            board.add_names(kernel, &mut self.added_names);
        }
        if let Some(nodes) = self.operated.withdrawn.get_mut() {
            kernel.set_withdrawn(nodes);
        }
        if env.fault(&THREAD_ORDER).is_some() {
            kernel.swap_threads();
        }
    }

    /// Passes an input to the kernel. An error has the place and the message with which the run fails.
    #[inline]
    fn take_input(
        &mut self,
        input: Input<Self>,
        env: &mut Env<'_, Self>,
    ) -> Result<(), (&'static str, String)> {
        let kernel = self.running.as_mut().expect("it has been started").kernel();
        match input {
            Input::Start => {
                if self.operated.replacement.is_some_and(|it| it.is_recreated) {
                    kernel.recreate_container(&self.boot.layout);
                // A run without faults has no restart, so the search would hardly try this by itself.
                } else if self.boot.is_recreated
                    && !self.elapsed.get().is_zero()
                    && let point = NEW_CONTAINER.point().aimed_if(env.rng().below(2) == 0)
                    && env.fires(&point).is_some()
                {
                    kernel.recreate_container(&self.boot.layout);
                }
                let damaged =
                    self.boot.common.damaged.iter().filter(|(node, _)| *node == self.boot.node);
                damaged.for_each(|(_, folder)| damage(kernel, folder, env));
                self.boot.rewrite_files(kernel).map_err(|message| ("start", message))
            }
            Input::Timer(Wake) => {
                self.armed = None;
                kernel.decide_wake("timer", &mut |point| self.places.fires(point, env));
                Ok(())
            }
            Input::Message { from, message } if message.is_letter() => {
                kernel.deliver_letter(from, message);
                Ok(())
            }
            Input::Message { from, message } if env.sites().is_none() => {
                kernel.deliver(from, message);
                Ok(())
            }
            Input::Message { from, mut message } => {
                let is_data = matches!(message.segment, Segment::Data { .. });
                self.places.arrives(from, &mut message, kernel, env);
                let (kind, fires) =
                    (message.kind, &mut |point: &Point| self.places.decide_arrival(point, env));
                kernel.deliver_with_faults(from, message, fires);
                if is_data {
                    kernel.decide_kill(kind, fires);
                }
                kernel.decide_wake(kind, fires);
                Ok(())
            }
            Input::Request { .. } if self.jobs.has_request.get() => Ok(()),
            Input::Request { id, .. } if self.operated.has_orders() => {
                self.skip_unless_ordered(id);
                Ok(())
            }
            Input::Request { id, request } => {
                let call = Call { node: env.node(), id, kind: request.kind(), request: &request };
                let cancellation = match (&self.code, env.sites()) {
                    (Code::Client(_, latency), Some(sites)) => {
                        Cancellation::decide(&call, *latency, sites)
                    }
                    _ => None,
                };
                self.take_request(id, request, cancellation).map_err(|message| ("request", message))
            }
        }
    }

    /// Turns the actions of a step into effects.
    fn finish_step(&mut self, env: &mut Env<'_, Self>) {
        if let Err(message) = self.desk.check_answers() {
            return self.ends.borrow_mut().fail("answer".to_owned(), message);
        }
        self.return_volumes(env);
        self.note_port();
        let is_alive =
            self.is_alive() && !self.is_idle() && self.startup().progress() != Progress::Waiting;
        let running = self.running.as_mut().expect("it has been started");
        self.places.note_route(running.kernel(), || self.duty.as_ref()?.route());
        self.places.end_step(running, self.boot.warm_up, env);
        self.inspection.end_step(running);
        for action in running.kernel().actions() {
            match action {
                Action::Send { to, mut packet } => {
                    self.places.tap.complete_refusal(&mut packet);
                    env.send(to, packet);
                }
                Action::Write(tree @ Change::Checkpoint(_)) => env.checkpoint(tree),
                Action::Write(change) => env.write(change),
                Action::Flush => env.flush(),
            }
        }
        for (id, answer) in self.desk.answers.borrow_mut().drain(..) {
            env.respond(id, answer);
        }
        let own = running.deadline().filter(|_| is_alive);
        let of_duty = self.duty.as_ref().and_then(|duty| duty.deadline(running.kernel()));
        let deadline = earlier(
            earlier(own, self.stop.deadline(env.now())),
            earlier(of_duty.or(self.operated.deadline), self.boot.startup.deadline),
        );
        let deadline = earlier(deadline, self.jobs.deadline);
        if deadline != self.armed {
            match deadline {
                Some(deadline) => env.set_timer(Wake, deadline.since(env.now())),
                None => env.cancel_timer(Wake),
            }
            self.armed = deadline;
        }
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
        self.files.get_or_insert_with(|| self.boot.layout.files()).restore(&change);
    }

    fn step(&mut self, input: Input<Self>, env: &mut Env<'_, Self>) {
        if self.running.is_none() {
            self.boot_as_ordered(env);
            self.start(env.now(), env.rng());
        }
        let is_first = matches!(input, Input::Start);
        self.begin_step(&input, env);
        let taken = self.take_input(input, env);
        self.output.outside_answer = self.kernel().take_outside_answer();
        if let Err((place, message)) = taken {
            return self.ends.borrow_mut().fail(place.to_owned(), message);
        }
        if self.visit.is_some() {
            self.attend(env.now());
        }
        if !is_first && self.operated.serves {
            self.stop_gracefully(env);
        }
        let has_jobs = self.jobs.are_listed();
        if has_jobs {
            self.begin_jobs(env.now());
        }
        let continues = match self.startup().progress() {
            Progress::Ready => !self.is_alive() || self.run(env),
            _ => self.run_until_ready(is_first, env),
        };
        if continues
            && self.kill_worker(env)
            && (!self.operated.has_orders() || self.follow_orders(env))
        {
            if has_jobs {
                self.collect_jobs(env.now());
            }
            self.finish_step(env);
        } else {
            // The files of a failed run include those of its last step.
            self.return_volumes(env);
        }
    }

    fn take_panic(&mut self) -> Option<CaughtPanic> {
        self.take_verdict().map(Verdict::with_whole_hint)
    }

    fn has_stopped(&self) -> bool {
        self.stop == Stop::Done
    }

    fn killed(&mut self, undone: &[Effect<Self>], env: &mut Env<'_, Self>) {
        self.clean_up(undone, env);
    }

    fn loses_power(&mut self, undone: &[Effect<Self>], lost: u32, env: &mut Env<'_, Self>) {
        self.age_disks(env.now());
        self.leave_volumes(undone, lost, env);
        self.notify_neighbours(env);
    }

    fn written_back(&mut self, undone: &[Effect<Self>], now: Time) -> Option<(usize, Vec<Change>)> {
        self.expired_changes(undone, now)
    }

    fn idle_interval(&self) -> Option<Duration> {
        let may_have_workers =
            matches!(self.code, Code::File) && self.boot.families.has(Family::KILLED_WORKER);
        (self.boot.stops.is_some() || may_have_workers).then_some(INTERVAL)
    }

    fn idles(&mut self, env: &mut Env<'_, Self>) -> Option<Wake> {
        let grace = self.grace_at(self.elapsed_at(env.now())).filter(|_| self.operated.serves);
        let stops = grace.is_some_and(|grace| self.stop.ask_idle(grace, env));
        let kills = self.is_alive()
            && self
                .running
                .as_mut()
                .is_some_and(|it| it.kernel().decide_kill("timer", &mut |point| env.fires(point)));
        (stops || kills).then_some(Wake)
    }

    fn refusal(packet: &Packet) -> Option<Packet> {
        packet.refusal()
    }

    fn state(&self) -> &'static str {
        "Running"
    }
}
