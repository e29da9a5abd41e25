//! The defaults that an image has for its containers.

use std::collections::BTreeMap;
use std::time::Duration;

use serde::Deserialize;
use serde::de::IgnoredAny;

/// The instructions of a Dockerfile that concern a running container.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(try_from = "Written")]
#[non_exhaustive]
pub struct Config {
    /// `ENTRYPOINT`.
    pub entrypoint: Vec<String>,
    /// `CMD`.
    pub command: Vec<String>,
    /// `ENV`.
    pub env: Vec<(String, String)>,
    /// `USER`.
    pub user: Option<String>,
    /// `WORKDIR`.
    pub working_folder: Option<String>,
    /// `STOPSIGNAL`, as a name or a number.
    pub stop_signal: Option<String>,
    /// `VOLUME`.
    pub volumes: Vec<String>,
    /// The TCP ports of `EXPOSE`.
    pub ports: Vec<u16>,
    /// `LABEL`.
    pub labels: BTreeMap<String, String>,
    /// `HEALTHCHECK`.
    pub health: Option<Health>,
}

/// The health check of an image. `None` stands for Docker's default.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Health {
    /// The executable and its arguments.
    pub command: Vec<String>,
    /// Time between two checks.
    pub interval: Option<Duration>,
    /// Time after which a check has failed.
    pub timeout: Option<Duration>,
    /// Time after the start in which failures do not count.
    pub start_period: Option<Duration>,
    /// Time between two checks in that period.
    pub start_interval: Option<Duration>,
    /// Number of successive failures after which the container is unhealthy.
    pub retries: Option<u32>,
}

impl Config {
    /// The executable of a container and its arguments. As in Docker, another entry point drops the image's command,
    /// unless it is empty.
    pub fn words(&self, entrypoint: Option<&[String]>, command: Option<&[String]>) -> Vec<String> {
        let usual =
            if entrypoint.is_some_and(|it| !it.is_empty()) { &[][..] } else { &self.command };
        let entrypoint = Some(entrypoint.unwrap_or(&self.entrypoint)).filter(|it| *it != [""]);
        [entrypoint.unwrap_or_default(), command.unwrap_or(usual)].concat()
    }
}

/// The form in JSON, where each value may be `null`.
#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Written {
    entrypoint: Option<Vec<String>>,
    cmd: Option<Vec<String>>,
    env: Option<Vec<String>>,
    user: Option<String>,
    working_dir: Option<String>,
    stop_signal: Option<String>,
    volumes: Option<BTreeMap<String, IgnoredAny>>,
    exposed_ports: Option<BTreeMap<String, IgnoredAny>>,
    labels: Option<BTreeMap<String, String>>,
    healthcheck: Option<WrittenHealth>,
    shell: Option<Vec<String>>,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct WrittenHealth {
    test: Option<Vec<String>>,
    interval: Option<u64>,
    timeout: Option<u64>,
    start_period: Option<u64>,
    start_interval: Option<u64>,
    retries: Option<u32>,
}

impl TryFrom<Written> for Config {
    type Error = &'static str;

    fn try_from(it: Written) -> Result<Config, &'static str> {
        let test = it.healthcheck.as_ref().map(|health| &health.test);
        let lists = [&it.entrypoint, &it.cmd, &it.env, &it.shell].into_iter().chain(test);
        let paths = it.volumes.iter().flat_map(BTreeMap::keys).chain(&it.working_dir);
        if lists.flatten().flatten().chain(paths).any(|text| text.contains('\0')) {
            return Err("a text has a zero byte");
        }
        let given = |text: Option<String>| text.filter(|text| !text.is_empty());
        let variables = it.env.iter().flatten().filter_map(|line| line.split_once('='));
        let ports = it.exposed_ports.iter().flat_map(BTreeMap::keys);
        Ok(Config {
            entrypoint: it.entrypoint.unwrap_or_default(),
            command: it.cmd.unwrap_or_default(),
            env: variables.map(|(name, value)| (name.to_owned(), value.to_owned())).collect(),
            user: given(it.user),
            working_folder: given(it.working_dir),
            stop_signal: given(it.stop_signal),
            volumes: it.volumes.unwrap_or_default().into_keys().collect(),
            ports: ports.filter_map(|port| port.trim_end_matches("/tcp").parse().ok()).collect(),
            labels: it.labels.unwrap_or_default(),
            health: it.healthcheck.and_then(|health| health.read(it.shell)),
        })
    }
}

impl WrittenHealth {
    fn read(self, shell: Option<Vec<String>>) -> Option<Health> {
        let (kind, words) = self.test.as_ref()?.split_first().filter(|it| !it.1.is_empty())?;
        let shell = match &**kind {
            "CMD" => Vec::new(),
            "CMD-SHELL" => shell.unwrap_or_else(|| vec!["/bin/sh".to_owned(), "-c".to_owned()]),
            _ => return None,
        };
        let time = |nanos: Option<u64>| nanos.filter(|it| *it > 0).map(Duration::from_nanos);
        Some(Health {
            command: [&shell, words].concat(),
            interval: time(self.interval),
            timeout: time(self.timeout),
            start_period: time(self.start_period),
            start_interval: time(self.start_interval),
            retries: self.retries.filter(|it| *it > 0),
        })
    }
}
