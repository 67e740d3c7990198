/* Length-prefixed Automation strings (BSTR), which the property list helpers compare and free. */
#include "text.h"
#include <stdlib.h>
#include <string.h>

/* As on Windows, the size in bytes precedes the string. The returned pointer is still aligned to 16 bytes. */
enum { BEFORE = 16 };

static uint32_t *size_of(unit *text)
{
    return (uint32_t *)text - 1;
}

unit *SysAllocStringLen(const unit *text, uint32_t units)
{
    char *memory = units < UINT32_MAX / 2 - BEFORE ? calloc(1, BEFORE + ((size_t)units + 1) * sizeof *text) : NULL;
    if (!memory)
        return NULL;
    unit *made = (unit *)(memory + BEFORE);
    *size_of(made) = units * (uint32_t)sizeof *text;
    if (text)
        memcpy(made, text, units * sizeof *text);
    return made;
}

unit *SysAllocString(const unit *text)
{
    return text ? SysAllocStringLen(text, (uint32_t)quorate_wcslen(text)) : NULL;
}

/* Returns the length in bytes. */
uint32_t SysStringByteLen(unit *text)
{
    return text ? *size_of(text) : 0;
}

uint32_t SysStringLen(unit *text)
{
    return SysStringByteLen(text) / (uint32_t)sizeof *text;
}

void SysFreeString(unit *text)
{
    if (text)
        free((char *)text - BEFORE);
}
