use alloc::borrow::Cow;
use alloc::format;
use alloc::string::String;
use core::ops::RangeInclusive;

use crate::Rng;

/// The values of the parameters of a fault. Unused ones are zero.
pub(crate) type Values = [u64; 4];

/// Stands for a parameter in a description.
const PLACEHOLDER: &str = "{}";

/// A family of faults that a machine or a program carries out itself, with `N` parameters.
///
/// It is a [buggify point](crate::Env::sometimes_here) with parameters and a switch. Seeds choose
/// the calls of [`Env::fault`](crate::Env::fault) at which it occurs, and three in four seeds leave it
/// out. The shrinker removes each fault, or lowers its parameters.
///
/// ```
/// use stormglass_machine::{Env, FaultFamily, Machine};
///
/// const SHORT_WRITE: FaultFamily<1> = FaultFamily::new("a write is short by {} bytes", [1..=4095]);
///
/// fn written<M: Machine>(length: u64, env: &mut Env<'_, M>) -> u64 {
///     env.fault(&SHORT_WRITE).map_or(length, |[missing]| length.saturating_sub(missing))
/// }
/// ```
#[derive(Clone, Copy, Debug)]
pub struct FaultFamily<const N: usize = 0>(Point);

impl<const N: usize> FaultFamily<N> {
    /// Declares a family. The description has a `{}` for each parameter, and names the family in logs,
    /// stories and reports. Each parameter has a range, in which lower values are simpler.
    ///
    /// # Panics
    ///
    /// If there are more than four parameters, if a range is empty, or if the description does not
    /// fit them. For a constant this is a compile error.
    pub const fn new(description: &'static str, ranges: [RangeInclusive<u64>; N]) -> Self {
        let mut point = Point { is_family: true, parameters: N, ..Point::plain(description) };
        assert!(N <= point.lowest.len(), "a fault family has at most four parameters");
        assert!(placeholders(description) == N, "{}", MISFIT);
        let mut nth = 0;
        while nth < N {
            (point.lowest[nth], point.highest[nth]) = (*ranges[nth].start(), *ranges[nth].end());
            assert!(point.lowest[nth] <= point.highest[nth], "the range of a parameter is empty");
            nth += 1;
        }
        FaultFamily(point)
    }

    /// Sets the highest rate of the fault; the default is one in 2 calls. Each seed draws a rate from
    /// this one down to a 32nd of it.
    ///
    /// # Panics
    ///
    /// If `calls` is not within 1 and 10,000.
    #[must_use]
    pub const fn at_most_one_in(self, calls: u32) -> Self {
        assert!(matches!(calls, 1..=10_000), "the highest rate is one in 1 to 10,000 calls");
        FaultFamily(Point { odds: 1_000_000 / calls, ..self.0 })
    }

    /// Leaves the family out of scenarios that do not switch it [on](FaultFamily::on).
    #[must_use]
    pub const fn off_by_default(self) -> Self {
        FaultFamily(Point { is_on_by_default: false, ..self.0 })
    }

    /// Makes it a random choice of the program: each seed draws uniform parameters for each of a node's first calls.
    #[doc(hidden)]
    #[must_use]
    pub const fn choice(self) -> Self {
        FaultFamily(Point { is_choice: true, ..self.0 })
    }

    /// The same family with the description of one place or subject, such as `"GET /orders:
    /// connection reset"`. Its calls are numbered and counted apart, and it has the same switch.
    ///
    /// # Panics
    ///
    /// If the description does not fit the parameters.
    #[must_use]
    pub const fn described_as(self, description: &'static str) -> Self {
        assert!(N == 0 || placeholders(description) == N, "{}", MISFIT);
        FaultFamily(Point { description, ..self.0 })
    }

    /// The description with which it was declared.
    pub const fn name(&self) -> &'static str {
        self.0.family
    }

    /// The switch that allows this family in a scenario, even if `Faults::sites` is off.
    pub const fn on(&self) -> FaultSwitch {
        FaultSwitch { family: self.0.family, is_on: true }
    }

    /// The switch that forbids this family in a scenario.
    pub const fn off(&self) -> FaultSwitch {
        FaultSwitch { family: self.0.family, is_on: false }
    }

    /// True if the last of its switches in a list is on. `None` if the list has none.
    #[doc(hidden)]
    pub fn switched_by(&self, switches: &[FaultSwitch]) -> Option<bool> {
        self.0.switched_by(switches)
    }

    /// The family without the number of parameters in its type.
    #[doc(hidden)]
    pub const fn point(&self) -> &Point {
        &self.0
    }
}

const MISFIT: &str = "the description of a fault family needs one `{}` for each parameter";

const fn placeholders(description: &str) -> usize {
    let (mut count, mut bytes) = (0, description.as_bytes());
    while let [first, rest @ ..] = bytes {
        count += matches!((first, rest), (b'{', [b'}', ..])) as usize;
        bytes = rest;
    }
    count
}

/// Allows or forbids a [`FaultFamily`] in the searches of a scenario. Replays and scripts ignore it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct FaultSwitch {
    pub(crate) family: &'static str,
    pub(crate) is_on: bool,
}

