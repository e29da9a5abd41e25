//! The files of `/proc` and `/sys` that describe the computer. It has two processors, and is idle.

use super::network;
use crate::Kernel;
use crate::calls::aio::MOST_REQUESTS;
use crate::calls::identity::RELEASE;
use crate::descriptors::pipes;
use crate::descriptors::tables::MOST;
use crate::files::system::RANDOM_UUID;
use crate::files::watches::MOST_EVENTS;
use crate::process::credentials::LAST_CAPABILITY;
use crate::processor::{self, CLOCK_SOURCE};

/// Generates the content of a file.
type Generator = fn(&Kernel) -> String;

/// The unit of times in `/proc`, in ticks for each second.
const TICKS: u128 = 100;

pub(super) const FILES: &[(&str, Generator)] = &[
    ("/proc/1/cgroup", |_| line("0::/")),
    ("/proc/1/cmdline", |_| "init\0".to_owned()),
    ("/proc/1/comm", |_| line("init")),
    ("/proc/1/stat", |_| {
        line(format!("1 (init) S 0 1 1 0 -1{} 20 0 1{}", " 0".repeat(9), " 0".repeat(32)))
    }),
    ("/proc/1/statm", |_| line("0 0 0 0 0 0 0")),
    ("/proc/1/status", |_| {
        line(
            "Name:\tinit\nState:\tS (sleeping)\nTgid:\t1\nPid:\t1\nPPid:\t0\nUid:\t0\t0\t0\t0\nGid:\t0\t0\t0\t0",
        )
    }),
    ("/proc/cmdline", |_| line("")),
    ("/proc/cpuinfo", |_| [0, 1].map(processor::describe).concat()),
    ("/proc/diskstats", |_| String::new()),
    ("/proc/filesystems", |_| line("\text4\nnodev\ttmpfs\nnodev\tproc\nnodev\tsysfs")),
    ("/proc/loadavg", |kernel| line(format!("0.00 0.00 0.00 1/1 {}", kernel.pid()))),
    ("/proc/meminfo", memory),
    ("/proc/net/dev", |_| network::devices()),
    ("/proc/net/route", |_| network::ROUTES.to_owned()),
    ("/proc/net/tcp", |kernel| network::sockets(kernel, network::tcp_state, false)),
    ("/proc/net/tcp6", |kernel| network::sockets(kernel, network::tcp_state, true)),
    ("/proc/net/udp", |kernel| network::sockets(kernel, network::udp_state, false)),
    ("/proc/net/udp6", |kernel| network::sockets(kernel, network::udp_state, true)),
    ("/proc/stat", statistics),
    ("/proc/swaps", |_| line("Filename\tType\tSize\tUsed\tPriority")),
    ("/proc/sys/fs/aio-max-nr", |_| line(MOST_REQUESTS)),
    ("/proc/sys/fs/file-max", |_| line(i64::MAX)),
    ("/proc/sys/fs/inotify/max_queued_events", |_| line(MOST_EVENTS)),
    ("/proc/sys/fs/nr_open", |_| line(MOST)),
    ("/proc/sys/fs/pipe-max-size", |_| line(pipes::LARGEST)),
    ("/proc/sys/kernel/cap_last_cap", |_| line(LAST_CAPABILITY)),
    ("/proc/sys/kernel/hostname", |kernel| line(&kernel.launch().host_name)),
    ("/proc/sys/kernel/osrelease", |_| line(RELEASE)),
    ("/proc/sys/kernel/ostype", |_| line("Linux")),
    ("/proc/sys/kernel/pid_max", |_| line(1 << 22)),
    ("/proc/sys/kernel/random/boot_id", |kernel| uuid(kernel.files.salt)),
    (RANDOM_UUID, |kernel| uuid(!kernel.rng.clone().next_u64())),
    ("/proc/sys/kernel/threads-max", |_| line(1 << 15)),
    ("/proc/sys/net/core/somaxconn", |_| line(4096)),
    ("/proc/sys/net/ipv4/ip_local_port_range", |_| line("32768\t65535")),
    ("/proc/sys/net/ipv4/ip_unprivileged_port_start", |_| line(0)),
    ("/proc/sys/vm/max_map_count", |_| line(65_530)),
    ("/proc/sys/vm/overcommit_memory", |_| line(1)),
    ("/proc/sys/vm/swappiness", |_| line(0)),
    ("/proc/uptime", uptime),
    ("/proc/version", |_| line(format!("Linux version {RELEASE}"))),
    ("/proc/vmstat", |_| line("pgpgin 0\npgpgout 0\npswpin 0\npswpout 0\npgfault 0\npgmajfault 0")),
    ("/sys/devices/system/clocksource/clocksource0/available_clocksource", |_| line(CLOCK_SOURCE)),
    ("/sys/devices/system/clocksource/clocksource0/current_clocksource", |_| line(CLOCK_SOURCE)),
    ("/sys/devices/system/cpu/cpu0/topology/core_id", |_| line(0)),
    ("/sys/devices/system/cpu/cpu0/topology/physical_package_id", |_| line(0)),
    ("/sys/devices/system/cpu/cpu1/topology/core_id", |_| line(0)),
    ("/sys/devices/system/cpu/cpu1/topology/physical_package_id", |_| line(1)),
    ("/sys/devices/system/cpu/online", |_| line("0-1")),
    ("/sys/devices/system/cpu/possible", |_| line("0-1")),
    ("/sys/devices/system/cpu/present", |_| line("0-1")),
    ("/sys/kernel/mm/transparent_hugepage/enabled", |_| line("always madvise [never]")),
    ("/sys/kernel/mm/transparent_hugepage/hpage_pmd_size", |_| line(2 << 20)),
];

