//! The results of a confirmation.

/// The result on a real system, with its evidence in words.
#[derive(Debug, PartialEq, Eq)]
pub enum Confirmation {
    /// The fault does the harm of the finding.
    Shown(String),
    /// The fault has occurred without that harm.
    NotShown(String),
}

/// The reason why a finding cannot be tried on a real system.
#[derive(Debug, PartialEq, Eq)]
pub enum ConfirmError {
    /// An option of the command is wrong. The message names that option.
    Argument(String),
    /// The finding does not suit the command or the system. The message does not name its log.
    Finding(String),
}

impl From<String> for ConfirmError {
    fn from(message: String) -> Self {
        ConfirmError::Finding(message)
    }
}

impl From<&str> for ConfirmError {
    fn from(message: &str) -> Self {
        ConfirmError::Finding(message.to_owned())
    }
}
