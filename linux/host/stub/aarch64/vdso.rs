//! The functions of the vDSO on ARM64.

crate::vdso::vdso!(
    machine: 183,
    version: "LINUX_2.6.39" 0x075f_cb89,
    symbols: "__kernel_" "rt_sigreturn",
    r#"
    .p2align 2

.macro load register, value
    movz \register, (\value) & 0xffff
    movk \register, ((\value) >> 16) & 0xffff, lsl 16
    movk \register, (\value) >> 32, lsl 32
.endm

    // Adds the time of a reading to the clock at this offset from X9.
.macro advance clock
    ldp x10, x11, [x9, \clock]
    add x11, x11, {reading}
    load x12, 1000000000
    subs x12, x11, x12
    csel x11, x12, x11, hs
    cinc x10, x10, hs
    stp x10, x11, [x9, \clock]
.endm

    // Counts a reading, and leaves the address of the clocks in X9.
.macro count_reading
    load x9, {clocks}
    ldr x10, [x9, {readings}]
    cbz x10, .Lcall
    sub x10, x10, 1
    str x10, [x9, {readings}]
    ldr x10, [x9, {streak}]
    add x10, x10, 1
    str x10, [x9, {streak}]
    cmp x10, {free_readings}
    b.ls 3f
    advance 0
    advance {wall}
3:
.endm

.Lclock_gettime:
    mov x8, 113
    // The clocks 0 and 5 are the wall clock; 1, 4, 6 and 7 are monotonic.
    cmp w0, 7
    b.hi .Lcall
    mov w10, 0xf3
    lsr w10, w10, w0
    tbz w10, 0, .Lcall
    count_reading
    mov w10, 0x21
    lsr w10, w10, w0
    tbz w10, 0, 4f
    add x9, x9, {wall}
4:
    ldp x10, x11, [x9]
    stp x10, x11, [x1]
    mov x0, 0
    ret

.Lgettimeofday:
    mov x8, 169
    cbz x0, .Lcall
    cbnz x1, .Lcall
    count_reading
    ldp x10, x11, [x9, {wall}]
    mov x12, 1000
    udiv x11, x11, x12
    stp x10, x11, [x0]
    mov x0, 0
    ret

.Lcall:
    svc 0
    ret

    // The return address of signal handlers, which ends where the wrapper begins. Unwinders know these instructions.
    .org {counted_unlock} - 12
    nop
.Lrt_sigreturn:
    mov x8, 139
    svc 0
.Lend:

    // The wrapper of `pthread_mutex_unlock`. Only the last call of a turn returns here.
    load x16, {unlocks}
    ldr x9, [x16]
    ldr x17, [x16, {function}]
    cbz x9, .Lunlock
    sub x9, x9, 1
    str x9, [x16]
    cbz x9, .Llast_unlock
.Lunlock:
    br x17
.Llast_unlock:
    stp x29, x30, [sp, -16]!
    blr x17
    ldp x29, x30, [sp], 16
    b .Lend_of_turn
    .org {end_of_turn}
.Lend_of_turn:
    brk 0
    ret
    "#
);
