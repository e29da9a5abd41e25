//! A node of either release.
//!
//! The properties of a scenario inspect machines of today's type. So a released node runs one in
//! lockstep, its shadow: it gets the same inputs and random numbers, and must have the same effects.
//! Only the effects of the released machine reach the cluster.

use std::fmt::Debug;
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher, Hash};

use stormglass_machine::{AfterFlush, AfterGap, Effect, Env, FlushError, Gap, Input, Machine};
use stormglass_simulator::Around;

use crate::released::{Release, Released, transcode};

pub struct Node<R: Release> {
    /// The running machine, or the shadow of the released one.
    today: R::Today,
    released: Option<Released<R>>,
    /// The first data that one release could not read from the other.
    pub unreadable: Option<String>,
    /// The first difference between the released machine and its shadow.
    pub difference: Option<String>,
}

impl<R: Release> Node<R> {
    pub fn today(today: R::Today) -> Self {
        Node { today, released: None, unreadable: None, difference: None }
    }

    pub fn released(machine: R, shadow: R::Today) -> Self {
        Node { released: Some(Released::new(machine)), ..Node::today(shadow) }
    }

    pub fn is_released(&self) -> bool {
        self.released.is_some()
    }

    /// See [`Release::excused`].
    pub fn excused(&self) -> Option<&'static str> {
        self.released.as_ref()?.machine.excused()
    }

    /// Returns the result of the released machine, and records a difference from that of its shadow.
    fn compare<T: Hash + Debug>(&mut self, released: T, today: T) -> T {
        // Effects implement `Hash`, but not `Eq`.
        let hasher = BuildHasherDefault::<DefaultHasher>::new();
        if hasher.hash_one(&released) != hasher.hash_one(&today) {
            self.difference.get_or_insert(format!("released: {released:?}, today: {today:?}"));
        }
        released
    }

    fn effects(
        &mut self,
        input: Input<R::Today>,
        env: &mut Env<'_, Self>,
    ) -> Result<Vec<Effect<R::Today>>, String> {
        let mut of_today = Vec::new();
        let Some(released) = &mut self.released else {
            self.today.step(input, &mut env.part(&mut of_today));
            return Ok(of_today);
        };
        let mut rng = env.rng().clone();
        let effects = released.step(&input, env)?;
        let mut env = Env::new(env.node(), env.now(), env.wall(), &mut rng, &mut of_today);
        self.today.step(input, &mut env);
        Ok(self.compare(effects, of_today))
    }
}

impl<R: Release> Machine for Node<R> {
    type Message = <R::Today as Machine>::Message;
    type Request = <R::Today as Machine>::Request;
    type Response = <R::Today as Machine>::Response;
    type Timer = <R::Today as Machine>::Timer;
    type Record = <R::Today as Machine>::Record;

    fn restore(&mut self, record: Self::Record) {
        if let Some(released) = &mut self.released {
            match transcode(&record) {
                Ok(record) => released.machine.restore(record),
                Err(error) => {
                    self.unreadable.get_or_insert(error);
                }
            }
        }
        self.today.restore(record);
    }

    fn restore_gap(&mut self, gap: Gap) -> AfterGap {
        let today = self.today.restore_gap(gap);
        let Some(released) = &mut self.released else { return today };
        let released = released.machine.restore_gap(gap);
        self.compare(released, today)
    }

    fn flush_failed(&mut self, error: FlushError) -> AfterFlush {
        let today = self.today.flush_failed(error);
        let Some(released) = &mut self.released else { return today };
        let released = released.machine.flush_failed(error);
        self.compare(released, today)
    }

    fn step(&mut self, input: Input<Self>, env: &mut Env<'_, Self>) {
        match self.effects(inner_input(&input), env) {
            Ok(effects) => carry_out(effects, env),
            Err(error) => {
                self.unreadable.get_or_insert(error);
            }
        }
    }

    fn state(&self) -> &'static str {
        self.today.state()
    }
}

fn inner_input<R: Release>(input: &Input<Node<R>>) -> Input<R::Today> {
    match input.clone() {
        Input::Start => Input::Start,
        Input::Message { from, message } => Input::Message { from, message },
        Input::Timer(timer) => Input::Timer(timer),
        Input::Request { id, request } => Input::Request { id, request },
    }
}

fn carry_out<R: Release>(effects: Vec<Effect<R::Today>>, env: &mut Env<'_, Node<R>>) {
    let mut effects = effects.into_iter().peekable();
    while let Some(effect) = effects.next() {
        match effect {
            Effect::Send { to, message } => env.send(to, message),
            Effect::SetTimer { timer, after } => env.set_timer(timer, after),
            Effect::CancelTimer { timer } => env.cancel_timer(timer),
            Effect::Write(record) => env.write(record),
            Effect::Checkpoint(record) => {
                env.checkpoint(record);
                // The same call has flushed.
                effects.next_if(|next| matches!(next, Effect::Flush));
            }
            Effect::Flush => env.flush(),
            Effect::Respond { id, response } => env.respond(id, response),
        }
    }
}

impl<R: Release> Around<R::Today> for Node<R> {
    fn inside(&self) -> Option<&R::Today> {
        Some(&self.today)
    }

    fn input(input: &Input<Self>) -> Option<Input<R::Today>> {
        Some(inner_input(input))
    }

    fn effect(effect: &Effect<Self>) -> Option<Effect<R::Today>> {
        Some(match effect.clone() {
            Effect::Send { to, message } => Effect::Send { to, message },
            Effect::SetTimer { timer, after } => Effect::SetTimer { timer, after },
            Effect::CancelTimer { timer } => Effect::CancelTimer { timer },
            Effect::Write(record) => Effect::Write(record),
            Effect::Checkpoint(record) => Effect::Checkpoint(record),
            Effect::Flush => Effect::Flush,
            Effect::Respond { id, response } => Effect::Respond { id, response },
        })
    }

    fn message(message: &Self::Message) -> Option<&Self::Message> {
        Some(message)
    }

    fn timer(timer: Self::Timer) -> Option<Self::Timer> {
        Some(timer)
    }

    fn record(record: &Self::Record) -> Option<&Self::Record> {
        Some(record)
    }
}
