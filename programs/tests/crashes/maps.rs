//! Stores to mapped files.

use super::*;

/// The bytes of a file, mapped until the program ends.
#[allow(unsafe_code, reason = "only this thread uses the mapping")]
fn map(file: &File) -> &'static mut [u8] {
    let (length, protection) = (2 * PAGE, libc::PROT_READ | libc::PROT_WRITE);
    // SAFETY: the file has this length, and the mapping is never removed.
    unsafe {
        let start = libc::mmap(
            std::ptr::null_mut(),
            length,
            protection,
            libc::MAP_SHARED,
            file.as_raw_fd(),
            0,
        );
        assert_ne!(start, libc::MAP_FAILED);
        std::slice::from_raw_parts_mut(start.cast(), length)
    }
}

#[allow(unsafe_code, reason = "the call changes no memory")]
fn msync(bytes: &mut [u8]) {
    // SAFETY: the bytes are mapped.
    assert_eq!(unsafe { libc::msync(bytes.as_mut_ptr().cast(), bytes.len(), libc::MS_SYNC) }, 0);
}

/// Maps the file `f`. The counts in its two pages must `fit`, and the first must be at least the announced one.
fn recover_map(announced: &Announced, fit: fn(&u8, &u8) -> bool) -> io::Result<&'static mut [u8]> {
    if fs::metadata("f").is_err() {
        replace(&[0; 2 * PAGE])?;
    }
    let (bytes, least) = (map(&open()?), announced.load(Relaxed));
    assert!(fit(&bytes[0], &bytes[PAGE]) && u64::from(bytes[0]) >= least, "{BROKEN}");
    Ok(bytes)
}

/// Counts in two pages of a map, and syncs one of them between the stores. The second never leads.
fn count_in_map(synced: Option<usize>) -> Test {
    Test::of(move |announced| {
        let bytes = recover_map(announced, u8::ge)?;
        loop {
            bytes[0] += 1;
            synced.inspect(|page| msync(&mut bytes[page * PAGE..][..PAGE]));
            bytes[PAGE] = bytes[0];
            sleep(300);
        }
    })
}

#[test]
#[ignore = "slow"]
fn a_page_of_a_map_overtakes_another_one() {
    count_in_map(Some(0)).survives(count_in_map(None).breaks());
    let alone = Test { switches: vec![EARLY_PAGE.on()], ..count_in_map(None) };
    alone.under(Faults { sites: false, ..CRASHES }).breaks();
    count_in_map(Some(1)).breaks();
}

#[test]
#[ignore = "slow"]
fn a_kill_keeps_all_stores_to_a_map() {
    let test = Test::of(|announced| {
        let bytes = recover_map(announced, u8::eq)?;
        loop {
            bytes[0] += 1;
            msync(bytes);
            bytes[PAGE] = bytes[0];
            announce(announced, bytes[0].into());
        }
    });
    test.clone().under(Faults { lose_unflushed: false, ..CRASHES }).survives(test.breaks());
}
