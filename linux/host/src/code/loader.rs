//! Loads an executable into an empty address space, as `execve(2)` does.

use std::ffi::OsStr;
use std::ops::Range;
use std::os::unix::ffi::OsStrExt;
use std::path::Path;

use libc::{PROT_EXEC, PROT_READ, PROT_WRITE, PT_LOAD};
use stormglass_kernel::calls::{Memory, Source};
use stormglass_kernel::files::{Image, ImageContent};
use stormglass_kernel::internal::MACHINE;
use stormglass_kernel::{Errno, Kernel};

use super::elf::{Content, Elf, SEGMENT_SIZE, Segment};
use super::sanitizers::starts_with;
use super::scan;
use crate::memory::{PAGE, Purpose, Region, Space};
use crate::processor::{code, instructions};
use crate::protocol::{Registers, VDSO};

/// Address of a relocatable executable. Its heap follows it. Linux loads the simulator far above.
const RELOCATED: u64 = 0x5505_5540_0000;
/// Number of scripts that may be each other's interpreters.
const MOST_SCRIPTS: usize = 5;
/// Size of all arguments and environment variables, with their pointers.
pub(crate) const MOST_TEXT: usize = 2 << 20;

/// The files and the arguments of a program that can be loaded.
pub(crate) struct Program {
    /// The path that was asked for.
    name: Vec<u8>,
    /// The canonical path of the ELF file.
    pub(crate) path: Vec<u8>,
    pub(crate) arguments: Vec<Vec<u8>>,
    pub(crate) environment: Vec<Vec<u8>>,
    /// The file that was asked for is a script.
    pub(crate) is_script: bool,
    executable: Elf,
    /// The dynamic loader, with its canonical path.
    pub(crate) interpreter: Option<(Vec<u8>, Elf)>,
}

/// An error of `execve`, and the file that has caused it.
pub(crate) type Unloadable = (Errno, Vec<u8>);

/// The canonical path and the bytes of the file that was found at a path.
fn read(image: Result<Image, Errno>, path: &[u8]) -> Result<(Vec<u8>, Content), Unloadable> {
    let image = image.map_err(|error| (error, path.to_vec()))?;
    let content = match image.content {
        ImageContent::Real(real) => Content::open(&real),
        ImageContent::Bytes(bytes) => Some(Content::Bytes(bytes)),
        _ => None,
    };
    Ok((image.path, content.ok_or_else(|| (Errno::EACCES, path.to_vec()))?))
}

/// The interpreter that the first line of a script names, and its argument if it has one.
fn interpreter_of_script(content: &Content) -> Option<Vec<Vec<u8>>> {
    let head = content.read(0, content.length().min(256))?;
    let line = head.strip_prefix(b"#!")?.split(|byte| matches!(byte, b'\n' | 0)).next()?;
    let words = line.trim_ascii().splitn(2, |byte| matches!(byte, b' ' | b'\t'));
    let words: Vec<_> = words.map(|word| word.trim_ascii().to_vec()).collect();
    (!words[0].is_empty()).then_some(words)
}

/// Parses a file whose segments fit into it, and into an address space.
fn parse(content: Content) -> Option<Elf> {
    let elf = Elf::parse(content)?;
    let fits = |segment: &Segment| {
        segment.file_size <= segment.memory_size
            && segment.address % PAGE == segment.offset % PAGE
            && segment.address.saturating_add(segment.memory_size) < RELOCATED
            && (segment.file_size == 0
                || segment.offset.saturating_add(segment.file_size) <= elf.content.length())
    };
    (elf.of_kind(PT_LOAD).all(fits) && !extent(&elf).is_empty()).then_some(elf)
}

/// The addresses of all segments, before relocation.
fn extent(elf: &Elf) -> Range<u64> {
    let start = elf.of_kind(PT_LOAD).map(|segment| segment.address / PAGE * PAGE).min();
    let end = elf.of_kind(PT_LOAD).map(|segment| segment.address + segment.memory_size).max();
    start.unwrap_or(0)..end.unwrap_or(0).next_multiple_of(PAGE)
}

