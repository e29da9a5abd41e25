//! Docker and Podman, and their presence on this computer.

use std::fmt;
use std::io;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use crate::computer::{Computer, run};

#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Engine {
    Docker,
    Podman,
}

impl Engine {
    pub(crate) const ALL: [Engine; 2] = [Engine::Docker, Engine::Podman];

    pub(crate) fn program(self) -> &'static str {
        match self {
            Engine::Docker => "docker",
            Engine::Podman => "podman",
        }
    }
}

impl fmt::Display for Engine {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(self.program())
    }
}

impl Computer {
    /// Asks each installed engine for its version, for at most a second. `None` with `STORMGLASS_OFFLINE=1`.
    #[doc(hidden)]
    pub fn try_engines(&self) -> Option<Vec<(&'static str, io::Result<()>)>> {
        let try_one = |engine: Engine| {
            let mut command = self.command(engine.program())?;
            let waits = |time| time < Duration::from_secs(1);
            let answer =
                tempfile::tempfile().and_then(|it| run(command.arg("version"), "", &it, waits));
            Some((engine.program(), answer))
        };
        self.is_online().then(|| Engine::ALL.into_iter().filter_map(try_one).collect())
    }
}
