//! Each number of the headers of Linux has a row.
#![cfg(system_calls)]

use std::process::Command;

use stormglass_kernel::calls::Sysno;
use stormglass_kernel::internal::{CallRow, Operation};

/// For each table: its headers, the beginnings of its names, and those of values that look like such names.
const SOURCES: [(&str, &str, &str); 8] = [
    ("linux/fcntl", "F_", "F_SEAL_ F_OWNER_"),
    (
        "asm/termbits asm/ioctls linux/serial linux/sockios asm/sockios linux/fs linux/fiemap",
        "TCGET TCSET TCSB TCX TCF TIOC SIOC FIO FICL FID FIB FIG FIF FIT FS_IOC_",
        "TIOCPKT_ TIOCSER_ TIOCM_",
    ),
    (
        "linux/prctl",
        "PR_",
        "PR_FP_ PR_MTE_ PR_SME_VL PR_SVE_VL PR_SME_SET_VL_ PR_SVE_SET_VL_ PR_SET_PTRACER_",
    ),
    ("asm/socket", "SO_", ""),
    ("linux/in", "IP_ MCAST_", ""),
    (
        "linux/in linux/in6",
        "IPV6_ MCAST_",
        "IPV6_FL_ IPV6_FLOWINFO_F IPV6_FLOWINFO_P IPV6_PR IPV6_TLV_",
    ),
    ("linux/tcp", "TCP_", "TCP_MSS_ TCP_REPAIR_OFF TCP_MD5SIG_MAX"),
    ("linux/udp", "UDP_", "UDP_ENCAP_"),
];

fn output(command: &mut Command) -> String {
    let output = command.output().expect("the tests need a C compiler");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).unwrap()
}

/// The constants of some headers with their values.
fn constants(headers: &str, is_meant: impl Fn(&str) -> bool) -> Vec<(String, u32)> {
    let folder = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap();
    let [source, program] = ["main.c", "main"].map(|name| folder.path().join(name));
    let includes = String::from_iter(headers.split(' ').map(|it| format!("#include <{it}.h>\n")));
    std::fs::write(&source, &includes).unwrap();
    let macros = output(Command::new("cc").args(["-E", "-dM"]).arg(&source));
    let names = macros.lines().filter_map(|line| line.split(' ').nth(1));
    let names = Vec::from_iter(names.filter(|name| !name.contains('(') && is_meant(name)));
    let prints = String::from_iter(names.iter().map(|it| format!("printf(\"%u \", (int){it});")));
    let main = format!("{includes}int printf(const char *, ...); int main() {{ {prints} }}");
    std::fs::write(&source, main).unwrap();
    output(Command::new("cc").arg(&source).arg("-o").arg(&program));
    let values = output(&mut Command::new(&program));
    names
        .iter()
        .zip(values.split(' '))
        .map(|(name, value)| (name.to_string(), value.parse().unwrap()))
        .collect()
}

#[test]
fn each_system_call_has_a_row() {
    let rows = CallRow::all();
    let missing = Sysno::iter().filter(|name| rows.iter().all(|row| row.0 != *name));
    // `syscalls` lists these for ARM64, but only 32-bit processors have them.
    let missing = missing.filter(|name| !(403..=423).contains(&name.id()));
    assert_eq!(Vec::from_iter(missing), []);
}

/// Nodes show Linux 6.1, and answer later numbers as that does. So later headers only check the numbers of the rows.
#[test]
fn each_operation_has_a_row_with_its_number() {
    let is_later =
        constants("linux/version", |name| name == "LINUX_VERSION_CODE")[0].1 >= 0x06_02_00;
    let mut wrong = Vec::new();
    for (rows, (headers, names, values)) in Operation::TABLES.into_iter().zip(SOURCES) {
        let begins =
            |name: &str, starts: &str| starts.split_whitespace().any(|it| name.starts_with(it));
        let has_row = |name: &str| rows.iter().any(|row| row.name == name);
        let all = constants(headers, |name| {
            has_row(name) || !is_later && begins(name, names) && !begins(name, values)
        });
        assert!(all.len() > rows.len() / 2, "{headers}");
        let is_wrong =
            |(name, number): &(String, u32)| match rows.iter().find(|row| row.number == *number) {
                Some(row) => row.name != name && has_row(name),
                None => *number != 0,
            };
        wrong.extend(all.into_iter().filter(is_wrong));
    }
    assert_eq!(wrong, []);
}
