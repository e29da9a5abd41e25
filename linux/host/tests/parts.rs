//! Private parts of the library that stand alone. They are compiled again here, which is cheaper than all of it.

#[allow(dead_code, reason = "the library uses the rest")]
#[path = "../src/code/names.rs"]
mod names;
#[allow(dead_code, reason = "the library uses the rest")]
#[path = "../src/memory/regions.rs"]
mod regions;

use stormglass_machine::Rng;

use self::names::Origin::{Excluded, Program, Runtime};
use self::names::{LastName, is_surely_excluded, name_of, synchronizes, without_hash};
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
fn an_instance_has_the_name_and_the_origin_of_its_generic_function() {
    let (bank, core, std) = ("CsbBS3nn0cbAq_4bank", "CsiNekjdl96nZ_4core", "Cs6dJFaLZZr4u_3std");
    let symbols = [
        (format!("NCINv{bank}3payNCNvB4_4main0E0B4_"), "bank::pay::[closure]", Program),
        (
            format!("NvX{bank}NtB2_4TillNtNtNt{core}3ops4drop4Drop4drop"),
            "<bank::Till as core::ops::drop::Drop>::drop",
            Program,
        ),
        (
            format!("INvNtNt{std}3sys9backtrace28___rust_begin_short_backtraceFEuuE{bank}"),
            "std::sys::backtrace::__rust_begin_short_backtrace",
            Program,
        ),
        (
            format!("NvMs5_NtNtNt{std}4sync6poison5mutexINtB5_5MutexNt{bank}4TillE4lockBZ_"),
            "std::sync::poison::mutex::Mutex<T>::lock",
            Runtime,
        ),
        (
            format!("NvMsA_NtNt{core}4sync6atomicINtB5_6AtomichE9fetch_add{bank}"),
            "core::sync::atomic::Atomic<T>::fetch_add",
            Excluded,
        ),
        (format!("NvMNt{core}5sliceSNt{bank}4Till4iterBw_"), "<[bank::Till]>::iter", Excluded),
        (
            format!("NvYNt{bank}4TillNtNtNtNt{core}4iter6traits8iterator8Iterator4last"),
            "core::iter::traits::iterator::Iterator::last",
            Excluded,
        ),
    ];
    for (path, name, origin) in symbols {
        let symbol = format!("_R{path}");
        assert_eq!(name_of(&symbol, true), (name.to_owned(), origin));
        assert_eq!(synchronizes(name), name.contains("::sync::"), "{name}");
        assert_eq!(is_surely_excluded(symbol.as_bytes()), name.ends_with("]>::iter"), "{name}");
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
