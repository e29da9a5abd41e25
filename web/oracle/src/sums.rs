//! Decides whether some choice among possible changes adds up to a given one. Each list has an item for each quantity.

use std::ops::{Add, Mul, Neg};

use crate::thresholds::MOST_TRIES;

/// No change is larger. Thousands of such amounts add up without an overflow.
pub(crate) const UNBOUNDED: i128 = 1 << 108;

/// The amounts from one to another.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Span {
    pub low: i128,
    pub high: i128,
}

impl Span {
    pub fn of(amount: i128) -> Span {
        Span { low: amount, high: amount }
    }

    /// The amounts between 0 and this one.
    pub fn up_to(amount: i128) -> Span {
        Span::of(amount).with(0)
    }

    /// The smallest span that also has this amount.
    pub fn with(self, amount: i128) -> Span {
        Span { low: self.low.min(amount), high: self.high.max(amount) }
    }

    pub fn contains(self, amount: i128) -> bool {
        (self.low..=self.high).contains(&amount)
    }
}

impl Add for Span {
    type Output = Span;

    fn add(self, other: Span) -> Span {
        Span { low: self.low + other.low, high: self.high + other.high }
    }
}

impl Mul<u32> for Span {
    type Output = Span;

    fn mul(self, times: u32) -> Span {
        Span { low: self.low * i128::from(times), high: self.high * i128::from(times) }
    }
}

impl Neg for Span {
    type Output = Span;

    fn neg(self) -> Span {
        Span { low: -self.high, high: -self.low }
    }
}

/// A change of all quantities together, which may have occurred up to so many times.
#[derive(Clone, Debug)]
pub struct Choice {
    pub spans: Vec<Span>,
    pub times: u32,
}

/// The changes of the quantity at a position that some choices can make.
pub fn reach(choices: &[&Choice], position: usize) -> Span {
    choices.iter().fold(Span::default(), |sum, it| sum + it.spans[position].with(0) * it.times)
}

/// True if some of the choices together make this change. `None` if there are too many combinations to tell.
pub fn explains(choices: &[&Choice], change: &[i128]) -> Option<bool> {
    let possible = choices.iter().filter(|it| it.times > 0);
    // A choice that may change nothing is best taken as often as possible.
    let (free, bound): (Vec<&Choice>, Vec<_>) =
        possible.partition(|it| it.spans.iter().all(|it| it.contains(0)));
    let balance = change.iter().enumerate().map(|(nth, it)| reach(&free, nth) + Span::of(-it));
    can_balance(&bound, &Vec::from_iter(balance), &mut { MOST_TRIES })
}

/// True if some of the choices bring each balance to 0. `None` if the tries run out.
fn can_balance(choices: &[&Choice], balance: &[Span], tries: &mut u32) -> Option<bool> {
    if !balance.iter().enumerate().all(|(nth, it)| (*it + reach(choices, nth)).contains(0)) {
        return Some(false);
    }
    let Some((choice, others)) = choices.split_first() else { return Some(true) };
    *tries = tries.checked_sub(1)?;
    for times in 0..=choice.times {
        let with = balance.iter().zip(&choice.spans).map(|(sum, it)| *sum + *it * times);
        if can_balance(others, &Vec::from_iter(with), tries)? {
            return Some(true);
        }
    }
    Some(false)
}