impl Program {
    /// Opens the files of a program. This changes nothing.
    pub(crate) fn open(
        kernel: &mut Kernel,
        mut name: Vec<u8>,
        mut arguments: Vec<Vec<u8>>,
        environment: Vec<Vec<u8>>,
    ) -> Result<Program, Unloadable> {
        if arguments.is_empty() {
            arguments.push(Vec::new());
        }
        if let Some(program) = kernel.installed_program(&name) {
            if name.ends_with(&arguments[0]) {
                arguments[0].clone_from(&program);
            }
            name = program;
        }
        let mut next = name.clone();
        for scripts in 0..=MOST_SCRIPTS {
            let (path, content) = read(kernel.open_executable(&next), &next)?;
            if let Some(words) = interpreter_of_script(&content) {
                arguments[0] = std::mem::replace(&mut next, words[0].clone());
                arguments.splice(..0, words);
                continue;
            }
            if arguments.iter().chain(&environment).map(|text| text.len() + 9).sum::<usize>()
                > MOST_TEXT
            {
                return Err((Errno::E2BIG, next));
            }
            let executable = parse(content).ok_or((Errno::ENOEXEC, next))?;
            let interpreter = open_interpreter(kernel, &executable)?;
            return Ok(Program {
                name,
                path,
                arguments,
                environment,
                is_script: scripts > 0,
                executable,
                interpreter,
            });
        }
        Err((Errno(libc::ELOOP), name))
    }

    /// Maps the program and its stack. Returns the registers of its first instruction.
    pub(crate) fn load(
        &self,
        kernel: &mut Kernel,
        space: &mut Space,
    ) -> Result<Box<Registers>, Errno> {
        let is_sanitized = starts_with(&self.executable, &self.environment);
        kernel.set_sanitized(is_sanitized);
        space.lay_out(is_sanitized);
        kernel.set_stack(space.stack());
        space.grow_stack(kernel.stack_limit());
        let base = map(&self.executable, &self.path, RELOCATED, space)?;
        if let Content::Real { path, .. } = &self.executable.content {
            let path = Path::new(OsStr::from_bytes(path.to_bytes()));
            space.planted.executable = Some(path.into());
            space.note_executable(path, base, base.wrapping_add(extent(&self.executable).start));
        }
        let heap = base.wrapping_add(extent(&self.executable).end);
        space.heap = heap..heap;
        let entry = base.wrapping_add(self.executable.entry);
        let (interpreter, start) = match &self.interpreter {
            Some((path, elf)) => {
                map(elf, path, 0, space).map(|base| (base, base.wrapping_add(elf.entry)))?
            }
            None => (0, entry),
        };
        // `ldd` runs the loader as the executable.
        space.loader = match &self.interpreter {
            Some((_, elf)) => loader_addresses(elf, interpreter),
            None => loader_addresses(&self.executable, base),
        };
        let [uid, euid, gid, egid, secure] = kernel.take_credentials_of(&self.path);
        let facts = [
            (libc::AT_SYSINFO_EHDR, VDSO),
            (libc::AT_HWCAP, instructions::capabilities()),
            (libc::AT_PAGESZ, PAGE),
            (libc::AT_CLKTCK, 100),
            (libc::AT_PHDR, base.wrapping_add(headers_address(&self.executable))),
            (libc::AT_PHENT, SEGMENT_SIZE),
            (libc::AT_PHNUM, self.executable.segments.len() as u64),
            (libc::AT_BASE, interpreter),
            (libc::AT_FLAGS, 0),
            (libc::AT_ENTRY, entry),
            (libc::AT_UID, uid),
            (libc::AT_EUID, euid),
            (libc::AT_GID, gid),
            (libc::AT_EGID, egid),
            (libc::AT_SECURE, secure),
        ];
        let mut random = [0; 16];
        kernel.fill_random(&mut random);
        let stack = self.first_stack(space.stack().end, &facts, random);
        let pointer = space.stack().end - stack.len() as u64;
        space.write(pointer, &stack)?;
        kernel.set_auxiliary_vector(&facts);
        Ok(Registers::at(start, pointer))
    }

    /// The top of the stack: the count of arguments, pointers, the auxiliary vector, and texts.
    fn first_stack(&self, end: u64, facts: &[(u64, u64)], random: [u8; 16]) -> Vec<u8> {
        let platform = MACHINE.as_bytes().to_vec();
        let texts = self.arguments.iter().chain(&self.environment).chain([&self.name, &platform]);
        let size = texts.clone().map(|text| text.len() + 1).sum::<usize>() + random.len();
        let start = end - size.next_multiple_of(16) as u64;
        let mut bytes = random.to_vec();
        let mut pointers = texts.map(|text| {
            let address = start + bytes.len() as u64;
            bytes.extend_from_slice(text);
            bytes.push(0);
            address
        });
        let mut words = vec![self.arguments.len() as u64];
        for list in [&self.arguments, &self.environment] {
            words.extend(pointers.by_ref().take(list.len()).chain([0]));
        }
        let named = [libc::AT_EXECFN, libc::AT_PLATFORM].into_iter().zip(pointers);
        let vector = facts.iter().copied().chain(named).chain([(libc::AT_RANDOM, start), (0, 0)]);
        words.extend(vector.flat_map(<[u64; 2]>::from));
        words.resize(words.len().next_multiple_of(2), 0);
        bytes.resize(size.next_multiple_of(16), 0);
        bytes.splice(..0, words.into_iter().flat_map(u64::to_le_bytes));
        bytes
    }
}

