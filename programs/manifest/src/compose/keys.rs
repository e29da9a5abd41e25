//! Sorts the keys of a service: those that count, those without a meaning here, and those that are refused.

use std::collections::BTreeSet;
use std::net::Ipv4Addr;

use stormglass_images::is_own_architecture;

use crate::Error;
use crate::tree::Tree;

const READ: &str = "build command configs container_name depends_on deploy domainname entrypoint env_file environment \
    expose extra_hosts healthcheck hostname image init label_file labels links network_mode networks platform ports \
    post_start profiles pull_policy read_only restart scale secrets stop_signal tmpfs user volumes volumes_from working_dir";

/// They concern the real computer, its resources, or the tools of Docker.
const IGNORED: &str = "annotations attach blkio_config cap_add cap_drop cgroup cgroup_parent cpu_count cpu_percent \
    cpu_period cpu_quota cpu_rt_period cpu_rt_runtime cpu_shares cpus cpuset credential_spec develop device_cgroup_rules \
    dns dns_opt dns_search ipc isolation logging mac_address mem_limit mem_reservation mem_swappiness memswap_limit \
    oom_kill_disable oom_score_adj pids_limit privileged pull_refresh_after runtime security_opt shm_size stdin_open \
    stop_grace_period storage_opt sysctls tty ulimits userns_mode";

const REFUSED: &str = "devices external_links gpus group_add models pid pre_start pre_stop provider use_api_socket uts";

const DEPLOY_READ: &str = "replicas restart_policy";
const DEPLOY_IGNORED: &str =
    "endpoint_mode labels mode placement resources rollback_config update_config";

fn has(keys: &str, key: &str) -> bool {
    keys.split(' ').any(|it| it == key)
}

/// Checks the keys of a service, and collects those without a meaning.
pub(super) fn check(service: &Tree, ignored: &mut BTreeSet<String>) -> Result<(), Error> {
    service.check_keys(&[READ, IGNORED, REFUSED].join(" "))?;
    for (key, value) in service.entries()? {
        if let Some(subject) = value.items().iter().find_map(|item| unsimulated(key, item)) {
            return Err(refusal(value, subject, key));
        }
        ignored.extend(has(IGNORED, key).then(|| key.clone()));
    }
    if let Some(deploy) = service.get("deploy") {
        deploy.check_keys(&[DEPLOY_READ, DEPLOY_IGNORED].join(" "))?;
        let keys = deploy.entries()?.iter().filter(|(key, _)| has(DEPLOY_IGNORED, key));
        ignored.extend(keys.map(|(key, _)| format!("deploy.{key}")));
    }
    Ok(())
}

/// The feature that a value needs, if the simulation lacks it.
fn unsimulated(key: &str, value: &Tree) -> Option<&'static str> {
    let text = value.scalar().unwrap_or_default();
    let is_local = |it: Ipv4Addr| it.is_private() || it.is_loopback();
    Some(match key {
        _ if matches!(value.scalar(), Some("" | "false")) => return None,
        "network_mode" if text == "host" || text.contains(':') => "a shared network stack",
        "ipc" if text.contains(':') => "memory that services share",
        "dns" if text.parse().is_ok_and(is_local) => "a name server of your own",
        "platform" if text != "linux" && !text.split('/').any(is_own_architecture) => {
            "a platform other than this computer's"
        }
        _ if has(REFUSED, key) => "this key",
        _ => return None,
    })
}

/// The error for a feature that would change the result. `name` lets the user do without it.
pub(super) fn refusal(value: &Tree, subject: &str, name: &str) -> Error {
    value.error(format!(
        "{subject} is not simulated; in this service, `x-stormglass: {{ ignore: [{name}] }}` does without it, \
         and `x-stormglass: {{ count: 0 }}` leaves the service out"
    ))
}
