//! The tables of the operations of `fcntl`, `ioctl` and `prctl`, from the headers of Linux 6.1.
#![doc(hidden)]

use self::Support::{Missing, Simulated};
use super::sockets::option_table::{IP, IPV6, SOCKET, TCP, UDP};
use super::{Call, Done};
use crate::Errno;

/// The kind of answer that an operation gets.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Support {
    /// The handler of the call has code for it.
    Simulated,
    /// It fails, as on a Linux without the feature or the privilege.
    Missing(Errno),
    /// An option that is kept and read back. It is on or off, and has this default.
    Switch(bool),
    /// The same for a number, with its default, its lowest and its highest value.
    Number(i32, i32, i32),
    /// An option that reads as 0. Any other value fails.
    Off(Errno),
    /// An option that reads as no bytes. Any other value fails.
    Empty(Errno),
}

/// A row of a table.
#[derive(Clone, Copy, Debug)]
pub struct Operation {
    pub name: &'static str,
    pub number: u32,
    pub support: Support,
}

impl Operation {
    /// The tables of the three calls, and those of the five levels of socket options.
    pub const TABLES: [&[Operation]; 8] = [FCNTL, IOCTL, PRCTL, SOCKET, IP, IPV6, TCP, UDP];

    pub(super) fn find(table: &[Operation], number: u32) -> Option<Operation> {
        table.iter().find(|row| row.number == number).copied()
    }
}

impl Call<'_> {
    /// Fails an operation for which the handler has no code. Linux returns `invalid` if it does not know the operation, or
    /// if that does not fit the other arguments.
    pub(super) fn fail_operation<T>(
        &mut self,
        (call, table): (&str, &[Operation]),
        number: u32,
        invalid: Errno,
    ) -> Done<T> {
        match Operation::find(table, number) {
            Some(Operation { name, support: Missing(error), .. }) => self.lack(name, error),
            Some(_) => Err(invalid.into()),
            None => self.lack(&format!("{call}({number:#x})"), invalid),
        }
    }
}

/// Declares a table: each kind of support, with the names and numbers of its operations.
macro_rules! operations {
    ($($support:expr => $($name:ident $number:literal),+;)*) => {
        &[$($(Operation { name: stringify!($name), number: $number, support: $support },)+)*]
    };
}

pub(super) use operations;

pub(crate) const FCNTL: &[Operation] = operations! {
    Simulated => F_DUPFD 0, F_GETFD 1, F_SETFD 2, F_GETFL 3, F_SETFL 4, F_GETLK 5, F_SETLK 6, F_SETLKW 7,
        F_SETOWN 8, F_GETOWN 9, F_SETSIG 10, F_GETSIG 11, F_SETOWN_EX 15, F_GETOWN_EX 16, F_OFD_GETLK 36,
        F_OFD_SETLK 37, F_OFD_SETLKW 38, F_GETLEASE 1025, F_DUPFD_CLOEXEC 1030, F_SETPIPE_SZ 1031,
        F_GETPIPE_SZ 1032, F_GET_RW_HINT 1035, F_SET_RW_HINT 1036;
    Missing(Errno::EINVAL) => F_GETOWNER_UIDS 17, F_SETLEASE 1024, F_NOTIFY 1026, F_CANCELLK 1029,
        F_ADD_SEALS 1033, F_GET_SEALS 1034, F_GET_FILE_RW_HINT 1037, F_SET_FILE_RW_HINT 1038;
};

