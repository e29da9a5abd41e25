//! Decodes the instructions that matter for steps and sites.

/// An instruction.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) struct Word(pub(super) u32);

/// The number of SP as a base, and otherwise that of the zero register.
pub(super) const SP_OR_ZERO: usize = 31;

/// The condition of a branch.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Condition {
    Always,
    /// A code such as `EQ`.
    Flags(u32),
    /// The register has any bit of the mask, or has none.
    Bits {
        register: usize,
        mask: u64,
        has_any: bool,
    },
}

/// The kinds of instructions. Distances are from the address of the instruction.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    Branch {
        distance: i64,
        condition: Condition,
        links: bool,
    },
    /// Also those that authenticate the address, since the keys are off.
    BranchToRegister {
        register: usize,
        links: bool,
    },
    /// `ADR`, or `ADRP`, whose distance is from the start of its page.
    Address {
        distance: i64,
        is_page: bool,
    },
    /// A load of so many bytes from near the instruction. A prefetch loads none.
    Literal {
        distance: i64,
        size: usize,
        is_vector: bool,
        is_signed: bool,
    },
    LoadExclusive,
    StoreExclusive,
    ClearExclusive,
    /// Reads and writes memory at once, acquires, or releases.
    Atomic,
    /// Any other load or store.
    Access,
    /// The hints of a busy loop.
    Pause,
    /// Writes no more than a general register and the flags.
    Arithmetic,
    /// System calls, debug traps and unknown branches.
    Exception,
    Other,
}

impl Word {
    /// The number in so many bits from a position on.
    pub(super) fn bits(self, lowest: u32, count: u32) -> u32 {
        self.0 >> lowest & ((1 << count) - 1)
    }

    fn signed(self, lowest: u32, count: u32) -> i64 {
        i64::from((self.0 << (32 - lowest - count)) as i32 >> (32 - count))
    }

    fn has(self, bit: u32) -> bool {
        self.bits(bit, 1) == 1
    }

    fn matches(self, mask: u32, pattern: u32) -> bool {
        self.0 & mask == pattern
    }

    /// The register that gets the result, or whose value is stored.
    pub(super) fn target(self) -> usize {
        self.bits(0, 5) as usize
    }

    /// The register with the address of an access.
    pub(super) fn base(self) -> usize {
        self.bits(5, 5) as usize
    }

    /// The register that gets the status of an exclusive store.
    pub(super) fn status(self) -> usize {
        self.bits(16, 5) as usize
    }

    /// The constant distance of an access from its base, in the most common form of loads and stores.
    pub(super) fn offset(self) -> Option<u64> {
        let scale = if self.has(26) && self.has(23) { 4 } else { self.bits(30, 2) };
        self.matches(0x3b00_0000, 0x3900_0000).then(|| u64::from(self.bits(10, 12)) << scale)
    }

    /// True for an access that leaves its target register alone.
    pub(super) fn keeps_target(self) -> bool {
        self.has(26) || self.bits(22, 2) == 0 || self.matches(0x3840_0000, 0x2800_0000)
    }

    /// The exclusive load or store as an ordinary one.
    pub(super) fn without_exclusion(self) -> Word {
        if self.has(21) {
            // `LDP` or `STP` with the same width, direction and registers.
            Word(0x2900_0000 | self.bits(30, 1) << 31 | self.0 & 0x0040_7fff)
        } else {
            // `LDAR` or `STLR`.
            Word(self.0 | 0x009f_fc00)
        }
    }

    pub(super) fn kind(self) -> Kind {
        match self.bits(25, 4) {
            0b1000 | 0b1001 if self.bits(24, 2) == 0 => {
                let (distance, is_page) =
                    (self.signed(5, 19) << 2 | i64::from(self.bits(29, 2)), self.has(31));
                Kind::Address { distance: if is_page { distance << 12 } else { distance }, is_page }
            }
            0b1000 | 0b1001 | 0b0101 | 0b1101 => Kind::Arithmetic,
            0b1010 | 0b1011 => self.kind_of_control(),
            0b0100 | 0b0110 | 0b1100 | 0b1110 => self.kind_of_access(),
            _ => Kind::Other,
        }
    }

    fn kind_of_control(self) -> Kind {
        let branch = |lowest, count, condition| {
            let links = condition == Condition::Always && self.has(31);
            Kind::Branch { distance: 4 * self.signed(lowest, count), condition, links }
        };
        let test = |mask| Condition::Bits { register: self.target(), mask, has_any: self.has(24) };
        match self.0 {
            _ if self.matches(0x7c00_0000, 0x1400_0000) => branch(0, 26, Condition::Always),
            _ if self.matches(0xff00_0000, 0x5400_0000) => {
                branch(5, 19, Condition::Flags(self.bits(0, 4)))
            }
            _ if self.matches(0x7e00_0000, 0x3400_0000) => {
                branch(5, 19, test(if self.has(31) { u64::MAX } else { u32::MAX.into() }))
            }
            _ if self.matches(0x7e00_0000, 0x3600_0000) => {
                branch(5, 14, test(1 << (self.bits(31, 1) << 5 | self.bits(19, 5))))
            }
            // `RETAA` and `RETAB`.
            0xd65f_0bff | 0xd65f_0fff => Kind::BranchToRegister { register: 30, links: false },
            _ if self.matches(0xfe9f_f000, 0xd61f_0000) => {
                Kind::BranchToRegister { register: self.base(), links: self.has(21) }
            }
            // `YIELD`, `WFE` and `ISB`.
            0xd503_203f | 0xd503_205f | 0xd503_3fdf => Kind::Pause,
            _ if self.matches(0xffff_f0ff, 0xd503_305f) => Kind::ClearExclusive,
            _ if self.matches(0xff00_0000, 0xd500_0000) => Kind::Other,
            _ => Kind::Exception,
        }
    }

    fn kind_of_access(self) -> Kind {
        if self.matches(0x3b00_0000, 0x1800_0000) {
            let (is_vector, form) = (self.has(26), self.bits(30, 2) as usize);
            let size = if is_vector { [4, 8, 16, 0][form] } else { [4, 8, 4, 0][form] };
            return Kind::Literal {
                distance: 4 * self.signed(5, 19),
                size,
                is_vector,
                is_signed: form == 2,
            };
        }
        let is_ordered = self.matches(0x3f00_0000, 0x0800_0000);
        // The others of the group acquire, release, or compare and swap.
        let is_exclusive = is_ordered && !self.has(23) && (self.has(31) || !self.has(21));
        match is_exclusive {
            true if self.has(22) => Kind::LoadExclusive,
            true => Kind::StoreExclusive,
            _ if is_ordered || self.matches(0x3f20_0c00, 0x3820_0000) => Kind::Atomic,
            _ => Kind::Access,
        }
    }
}

impl Condition {
    /// True if the branch is taken with these flags and these values of registers.
    pub(super) fn holds(self, flags: u64, value: impl Fn(usize) -> u64) -> bool {
        let [n, z, c, v] = [31, 30, 29, 28].map(|bit| flags >> bit & 1 == 1);
        match self {
            Condition::Always | Condition::Flags(14..) => true,
            Condition::Flags(code) => {
                [z, c, n, v, c && !z, n == v, n == v && !z][code as usize / 2] != (code % 2 == 1)
            }
            Condition::Bits { register, mask, has_any } => (value(register) & mask != 0) == has_any,
        }
    }
}
