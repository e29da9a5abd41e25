//! The table of a sweep names the requests of a flow by their routes.

use std::collections::BTreeSet;
use std::sync::OnceLock;

use stormglass_campaign::Runnable as _;
use stormglass_campaign::internal::Extras;

use crate::designs::paced;

#[test]
#[ignore = "slow"]
fn each_row_of_the_table_has_the_route_of_its_request() {
    let (project, table) = (paced("none"), OnceLock::new());
    let scenario = project.open().expect("it is valid").scenario().expect("its nodes start");
    let options = project.options(0..1);
    let extras = Extras { swept_runs: 5, table: Some(&table), ..Extras::default() };
    let report = scenario.campaign_with(&options, extras);
    let runs = table.get().unwrap_or_else(|| panic!("{report}"));
    let routes =
        BTreeSet::from_iter(runs.iter().filter_map(|it| Some(&*it.cell.message.as_ref()?.1)));
    assert_eq!(routes, ["POST /orders"].into());
}
