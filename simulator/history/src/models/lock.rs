//! A mutual exclusion lock.

use serde::{Deserialize, Serialize};

use crate::call::ClientId;
use crate::form::edn::Edn;
use crate::form::jepsen::{Misread, Notation, Reply};
use crate::object::Object;

/// A lock, initially free. It is not reentrant: its owner cannot acquire it again.
///
/// An operation on a held lock returns [`LockResult::Busy`] immediately. A lock that makes its
/// callers wait fits the model as well: their calls complete late, with [`LockResult::Acquired`].
///
/// Histories of Jepsen rarely name an owner in `:value`. The owner is then the process.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Lock;

/// An operation of a [`Lock`].
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum LockOperation {
    /// Acquires the lock for this owner.
    Acquire(u64),
    /// Releases the lock of this owner.
    Release(u64),
}

/// A result of a [`LockOperation`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum LockResult {
    /// The owner now holds the lock.
    Acquired,
    /// The lock is held, so it was not acquired.
    Busy,
    /// The lock is free again.
    Released,
    /// This owner does not hold the lock, so it was not released.
    NotHeld,
}

use LockOperation::{Acquire, Release};
use LockResult::{Acquired, Busy, NotHeld, Released};

impl Object for Lock {
    type Operation = LockOperation;
    type Result = LockResult;
    type State = Option<u64>;
    type Key = ();

    fn name(&self) -> &str {
        "lock"
    }

    fn key(&self, _: &LockOperation) {}

    fn initial(&self, _: &()) -> Option<u64> {
        None
    }

    fn apply(&self, state: &Option<u64>, operation: &LockOperation) -> (Option<u64>, LockResult) {
        match operation {
            Acquire(owner) if state.is_none() => (Some(*owner), Acquired),
            Acquire(_) => (*state, Busy),
            Release(owner) if *state == Some(*owner) => (None, Released),
            Release(_) => (*state, NotHeld),
        }
    }

    fn reads_only(&self, _: &LockOperation, result: Option<&LockResult>) -> bool {
        matches!(result, Some(Busy | NotHeld))
    }

    fn describe_operation(&self, operation: &LockOperation) -> String {
        match operation {
            Acquire(owner) => format!("acquire by {owner}"),
            Release(owner) => format!("release by {owner}"),
        }
    }

    fn describe_result(&self, result: &LockResult) -> Option<String> {
        let result = match result {
            Acquired => "acquired",
            Busy => "busy",
            Released => "released",
            NotHeld => "not held",
        };
        Some(result.to_owned())
    }

    fn describe_state(&self, state: &Option<u64>) -> String {
        state.map_or_else(|| "free".to_owned(), |owner| format!("held by {owner}"))
    }
}

impl Notation for Lock {
    fn write_operation(&self, operation: &LockOperation) -> (&'static str, Edn) {
        match operation {
            Acquire(owner) => ("acquire", Edn::Integer((*owner).into())),
            Release(owner) => ("release", Edn::Integer((*owner).into())),
        }
    }

    fn operation_names(&self) -> &[&'static str] {
        &["acquire", "release"]
    }

    fn read_operation(&self, name: &str, value: &Edn) -> Result<LockOperation, Misread> {
        let owner = || super::value::Value::from_edn(value).ok_or(Misread::Value("an owner"));
        match name {
            "acquire" => owner().map(Acquire),
            "release" => owner().map(Release),
            _ => Err(Misread::Name),
        }
    }

    fn read_operation_of(
        &self,
        client: ClientId,
        name: &str,
        value: &Edn,
    ) -> Result<LockOperation, Misread> {
        match value {
            Edn::Nil => self.read_operation(name, &Edn::Integer(client.0.into())),
            owner => self.read_operation(name, owner),
        }
    }

    fn write_result(&self, operation: &LockOperation, result: &LockResult) -> Reply {
        match result {
            Acquired | Released => Reply::Ok(self.write_operation(operation).1),
            Busy => Reply::Refused(Edn::Keyword("busy".to_owned())),
            NotHeld => Reply::Refused(Edn::Keyword("not-held".to_owned())),
        }
    }

    fn read_result(&self, operation: &LockOperation, reply: &Reply) -> Result<LockResult, Misread> {
        match (operation, reply) {
            (Acquire(_), Reply::Ok(_)) => Ok(Acquired),
            (Release(_), Reply::Ok(_)) => Ok(Released),
            (Acquire(_), Reply::Refused(Edn::Keyword(word))) if word == "busy" => Ok(Busy),
            (Acquire(_), Reply::Refused(_)) => Err(Misread::Value(":busy")),
            (Release(_), Reply::Refused(Edn::Keyword(word))) if word == "not-held" => Ok(NotHeld),
            (Release(_), Reply::Refused(_)) => Err(Misread::Value(":not-held")),
        }
    }
}
