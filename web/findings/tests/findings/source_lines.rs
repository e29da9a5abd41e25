//! The lines of the application that a finding marks.

use stormglass_findings::Harm;
use stormglass_findings::account::{Account, Act, FaultKind};
use stormglass_simulator::internal::steps::Change;

use crate::{act, explain, facts, fault, half_done, interrupted, lines, request, stack};

#[test]
fn a_bug_of_a_library_has_its_line_and_its_caller() {
    let finding =
        half_done("shop/cart.py:order:3 views.py:buy:20", "shop/cart.py:order:9 views.py:buy:20");
    assert_eq!(lines(&finding), [("shop/cart.py", 3), ("shop/cart.py", 9)]);
    assert_eq!(finding.own_line().map(|it| it.line), Some(20));
}

#[test]
fn a_framework_that_calls_the_project_twice_is_not_blamed() {
    let finding =
        half_done("views.py:buy:20 web/app.py:serve:1", "hooks.py:after:4 web/app.py:serve:2");
    assert_eq!(lines(&finding), [("views.py", 20), ("hooks.py", 4)]);
    let installed = half_done(
        "shop/views.py:buy:20 web/app.py:serve:1 shop/main.py:run:1",
        "shop/hooks.py:after:4 web/app.py:serve:2 shop/main.py:run:1",
    );
    assert_eq!(lines(&installed), [("shop/views.py", 20), ("shop/hooks.py", 4)]);
}

#[test]
fn a_statement_of_the_driver_itself_does_not_hide_the_driver() {
    let [mut run, control] = interrupted("shop/cart.py:order:3", "shop/stock.py:take:9");
    run.acts.insert(
        0,
        Act { stack: Vec::new(), ..act(0, 0, "SELECT pg_type", "driver/types.py:load:2") },
    );
    run.faults[0].act = Some(3);
    assert_eq!(
        lines(&explain(&Harm::HalfDone, [&run, &control])),
        [("shop/cart.py", 3), ("shop/stock.py", 9)]
    );
}

#[test]
fn a_wrapper_of_the_project_around_its_driver_gets_no_mark() {
    let wrapped =
        |method: &str, caller: &str| format!("driver/api.py:{method} wrapper.py:call:103 {caller}");
    let mut accounts = interrupted(
        &wrapped("insert:5", "cart.py:order:3"),
        &wrapped("insert:5", "stock.py:take:9"),
    );
    for account in &mut accounts {
        account.acts[0].stack = stack(&wrapped("select:2", "auth.py:check:5"));
    }
    let finding = explain(&Harm::HalfDone, accounts.each_ref());
    assert_eq!(lines(&finding), [("cart.py", 3), ("stock.py", 9)]);
}

#[test]
fn an_installed_application_with_its_own_layer_has_its_lines_below_a_pool_of_threads() {
    let in_pool = |caller: &str| {
        format!("chat/db.py:execute:5 {caller} chat/db.py:transact:9 pool/threads.py:run:2")
    };
    let mut accounts =
        interrupted(&in_pool("chat/users.py:add:3"), &in_pool("chat/devices.py:add:8"));
    for account in &mut accounts {
        account.acts[0].stack = stack(&in_pool("chat/auth.py:check:5"));
        account.acts[2].stack.insert(0, stack("extras/batch.py:send:7").remove(1));
    }
    let finding = explain(&Harm::HalfDone, accounts.each_ref());
    assert_eq!(lines(&finding), [("chat/users.py", 3), ("chat/devices.py", 8)]);
}

#[test]
fn a_stack_with_only_its_driver_gives_no_line() {
    assert_eq!(lines(&half_done("driver/pool.py:next:2", "driver/pool.py:next:3")), []);
    assert_eq!(lines(&half_done("pool/index.js:next:2", "pool/index.js:next:2")), []);
}

#[test]
fn the_standard_library_is_never_marked() {
    let finding = half_done(
        "shop/cart.py:add:3 std/pool.py:run:1",
        "std/copy.py:copy:8 shop/stock.py:take:9 std/pool.py:run:2",
    );
    assert_eq!(lines(&finding), [("shop/cart.py", 3), ("shop/stock.py", 9)]);
}

#[test]
fn a_commit_of_a_framework_has_the_line_of_its_write_and_the_packages_that_send_it() {
    let outer = "std/contextlib.py:inner:80 driver/handlers.py:serve:4 server/worker.py:run:2";
    let hook = "cache/hooks.py:execute:96 driver/orm.py:run:5";
    for view in ["views.py", "shop/views.py"] {
        let acts = vec![
            act(1, 0, "SELECT users", &format!("{hook} {view}:buy:18 {outer}")),
            act(2, 0, "INSERT orders", &format!("{hook} {view}:buy:20 {outer}")),
            act(3, 0, "COMMIT orders", &format!("cache/hooks.py:exit:77 {outer}")),
        ];
        let mut control =
            Account { requests: vec![request(1, [0, 9], 201)], acts, ..Account::default() };
        control.acts.iter_mut().for_each(|it| it.meaning.transaction = Some(0));
        control.acts[1].meaning.change = Change::Pending;
        let mut run = Account { faults: vec![fault(3, FaultKind::Reset, 2)], ..control.clone() };
        run.acts[2].ended = None;
        let finding = explain(&Harm::WrongAmount, [&run, &control]);
        assert_eq!(lines(&finding), [(view, 20)]);
        assert_eq!(facts(&finding, "sent by")[1], "cache/hooks.py:77 in exit: code(77)");
    }
}