/// The addresses of a file, if it is the loader of glibc. That of musl is also the C library, so it makes all other calls, too.
fn loader_addresses(elf: &Elf, base: u64) -> Range<u64> {
    let Range { start, end } = elf.export(c"_rtld_global").map(|_| extent(elf)).unwrap_or_default();
    base.wrapping_add(start)..base.wrapping_add(end)
}

fn open_interpreter(
    kernel: &mut Kernel,
    executable: &Elf,
) -> Result<Option<(Vec<u8>, Elf)>, Unloadable> {
    let Some(segment) = executable.of_kind(libc::PT_INTERP).next() else { return Ok(None) };
    let text = executable.content.read(segment.offset, segment.file_size).unwrap_or_default();
    let path = text.split(|byte| *byte == 0).next().unwrap_or_default();
    let (canonical, content) = read(kernel.open_loader(path), path)?;
    parse(content)
        .map(|elf| Some((canonical, elf)))
        .ok_or_else(|| (Errno(libc::ELIBBAD), path.to_vec()))
}

/// The address of the program headers, before relocation.
fn headers_address(elf: &Elf) -> u64 {
    let has_them =
        |it: &&Segment| elf.headers.checked_sub(it.offset).is_some_and(|at| at < it.file_size);
    elf.of_kind(PT_LOAD).find(has_them).map_or(0, |it| it.address + (elf.headers - it.offset))
}

/// Maps the segments of a file, near `hint` if it is relocatable. Returns the distance of the relocation.
pub(crate) fn map(elf: &Elf, path: &[u8], hint: u64, space: &mut Space) -> Result<u64, Errno> {
    let Range { start, end } = extent(elf);
    let base = if elf.is_relocatable {
        let alignments = elf.of_kind(PT_LOAD).map(|segment| segment.alignment);
        let alignment = alignments.filter(|it| it.is_power_of_two()).fold(PAGE, u64::max);
        let room = space.place(hint, end - start + (alignment - PAGE), 0)?;
        room.start.next_multiple_of(alignment).wrapping_sub(start)
    } else {
        space.place(start, end - start, libc::MAP_FIXED_NOREPLACE).map(|_| 0)?
    };
    let opcodes = match elf.content {
        Content::Real { .. } => Vec::new(),
        Content::Bytes(_) => scan::scan(elf),
    };
    for segment in elf.of_kind(PT_LOAD) {
        map_segment((elf, path), segment, base.wrapping_add(segment.address), &opcodes, space)?;
    }
    Ok(base)
}

/// `opcodes` are the instructions to replace in a file that is not real.
fn map_segment(
    (elf, path): (&Elf, &[u8]),
    segment: &Segment,
    address: u64,
    opcodes: &[u64],
    space: &mut Space,
) -> Result<(), Errno> {
    let rights = [(libc::PF_R, PROT_READ), (libc::PF_W, PROT_WRITE), (libc::PF_X, PROT_EXEC)];
    let protection =
        rights.iter().filter(|(flag, _)| segment.flags & flag != 0).map(|it| it.1).sum();
    let (start, offset) = (address / PAGE * PAGE, segment.offset / PAGE * PAGE);
    let (file_end, end) = (address + segment.file_size, address + segment.memory_size);
    let mut mapped = start;
    match &elf.content {
        _ if segment.file_size == 0 => {}
        Content::Real { path, .. } => {
            mapped = file_end.next_multiple_of(PAGE);
            space.map_at(start..mapped, protection, Source::Real(path), offset, false);
            if end > file_end && protection & PROT_WRITE != 0 {
                space.write(file_end, &vec![0; (mapped - file_end) as usize])?;
            }
        }
        Content::Bytes(bytes) => {
            mapped = file_end.next_multiple_of(PAGE);
            let part = offset..segment.offset + segment.file_size;
            space.map_zeros(start..mapped);
            let purpose = Purpose::Copy(path.into(), start.wrapping_sub(offset));
            let copy = Region { protection: PROT_READ | PROT_WRITE, purpose, ..Region::default() };
            space.regions.insert(start..mapped, copy);
            space.write(start, &bytes[part.start as usize..part.end as usize])?;
            for opcode in opcodes.iter().filter(|opcode| part.contains(opcode)) {
                if let Some(unit) = code::replacement(|| elf.content.get(*opcode)) {
                    space.write(start + (opcode - offset), &unit)?;
                }
            }
            space.protect(start..mapped, protection)?;
        }
    }
    if end > mapped {
        space.map_at(mapped..end.next_multiple_of(PAGE), protection, Source::Zeros, 0, false);
    }
    Ok(())
}
