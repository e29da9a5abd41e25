//! The memory of the calling process, and the values in it.

use std::ffi::CStr;
use std::os::fd::BorrowedFd;
use std::time::Duration;

use super::Sysno;
use crate::files::PATH_MAX;
use crate::{Errno, PAGE, Result};

/// The address space of the process that makes a call.
pub trait Memory {
    /// Reads bytes. Fails with `EFAULT` if they are known to be unreadable, as at address 0.
    fn read(&mut self, address: u64, into: &mut [u8]) -> Result<()>;

    /// Writes bytes. Fails with `EFAULT` if they are known to be unwritable.
    fn write(&mut self, address: u64, bytes: &[u8]) -> Result<()>;

    /// Creates a mapping, as `mmap(2)` does. Returns its address.
    fn map(&mut self, map: &Map<'_>) -> Result<u64>;

    /// Makes a call that only changes the address space: `brk`, `munmap`, `mprotect`, `mremap` or `madvise`.
    fn change(&mut self, call: Sysno, arguments: [u64; 6]) -> Result<u64>;

    /// The stack pointer of the calling thread, if it may run on an alternate stack for signals.
    fn stack_pointer(&self) -> Option<u64> {
        None
    }

    /// True if the dynamic loader makes the call.
    #[doc(hidden)]
    fn is_loader(&self) -> bool {
        false
    }
}

/// A request for a mapping, with the arguments of `mmap(2)`.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Map<'a> {
    /// The address that the program asks for, or 0.
    pub address: u64,
    /// Length in bytes.
    pub length: u64,
    /// The `PROT_` flags.
    pub protection: i32,
    /// The `MAP_` flags.
    pub flags: i32,
    /// The content.
    pub source: Source<'a>,
    /// Position in the source.
    pub offset: u64,
}

/// The content of a mapping.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub enum Source<'a> {
    /// Private pages of zeros.
    Zeros,
    /// The file of the real disk at this path. It is never written.
    Real(&'a CStr),
    /// The node's one memory file. It holds mapped files and shared memory at different offsets.
    Shared(BorrowedFd<'a>),
}

/// A value with a fixed size in memory. Tuples have no padding: name it as a field.
pub trait Value: Sized {
    /// Size in bytes.
    const SIZE: usize;
    /// Reads the value from the start of `bytes`.
    fn decode(bytes: &[u8]) -> Self;
    /// Writes the value to the start of `bytes`.
    fn encode(&self, bytes: &mut [u8]);
}

macro_rules! integers {
    ($($type:ty)*) => {$(
        impl Value for $type {
            const SIZE: usize = size_of::<$type>();

            #[inline]
            fn decode(bytes: &[u8]) -> Self {
                <$type>::from_le_bytes(*bytes.first_chunk().expect("the bytes hold the value"))
            }

            #[inline]
            fn encode(&self, bytes: &mut [u8]) {
                bytes[..Self::SIZE].copy_from_slice(&self.to_le_bytes());
            }
        }
    )*};
}

integers!(u8 i16 u16 i32 u32 i64 u64);

impl<T: Value, const N: usize> Value for [T; N] {
    const SIZE: usize = N * T::SIZE;

    fn decode(bytes: &[u8]) -> Self {
        std::array::from_fn(|index| T::decode(&bytes[index * T::SIZE..]))
    }

    fn encode(&self, bytes: &mut [u8]) {
        self.iter().zip(bytes.chunks_mut(T::SIZE)).for_each(|(value, bytes)| value.encode(bytes));
    }
}

macro_rules! tuples {
    ($(($($type:ident $index:tt),*))*) => {$(
        impl<$($type: Value),*> Value for ($($type,)*) {
            const SIZE: usize = 0 $(+ $type::SIZE)*;

            fn decode(mut bytes: &[u8]) -> Self {
                ($($type::decode(bytes.split_off(..$type::SIZE).expect("the bytes hold it")),)*)
            }

            fn encode(&self, mut bytes: &mut [u8]) {
                $(self.$index.encode(bytes.split_off_mut(..$type::SIZE).expect("it fits"));)*
            }
        }
    )*};
}

tuples! {
    (A 0, B 1)
    (A 0, B 1, C 2)
    (A 0, B 1, C 2, D 3)
    (A 0, B 1, C 2, D 3, E 4)
    (A 0, B 1, C 2, D 3, E 4, F 5)
    (A 0, B 1, C 2, D 3, E 4, F 5, G 6)
    (A 0, B 1, C 2, D 3, E 4, F 5, G 6, H 7)
}

/// Size of the largest [`Value`].
const LARGEST: usize = 512;

impl dyn Memory + '_ {
    /// Reads a value.
    #[inline]
    pub fn get<T: Value>(&mut self, address: u64) -> Result<T> {
        const { assert!(T::SIZE <= LARGEST) };
        let bytes = &mut [0; LARGEST][..T::SIZE];
        self.read(address, bytes)?;
        Ok(T::decode(bytes))
    }

    /// Reads a value, unless the address is 0.
    pub fn get_optional<T: Value>(&mut self, address: u64) -> Result<Option<T>> {
        (address != 0).then(|| self.get(address)).transpose()
    }

    /// Writes a value.
    #[inline]
    pub fn put<T: Value>(&mut self, address: u64, value: T) -> Result<()> {
        const { assert!(T::SIZE <= LARGEST) };
        let bytes = &mut [0; LARGEST][..T::SIZE];
        value.encode(bytes);
        self.write(address, bytes)
    }

    /// Writes a value, unless the address is 0.
    pub fn put_optional<T: Value>(&mut self, address: u64, value: T) -> Result<()> {
        if address == 0 { Ok(()) } else { self.put(address, value) }
    }

    /// Reads a text that ends with a zero byte. Fails with `ENAMETOOLONG` from `limit` bytes on.
    pub fn text(&mut self, mut address: u64, limit: usize) -> Result<Vec<u8>> {
        let (mut text, mut chunk) = (Vec::new(), [0; 256]);
        while text.len() < limit {
            // The next page may be unreadable.
            let length = chunk.len().min((PAGE - address % PAGE) as usize);
            self.read(address, &mut chunk[..length])?;
            let end = chunk[..length].iter().position(|byte| *byte == 0);
            text.extend_from_slice(&chunk[..end.unwrap_or(length)]);
            if end.is_some() && text.len() < limit {
                return Ok(text);
            }
            address += length as u64;
        }
        Err(Errno::ENAMETOOLONG)
    }

    /// Reads a path.
    pub(crate) fn path(&mut self, address: u64) -> Result<Vec<u8>> {
        self.text(address, PATH_MAX)
    }

    /// Reads a `timespec`, unless the address is 0.
    pub(crate) fn timespec(&mut self, address: u64) -> Result<Option<Duration>> {
        self.duration(address, 1)
    }

    /// Reads a `timeval`, unless the address is 0.
    pub(crate) fn timeval(&mut self, address: u64) -> Result<Option<Duration>> {
        self.duration(address, 1000)
    }

    fn duration(&mut self, address: u64, nanos_of_unit: i64) -> Result<Option<Duration>> {
        let Some([seconds, units]) = self.get_optional::<[i64; 2]>(address)? else {
            return Ok(None);
        };
        if seconds < 0 || !(0..1_000_000_000 / nanos_of_unit).contains(&units) {
            return Err(Errno::EINVAL);
        }
        Ok(Some(Duration::new(seconds as u64, (units * nanos_of_unit) as u32)))
    }
}
