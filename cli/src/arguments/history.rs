use std::path::PathBuf;

use clap::builder::{PossibleValuesParser, TypedValueParser};
use clap::{Args, ValueEnum};
use stormglass_history::Bounds;
use stormglass_history::form::edn::Edn;
use stormglass_history::form::jepsen::NilRead;
use stormglass_history::isolation::Level;
use stormglass_history::models::value::{AnyValue, Value};

/// The largest `--memory`, 64 GiB. The search numbers its configurations with 32 bits.
const MAX_MEMORY: u64 = 64 << 10;

/// Check a history of clients for linearizability or isolation.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  stormglass history history.edn --model register
  stormglass history history.edn --model register --initial 0 --nil unknown
  stormglass history history.edn --model register --keyed
  stormglass history history.json --model queue --json
  stormglass history history.edn --model list-append --level snapshot-isolation

The file has the events of Jepsen in EDN or JSON (an array, or one per line), or is the JSON of \
stormglass_history::form::json. A history is linearizable if one sequential order of its calls \
explains all responses and keeps the order of calls that do not overlap. The command draws such an \
order; if there is none, it names the first response that does not fit.

The models list-append and rw-register are for transactions, as Elle records them. The command names \
the anomalies that --level forbids, each with the transactions that show it, and then exits with 1.

Exit codes: 0 linearizable; 1 not linearizable; 2 no verdict, because of bad usage, an unreadable \
or ambiguous file, or a search that needs more than --steps or --memory.")]
pub(crate) struct History {
    /// File with the history.
    pub(crate) file: PathBuf,
    /// Type of the object that the clients used.
    #[arg(long)]
    pub(crate) model: Model,
    /// Isolation level of transactions [default: strict-serializable].
    #[arg(long, value_parser = level_parser())]
    pub(crate) level: Option<Level>,
    /// Value of a register before the first write, in EDN [default: none].
    #[arg(long, value_name = "VALUE", value_parser = parse_value, allow_hyphen_values = true)]
    pub(crate) initial: Option<AnyValue>,
    /// One object per key: each value is a pair of key and value, as in jepsen.independent.
    #[arg(long)]
    pub(crate) keyed: bool,
    /// One object per value of this field of the events [default: key, if its values differ].
    #[arg(long, value_name = "FIELD", value_parser = parse_field, conflicts_with = "keyed")]
    pub(crate) key: Option<String>,
    /// Fields that do not matter where the model has no use for them, separated by commas.
    #[arg(long, value_name = "FIELDS", value_parser = parse_field, value_delimiter = ',')]
    pub(crate) ignore: Vec<String>,
    /// Order of the events if their times go back [default: both must give the same verdict].
    #[arg(long, value_enum)]
    pub(crate) order: Option<EventOrder>,
    /// Meaning of a read or dequeue that returns nil.
    #[arg(long, value_enum, default_value_t = Nil::Empty)]
    pub(crate) nil: Nil,
    /// Number of steps that the search may take.
    #[arg(long, value_name = "N", default_value_t = Bounds::default().steps)]
    #[arg(value_parser = clap::value_parser!(u64).range(1..))]
    pub(crate) steps: u64,
    /// Memory for the tables of the search, in MiB; the process may need twice as much.
    #[arg(long, value_name = "MIB", default_value_t = Bounds::default().bytes >> 20)]
    #[arg(value_parser = clap::value_parser!(u64).range(1..=MAX_MEMORY))]
    pub(crate) memory: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum Model {
    /// read, write, cas
    #[value(alias = "cas-register")]
    Register,
    /// get, put, delete, cas; each with a key
    Map,
    /// append, read
    List,
    /// add, read
    Counter,
    /// enqueue, dequeue; first in, first out
    #[value(alias = "fifo-queue")]
    Queue,
    /// add, read; a read returns all values
    Set,
    /// acquire, release; by the named owner, or else by the process
    #[value(alias = "mutex")]
    Lock,
    /// transactions of append and r
    ListAppend,
    /// transactions of w and r
    RwRegister,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
pub(crate) enum Nil {
    /// The object was empty, as in Porcupine.
    Empty,
    /// The value read is unknown, as in Knossos.
    Unknown,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum EventOrder {
    /// As they stand in the file, as in Jepsen.
    File,
    /// By their times, or else by their indices.
    Time,
}

impl From<Nil> for NilRead {
    fn from(nil: Nil) -> NilRead {
        match nil {
            Nil::Empty => NilRead::Empty,
            Nil::Unknown => NilRead::Unknown,
        }
    }
}

fn level_parser() -> impl TypedValueParser<Value = Level> {
    PossibleValuesParser::new(Level::ALL.iter().map(|level| level.name())).map(|name| {
        *Level::ALL.iter().find(|level| level.name() == name).expect("it is one of the names")
    })
}

/// Accepts the name of a field with or without the colon of EDN.
fn parse_field(text: &str) -> Result<String, String> {
    match text.trim_start_matches(':') {
        "" => Err("name a field of the events".to_owned()),
        name => Ok(name.to_owned()),
    }
}

fn parse_value(text: &str) -> Result<AnyValue, String> {
    let value = Edn::read(text).map_err(|error| error.to_string())?;
    AnyValue::from_edn(&value).ok_or_else(|| "nil is no value; leave the option out".to_owned())
}
