use stormglass_oracle::script::{Action, Script};

#[test]
fn the_form_of_a_script_in_a_log_is_final() {
    let text = r#"{"before":[{"steps":{"of":0,"from":0,"to":2}},{"new_item":1},{"steps":{"of":1,"from":1,"to":2}}],"first":[{"steps":{"of":0,"from":2,"to":3}}],"second":[{"steps":{"of":1,"from":2,"to":3}}]}"#;
    assert_eq!(serde_json::to_string(&Script::two_items(1, 2, 0)).expect("it is plain"), text);
    assert_eq!(serde_json::from_str(text).ok(), Some(Script::two_items(1, 2, 0)));
}

#[test]
fn only_users_who_make_each_write_once_and_in_its_turn_keep_the_order() {
    let keeps_order = |script: &Script| script.keeps_order(|step| step != 1);
    let orderly = [
        Script::beside(2, [Action::Look(1)]),
        Script::beside(1, [Action::step(0, 2)]),
        Script::two_users(2, 4),
    ];
    let others = [
        Script::twice(2, 4),
        Script::exchange(0, 2, 4),
        Script::double(2, 0),
        Script::two_items(2, 2, 0),
    ];
    assert_eq!(
        (orderly.each_ref().map(keeps_order), others.each_ref().map(keeps_order)),
        ([true; 3], [false; 4])
    );
}

#[test]
fn a_later_write_overtakes_the_job_of_an_answered_step() {
    let steps = |script: Script| Vec::from_iter((0..5).filter(|it| script.can_join_at(*it)));
    assert_eq!(steps(Script::overtaking(1, 3, 5)), [1, 2]);
    assert_eq!(steps(Script::double(1, 0)), [1]);
    assert_eq!(steps(Script::beside(1, [])), [0, 1]);
}
