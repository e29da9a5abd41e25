use stormglass_machine::Time;
use stormglass_replica::constants::{STARVATION_GRANT_PER_MILLION, STARVATION_WINDOW};
use stormglass_replica::{BandwidthClass, Config};

const NANOS: u128 = 1_000_000_000;

/// A model of a leader's budget for catch-up. Its capacity is the refill of one second, and it
/// counts billionths of a byte.
#[derive(Clone, Debug, Default)]
pub struct Budget {
    rate: u128,
    background: u128,
    level: u128,
    debt: u128,
    at: Time,
    background_at: Time,
    /// True if costs beyond the limit of their class are admitted when the budget is full.
    oversized: bool,
}

impl Budget {
    /// A full budget, at the start of the process.
    pub fn new(config: &Config, at: Time) -> Budget {
        let network = u128::from(config.network_bytes_per_second);
        let rate = network * u128::from(config.budget_per_million) / 1_000_000;
        let background = rate * NANOS / 1_000_000 * u128::from(config.background_per_million);
        let level = rate * NANOS;
        let oversized = config.hardening.oversized_grants;
        Budget { rate, background, level, debt: 0, at, background_at: at, oversized }
    }

    /// Whole bytes that are left.
    pub fn bytes(&self) -> u64 {
        (self.level / NANOS) as u64
    }

    /// Whole bytes that class Realtime has taken from an empty budget.
    pub fn debt(&self) -> u64 {
        (self.debt / NANOS) as u64
    }

    /// Describes the budget with `available` bytes left, and the limit of a class.
    pub(super) fn describe(&self, class: BandwidthClass, available: u64) -> String {
        let most = match class {
            BandwidthClass::Foreground => self.rate,
            BandwidthClass::Background => self.background / NANOS,
            BandwidthClass::Realtime => self.rate / 2,
        };
        let full = if u128::from(available) == self.rate { " (full)" } else { "" };
        format!(
            "the share of class {class:?} is {most} bytes, and the budget holds {available} of \
             {} bytes{full}",
            self.rate
        )
    }

    /// Takes this many bytes out of the budget. False if they are not available.
    pub fn admit(&mut self, class: BandwidthClass, bytes: u64, now: Time) -> bool {
        let full = self.rate * NANOS;
        let gained = now.since(self.at).as_nanos() * self.rate;
        self.level = full.min(self.level + gained);
        self.at = now;
        let cost = u128::from(bytes) * NANOS;
        let share = |per_million: u32| full / 1_000_000 * u128::from(per_million);
        let has_turn = |most| self.oversized && cost > most && self.level == full;
        let admitted = match class {
            BandwidthClass::Foreground => self.level >= cost || self.level == full,
            BandwidthClass::Background => {
                let small = self.oversized || cost <= share(STARVATION_GRANT_PER_MILLION);
                let starved = now.since(self.background_at) > STARVATION_WINDOW && small;
                let background = self.background;
                self.level >= cost + (full - background) || starved || has_turn(background)
            }
            BandwidthClass::Realtime => cost <= full / 2 || has_turn(full / 2),
        };
        if admitted {
            if class == BandwidthClass::Realtime {
                self.debt += cost.saturating_sub(self.level);
            }
            self.level = self.level.saturating_sub(cost);
            if class == BandwidthClass::Background {
                self.background_at = now;
            }
        }
        admitted
    }
}
