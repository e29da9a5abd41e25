//! Configurations that cannot work.

use std::time::Duration;

use stormglass_faction::{Config, ConfigError, FactionNode, NodeConfig, PeerId, QuorumPolicy};

fn config(members: &[PeerId], quorum: usize) -> NodeConfig {
    NodeConfig::new(Config::new(0, members.to_vec(), QuorumPolicy::new(quorum)))
}

#[test]
fn each_mistake_is_named() {
    let (valid, large) = (config(&[0, 1], 2), PeerId::from(u32::MAX) + 1);
    let zero = Duration::ZERO;
    for (config, error) in [
        (config(&[0, 1, 2, 1], 2), ConfigError::DuplicateMember(1)),
        (config(&[1, 2], 2), ConfigError::NotAMember(0)),
        (config(&[], 1), ConfigError::NotAMember(0)),
        (config(&[0, 1], 0), ConfigError::ZeroQuorum),
        (config(&[0, 1], 3), ConfigError::UnreachableQuorum { quorum: 3, members: 2 }),
        (config(&[0, large], 1), ConfigError::IdTooLarge(large)),
        (
            NodeConfig { retry_interval: zero, ..valid.clone() },
            ConfigError::ZeroDuration("retry_interval"),
        ),
        (
            NodeConfig { collection_window: Some(zero), ..valid.clone() },
            ConfigError::ZeroDuration("collection_window"),
        ),
        (NodeConfig { deadline: Some(zero), ..valid }, ConfigError::ZeroDuration("deadline")),
    ] {
        assert_eq!(FactionNode::try_new(config).err(), Some(error));
    }
}

#[test]
fn each_quorum_from_one_to_all_members_is_accepted() {
    for quorum in 1..=3 {
        let config = config(&[PeerId::from(u32::MAX), 0, 7], quorum);
        assert_eq!(FactionNode::try_new(config.clone()).expect("it is valid").config(), &config);
    }
}
