//! The data of a system as numbers that add up.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use stormglass_machine::NodeId;
use stormglass_machine::internal::hash_of;
use stormglass_outside::{Effect, Repetition};
use stormglass_process::internal::Peers;
use stormglass_stores::{Cell, Contents, Table};

/// Longer values are prose, and no states.
const LONGEST_WORD: usize = 40;

/// A number that describes data. The order is that in which findings are reported.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) enum Quantity {
    /// Number of the rows of a table.
    Rows(String),
    /// Number of the calls that have changed the outside world, by their pattern.
    Calls {
        pattern: String,
        /// Providers expect repetitions, as of mail.
        may_repeat: bool,
    },
    /// The sum of a column, in millionths.
    Sum(Column),
    /// Number of the rows that have a value such as `paid`. Values with digits do not count, since they are times or ids.
    Word(Column, String),
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct Column {
    pub(crate) table: String,
    pub(crate) name: String,
}

impl Quantity {
    /// The name by which a manifest accepts its findings.
    pub(crate) fn name(&self) -> String {
        match self {
            Quantity::Rows(table) => format!("rows: {table}"),
            Quantity::Calls { pattern, .. } => format!("calls: {pattern}"),
            Quantity::Sum(it) | Quantity::Word(it, _) => {
                format!("values: {}.{}", it.table, it.name)
            }
        }
    }

    /// The rows of its table, if it describes a column.
    pub(crate) fn rows(&self) -> Option<Quantity> {
        let (Quantity::Sum(column) | Quantity::Word(column, _)) = self else { return None };
        Some(Quantity::Rows(column.table.clone()))
    }

    /// True if a change above its footprint is no finding. A failure may leave a row in any state, and repeated calls
    /// have a [checker of their own](crate::outside).
    pub(super) fn may_exceed(&self) -> bool {
        matches!(self, Quantity::Word(..) | Quantity::Calls { .. })
    }

    /// True if a failed step must make all of its change or none.
    pub(super) fn is_atomic(&self) -> bool {
        !matches!(self, Quantity::Word(..) | Quantity::Calls { may_repeat: true, .. })
    }

    /// A noun for it.
    pub(crate) fn subject(&self) -> String {
        match self {
            Quantity::Rows(table) => format!("the number of rows in {table}"),
            Quantity::Calls { pattern, .. } => format!("the number of effects of `{pattern}`"),
            Quantity::Sum(it) => format!("the sum of {}.{}", it.table, it.name),
            Quantity::Word(it, word) => {
                format!("the number of rows in {} with {} = {word:?}", it.table, it.name)
            }
        }
    }

    /// A change of it, with its sign.
    pub(crate) fn change(&self, amount: i128) -> String {
        let sign = if amount > 0 { "+" } else { "" };
        match self {
            Quantity::Sum(_) => format!("{sign}{}", Cell::Number(amount)),
            _ => format!("{sign}{amount}"),
        }
    }
}

/// The quantities of some data, or their changes. Tables of one name add up, as the shards of a cluster do.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Census {
    /// No amount is 0.
    amounts: BTreeMap<Quantity, i128>,
    /// The sum of the hashes of each column's numbers. It changes if an amount moves between two rows.
    digests: BTreeMap<Column, i128>,
}

impl Census {
    /// Keys with an expiry do not count, since any of them may vanish.
    pub(crate) fn add(&mut self, contents: &Contents) {
        let lasting = contents.tables.iter().filter(|(name, _)| !contents.expiring.contains(*name));
        lasting.for_each(|(name, table)| self.add_table(name, table));
    }

    /// Adds the effects on the outside world, which is this node.
    pub(crate) fn add_calls(&mut self, peers: &dyn Peers, outside: NodeId) {
        for Effect { pattern, repetition, .. } in crate::outside::effects(peers, outside) {
            let may_repeat = repetition != Repetition::Harmful;
            add(&mut self.amounts, Quantity::Calls { pattern, may_repeat }, 1);
        }
    }

    fn add_table(&mut self, table: &str, Table { columns, rows, foreign_keys }: &Table) {
        add(&mut self.amounts, Quantity::Rows(table.to_owned()), rows.len() as i128);
        for (position, name) in columns.iter().enumerate() {
            let (mut sum, mut digest, mut words) = (0_i128, 0, BTreeMap::<&str, i128>::new());
            let is_foreign_key = foreign_keys.contains(name);
            for row in rows {
                match &row[position] {
                    // The id of the newest row grows like a counter, until a rollback skips one.
                    Cell::Number(_) if is_foreign_key => {}
                    Cell::Number(number) => {
                        sum = sum.wrapping_add(*number);
                        digest += i128::from(hash_of(number));
                    }
                    Cell::Text(text) if is_word(text) => *words.entry(text).or_default() += 1,
                    Cell::Text(_) | Cell::Null => {}
                }
            }
            let column = Column { table: table.to_owned(), name: name.clone() };
            for (word, count) in words {
                add(&mut self.amounts, Quantity::Word(column.clone(), word.to_owned()), count);
            }
            add(&mut self.amounts, Quantity::Sum(column.clone()), sum);
            add(&mut self.digests, column, digest);
        }
    }

    /// The changes since an earlier census.
    pub(crate) fn since(&self, earlier: &Census) -> Census {
        let mut change = self.clone();
        for (quantity, amount) in &earlier.amounts {
            add(&mut change.amounts, quantity.clone(), amount.wrapping_neg());
        }
        for (column, digest) in &earlier.digests {
            add(&mut change.digests, column.clone(), -digest);
        }
        change
    }

    pub(crate) fn amount(&self, quantity: &Quantity) -> i128 {
        self.amounts.get(quantity).copied().unwrap_or(0)
    }

    /// The quantities that are not 0.
    pub(crate) fn quantities(&self) -> impl Iterator<Item = &Quantity> {
        self.amounts.keys()
    }

    /// The columns whose numbers have changed, while their tables have kept their sizes.
    pub(crate) fn updated_columns(&self) -> impl Iterator<Item = &Column> {
        self.digests.keys().filter(|it| self.amount(&Quantity::Rows(it.table.clone())) == 0)
    }

    pub(crate) fn words_of(&self, column: &Column) -> BTreeSet<&str> {
        let later = self.amounts.range(Quantity::Word(column.clone(), String::new())..);
        let words = later.map_while(|(quantity, _)| match quantity {
            Quantity::Word(its, word) if its == column => Some(&**word),
            _ => None,
        });
        words.collect()
    }
}

fn is_word(text: &str) -> bool {
    (1..=LONGEST_WORD).contains(&text.len()) && !text.contains(|it: char| it.is_ascii_digit())
}

fn add<K: Ord>(all: &mut BTreeMap<K, i128>, key: K, amount: i128) {
    let sum = all.remove(&key).unwrap_or(0).wrapping_add(amount);
    all.extend((sum != 0).then_some((key, sum)));
}
