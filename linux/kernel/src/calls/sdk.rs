//! The calls of the native library of Antithesis' SDKs. They are options of `prctl` that Linux lacks.

use super::state::About;
use super::{Call, Done, refuse};
use crate::internal::{Family, Module};
use crate::process::thread::Answer;

pub(super) const REPORT: i32 = 0x5347_0001;
pub(super) const CHOOSE: i32 = 0x5347_0002;
pub(super) const DECLARE: i32 = 0x5347_0003;
pub(super) const REACH: i32 = 0x5347_0004;

/// Takes one object of JSON. `at` points to its address and its length.
pub(super) fn report(call: &mut Call<'_>, at: u64) -> Done {
    let (address, length) = call.memory.get::<(u64, u64)>(at)?;
    // The SDKs would not notice an error.
    let Some(line) = call.kernel.lines.new_report(length as usize) else {
        return refuse("fuzz_json_data with more than 16 MiB in one step");
    };
    call.memory.read(address, line)?;
    // It must stay one line, and the SDK for C++ does not escape these in strings.
    line.iter_mut().for_each(|byte| *byte = b' '.max(*byte));
    Ok(())
}

/// Stores a random word: that of a deviation, or else the node's next one.
///
/// A constant in the fault-free run would repeat identifiers, and never end a loop that draws until a value fits.
pub(super) fn choose(call: &mut Call<'_>, to: u64) -> Done {
    let answer = call.ask(&[Family::RANDOM_CHOICE], About::Nothing)?;
    // It is always drawn, so that the removal of a deviation changes no other number.
    let usual = call.kernel.rng.next_u64();
    Ok(call.memory.put(to, if let Answer::Chosen(value) = answer { value } else { usual })?)
}

/// Declares a module. `at` points to its number of edges, which becomes that of its first edge, and to its name or 0.
pub(super) fn declare(call: &mut Call<'_>, at: u64) -> Done {
    let (edges, name) = call.memory.get::<(u64, u64)>(at)?;
    let path = match name {
        0 => call.kernel.launch().executable.clone(),
        _ => call.memory.path(name)?,
    };
    let name = String::from_utf8_lossy(&path).rsplit('/').next().unwrap_or_default().into();
    let module = u32::try_from(edges).ok().map(|edges| Module { name, edges });
    let Some(first) = module.and_then(|it| call.kernel.lines.edges.declare(it)) else {
        return refuse("init_coverage_module with more than 2^32 edges in a node");
    };
    Ok(call.memory.put(at, u64::from(first))?)
}