pub(crate) const IOCTL: &[Operation] = operations! {
    // Descriptors and files. As on ext4, files share no blocks.
    Simulated => FIONREAD 0x541b, FIONBIO 0x5421, FIONCLEX 0x5450, FIOCLEX 0x5451, FIOASYNC 0x5452,
        FIOQSIZE 0x5460, FIGETBSZ 2, FS_IOC_GETVERSION 0x80087601;
    Simulated => FICLONE 0x40049409, FICLONERANGE 0x4020940d;
    Missing(Errno::EOPNOTSUPP) => FIDEDUPERANGE 0xc0189436, FS_IOC_FIEMAP 0xc020660b;
    Missing(Errno::EOPNOTSUPP) => FS_IOC_SET_ENCRYPTION_POLICY 0x800c6613, FS_IOC_GET_ENCRYPTION_PWSALT 0x40106614,
        FS_IOC_GET_ENCRYPTION_POLICY 0x400c6615, FS_IOC_GET_ENCRYPTION_POLICY_EX 0xc0096616,
        FS_IOC_ADD_ENCRYPTION_KEY 0xc0506617, FS_IOC_REMOVE_ENCRYPTION_KEY 0xc0406618,
        FS_IOC_REMOVE_ENCRYPTION_KEY_ALL_USERS 0xc0406619, FS_IOC_GET_ENCRYPTION_KEY_STATUS 0xc080661a,
        FS_IOC_GET_ENCRYPTION_NONCE 0x8010661b;
    Missing(Errno::EPERM) => FIBMAP 1, FIFREEZE 0xc0045877, FITHAW 0xc0045878, FITRIM 0xc0185879,
        FS_IOC_SETFSLABEL 0x41009432;
    Missing(Errno::ENOTTY) => FS_IOC_GETFLAGS 0x80086601, FS_IOC_SETFLAGS 0x40086602,
        FS_IOC_SETVERSION 0x40087602, FS_IOC_FSGETXATTR 0x801c581f, FS_IOC_FSSETXATTR 0x401c5820,
        FS_IOC_GETFSLABEL 0x81009431;
    // Terminals.
    Simulated => TCGETS 0x5401, TCSETS 0x5402, TCSETSW 0x5403, TCSETSF 0x5404, TCGETS2 0x802c542a,
        TCSETS2 0x402c542b, TCSETSW2 0x402c542c, TCSETSF2 0x402c542d, TCSBRK 0x5409, TCSBRKP 0x5425,
        TCXONC 0x540a, TCFLSH 0x540b, TIOCSCTTY 0x540e, TIOCNOTTY 0x5422, TIOCGPGRP 0x540f, TIOCSPGRP 0x5410,
        TIOCGSID 0x5429, TIOCOUTQ 0x5411, TIOCGWINSZ 0x5413, TIOCSWINSZ 0x5414, TIOCGETD 0x5424,
        TIOCSBRK 0x5427, TIOCCBRK 0x5428, TIOCGPTN 0x80045430, TIOCSPTLCK 0x40045431, TIOCGPTLCK 0x80045439,
        TIOCGPTPEER 0x5441, TIOCSIG 0x40045436;
    Missing(Errno::EPERM) => TIOCSTI 0x5412, TIOCCONS 0x541d, TIOCVHANGUP 0x5437, TIOCSLCKTRMIOS 0x5457,
        TIOCSETD 0x5423;
    Missing(Errno::ENOTTY) => TCGETA 0x5405, TCSETA 0x5406, TCSETAW 0x5407, TCSETAF 0x5408, TCGETX 0x5432,
        TCSETX 0x5433, TCSETXF 0x5434, TCSETXW 0x5435, TIOCEXCL 0x540c, TIOCNXCL 0x540d, TIOCGEXCL 0x80045440,
        TIOCPKT 0x5420, TIOCGPKT 0x80045438, TIOCGDEV 0x80045432, TIOCMGET 0x5415, TIOCMBIS 0x5416,
        TIOCMBIC 0x5417, TIOCMSET 0x5418, TIOCGSOFTCAR 0x5419, TIOCSSOFTCAR 0x541a, TIOCLINUX 0x541c,
        TIOCGSERIAL 0x541e, TIOCSSERIAL 0x541f, TIOCGRS485 0x542e, TIOCSRS485 0x542f, TIOCGISO7816 0x80285442,
        TIOCSISO7816 0xc0285443, TIOCSERCONFIG 0x5453, TIOCSERGWILD 0x5454, TIOCSERSWILD 0x5455,
        TIOCGLCKTRMIOS 0x5456, TIOCSERGSTRUCT 0x5458, TIOCSERGETLSR 0x5459, TIOCSERGETMULTI 0x545a,
        TIOCSERSETMULTI 0x545b, TIOCMIWAIT 0x545c, TIOCGICOUNT 0x545d;
    // Sockets and network interfaces.
    Simulated => FIOSETOWN 0x8901, FIOGETOWN 0x8903, SIOCSPGRP 0x8902, SIOCGPGRP 0x8904, SIOCATMARK 0x8905,
        SIOCOUTQNSD 0x894b, SIOCGIFNAME 0x8910, SIOCGIFCONF 0x8912, SIOCGIFFLAGS 0x8913, SIOCGIFADDR 0x8915,
        SIOCGIFDSTADDR 0x8917, SIOCGIFBRDADDR 0x8919, SIOCGIFNETMASK 0x891b, SIOCGIFMETRIC 0x891d,
        SIOCGIFMTU 0x8921, SIOCGIFHWADDR 0x8927, SIOCGIFINDEX 0x8933, SIOCGIFTXQLEN 0x8942, SIOCGIFMAP 0x8970;
    Missing(Errno::EPERM) => SIOCADDRT 0x890b, SIOCDELRT 0x890c, SIOCSIFFLAGS 0x8914, SIOCSIFADDR 0x8916,
        SIOCSIFDSTADDR 0x8918, SIOCSIFBRDADDR 0x891a, SIOCSIFNETMASK 0x891c, SIOCSIFMETRIC 0x891e,
        SIOCSIFMTU 0x8922, SIOCSIFNAME 0x8923, SIOCSIFHWADDR 0x8924, SIOCSIFSLAVE 0x8930, SIOCADDMULTI 0x8931,
        SIOCDELMULTI 0x8932, SIOCSIFPFLAGS 0x8934, SIOCDIFADDR 0x8936, SIOCSIFHWBROADCAST 0x8937,
        SIOCSIFBR 0x8941, SIOCSIFTXQLEN 0x8943, SIOCGMIIPHY 0x8947, SIOCGMIIREG 0x8948, SIOCSMIIREG 0x8949,
        SIOCGSKNS 0x894c, SIOCDARP 0x8953, SIOCSARP 0x8955, SIOCSIFMAP 0x8971, SIOCSIFVLAN 0x8983,
        SIOCBONDENSLAVE 0x8990, SIOCBONDRELEASE 0x8991, SIOCBONDSETHWADDR 0x8992, SIOCBONDCHANGEACTIVE 0x8995,
        SIOCBRADDBR 0x89a0, SIOCBRDELBR 0x89a1, SIOCBRADDIF 0x89a2, SIOCBRDELIF 0x89a3, SIOCSHWTSTAMP 0x89b0;
    Missing(Errno::EOPNOTSUPP) => SIOCETHTOOL 0x8946, SIOCWANDEV 0x894a, SIOCBONDSLAVEINFOQUERY 0x8993,
        SIOCBONDINFOQUERY 0x8994, SIOCGHWTSTAMP 0x89b1, SIOCDEVPRIVATE 0x89f0;
    Missing(Errno::ENXIO) => SIOCGARP 0x8954;
    Missing(Errno::ENOTTY) => SIOCGSTAMP_OLD 0x8906, SIOCGSTAMPNS_OLD 0x8907, SIOCGSTAMP_NEW 0x80108906,
        SIOCGSTAMPNS_NEW 0x80108907, SIOCRTMSG 0x890d, SIOCSIFLINK 0x8911, SIOCGIFMEM 0x891f, SIOCSIFMEM 0x8920,
        SIOCGIFENCAP 0x8925, SIOCSIFENCAP 0x8926, SIOCGIFSLAVE 0x8929, SIOCGIFPFLAGS 0x8935,
        SIOCGIFCOUNT 0x8938, SIOCGIFBR 0x8940, SIOCDRARP 0x8960, SIOCGRARP 0x8961, SIOCSRARP 0x8962,
        SIOCADDDLCI 0x8980, SIOCDELDLCI 0x8981, SIOCGIFVLAN 0x8982, SIOCPROTOPRIVATE 0x89e0;
};

