//! The simulation's view of a node: its output, its reports and its files.
#![allow(unsafe_code, clippy::undocumented_unsafe_blocks, reason = "a test maps a file")]

use std::fs::{self, File};
use std::os::fd::AsRawFd as _;

use stormglass_kernel::files::O_RDONLY;
use stormglass_symbols::Process;

use crate::{kernel, start};

fn run(program: fn()) -> Process {
    let mut process = start(program);
    process.run().unwrap();
    process
}

#[test]
fn the_end_of_a_long_output_is_kept() {
    let mut kernel = kernel(0, 1);
    (0..100_000).for_each(|number| kernel.print(format!("{number}\n").as_bytes()));
    let printed = kernel.take_printed();
    assert!(printed.len() == 64 << 10 && printed.ends_with("99998\n99999\n"));
}

#[test]
fn the_last_report_needs_no_newline() {
    let mut process = run(|| fs::write("/dev/sdk.jsonl", "1\n2").unwrap());
    assert_eq!(process.kernel().take_reports(), "1\n2\n");
}

#[test]
fn a_copy_of_the_files_has_the_stores_to_maps() {
    let process = run(|| unsafe {
        fs::write("/f", "old").unwrap();
        let file = File::options().read(true).write(true).open("/f").unwrap();
        let access = libc::PROT_READ | libc::PROT_WRITE;
        let map =
            libc::mmap(std::ptr::null_mut(), 3, access, libc::MAP_SHARED, file.as_raw_fd(), 0);
        map.cast::<[u8; 3]>().write(*b"new");
    });
    let (mut files, mut content) = (process.copy_files(), [0; 3]);
    let file = files.open("/f".into(), O_RDONLY, 0).unwrap();
    assert_eq!((files.read(file, &mut content), &content), (Ok(3), b"new"));
}
