//! The figures as a Markdown table and as JSON.

use serde_json::{Value, json};

use crate::figures::Figures;
use crate::markdown::{table, whole};
use crate::program::release;
use crate::systems::STORMGLASS;
use crate::{System, Workload};

/// The table, with aligned columns.
pub fn markdown(workload: &Workload, all: &[Figures<'_>]) -> String {
    let with_operations = all.iter().any(|figures| figures.median().operations > 0);
    let row = |figures| row(figures, &Ratios::of(figures, all), workload.unit, with_operations);
    let (name, about, table) = (workload.name, workload.about, table(all.iter().map(row)));
    format!("{name}: {about} × is the ratio to {STORMGLASS}.\n\n{table}")
}

/// The figures as one object.
pub fn json(workload: &Workload, all: &[Figures<'_>]) -> Value {
    let systems = all.iter().map(|figures| {
        let (system, median) = (figures.program.system, figures.median());
        let (ratios, unit) = (Ratios::of(figures, all), workload.unit);
        json!({
            "system": system.name,
            "release": system.release.and_then(release),
            (format!("{}s", workload.unit)): median.delivered,
            "operations": median.operations,
            "cpu_s": median.cpu_s,
            (format!("cpu_ns_per_{unit}")): median.ns_per_message(),
            (format!("{unit}s_per_cpu_s")): median.messages_per_s(),
            (format!("allocations_per_{unit}")): figures.allocations,
            (format!("instructions_per_{unit}")): figures.instructions,
            "cpu_ratio": ratios.cpu,
            "instructions_ratio": ratios.instructions,
        })
    });
    json!({ "workload": workload.name, "systems": systems.collect::<Vec<_>>() })
}

/// Cost of a system divided by that of Stormglass, if both were measured.
struct Ratios {
    cpu: Option<f64>,
    instructions: Option<f64>,
}

impl Ratios {
    fn of(figures: &Figures<'_>, all: &[Figures<'_>]) -> Ratios {
        let ours = all.iter().find(|figures| figures.program.system.name == STORMGLASS);
        let ns = |figures: &Figures<'_>| figures.median().ns_per_message();
        let instructions = ours.and_then(|ours| ours.instructions);
        Ratios {
            cpu: ours.map(|ours| ns(figures) / ns(ours)),
            instructions: figures.instructions.zip(instructions).map(|(this, ours)| this / ours),
        }
    }
}

fn row(
    figures: &Figures<'_>,
    ratios: &Ratios,
    unit: &str,
    with_operations: bool,
) -> Vec<(String, String)> {
    let median = figures.median();
    // Adding zero after rounding turns -0 into 0.
    let hundredths = |figure: f64| format!("{:.2}", (figure * 100.0).round() / 100.0 + 0.0);
    let maybe = |figure: Option<f64>| figure.map_or("-".to_owned(), hundredths);
    let maybe_whole = |figure: Option<f64>| figure.map_or("-".to_owned(), whole);
    let mut row = vec![
        ("system".to_owned(), name(figures.program.system)),
        (format!("{unit}s"), whole(median.delivered as f64)),
        ("CPU s".to_owned(), format!("{:.3}", median.cpu_s)),
        (format!("ns/{unit}"), whole(median.ns_per_message())),
        (format!("{unit}s/CPU s"), whole(median.messages_per_s())),
        (format!("allocations/{unit}"), maybe(figures.allocations)),
        (format!("instructions/{unit}"), maybe_whole(figures.instructions)),
        ("× CPU".to_owned(), maybe(ratios.cpu)),
        ("× instructions".to_owned(), maybe(ratios.instructions)),
    ];
    if with_operations {
        let per_operation = median.delivered as f64 / median.operations.max(1) as f64;
        let instructions = figures.instructions.map(|count| count * per_operation);
        row.push(("operations/CPU s".to_owned(), maybe_whole(median.operations_per_s())));
        row.push(("instructions/operation".to_owned(), maybe_whole(instructions)));
    }
    row
}

fn name(system: &System) -> String {
    match system.release.and_then(release) {
        Some(release) => format!("{} ({release})", system.name),
        None => system.name.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_releases_are_in_the_lock_file() {
        for system in crate::systems::WORKLOADS.iter().flat_map(|workload| workload.systems) {
            let known = system.release.map(|name| release(name).is_some());
            assert_ne!(known, Some(false), "{} is not in Cargo.lock", system.name);
        }
    }
}
