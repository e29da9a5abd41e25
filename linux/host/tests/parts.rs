//! Private parts of the library that stand alone. They are compiled again here, which is cheaper than all of it.

#[allow(dead_code, reason = "the library uses the rest")]
#[path = "../src/code/names.rs"]
mod names;
#[allow(dead_code, reason = "the library uses the rest")]
#[path = "../src/memory/regions.rs"]
mod regions;

use stormglass_machine::Rng;

use self::names::Origin::{Excluded, Program, Runtime};
use self::names::{LastName, is_surely_excluded, name_of, without_hash};
use self::regions::{Region, Regions};

#[test]
fn functions_have_readable_names_and_origins() {
    let hash = "17h0123456789abcdefE";
    let rust = [
        ("4bank3pay28_$u7b$$u7b$closure$u7d$$u7d$", "bank::pay::[closure]", Program),
        ("7clapper4ring", "clapper::ring", Program),
        ("12clap_builder5parse", "clap_builder::parse", Excluded),
        ("5alloc4sync3Arc4drop", "alloc::sync::Arc::drop", Runtime),
        ("5alloc3vec3Vec4push", "alloc::vec::Vec::push", Excluded),
        ("31_$LT$u8$u20$as$u20$core..Eq$GT$2eq", "<u8 as core::Eq>::eq", Excluded),
        ("3std6thread5local3get", "std::thread::local::get", Excluded),
    ];
    let mut last = LastName::default();
    for (path, name, origin) in rust {
        let symbol = format!("_ZN{path}{hash}");
        assert_eq!(without_hash(&symbol), format!("_ZN{path}"));
        assert_eq!(last.of(&symbol, true), (name.to_owned(), origin));
        assert!(origin == Excluded || !is_surely_excluded(symbol.as_bytes()), "{name}");
    }
    let others = [
        ("_ZN4Bank3payEi", "Bank::pay", Program),
        ("_Z3pay4Bank", "pay", Program),
        ("_ZNSt5mutex4lockEv", "std::mutex::lock", Runtime),
        ("main.pay[interface {}]", "main.pay[interface []]", Program),
        ("runtime.lock2", "runtime.lock2", Runtime),
    ];
    for (symbol, name, origin) in others {
        assert_eq!(name_of(symbol, false), (name.to_owned(), origin));
        assert_eq!(name_of(symbol, true).1, Excluded);
    }
}

#[test]
fn regions_agree_with_a_list_of_pages() {
    let mut rng = Rng::new(1, "regions", 0);
    let (mut regions, mut pages) = (Regions::default(), [None; 40]);
    for _ in 0..2000 {
        let mut below = |limit: u64| rng.next_u64() % limit;
        let start = below(32);
        let (range, protection) = (start..start + 1 + below(8), below(4) as i32);
        let part = start as usize..range.end as usize;
        let length = part.len();
        assert_eq!(regions.is_free(&range), pages[part.clone()].iter().all(Option::is_none));
        assert_eq!(
            regions.all(&range, |region| region.protection > 1),
            pages[part.clone()].iter().all(|page| *page > Some(1)),
        );
        let is_free = |at: &usize| pages[*at..][..length].iter().all(Option::is_none);
        let free = (2..=36 - length).rfind(is_free).map(|at| at as u64);
        assert_eq!(regions.find_free(length as u64, 2..36), free);
        pages[part].fill((protection > 0).then_some(protection));
        match protection {
            0 => drop(regions.remove(&range)),
            _ => regions.insert(range, Region { protection, ..Region::default() }),
        }
        let seen = std::array::from_fn(|at| regions.at(at as u64).map(|at| at.protection));
        assert_eq!(pages, seen);
    }
}
