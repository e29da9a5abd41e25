//! The checker of races finds the answers that no order of the requests gives, and no others.

use std::process::Command;

use crate::Project;

fn items(flaw: &str, checks: &str) -> Project {
    let manifest = format!(
        "name = 'items'
        nodes.stamps = {{ run = './races stamps', ready.port = 80 }}
        nodes.web.run = './races {flaw}'
        faults.only = ['delay']
        clients = {{ url = 'http://web', flow.add = ['PUT /items/{{fresh}}', 'GET /items/{{fresh}}'] }}
        [checks]
        stores = []
        {checks}"
    );
    let project = Project::new(&manifest).with("races.c", include_str!("races.c"));
    let built =
        Command::new("cc").args(["races.c", "-o", "races"]).current_dir(&project.0).status();
    assert!(built.unwrap().success());
    project
}

#[track_caller]
fn assert_passes(project: &Project) {
    let report = project.swept();
    assert!(report.passed && report.swept_runs() > 2, "{report}");
}

#[test]
#[ignore = "slow"]
fn an_error_or_a_lost_item_beside_another_user_is_a_race() {
    items("clash", "").assert_swept(&["[race: PUT /items/{fresh} gets 500]", "another user"]);
    items("loses", "").assert_swept(&["[race: GET /items/{fresh} gets 404]"]);
    assert_passes(&items("loses", "accept = ['race: GET *']"));
}

#[test]
#[ignore = "slow"]
fn an_error_of_a_double_click_is_a_race_unless_each_repetition_gets_it() {
    items("twice", "").assert_swept(&["[race: PUT /items/{fresh} gets 500]", "double click"]);
    assert_passes(&items("rude", ""));
}

#[test]
#[ignore = "slow"]
fn a_reported_conflict_a_shared_item_and_a_timeout_are_no_races() {
    for flaw in ["conflict", "single", "impatient"] {
        assert_passes(&items(flaw, ""));
    }
}
