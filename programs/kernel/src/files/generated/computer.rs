//! The files of `/proc` and `/sys` that describe the computer. It has two processors, and is idle.

use super::Generator;
use crate::Kernel;
use crate::calls::identity::RELEASE;
use crate::descriptors::tables::MOST;
use crate::files::watches::MOST_EVENTS;

/// The unit of times in `/proc`, in ticks for each second.
const TICKS: u128 = 100;

pub(super) const FILES: &[(&str, Generator)] = &[
    ("/proc/cpuinfo", |_| [0, 1].map(processor).concat()),
    ("/proc/diskstats", |_| String::new()),
    ("/proc/filesystems", |_| line("\text4\nnodev\ttmpfs\nnodev\tproc\nnodev\tsysfs")),
    ("/proc/loadavg", |kernel| line(format!("0.00 0.00 0.00 1/1 {}", kernel.pid()))),
    ("/proc/meminfo", memory),
    ("/proc/stat", statistics),
    ("/proc/sys/fs/file-max", |_| line(i64::MAX)),
    ("/proc/sys/fs/inotify/max_queued_events", |_| line(MOST_EVENTS)),
    ("/proc/sys/fs/nr_open", |_| line(MOST)),
    ("/proc/sys/kernel/hostname", |kernel| line(&kernel.launch().host_name)),
    ("/proc/sys/kernel/osrelease", |_| line(RELEASE)),
    ("/proc/sys/kernel/ostype", |_| line("Linux")),
    ("/proc/sys/kernel/pid_max", |_| line(1 << 22)),
    ("/proc/sys/kernel/random/boot_id", boot_id),
    ("/proc/sys/kernel/threads-max", |_| line(1 << 15)),
    ("/proc/sys/net/core/somaxconn", |_| line(4096)),
    ("/proc/sys/vm/max_map_count", |_| line(65_530)),
    ("/proc/sys/vm/overcommit_memory", |_| line(1)),
    ("/proc/sys/vm/swappiness", |_| line(0)),
    ("/proc/uptime", uptime),
    ("/proc/version", |_| line(format!("Linux version {RELEASE}"))),
    ("/sys/devices/system/clocksource/clocksource0/available_clocksource", |_| line("kvm-clock")),
    ("/sys/devices/system/clocksource/clocksource0/current_clocksource", |_| line("kvm-clock")),
    ("/sys/devices/system/cpu/cpu0/topology/core_id", |_| line(0)),
    ("/sys/devices/system/cpu/cpu0/topology/physical_package_id", |_| line(0)),
    ("/sys/devices/system/cpu/cpu1/topology/core_id", |_| line(1)),
    ("/sys/devices/system/cpu/cpu1/topology/physical_package_id", |_| line(0)),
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

fn processor(number: u32) -> String {
    format!(
        "processor\t: {number}\nvendor_id\t: AuthenticAMD\ncpu family\t: 23\nmodel\t\t: 1\n\
         model name\t: Simulated processor\ncpu MHz\t\t: 1000.000\nphysical id\t: 0\nsiblings\t: 2\n\
         core id\t\t: {number}\ncpu cores\t: 2\nflags\t\t: fpu cx8 cmov mmx fxsr sse sse2 syscall lm\n\n"
    )
}

fn memory(kernel: &Kernel) -> String {
    let all = ["MemTotal", "MemFree", "MemAvailable"].map(|name| (name, kernel.total_memory()));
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

fn boot_id(kernel: &Kernel) -> String {
    let (high, low) = (kernel.files.salt >> 32, kernel.files.salt & 0xffff_ffff);
    format!("{high:08x}-0000-4000-8000-{low:012x}\n")
}
