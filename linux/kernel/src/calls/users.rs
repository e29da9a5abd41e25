//! Reads and changes the users, groups, capabilities and the root folder of a process.

use super::{Call, Done};
use crate::process::credentials::{
    ALL_CAPABILITIES, KEEP_CAPABILITIES, LAST_CAPABILITY, NO_AMBIENT_RAISE,
};
use crate::process::credentials::{Capability, Credentials, Ids, SAME, permit};
use crate::{Errno, Result};

/// The parameter of the calls that exist for both kinds of ids.
pub(super) const UID: bool = true;
pub(super) const GID: bool = false;

const MOST_GROUPS: u32 = 65_536;
/// The versions of `capget(2)`. The first has one word for each of the three sets, and the others have two.
const VERSIONS: [u32; 3] = [0x1998_0330, 0x2007_1026, 0x2008_0522];

impl Call<'_> {
    /// Fails without a capability. A node without users can never have one, so its report counts that.
    fn require(&mut self, capability: Capability, name: &str) -> Done {
        match self.kernel.files.has_users() {
            true => Ok(permit(self.kernel.credentials().has(capability))?),
            false => self.lack(name, Errno::EPERM),
        }
    }

    fn change_credentials(&mut self, change: impl FnOnce(&mut Credentials)) {
        let mut new = self.kernel.credentials().clone();
        change(&mut new);
        self.kernel.set_credentials(new);
    }

    fn ids(&self, is_user: bool) -> Ids {
        if is_user { self.kernel.credentials().user } else { self.kernel.credentials().group }
    }

    /// Replaces ids. `change` gets the old ones, and true if the process may take any.
    fn change_ids(&mut self, is_user: bool, change: impl FnOnce(Ids, bool) -> Result<Ids>) -> Done {
        let capability = if is_user { Capability::Setuid } else { Capability::Setgid };
        let new = match change(self.ids(is_user), self.kernel.credentials().has(capability)) {
            Err(Errno::EPERM) => {
                return self.require(capability, "a change of the user or the group");
            }
            new => new?,
        };
        self.change_credentials(|it| if is_user { it.set_user(new) } else { it.group = new });
        Ok(())
    }

    /// Reads the header of `capget(2)`: the number of words in a set, and a tid.
    fn capability_header(&mut self, header: u64) -> Result<(u64, i32)> {
        let (version, tid) = self.memory.get::<(u32, i32)>(header)?;
        if !VERSIONS.contains(&version) {
            self.memory.put(header, VERSIONS[2])?;
            return Err(Errno::EINVAL);
        }
        Ok((if version == VERSIONS[0] { 1 } else { 2 }, tid))
    }
}

pub(super) fn getid<const IS_USER: bool>(call: &mut Call<'_>) -> Done<u32> {
    Ok(call.ids(IS_USER).real)
}

pub(super) fn geteid<const IS_USER: bool>(call: &mut Call<'_>) -> Done<u32> {
    Ok(call.ids(IS_USER).effective)
}

pub(super) fn getresid<const IS_USER: bool>(
    call: &mut Call<'_>,
    real: u64,
    effective: u64,
    saved: u64,
) -> Done {
    let ids = call.ids(IS_USER);
    call.memory.put(real, ids.real)?;
    call.memory.put(effective, ids.effective)?;
    Ok(call.memory.put(saved, ids.saved)?)
}

pub(super) fn setid<const IS_USER: bool>(call: &mut Call<'_>, id: u32) -> Done {
    call.change_ids(IS_USER, |old, is_privileged| match id {
        SAME => Err(Errno::EINVAL),
        _ if is_privileged => old.with([id; 3], true),
        _ => permit([old.real, old.saved].contains(&id)).and(old.with([SAME, id, SAME], false)),
    })
}

pub(super) fn setreid<const IS_USER: bool>(call: &mut Call<'_>, real: u32, effective: u32) -> Done {
    call.change_ids(IS_USER, |old, is_privileged| {
        permit(is_privileged || [SAME, old.real, old.effective].contains(&real))?;
        let new = old.with([real, effective, SAME], is_privileged)?;
        let keeps_saved = real == SAME && [SAME, old.real].contains(&effective);
        Ok(if keeps_saved { new } else { Ids { saved: new.effective, ..new } })
    })
}

pub(super) fn setresid<const IS_USER: bool>(
    call: &mut Call<'_>,
    real: u32,
    effective: u32,
    saved: u32,
) -> Done {
    call.change_ids(IS_USER, |old, is_privileged| old.with([real, effective, saved], is_privileged))
}

/// Returns the previous id, and never an error.
pub(super) fn setfsid<const IS_USER: bool>(call: &mut Call<'_>, id: u32) -> Done<u32> {
    let previous = call.ids(IS_USER).files;
    call.change_ids(IS_USER, |old, is_privileged| {
        let changes = id != SAME && (is_privileged || old.contains(id));
        Ok(if changes { Ids { files: id, ..old } } else { old })
    })?;
    Ok(previous)
}

pub(super) fn getgroups(call: &mut Call<'_>, room: i32, to: u64) -> Done<usize> {
    let groups = &call.kernel.credentials().groups;
    match room {
        0 => {}
        _ if room < groups.len() as i32 => return Err(Errno::EINVAL.into()),
        _ => {
            call.memory.write(to, &Vec::from_iter(groups.iter().flat_map(|it| it.to_le_bytes())))?
        }
    }
    Ok(groups.len())
}

