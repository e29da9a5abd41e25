//! The heap and the stacks of nodes in a forked process.
#![allow(unsafe_code, clippy::undocumented_unsafe_blocks, reason = "the tests call C functions")]

use std::hint::black_box;
use std::sync::mpsc;

use libc::c_void;
use stormglass_machine::Rng;
use stormglass_symbols::Process;

use crate::{forked, kernel};

/// The end and the output of a node in a forked process. `before` runs there first.
fn run(before: fn(), program: fn()) -> String {
    let (status, text) = forked(|out| {
        before();
        let mut process = Process::new(kernel(0, 1), program);
        write!(out, "{:?} {}", process.run(), process.take_printed()).unwrap();
    });
    assert!(status.success(), "{status}");
    text
}

#[test]
fn addresses_do_not_depend_on_the_past_of_the_process() {
    fn print_addresses() {
        let mut grown = Vec::new();
        (0..100_000).for_each(|number| grown.push(number));
        println!("{:p} {:p} {:p}", Box::new(1), grown.as_ptr(), &grown);
        println!("{:x}", unsafe { libc::pthread_self() });
    }
    let program = || {
        std::thread::spawn(print_addresses).join().unwrap();
        print_addresses();
    };
    let litter = || (0..23).for_each(|bits| std::mem::forget(black_box(vec![1u8; 8 << bits])));
    let printed = run(|| (), program);
    assert!(printed.starts_with("Ok(()) 0x"), "{printed}");
    assert_eq!(run(litter, program), printed);
}

/// Allocates, resizes and frees blocks of all kinds. Each is filled with a byte of its own.
unsafe fn churn(rng: &mut Rng, blocks: &mut [(*mut c_void, usize)]) {
    let place = rng.below(blocks.len() as u64) as usize;
    let (old, old_size) = blocks[place];
    let bits = if rng.below(200) == 0 { 24 } else { rng.below(14) };
    let (size, alignment) = (1 + rng.below(1 << bits) as usize, 8 << rng.below(11));
    let has = |block: *mut c_void, size: usize, byte: u8| {
        size == 0
            || unsafe { std::slice::from_raw_parts(block.cast::<u8>(), size) } == vec![byte; size]
    };
    assert!(has(old, old_size, place as u8), "blocks overlap");
    unsafe {
        let kind = rng.below(6);
        let mut new = match kind {
            0 => libc::realloc(old, size),
            1 => libc::calloc(size, 1),
            2 => libc::memalign(alignment, size),
            3 => libc::aligned_alloc(alignment, size),
            4 => libc::malloc(size),
            _ => std::ptr::null_mut(),
        };
        match kind {
            0 => assert!(has(new, size.min(old_size), place as u8)),
            1 => assert!(has(black_box(new), size, 0)),
            5 => assert_eq!(libc::posix_memalign(&mut new, alignment, size), 0),
            _ => {}
        }
        let alignment = if [2, 3, 5].contains(&kind) { alignment } else { 16 };
        assert_eq!(black_box(new).addr() % alignment, 0);
        if kind != 0 {
            libc::free(old);
        }
        let usable = libc::malloc_usable_size(new);
        assert!(usable >= size);
        new.write_bytes(place as u8, usable);
        blocks[place] = (new, usable);
    }
}

#[test]
fn blocks_are_aligned_and_keep_their_content() {
    let program = || {
        let (mut rng, mut blocks) = (Rng::new(1, "heap", 0), [(std::ptr::null_mut(), 0); 100]);
        (0..5_000).for_each(|_| unsafe { churn(&mut rng, &mut blocks) });
        assert!(Vec::<u8>::new().try_reserve(black_box(1 << 60)).is_err());
        println!("done");
    };
    assert_eq!(run(|| (), program), "Ok(()) done\n");
}

#[test]
fn a_double_free_aborts_the_node() {
    let program = || unsafe {
        let block = libc::malloc(1);
        (0..2).for_each(|_| libc::free(black_box(block)));
    };
    assert_eq!(run(|| (), program), "Err(Exited(134)) free(): double free or invalid pointer\n");
}

#[test]
fn the_test_grows_and_frees_a_block_of_a_node() {
    let (status, text) = forked(|out| {
        let (sender, receiver) = mpsc::channel();
        Process::new(kernel(0, 1), move || sender.send("a".to_owned()).unwrap()).run().unwrap();
        let text = receiver.try_recv().unwrap() + &"b".repeat(1000);
        write!(out, "{}", &text[..3]).unwrap();
    });
    assert_eq!((status.code(), &*text), (Some(0), "abb"));
}
