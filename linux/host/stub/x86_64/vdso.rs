//! The functions of the vDSO on x86-64.

crate::vdso::vdso!(
    machine: 62,
    version: "LINUX_2.6" 0x03ae_75f6,
    symbols: "__vdso_" "time",
    r#"
    // Adds the time of a reading to the clock at this offset from R8.
.macro advance clock
    add qword ptr [r8 + \clock + 8], {reading}
    cmp qword ptr [r8 + \clock + 8], 1000000000
    jb 2f
    sub qword ptr [r8 + \clock + 8], 1000000000
    inc qword ptr [r8 + \clock]
2:
.endm

// Counts a reading, and leaves the address of the clocks in R8.
    .macro count_reading
    movabs r8, {clocks}
    cmp qword ptr [r8 + {readings}], 0
    je .Lcall
    dec qword ptr [r8 + {readings}]
    inc qword ptr [r8 + {streak}]
    cmp qword ptr [r8 + {streak}], {free_readings}
    jbe 3f
    advance 0
    advance {wall}
3:
    .endm

// The host emulates the first instruction of this function and of the next one, which must load EAX.
.Lclock_gettime:
    mov eax, 228
    // The clocks 0 and 5 are the wall clock; 1, 4, 6 and 7 are monotonic.
    cmp edi, 7
    ja .Lcall
    mov ecx, 0xf3
    bt ecx, edi
    jnc .Lcall
    count_reading
    mov ecx, 0x21
    bt ecx, edi
    lea rcx, [r8 + {wall}]
    cmovc r8, rcx
    mov rax, [r8]
    mov [rsi], rax
    mov rax, [r8 + 8]
    mov [rsi + 8], rax
    xor eax, eax
    ret

.Lgettimeofday:
    mov eax, 96
    test rdi, rdi
    jz .Lcall
    test rsi, rsi
    jnz .Lcall
    count_reading
    mov rax, [r8 + {wall}]
    mov [rdi], rax
    mov eax, [r8 + {wall} + 8]
    xor edx, edx
    mov ecx, 1000
    div ecx
    mov [rdi + 8], rax
    xor eax, eax
    ret

.Ltime:
    mov eax, 201
    count_reading
    mov rax, [r8 + {wall}]
    test rdi, rdi
    jz .Lreturn
    mov [rdi], rax
    ret

.Lcall:
    syscall
.Lreturn:
    ret
.Lend:

    // The wrapper of `pthread_mutex_unlock`. Only the last call of a turn returns here.
    .org {counted_unlock}
    movabs r8, {unlocks}
    cmp qword ptr [r8], 0
    je .Lunlock
    dec qword ptr [r8]
    jz .Llast_unlock
.Lunlock:
    jmp qword ptr [r8 + {function}]
.Llast_unlock:
    push r8
    call qword ptr [r8 + {function}]
    pop r8
    .org {end_of_turn}, 0x90
    hlt
    ret
    "#
);
