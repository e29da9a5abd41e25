//! Lines of `tracing` in a story.

use std::time::Duration;

use stormglass_campaign::Runnable as _;
use stormglass_process::Programs;
use stormglass_simulator::{Faults, Settings};

#[test]
fn a_story_has_the_lines_of_each_node_at_their_times() {
    let logging = Programs::new("logging", 2, async |node| {
        tracing_subscriber::fmt().without_time().with_target(false).init();
        tokio::time::sleep(Duration::from_millis(10 + 20 * u64::from(node.id()))).await;
        tracing::info!(node = node.id(), "awake, at last");
        tokio::time::sleep(Duration::from_millis(40)).await;
        panic!("the end");
    });
    let logging = logging.settings(Settings { faults: Faults::NONE, ..Settings::default() });
    let story = logging.run(0, true).story;
    for (time, node) in [(" 10ms ", 0), (" 30ms ", 1)] {
        let text = format!("[log: INFO awake, at last node={node}]");
        assert!(story.iter().any(|line| line.contains(time) && line.contains(&text)), "{story:#?}");
    }
}
