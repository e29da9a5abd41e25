//! Compares the stored data with the footprints that flows leave without faults.
//!
//! A *footprint* is the change that one step of a flow makes to some [quantities](census::Quantity), such as the rows of
//! a table. Footprints add up. So the data of a run with any number of concurrent flows must be the sum of the
//! footprints of its answered steps, and of any choice among its unanswered ones. That finds lost, repeated and half-done
//! steps, and also lost updates, without a rule about the application.
//!
//! | module | job |
//! |---|---|
//! | `stores` | finds the databases, and reads them |
//! | `snapshot`, `census` | their data row by row, and reduced to quantities |
//! | `learning`, `model` | keeps the quantities whose footprints add up in all trials of the [study](crate::flows::study) |
//! | `conduct`, `states` | tell counters of attempts and records of failures by their behaviour |
//! | `outcomes`, `leeway` | the right outcomes of the requests of a run, and the search for a choice among them |
//! | `excuses`, `gaps` | the correct designs that explain a difference, and the places at which the checker gives up |
//! | `verdict`, `difference` | finds and names the defect if no choice explains the data |
//! | `residue` | describes that defect in the application's terms |
//! | `synonyms` | the further names under which its cause shows |
//! | `values` | follows the texts of each replay into rows and pages, and the names in rows to their files |
//! | `serials` | finds the columns that number their rows or carry a balance on, and the rows that break their sequence |
//! | `novelties` | finds the numbers that only a second item or a further write leaves in rows |
//! | `rows` | the findings about those texts, files and numbers |
//! | `detours`, `excess` | the right outcomes if a user has left the course of a flow |
//! | `copies` | the outside calls that recur |
//! | `blocked` | the step that keeps failing for a user who comes back |
//! | `checker`, `round`, `finding` | the agent that does so after the faults, until the system has caught up |

mod blocked;
pub(crate) mod census;
pub(crate) mod checker;
pub(crate) mod conduct;
mod copies;
mod detours;
mod difference;
mod excess;
mod excuses;
pub(crate) mod finding;
pub(crate) mod gaps;
pub(crate) mod learning;
mod leeway;
pub(crate) mod model;
pub(crate) mod novelties;
mod outcomes;
mod residue;
mod round;
mod rows;
pub(crate) mod serials;
pub(crate) mod snapshot;
mod states;
pub(crate) mod stores;
mod synonyms;
pub(crate) mod values;
mod verdict;

pub(crate) const ONCE: &str = "answered steps take effect once";
pub(crate) const WHOLE: &str = "steps take effect wholly or not at all";
pub(crate) const HONEST: &str = "a success has its usual form";
pub(crate) const IN_TURNS: &str = "results are those of requests in turns";
pub(crate) const PROPERTIES: [&str; 4] = [ONCE, WHOLE, HONEST, IN_TURNS];
