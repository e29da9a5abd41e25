//! The changes of a manifest after which caches repeat their work.

use stormglass_manifest::internal::Key;
use stormglass_process::internal::Study as _;

use crate::Project;
use crate::compose::running::services;

const SHOP: &str = "name = 'shop'
nodes.web.run = 'sleep 99'
clients = { url = 'http://web', flow.a = ['PUT /a'], flow.b = ['PUT /b'] }";

/// The keys of the runs and of the study, after a file has got a new content.
fn keys(project: &Project, file: &str, content: &str) -> [Key; 2] {
    std::fs::write(project.0.path().join(file), content).expect("the folder is writable");
    let manifest = project.open().expect("it is valid");
    [Key::of(&manifest), manifest.key()]
}

#[test]
fn a_study_counts_each_value_except_for_the_accepted_findings() {
    let project = Project::new("");
    let with = |text: &str| keys(&project, "stormglass.toml", text);
    let [runs, study] = with(&format!("checks.stores = []\n{SHOP}"));
    assert_eq!(with(&format!("checks.stores = []\n{SHOP}")), [runs, study]);
    let accepting = with(&format!("checks.stores = []\nchecks.accept = ['race: *']\n{SHOP}"));
    assert!(accepting[0] != runs && accepting[1] == study);
    let reordered =
        SHOP.replace("flow.a = ['PUT /a'], ", "").replace(" }", ", flow.a = ['PUT /a'] }");
    for other in [reordered, format!("{SHOP}\nfaults.grace_period = '3s'")] {
        let other = with(&format!("checks.stores = []\n{other}"));
        assert!(other[0] != runs && other[1] != study);
    }
}

#[test]
fn a_variable_of_compose_counts_in_each_key() {
    let compose = "x-stormglass: { faults: { grace_period: '${SG_GRACE}' } }
services: { web: { image: ./plain, command: tool serve } }";
    let project = services("", "").with("compose.yaml", compose);
    let [short, long] = ["SG_GRACE=1s", "SG_GRACE=2s"].map(|it| keys(&project, ".env", it));
    assert!(short[0] != long[0] && short[1] != long[1]);
}
