//! The story in a log of an unknown scenario.

use std::cell::Cell;
use std::io::Cursor;

use crate::files::error::LogError;
use crate::log::format::Log;
use crate::log::read::RawLog;
use crate::picture::page::story_page;

/// The story in a log, read without the log's scenario.
///
/// Programs print it if they do not know the scenario, and so cannot replay the log.
#[derive(Clone, Debug)]
pub struct StoredStory {
    log: Log<()>,
}

impl StoredStory {
    /// Reads the story of a log.
    ///
    /// # Errors
    ///
    /// If the log is malformed, or if it is compact and has requests.
    pub fn read(log: &RawLog) -> Result<StoredStory, LogError> {
        // In the compact form, the length of a request depends on its type.
        let has_compact_request = Cell::new(false);
        let refuse = |_: &mut Cursor<&[u8]>| {
            has_compact_request.set(true);
            Err(String::new())
        };
        match log.read_unchecked(&|_| Ok(()), &refuse) {
            Err(_) if has_compact_request.get() => {
                Err(LogError::NeedsScenario { path: log.path().to_owned() })
            }
            read => Ok(StoredStory { log: read? }),
        }
    }

    /// The lines of the story.
    pub fn lines(&self) -> &[String] {
        &self.log.story
    }

    /// A page with the violation and the story.
    pub fn html(&self) -> String {
        story_page(&self.log)
    }
}
