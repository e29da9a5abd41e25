//! The requests of `ioctl` for terminals: ioctl_tty(2).

use super::operations::fail_ioctl;
use super::{Call, Done};
use crate::Errno;
use crate::descriptors::buffer::Buffer;
use crate::descriptors::discipline::SIZE;
use crate::descriptors::terminals::{Control, Side, TerminalFile};

/// The speeds of input and output in `termios2`.
const SPEEDS: [u32; 2] = [38_400; 2];

pub(super) fn ioctl(call: &mut Call<'_>, side: Side, request: libc::Ioctl, at: u64) -> Done<i32> {
    let (Side { number, is_master }, Call { kernel, memory, .. }) = (side, &mut *call);
    let terminal = &mut kernel.terminals[number];
    let discipline = &mut terminal.discipline;
    terminal.master.ok_or(Errno::EIO)?;
    match request {
        libc::TCGETS => memory.put(at, discipline.settings)?,
        libc::TCGETS2 => memory.put(at, (discipline.settings, SPEEDS))?,
        libc::TCSETS..=libc::TCSETSF | libc::TCSETS2..=libc::TCSETSF2 => {
            discipline.configure(memory.get(at)?);
            if matches!(request, libc::TCSETSF | libc::TCSETSF2) {
                discipline.discard_input();
            }
            kernel.terminal_changed(number);
        }
        libc::TCFLSH | libc::TCXONC => {
            match (request, at as i32) {
                (libc::TCFLSH, libc::TCIFLUSH | libc::TCIOFLUSH) if is_master => {
                    discipline.output = Buffer::default()
                }
                (libc::TCFLSH, libc::TCIFLUSH | libc::TCIOFLUSH) => discipline.discard_input(),
                (libc::TCFLSH, libc::TCOFLUSH) => {}
                (libc::TCXONC, action @ (libc::TCOOFF | libc::TCOON)) => {
                    discipline.is_stopped = action == libc::TCOOFF
                }
                (libc::TCXONC, libc::TCIOFF | libc::TCION) if discipline.output.len() >= SIZE => {}
                (libc::TCXONC, libc::TCIOFF) => {
                    discipline.output.extend(&[discipline.settings.2[libc::VSTOP]])
                }
                (libc::TCXONC, libc::TCION) => {
                    discipline.output.extend(&[discipline.settings.2[libc::VSTART]])
                }
                _ => return Err(Errno::EINVAL.into()),
            }
            kernel.terminal_changed(number);
        }
        // Output reaches the other side at once, and a break has no effect.
        libc::TCSBRK | libc::TCSBRKP | libc::TIOCSBRK | libc::TIOCCBRK => {}
        libc::TIOCOUTQ | libc::TIOCGETD => memory.put(at, 0_i32)?,
        libc::FIONREAD if is_master => memory.put(at, discipline.output.len() as i32)?,
        libc::FIONREAD => memory.put(at, discipline.unread() as i32)?,
        libc::TIOCGWINSZ => memory.put(at, terminal.window)?,
        libc::TIOCSWINSZ => {
            if std::mem::replace(&mut terminal.window, memory.get(at)?) != terminal.window {
                kernel.signal_foreground(number, libc::SIGWINCH);
            }
        }
        libc::TIOCGPTN if is_master => memory.put(at, number as u32)?,
        libc::TIOCGPTLCK if is_master => memory.put(at, i32::from(terminal.is_locked))?,
        libc::TIOCSPTLCK if is_master => terminal.is_locked = memory.get::<i32>(at)? != 0,
        libc::TIOCGPTPEER if is_master => {
            let slave = kernel.open_terminal(TerminalFile::Slave(number), at as i32)?;
            return call.created(slave, at as i32);
        }
        _ => control_jobs(call, side, request, at)?,
    }
    Ok(0)
}

/// The requests that concern the session of a terminal.
fn control_jobs(
    call: &mut Call<'_>,
    Side { number, is_master }: Side,
    request: libc::Ioctl,
    at: u64,
) -> Done {
    let Call { kernel, memory, .. } = call;
    let (is_own, control) =
        (kernel.controlling_terminal() == Some(number), kernel.terminals[number].control);
    match request {
        libc::TIOCSCTTY => kernel.take_control(number)?,
        libc::TIOCNOTTY if is_own => kernel.give_up_control(kernel.pid()),
        libc::TIOCGPGRP if is_own || is_master => {
            memory.put(at, control.map_or(0, |it| it.foreground))?
        }
        libc::TIOCGSID if is_own || is_master => {
            memory.put(at, control.ok_or(Errno::ENOTTY)?.session)?
        }
        libc::TIOCSPGRP if is_own => {
            let (session, foreground) = (kernel.process().inherited.session, memory.get(at)?);
            let member = kernel
                .processes
                .select(|it| it.inherited.group == foreground || it.pid == foreground)
                .next();
            if kernel.processes[member.ok_or(Errno::ESRCH)?].inherited.session != session {
                return Err(Errno::EPERM.into());
            }
            kernel.terminals[number].control = Some(Control { session, foreground });
        }
        libc::TIOCSIG if is_master => match at as i32 {
            signal @ (libc::SIGINT | libc::SIGQUIT | libc::SIGTSTP) => {
                kernel.signal_foreground(number, signal)
            }
            _ => return Err(Errno::EINVAL.into()),
        },
        _ => return fail_ioctl(call, request),
    }
    Ok(())
}
