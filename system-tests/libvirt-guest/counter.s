# The firmware of the test's domains, 64 KB for QEMU's machine `pc`. It counts its starts in sector 0 of the first IDE
# disk. Start number N then keeps writing a counter, which only its memory has, to sector N.
        .code16
        .set    SECTOR, 0x1000
        .macro  put port, value
        mov     $\port, %dx
        mov     \value, %al
        out     %al, %dx
        .endm

start:  xor     %ax, %ax
        mov     %ax, %ds
        mov     %ax, %es
        mov     %ax, %ss
        mov     $0x8000, %sp
        movw    $tick, 8 * 4
        movw    $0xf000, 8 * 4 + 2
        # Let the local APIC pass on the PIC's interrupts. The emulator does not check the limit of a segment.
        addr32 movl $0x1ff, 0xfee000f0
        addr32 movl $0x700, 0xfee00350
        # Enable only the timer's interrupt, as vector 8, about 18 times a second.
        put     0x20, $0x11
        put     0x21, $0x08
        put     0x21, $0x04
        put     0x21, $0x01
        put     0x21, $0xfe
        put     0x43, $0x34
        put     0x40, $0
        put     0x40, $0
        sti

        xor     %bl, %bl
        mov     $0x20, %ah
        call    command
        mov     $SECTOR, %di
        rep insw
        incl    SECTOR
        call    write
        mov     SECTOR, %bl
        movl    $0, SECTOR
count:  incl    SECTOR
        call    write
        jmp     count

# Writes the buffer to sector BL.
write:  mov     $0x30, %ah
        call    command
        mov     $SECTOR, %si
        rep outsw
        ret

# Sends the command AH for sector BL, and prepares DX and CX for the transfer.
command:
        call    ready
        put     0x1f6, $0xe0
        put     0x1f2, $1
        put     0x1f3, %bl
        put     0x1f4, $0
        put     0x1f5, $0
        put     0x1f7, %ah
        call    ready
        mov     $0x1f0, %dx
        mov     $256, %cx
        ret

ready:  hlt
        mov     $0x1f7, %dx
        in      %dx, %al
        test    $0x80, %al
        jnz     ready
        ret

tick:   push    %ax
        mov     $0x20, %al
        out     %al, $0x20
        pop     %ax
        iret

        .org    0xfff0
        ljmp    $0xf000, $start
        .org    0x10000
