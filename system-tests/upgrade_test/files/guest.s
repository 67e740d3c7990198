# A boot sector that writes a counter to the next sector at each timer tick, and shuts down at the power button.
        .code16
        .set PM1_STATUS, 0x600          # the ACPI registers, where SeaBIOS puts them
        .set PM1_ENABLE, 0x602
        .set PM1_CONTROL, 0x604
        .set POWER_BUTTON, 0x100
        .set POWER_OFF, 0x2000
        .set COUNTER, 0x8000

        xor %ax, %ax
        mov %ax, %ds
        mov %ax, %es
        mov $PM1_ENABLE, %dx
        mov $POWER_BUTTON, %ax
        out %ax, %dx

tick:   sti
        hlt
        incl COUNTER
        mov $0x0301, %ax                # write one sector
        mov $COUNTER, %bx
        mov $2, %cx                     # to sector 2
        mov $0x80, %dx                  # of the first disk
        int $0x13
        mov $PM1_STATUS, %dx
        in %dx, %ax
        test $POWER_BUTTON, %ax
        jz tick

        mov $PM1_CONTROL, %dx
        mov $POWER_OFF, %ax
        out %ax, %dx
        jmp tick

        .org 510
        .word 0xaa55
