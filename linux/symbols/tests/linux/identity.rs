//! The user, the limits and the settings of a process.

use super::{as_node, same};

#[test]
fn a_user_cannot_become_root() {
    same(|seen| {
        let (user, mut ids) = (sys!(SYS_getuid), [0_u32; 3]);
        let at = ids.as_mut_ptr();
        see!(
            seen,
            (user != 0, sys!(SYS_geteuid) == user, sys!(SYS_setuid, user), sys!(SYS_setuid, 0))
        );
        see!(seen, (sys!(SYS_setresuid, -1_i32, user, -1_i32), sys!(SYS_setregid, -1_i32, 0)));
        see!(seen, (sys!(SYS_getresuid, at, at.add(1), at.add(2)), ids == [user as u32; 3]));
        see!(seen, sys!(SYS_setgroups, 0, 0));
        see!(seen, sys!(SYS_gettid) == sys!(SYS_getpid));
    });
}

#[test]
fn a_user_can_drop_capabilities_and_gains_none() {
    same(|seen| {
        for (version, tid) in [(0x1998_0330, 0), (0x2008_0522, 0), (0x2008_0522, u32::MAX), (7, 0)]
        {
            for sets in [[0_u32; 6], [1, 1, 0, 0, 0, 0], [0, 0, 0, 0, 0, 1]] {
                let mut header = [version, tid];
                see!(seen, (sys!(SYS_capset, &raw mut header, sets.as_ptr()), header));
            }
        }
    });
}

#[test]
fn the_limit_of_descriptors_holds() {
    same(|seen| {
        let (resource, mut limits) = (libc::RLIMIT_NOFILE, [0_u64; 2]);
        see!(seen, sys!(SYS_setrlimit, resource, [50_u64, 100].as_ptr()));
        see!(seen, sys!(SYS_setrlimit, resource, [50_u64, 101].as_ptr()));
        see!(seen, sys!(SYS_setrlimit, resource, [51_u64, 50].as_ptr()));
        see!(seen, (sys!(SYS_prlimit64, 0, resource, 0, &raw mut limits), limits));
        see!(seen, sys!(SYS_getrlimit, 99, &raw mut limits));
        see!(seen, (0..51).map(|_| sys!(SYS_eventfd, 0)).find(|result| *result < 0));
    });
}

#[test]
fn settings_read_back() {
    same(|seen| {
        let (mut name, mut signal) = ([0_u8; 16], 0);
        for text in [c"short", c"longer than fifteen bytes"] {
            see!(seen, sys!(SYS_prctl, libc::PR_SET_NAME, text.as_ptr()));
            see!(seen, (sys!(SYS_prctl, libc::PR_GET_NAME, &raw mut name), name));
        }
        see!(seen, sys!(SYS_prctl, libc::PR_SET_PDEATHSIG, 65));
        see!(seen, sys!(SYS_prctl, libc::PR_SET_PDEATHSIG, libc::SIGKILL));
        see!(seen, (sys!(SYS_prctl, libc::PR_GET_PDEATHSIG, &raw mut signal), signal));
        see!(seen, sys!(SYS_prctl, libc::PR_SET_DUMPABLE, 0));
        see!(seen, sys!(SYS_prctl, libc::PR_GET_DUMPABLE));
        see!(seen, (sys!(SYS_setpriority, 0, 0, 30), sys!(SYS_getpriority, 0, 0)));
        see!(seen, sys!(SYS_sched_setscheduler, 0, libc::SCHED_BATCH, [0].as_ptr()));
        see!(seen, sys!(SYS_sched_setscheduler, 0, libc::SCHED_OTHER, [5].as_ptr()));
        see!(seen, sys!(SYS_sched_getscheduler, 0));
        see!(seen, sys!(SYS_sched_get_priority_max, libc::SCHED_FIFO));
        see!(seen, sys!(SYS_sched_setaffinity, 0, 8, [0_u64].as_ptr()));
    });
}

#[test]
fn the_processor_has_its_name() {
    same(|seen| {
        let mut names = [[0_u8; 65]; 6];
        sys!(SYS_uname, &raw mut names);
        see!(seen, std::ffi::CStr::from_bytes_until_nul(&names[4]));
    });
}

#[test]
fn a_node_has_its_name_and_two_processors() {
    let seen = as_node(|seen| {
        let (mut names, mut allowed, mut processor) = ([[0_u8; 65]; 6], 0_u64, 0_u32);
        sys!(SYS_uname, &raw mut names);
        seen.note("name", std::ffi::CStr::from_bytes_until_nul(&names[1]).unwrap());
        sys!(SYS_sched_getaffinity, 0, 8, &raw mut allowed);
        sys!(SYS_sched_setaffinity, 0, 8, [2_u64].as_ptr());
        sys!(SYS_getcpu, &raw mut processor, 0);
        seen.note("processors", (allowed, processor));
    });
    assert_eq!(seen, "name = \"node-0\"\nprocessors = (3, 1)\nreturns\n");
}
