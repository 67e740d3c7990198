/* Reads wide characters from UTF-8 files. A line ending is one character, even if the file has CR LF. */
#include "text.h"
#include <stdio.h>

/* The end-of-file value has 16 bits too, because programs compare it with a value stored in a wchar_t. */
enum { END = 0xFFFF };

/* Pushes code units back, to be read next. An unpaired surrogate is stored as three bytes. */
static void give_back(const unit *units, size_t count, FILE *file)
{
    char bytes[12];
    for (size_t length = quorate_to_utf8(units, count, bytes); length; length--)
        ungetc((unsigned char)bytes[length - 1], file);
}

unsigned quorate_fgetwc(FILE *file)
{
    int first = getc(file);
    if (first == '\r') {
        int next = getc(file);
        if (next == '\n')
            return L'\n';
        if (next != EOF)
            ungetc(next, file);
    }
    if (first == EOF)
        return END;
    char bytes[4] = {(char)first};
    size_t length = first < 0xC0 ? 1 : first < 0xE0 ? 2 : first < 0xF0 ? 3 : 4, taken = 1;
    while (taken < length) {
        int next = getc(file);
        if (next == EOF)
            break;
        if ((next & 0xC0) != 0x80) {
            ungetc(next, file);
            break;
        }
        bytes[taken++] = (char)next;
    }
    unit units[4];
    size_t count = quorate_to_utf16(bytes, taken, units);
    give_back(units + 1, count - 1, file);
    return units[0];
}

unsigned quorate_getwchar(void)
{
    return quorate_fgetwc(stdin);
}

unsigned quorate_ungetwc(unsigned character, FILE *file)
{
    const unit value = (unit)character;
    if (character != END)
        give_back(&value, 1, file);
    return character;
}

/* Reads a line with its ending, or as much as fits; returns null if there is nothing to read. */
unit *quorate_fgetws(unit *out, int room, FILE *file)
{
    int length = 0;
    while (length < room - 1) {
        unsigned next = quorate_fgetwc(file);
        if (next == END)
            break;
        out[length++] = (unit)next;
        if (next == L'\n')
            break;
    }
    if (room > 0)
        out[length] = 0;
    return length ? out : NULL;
}

/* Reads a line without its ending. A line that does not fit is consumed, and yields null and an empty string. */
unit *quorate_getws_s(unit *out, size_t room)
{
    size_t length = 0;
    unsigned next = quorate_getwchar();
    if (!out || !room || next == END) {
        if (out && room)
            out[0] = 0;
        return NULL;
    }
    for (; next != END && next != L'\n'; next = quorate_getwchar())
        if (length++ < room)
            out[length - 1] = (unit)next;
    out[length < room ? length : 0] = 0;
    return length < room ? out : NULL;
}
