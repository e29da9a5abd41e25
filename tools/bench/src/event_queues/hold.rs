use std::time::Duration;

use stormglass_machine::{Dice, NodeId};

use super::{Ball, Queue};

/// Distribution of the time that a ball is in flight.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Delays {
    /// Always 10 ms, as in a world without faults.
    Constant,
    /// From 5 to 15 ms.
    Uniform,
    /// As in a world with faults. Every other ball is a timer of 1 s. The others take 10 ms plus a
    /// random delay whose upper limit is 1.28 s, 0.64 s and so on, each with the same probability.
    Mixed,
}

impl Delays {
    /// All distributions.
    pub const ALL: [Delays; 3] = [Delays::Constant, Delays::Uniform, Delays::Mixed];

    /// Name in the table.
    pub fn name(self) -> &'static str {
        match self {
            Delays::Constant => "constant",
            Delays::Uniform => "uniform",
            Delays::Mixed => "heavy-tailed, and timers",
        }
    }

    #[inline]
    fn draw(self, ball: &Ball, dice: &mut Dice) -> Duration {
        let micros = match self {
            Delays::Constant => 10_000,
            Delays::Uniform => 5_000 + dice.below(10_000),
            Delays::Mixed if ball.from.0.is_multiple_of(2) => 1_000_000,
            Delays::Mixed => {
                let longest = 1_280_000 >> dice.below(8);
                10_000 + dice.below(longest)
            }
        };
        Duration::from_micros(micros)
    }
}

/// The hold model (Vaucher and Duval 1975): each ball that is caught is thrown again, so that the
/// number of balls in flight is constant.
pub trait Hold {
    /// Catches the next ball and throws it again, so many times. Returns a digest of the balls and
    /// their times.
    fn throw(&mut self, times: u64) -> u64;
}

struct Juggler<Q> {
    queue: Q,
    dice: Dice,
    delays: Delays,
}

/// An event queue of this type with so many balls in flight.
pub fn hold<Q: Queue<Ball> + 'static>(delays: Delays, in_flight: usize) -> Box<dyn Hold> {
    let mut queue = Q::new();
    queue.clear();
    let mut dice = Dice::new(0, "hold", 0);
    for number in 0..in_flight as u32 {
        let ball = Ball { from: NodeId(number), to: NodeId(number), number: 0 };
        // Balls start at different times.
        let later = Duration::from_nanos(dice.below(10_000_000));
        let delay = delays.draw(&ball, &mut dice);
        queue.push(stormglass_machine::Time::ZERO + delay + later, ball);
    }
    Box::new(Juggler { queue, dice, delays })
}

impl<Q: Queue<Ball>> Hold for Juggler<Q> {
    fn throw(&mut self, times: u64) -> u64 {
        let mut digest = 0_u64;
        for _ in 0..times {
            let (now, mut ball) = self.queue.pop().expect("all balls are in flight");
            digest = digest.rotate_left(5) ^ now.as_nanos() ^ u64::from(ball.to.0);
            ball.number += 1;
            let delay = self.delays.draw(&ball, &mut self.dice);
            self.queue.push(now + delay, ball);
        }
        digest
    }
}