pub(crate) const PRCTL: &[Operation] = operations! {
    Simulated => PR_SET_PDEATHSIG 1, PR_GET_PDEATHSIG 2, PR_SET_DUMPABLE 4, PR_GET_DUMPABLE 3,
        PR_SET_KEEPCAPS 8, PR_GET_KEEPCAPS 7, PR_SET_TIMING 14, PR_GET_TIMING 13, PR_SET_NAME 15,
        PR_GET_NAME 16, PR_SET_TIMERSLACK 29, PR_GET_TIMERSLACK 30, PR_SET_CHILD_SUBREAPER 36,
        PR_GET_CHILD_SUBREAPER 37, PR_SET_NO_NEW_PRIVS 38, PR_GET_NO_NEW_PRIVS 39, PR_SET_THP_DISABLE 41,
        PR_GET_THP_DISABLE 42, PR_GET_SECCOMP 21, PR_CAPBSET_READ 23, PR_GET_TSC 25, PR_GET_SECUREBITS 27,
        PR_TASK_PERF_EVENTS_DISABLE 31, PR_TASK_PERF_EVENTS_ENABLE 32, PR_MCE_KILL 33, PR_MCE_KILL_GET 34,
        PR_GET_TID_ADDRESS 40, PR_CAP_AMBIENT 47, PR_GET_SPECULATION_CTRL 52, PR_CAPBSET_DROP 24,
        PR_SET_SECUREBITS 28;
    Missing(Errno::EPERM) => PR_SET_MM 35, PR_SET_IO_FLUSHER 57, PR_GET_IO_FLUSHER 58;
    Missing(Errno::ENXIO) => PR_SET_SPECULATION_CTRL 53;
    Missing(Errno::EINVAL) => PR_SET_SECCOMP 22, PR_SET_TSC 26, PR_SET_SYSCALL_USER_DISPATCH 59,
        PR_SCHED_CORE 62, PR_SET_PTRACER 0x59616d61, PR_SET_VMA 0x53564d41;
    // These control features that the simulated processors lack.
    Missing(Errno::EINVAL) => PR_SET_UNALIGN 6, PR_GET_UNALIGN 5, PR_SET_FPEMU 10, PR_GET_FPEMU 9,
        PR_SET_FPEXC 12, PR_GET_FPEXC 11, PR_SET_ENDIAN 20, PR_GET_ENDIAN 19, PR_SET_FP_MODE 45,
        PR_GET_FP_MODE 46, PR_SET_TAGGED_ADDR_CTRL 55, PR_GET_TAGGED_ADDR_CTRL 56, PR_MPX_ENABLE_MANAGEMENT 43,
        PR_MPX_DISABLE_MANAGEMENT 44, PR_SVE_SET_VL 50, PR_SVE_GET_VL 51, PR_SME_SET_VL 63, PR_SME_GET_VL 64,
        PR_PAC_RESET_KEYS 54, PR_PAC_SET_ENABLED_KEYS 60, PR_PAC_GET_ENABLED_KEYS 61;
};
