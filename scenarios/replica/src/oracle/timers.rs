//! The timers that a node must set: for its next tick, for waiting items, and for its selection.

use std::time::Duration;

use stormglass_machine::{Effect, Input, Time};
use stormglass_replica::{Replica, Role, Timer};
use stormglass_simulator::Findings;

use super::handling::Handling;
use super::step::Step;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Rule {
    /// Ticks are due at multiples of the interval after the first one.
    Tick,
    /// No item waits without a timer that is due at once.
    Work,
    /// Placement selects an idle node after the configured time.
    Select,
}

/// The timers of one node.
#[derive(Clone, Debug, Default)]
pub struct Timers {
    first_tick: Time,
    /// True if the input of the current step is the timer of the tick.
    ticks: bool,
    work_is_set: bool,
    pub findings: Findings<Rule>,
}

impl Timers {
    #[inline]
    pub fn input(&mut self, input: &Input<Replica>) {
        self.ticks = matches!(input, Input::Timer(Timer::Tick));
        self.work_is_set &= !matches!(input, Input::Start | Input::Timer(Timer::Work));
    }

    /// `items_wait` is true if there is work left after the step.
    #[inline]
    pub fn step(&mut self, step: &Step<'_>, items_wait: bool) {
        let (mut tick, mut select) = (None, None);
        for effect in step.effects {
            match *effect {
                Effect::SetTimer { timer: Timer::Tick, after } => tick = Some(after),
                Effect::SetTimer { timer: Timer::Select, after } => select = Some(after),
                Effect::SetTimer { timer: Timer::Work, after } => {
                    self.work_is_set = after.is_zero();
                }
                _ => {}
            }
        }
        if step.machine.is_closed() {
            return;
        }
        self.findings.expect(Rule::Work, self.work_is_set || !items_wait, || {
            format!("items wait at node {}, and no timer is due to handle them", step.node)
        });
        let starts = matches!(step.handling, Handling::Start);
        if starts || self.ticks || tick.is_some() {
            self.tick(step, starts, tick);
        }
        if step.machine.role() == Role::Idle && (starts || step.before.role != Role::Idle) {
            let wanted = step.config().select_after;
            let wanted = wanted.map(|after| if starts { Duration::ZERO } else { after });
            self.findings.expect(Rule::Select, select == wanted, || {
                format!("node {} is idle, and waits {select:?} instead of {wanted:?}", step.node)
            });
        }
    }

    fn tick(&mut self, step: &Step<'_>, starts: bool, after: Option<Duration>) {
        let interval = step.config().heartbeat_interval;
        if starts {
            self.first_tick = step.clock + interval + step.config().tick_phase;
        }
        let right = after.is_some_and(|after| {
            let due = step.clock + after;
            let offset = due.as_nanos().abs_diff(self.first_tick.as_nanos());
            match starts {
                true => offset == 0,
                false => {
                    let is_next = !after.is_zero() && after <= interval;
                    is_next && offset.is_multiple_of(interval.as_nanos() as u64)
                }
            }
        });
        self.findings.expect(Rule::Tick, right, || {
            format!(
                "node {} sets its tick to {after:?} at {}; one is due every {interval:?} from {}",
                step.node, step.clock, self.first_tick
            )
        });
    }
}