/// A buggify point, which may belong to a [`FaultFamily`].
#[doc(hidden)]
#[derive(Clone, Copy, Debug)]
pub struct Point {
    /// Name of its switch.
    pub(crate) family: &'static str,
    /// Name of the point, with a placeholder for each parameter.
    pub description: &'static str,
    /// False for a point of [`Env::sometimes_here`](crate::Env::sometimes_here).
    pub is_family: bool,
    /// False if it needs its switch.
    pub is_on_by_default: bool,
    /// See [`FaultFamily::choice`].
    pub is_choice: bool,
    /// See [`Point::aimed_if`].
    pub(crate) is_aimed: bool,
    /// Highest probability to fire, in a million.
    pub(crate) odds: u32,
    parameters: usize,
    /// The simplest values.
    pub lowest: Values,
    highest: Values,
}

impl Point {
    /// A point without parameters.
    #[inline]
    pub const fn plain(name: &'static str) -> Point {
        Point {
            family: name,
            description: name,
            is_family: false,
            is_on_by_default: true,
            is_choice: false,
            is_aimed: false,
            odds: 500_000,
            parameters: 0,
            lowest: [0; 4],
            highest: [0; 4],
        }
    }

    /// The same point for one call. If that is aimed, it fires in any search that allows it.
    #[must_use]
    pub fn aimed_if(&self, is_aimed: bool) -> Point {
        Point { is_aimed, ..*self }
    }

    /// The same point for one call, which fires with this value of its first parameter.
    #[must_use]
    pub fn aimed_with(&self, value: u64) -> Point {
        let mut point = self.aimed_if(true);
        (point.lowest[0], point.highest[0]) = (value, value);
        point
    }

    /// The same point, whose parameter at a position is drawn only up to a value.
    #[must_use]
    pub fn at_most(&self, position: usize, value: u64) -> Point {
        let mut point = *self;
        point.highest[position] = point.highest[position].min(value).max(point.lowest[position]);
        point
    }

    /// True if both have the same switch.
    pub fn shares_family(&self, other: &Point) -> bool {
        self.family == other.family
    }

    /// True if the last of its switches in a list is on. `None` if the list has none.
    pub fn switched_by(&self, switches: &[FaultSwitch]) -> Option<bool> {
        switches.iter().rfind(|switch| switch.family == self.family).map(|switch| switch.is_on)
    }

    /// Draws each parameter: in half of the cases an end of its range, else a value of any magnitude.
    pub(crate) fn draw(&self, rng: &mut Rng) -> Values {
        let mut values = self.lowest;
        for (value, highest) in values.iter_mut().zip(self.highest).take(self.parameters) {
            let width = highest - *value;
            *value += match rng.below(4) {
                _ if self.is_choice => rng.within(0..=width),
                0 => 0,
                1 => width,
                _ => {
                    let most = width >> rng.below(u64::from(width.max(1).ilog2()) + 1);
                    rng.within(0..=most)
                }
            };
        }
        values
    }

    /// The name of a firing in a log: the description with each value in its braces.
    pub fn logged(&self, values: &[u64]) -> Cow<'static, str> {
        if self.parameters == 0 {
            return self.description.into();
        }
        let fill = |text: String, value| text.replacen(PLACEHOLDER, &format!("{{{value}}}"), 1);
        values[..self.parameters].iter().fold(self.description.into(), fill).into()
    }

    /// The values of a name in a log. `None` if it names another point, or if a value is out of range.
    pub fn values_in(&self, logged: &str) -> Option<Values> {
        let (mut values, mut rest) = (self.lowest, logged);
        for (nth, before) in self.description.split(PLACEHOLDER).take(self.parameters).enumerate() {
            let (digits, after) = rest.strip_prefix(before)?.strip_prefix('{')?.split_once('}')?;
            let range = self.lowest[nth]..=self.highest[nth];
            (values[nth], rest) = (digits.parse().ok().filter(|one| range.contains(one))?, after);
        }
        (self.logged(&values) == logged).then_some(values)
    }
}

#[cfg(test)]
mod tests {
    use alloc::collections::BTreeSet;

    use super::*;

    const LATE: FaultFamily<2> =
        FaultFamily::new("{} of {7} are {} ms late", [1..=3, 0..=u64::MAX]);

    #[test]
    fn a_name_in_a_log_has_the_values_of_one_point() {
        assert_eq!(LATE.0.logged(&[2, 50]), "{2} of {7} are {50} ms late");
        assert_eq!(LATE.0.values_in("{2} of {7} are {50} ms late"), Some([2, 50, 0, 0]));
        for other in
            ["{4} of {7} are {5} ms late", "{02} of {7} are {5} ms late", "{2} of {7} are {5}"]
        {
            assert_eq!(LATE.0.values_in(other), None, "{other}");
        }
        let plain = Point::plain("GET /{}");
        assert!(plain.values_in("GET /{}").is_some() && plain.values_in("GET /{0}").is_none());
    }

    #[test]
    fn values_of_all_magnitudes_are_drawn_within_their_ranges() {
        let mut rng = Rng::new(0, "test", 0);
        let drawn = [(); 5_000].map(|()| LATE.0.draw(&mut rng));
        assert_eq!(BTreeSet::from(drawn.map(|values| values[0])), BTreeSet::from([1, 2, 3]));
        assert_eq!(BTreeSet::from(drawn.map(|values| values[1].leading_zeros())).len(), 65);
    }

    #[test]
    #[should_panic(expected = "needs one `{}` for each parameter")]
    fn a_description_without_its_parameter_is_refused() {
        FaultFamily::new("a write is short", [1..=2]);
    }
}