fn line(value: impl ToString) -> String {
    value.to_string() + "\n"
}

/// Lines such as `MemFree:   16 kB`, from sizes in bytes.
pub(super) fn sizes(sizes: &[(&str, u64)]) -> String {
    let line = |(name, bytes): &(&str, u64)| format!("{name}:\t{:8} kB\n", bytes / 1024);
    sizes.iter().map(line).collect()
}

fn memory(kernel: &Kernel) -> String {
    let free = kernel.free_memory();
    let all = [("MemTotal", kernel.total_memory()), ("MemFree", free), ("MemAvailable", free)];
    let none = ["Buffers", "Cached", "SwapCached", "Active", "Inactive", "SwapTotal", "SwapFree"];
    let lines = sizes(&all) + &sizes(&none.map(|name| (name, 0)));
    // Some parsers split at spaces only.
    (lines + &sizes(&[("Shmem", 0), ("SReclaimable", 0), ("Hugepagesize", 2 << 20)]))
        .replace('\t', " ")
}

fn statistics(kernel: &Kernel) -> String {
    let idle = kernel.uptime().as_millis() * TICKS / 1000;
    let times = [("cpu ", 2 * idle), ("cpu0", idle), ("cpu1", idle)];
    let times = times.map(|(name, idle)| format!("{name} 0 0 0 {idle} 0 0 0 0 0 0\n")).concat();
    let boot = (kernel.wall_time() - kernel.uptime()).as_nanos() / 1_000_000_000;
    format!("{times}intr 0\nctxt 0\nbtime {boot}\nprocesses 1\nprocs_running 1\nprocs_blocked 0\n")
}

fn uptime(kernel: &Kernel) -> String {
    let seconds = kernel.uptime().as_secs_f64();
    format!("{seconds:.2} {:.2}\n", 2.0 * seconds)
}

fn uuid(random: u64) -> String {
    let (high, low) = (random >> 32, random & 0xffff_ffff);
    format!("{high:08x}-0000-4000-8000-{low:012x}\n")
}
