//! A noted call on a file.

use crate::Errno;

/// A call, or several long reads or writes of one file in a row.
pub(crate) struct FileCall {
    /// Number of the step's actions before it.
    pub(super) position: usize,
    /// The progress of the step after the first and the last of the calls that it joins.
    pub(super) progress: [usize; 2],
    pub(super) verb: Verb,
    pub(super) subject: String,
    pub(super) amount: Option<Amount>,
    pub(super) error: Option<Errno>,
}

/// A call on a file, as a story needs it.
pub struct DescribedFileCall {
    /// Number of the step's packets before it. Writes are no such mark, since the page cache adds, moves and drops them.
    pub sends: usize,
    /// The progress of the step after its first and its last part.
    pub progress: [usize; 2],
    /// Its text in full and in brief.
    pub texts: [String; 2],
    /// It only reads.
    pub is_read: bool,
    /// The error of the disk.
    pub error: Option<Errno>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Verb {
    Read,
    Write,
    /// The words for a call that transfers no data.
    Other(&'static str),
}

pub(super) enum Amount {
    Data(Vec<u8>),
    Bytes(i64),
}

impl FileCall {
    pub(super) fn describe(&self, shown: fn(&[u8]) -> String) -> String {
        let FileCall { verb, subject, amount, error, .. } = self;
        let (verb, to) = match *verb {
            Verb::Read => ("reads", "from"),
            Verb::Write => ("writes", "to"),
            Verb::Other(words) => (words, ""),
        };
        match (error, amount) {
            (Some(error), _) => format!("{verb} {subject}, which fails with {error:?}"),
            (None, None) => format!("{verb} {subject}"),
            (None, Some(Amount::Data(data))) => {
                format!("{verb} {} {to} {subject}", shown(data))
            }
            (None, Some(Amount::Bytes(bytes))) => format!("{verb} {bytes} bytes {to} {subject}"),
        }
    }
}
