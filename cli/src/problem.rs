use std::fmt;
use std::path::Path;

use clap::error::ErrorKind;
use stormglass_campaign::{PartError, ResumeError, UnknownName};
use stormglass_exchange::ExchangeError;
use stormglass_nightly::LedgerError;
use stormglass_replay::LogError;
use stormglass_replay::internal::{is_disk_full, shown_line};

/// An error of the command, printed as one line that says what to do.
#[derive(Debug)]
pub(crate) struct Problem {
    line: String,
    /// Further lines, such as a node's last output. They are indented.
    details: String,
}

impl Problem {
    pub(crate) fn new(text: impl Into<String>) -> Problem {
        Problem::with_details(text, "")
    }

    pub(crate) fn with_details(line: impl Into<String>, details: &str) -> Problem {
        Problem { line: line.into(), details: details.to_owned() }
    }

    /// An error in writing files. The advice is for other causes than a full disk.
    pub(crate) fn unwritten(error: LogError, advice: &str) -> Problem {
        match error {
            LogError::File { path, source } => Problem::file(&path, &source, advice),
            other => other.into(),
        }
    }

    /// An error of the file system. The advice is for other causes than a full disk.
    pub(crate) fn file(path: &Path, error: &std::io::Error, advice: &str) -> Problem {
        let advice = if is_disk_full(error) { "free some space" } else { advice };
        Problem::new(format!("{}: {error}; {advice}", path.display()))
    }
}

impl fmt::Display for Problem {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let words = self.line.split(['\n', '\r']).map(str::trim).filter(|line| !line.is_empty());
        formatter.write_str(&shown_line(&words.collect::<Vec<_>>().join(" ")))?;
        for line in self.details.lines() {
            let indented = format!("  {}", line.replace('\t', "    "));
            write!(formatter, "\n{}", shown_line(indented.trim_end()))?;
        }
        Ok(())
    }
}

/// Converts errors that already say what to do.
macro_rules! from_advice {
    ($($error:ty),*) => {$(
        impl From<$error> for Problem {
            fn from(error: $error) -> Problem {
                Problem::new(error.to_string())
            }
        }
    )*};
}

from_advice!(UnknownName, ResumeError, PartError, ExchangeError, LedgerError);

impl From<LogError> for Problem {
    fn from(error: LogError) -> Problem {
        let advice = match &error {
            LogError::File { source, .. } if is_disk_full(source) => "",
            LogError::NoFile { .. } | LogError::LostLink { .. } => "; name a file",
            LogError::File { .. } => "; check the path and its permissions",
            LogError::Malformed { .. } => "; correct it there, or restore the log from a backup",
            _ => "",
        };
        Problem::new(format!("{error}{advice}"))
    }
}

/// Keeps the message of clap and drops its summary of usage.
impl From<clap::Error> for Problem {
    fn from(misuse: clap::Error) -> Problem {
        use ErrorKind::{DisplayHelpOnMissingArgumentOrSubcommand, MissingSubcommand};
        if matches!(misuse.kind(), DisplayHelpOnMissingArgumentOrSubcommand | MissingSubcommand) {
            return Problem::new("no command is given; --help lists them");
        }
        let text = misuse.render().to_string();
        let text = text.strip_prefix("error: ").unwrap_or(&text);
        let message = text.lines().map(str::trim).take_while(|line| {
            !line.starts_with("Usage:") && !line.starts_with("For more information")
        });
        // The tip to pass a flag as a value is never useful here.
        let useful = |line: &&str| !line.is_empty() && !line.starts_with("tip: to pass ");
        let message: Vec<_> = message.filter(useful).collect();
        let message = message.join(" ").replace(" tip: ", "; ");
        Problem::new(format!("{message}; --help explains the usage"))
    }
}
