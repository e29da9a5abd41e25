//! The story in a log of an unknown scenario.

use std::io::Cursor;

use crate::files::error::LogError;
use crate::log::file::RawLog;
use crate::log::format::Log;
use crate::log::requests::ReadRequests;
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
        let mut requests = SkipRequests { failed: false };
        match log.read_unchecked(&mut requests) {
            Err(_) if requests.failed => {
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

/// Skips requests in JSON. In the compact form, their length depends on their type.
struct SkipRequests {
    /// True after a compact request.
    failed: bool,
}

impl ReadRequests for SkipRequests {
    fn json(&mut self, _: &str) -> Result<(), serde_json::Error> {
        Ok(())
    }

    fn compact(&mut self, _: &mut Cursor<&[u8]>) -> Result<(), String> {
        self.failed = true;
        Err(String::new())
    }
}