pub(super) fn setgroups(call: &mut Call<'_>, count: u32, from: u64) -> Done {
    call.require(Capability::Setgid, "setgroups")?;
    if count > MOST_GROUPS {
        return Err(Errno::EINVAL.into());
    }
    let groups = (0..u64::from(count)).map(|nth| call.memory.get(from.wrapping_add(4 * nth)));
    let mut groups = groups.collect::<Result<Vec<u32>>>()?;
    if groups.contains(&SAME) {
        return Err(Errno::EINVAL.into());
    }
    groups.sort_unstable();
    call.change_credentials(|it| it.groups = groups);
    Ok(())
}

pub(super) fn capget(call: &mut Call<'_>, header: u64, to: u64) -> Done {
    let (words, tid) = match call.capability_header(header) {
        Ok(_) | Err(Errno::EINVAL) if to == 0 => return Ok(()),
        header => header?,
    };
    let process = call.kernel.process_of(call.thread_or_caller(tid)?);
    let Credentials { effective, permitted, inheritable, .. } =
        *call.kernel.processes[process].inherited.credentials;
    for word in 0..words {
        let sets = [effective, permitted, inheritable].map(|set| (set >> (32 * word)) as u32);
        call.memory.put(to + 12 * word, sets)?;
    }
    Ok(())
}

pub(super) fn capset(call: &mut Call<'_>, header: u64, from: u64) -> Done {
    let (words, tid) = call.capability_header(header)?;
    permit(tid == 0 || tid == call.caller().tid)?;
    let low: [u32; 3] = call.memory.get(from)?;
    let high: [u32; 3] = if words == 2 { call.memory.get(from + 12)? } else { [0; 3] };
    let [effective, permitted, inheritable] =
        [0, 1, 2].map(|set| (u64::from(high[set]) << 32 | u64::from(low[set])) & ALL_CAPABILITIES);
    let old = call.kernel.credentials();
    let available =
        if old.has(Capability::Setpcap) { old.bounding } else { old.bounding & old.permitted };
    permit(inheritable & !(old.inheritable | available) == 0)?;
    permit(permitted & !old.permitted == 0 && effective & !permitted == 0)?;
    call.change_credentials(|it| {
        (it.effective, it.permitted, it.inheritable) = (effective, permitted, inheritable);
        it.ambient &= permitted & inheritable;
    });
    Ok(())
}

/// The options of `prctl` that concern credentials. `None` for the others.
pub(super) fn prctl(call: &mut Call<'_>, option: i32, value: u64) -> Done<Option<u64>> {
    const LOCKS: u64 = 0xaa;
    let Credentials { secure_bits, bounding, no_new_privileges, .. } = *call.kernel.credentials();
    match (option, value) {
        (libc::PR_GET_KEEPCAPS, _) => {
            return Ok(Some((secure_bits & KEEP_CAPABILITIES != 0).into()));
        }
        (libc::PR_GET_SECUREBITS, _) => return Ok(Some(secure_bits)),
        (libc::PR_GET_NO_NEW_PRIVS, _) => return Ok(Some(no_new_privileges.into())),
        (libc::PR_CAPBSET_READ, _) => return Ok(Some((bounding & bit(value)? != 0).into())),
        (libc::PR_CAP_AMBIENT, _) => return ambient(call, value as i32).map(Some),
        (libc::PR_SET_NO_NEW_PRIVS, 1) => call.change_credentials(|it| it.no_new_privileges = true),
        (libc::PR_SET_KEEPCAPS, 0 | 1) => {
            permit(secure_bits & KEEP_CAPABILITIES << 1 == 0)?;
            call.change_credentials(|it| {
                it.secure_bits = secure_bits & !KEEP_CAPABILITIES | (value * KEEP_CAPABILITIES)
            });
        }
        (libc::PR_SET_NO_NEW_PRIVS | libc::PR_SET_KEEPCAPS, _) => return Err(Errno::EINVAL.into()),
        (libc::PR_SET_SECUREBITS, _) => {
            call.require(Capability::Setpcap, "prctl(PR_SET_SECUREBITS)")?;
            let locks = secure_bits & LOCKS;
            permit(value <= 0xff && (value ^ secure_bits) & (locks | locks >> 1) == 0)?;
            call.change_credentials(|it| it.secure_bits = value);
        }
        (libc::PR_CAPBSET_DROP, _) => {
            call.require(Capability::Setpcap, "prctl(PR_CAPBSET_DROP)")?;
            let dropped = bit(value)?;
            call.change_credentials(|it| it.bounding &= !dropped);
        }
        _ => return Ok(None),
    }
    Ok(Some(0))
}

fn ambient(call: &mut Call<'_>, operation: i32) -> Done<u64> {
    let (old, bit) = (call.kernel.credentials(), bit(call.arguments[2])?);
    let ambient = match operation {
        libc::PR_CAP_AMBIENT_IS_SET => return Ok((old.ambient & bit != 0).into()),
        libc::PR_CAP_AMBIENT_RAISE => {
            permit(
                old.permitted & old.inheritable & bit != 0
                    && old.secure_bits & NO_AMBIENT_RAISE == 0,
            )?;
            old.ambient | bit
        }
        libc::PR_CAP_AMBIENT_LOWER => old.ambient & !bit,
        libc::PR_CAP_AMBIENT_CLEAR_ALL => 0,
        _ => return Err(Errno::EINVAL.into()),
    };
    call.change_credentials(|it| it.ambient = ambient);
    Ok(0)
}

fn bit(capability: u64) -> Result<u64> {
    if capability <= LAST_CAPABILITY { Ok(1 << capability) } else { Err(Errno::EINVAL) }
}

pub(super) fn chroot(call: &mut Call<'_>, path: u64) -> Done {
    let folder = call.find_at(libc::AT_FDCWD, path, 0)?;
    call.kernel.files.check_entry(&folder)?;
    call.require(Capability::SysChroot, "chroot")?;
    call.kernel.files.change_root(folder);
    Ok(())
}
