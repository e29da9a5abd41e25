use std::fmt;

/// An error of a system call, by the number that C programs get from `errno` on Linux.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub struct Errno(pub i32);

/// Result of a system call.
pub type Result<T> = std::result::Result<T, Errno>;

macro_rules! errors {
    ($($name:ident $number:literal $text:literal)*) => {
        #[expect(missing_docs, reason = "the names are those of errno(3)")]
        impl Errno {
            $(pub const $name: Errno = Errno($number);)*
        }

        impl fmt::Debug for Errno {
            fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
                match *self {
                    $(Errno::$name => formatter.write_str(stringify!($name)),)*
                    Errno(number) => write!(formatter, "errno {number}"),
                }
            }
        }

        impl fmt::Display for Errno {
            fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
                match *self {
                    $(Errno::$name => formatter.write_str($text),)*
                    Errno(number) => write!(formatter, "error {number}"),
                }
            }
        }
    };
}

errors! {
    EPERM 1 "operation not permitted"
    ENOENT 2 "no such file or folder"
    ESRCH 3 "no such process"
    EINTR 4 "interrupted"
    EIO 5 "input/output error"
    ENXIO 6 "no such device or address"
    E2BIG 7 "too many arguments"
    ENOEXEC 8 "not an executable"
    EBADF 9 "bad file descriptor"
    ECHILD 10 "no child process"
    EAGAIN 11 "would block"
    ENOMEM 12 "out of memory"
    EACCES 13 "permission denied"
    EFAULT 14 "invalid address"
    EBUSY 16 "resource busy"
    EEXIST 17 "file exists"
    EXDEV 18 "on another device"
    ENODEV 19 "not supported by the device"
    ENOTDIR 20 "not a folder"
    EISDIR 21 "is a folder"
    EINVAL 22 "invalid argument"
    EMFILE 24 "too many open files"
    ENOTTY 25 "not a terminal"
    EFBIG 27 "file too large"
    ENOSPC 28 "no space left on the device"
    ESPIPE 29 "cannot seek"
    EROFS 30 "read-only file system"
    EMLINK 31 "too many links"
    EPIPE 32 "broken pipe"
    ERANGE 34 "result too large"
    EDEADLK 35 "deadlock avoided"
    ENAMETOOLONG 36 "name too long"
    ENOSYS 38 "not implemented"
    ENOTEMPTY 39 "folder not empty"
    ELOOP 40 "too many symbolic links"
    ENODATA 61 "no data"
    EOVERFLOW 75 "value too large"
    ENOTSOCK 88 "not a socket"
    EDESTADDRREQ 89 "destination address required"
    EMSGSIZE 90 "message too long"
    EPROTOTYPE 91 "wrong type of socket for the protocol"
    ENOPROTOOPT 92 "unknown option of the protocol"
    EPROTONOSUPPORT 93 "protocol not supported"
    EOPNOTSUPP 95 "operation not supported"
    EAFNOSUPPORT 97 "address family not supported"
    EADDRINUSE 98 "address already in use"
    EADDRNOTAVAIL 99 "address not available"
    ENETUNREACH 101 "network unreachable"
    ECONNABORTED 103 "connection aborted"
    ECONNRESET 104 "connection reset by peer"
    EISCONN 106 "already connected"
    ENOTCONN 107 "not connected"
    ETIMEDOUT 110 "timed out"
    ECONNREFUSED 111 "connection refused"
    EHOSTUNREACH 113 "no route to host"
    EALREADY 114 "already in progress"
    EINPROGRESS 115 "in progress"
}

impl std::error::Error for Errno {}
