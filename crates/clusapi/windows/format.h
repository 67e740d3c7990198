/* Format parsing shared by printf and scanf. */
#ifndef QUORATE_FORMAT_H
#define QUORATE_FORMAT_H

/* A long has 32 bits, as on Windows. */
enum size { BYTE_SIZE, SHORT_SIZE, INT_SIZE, LONG_SIZE, INT64_SIZE, WIDE_SIZE, LONG_DOUBLE_SIZE };

/* Parses the argument's size modifier and returns the rest of the format. */
const char *quorate_read_size(const char *format, enum size *size);

#endif
