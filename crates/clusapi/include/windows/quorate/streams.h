/* C++ wide streams. The standard library's are compiled for 32-bit characters, so std::wcin, std::wcout,
 * std::wstringstream and their relatives are replaced: they accept wide and narrow strings, store and print UTF-8, and
 * delegate everything else to the narrow streams. Wide file streams and their converters are rejected. Included by
 * windows.h. */
#ifndef QUORATE_STREAMS_H
#define QUORATE_STREAMS_H

#include <fstream>
#include <iomanip>
#include <iostream>
#include <locale>
#include <sstream>
#include <string>

extern "C" size_t quorate_to_utf8(const wchar_t *text, size_t units, char *out);
extern "C" size_t quorate_to_utf16(const char *text, size_t bytes, wchar_t *out);

namespace std {

class quorate_wide_stream {
public:
    explicit quorate_wide_stream(ostream &narrow) : narrow(narrow) {}

    quorate_wide_stream &operator<<(const wstring &text)
    {
        return print(text.data(), text.size());
    }
    quorate_wide_stream &operator<<(const wchar_t *text)
    {
        return print(text, char_traits<wchar_t>::length(text));
    }
    quorate_wide_stream &operator<<(wchar_t character)
    {
        return print(&character, 1);
    }
    /* endl and flush, which have separate versions for wide streams. */
    quorate_wide_stream &operator<<(wostream &(*change)(wostream &))
    {
        if (change == static_cast<wostream &(*)(wostream &)>(endl))
            narrow << '\n';
        narrow.flush();
        return *this;
    }
    quorate_wide_stream &operator<<(ios_base &(*change)(ios_base &))
    {
        narrow << change;
        return *this;
    }
    quorate_wide_stream &operator<<(_Setfill<wchar_t> fill)
    {
        narrow.fill(static_cast<char>(fill._M_c));
        return *this;
    }
    /* Numbers, narrow strings and the like, but not arrays or pointers that are wide strings. */
    template <typename Value, typename enable_if<!is_convertible<const Value &, const wchar_t *>::value, int>::type = 0>
    quorate_wide_stream &operator<<(const Value &value)
    {
        narrow << value;
        return *this;
    }
    locale imbue(const locale &chosen)
    {
        return narrow.imbue(chosen);
    }
    quorate_wide_stream &flush()
    {
        narrow.flush();
        return *this;
    }

private:
    /* The width counts characters, where the narrow stream would count bytes. */
    quorate_wide_stream &print(const wchar_t *text, size_t units)
    {
        string bytes(quorate_to_utf8(text, units, nullptr), '\0');
        quorate_to_utf8(text, units, &bytes[0]);
        if (narrow.width() > 0)
            narrow.width(narrow.width() + static_cast<streamsize>(bytes.size()) - static_cast<streamsize>(units));
        narrow << bytes;
        return *this;
    }

    ostream &narrow;
};

inline string quorate_narrow(const wstring &text)
{
    string bytes(quorate_to_utf8(text.data(), text.size(), nullptr), '\0');
    quorate_to_utf8(text.data(), text.size(), &bytes[0]);
    return bytes;
}

inline wstring quorate_wide(const string &bytes)
{
    wstring text(quorate_to_utf16(bytes.data(), bytes.size(), nullptr), L'\0');
    quorate_to_utf16(bytes.data(), bytes.size(), &text[0]);
    return text;
}

/* Reads wide strings from a narrow stream. `Self` is the derived class. */
template <typename Self> class quorate_wide_reader {
public:
    explicit quorate_wide_reader(istream &source) : source(source) {}

    Self &operator>>(wstring &word)
    {
        string bytes;
        if (source >> bytes)
            word = quorate_wide(bytes);
        return self();
    }
    template <typename Value, typename enable_if<is_arithmetic<Value>::value && !is_same<Value, wchar_t>::value, int>::type = 0>
    Self &operator>>(Value &value)
    {
        source >> value;
        return self();
    }
    Self &operator>>(ios_base &(*change)(ios_base &))
    {
        source >> change;
        return self();
    }
    explicit operator bool() const
    {
        return !source.fail();
    }
    bool operator!() const
    {
        return source.fail();
    }
    bool eof() const
    {
        return source.eof();
    }
    bool fail() const
    {
        return source.fail();
    }
    bool good() const
    {
        return source.good();
    }
    void clear()
    {
        source.clear();
    }
    Self &quorate_getline(wstring &line, wchar_t end)
    {
        string bytes;
        if (std::getline(source, bytes, static_cast<char>(end)))
            line = quorate_wide(bytes);
        return self();
    }
    /* Reads a word, which is cut to fit the array. */
    template <size_t Size> Self &operator>>(wchar_t (&out)[Size])
    {
        wstring word;
        *this >> word;
        out[word.copy(out, Size - 1)] = 0;
        return self();
    }
    Self &operator>>(wchar_t &character)
    {
        source >> ws;
        wint_t next = get();
        if (next != WEOF)
            character = static_cast<wchar_t>(next);
        return self();
    }
    /* Of a character beyond 16 bits, only the first code unit is returned. */
    wint_t get()
    {
        char first;
        if (!source.get(first))
            return WEOF;
        string bytes(1, first);
        while ((first & 0x80) && (source.peek() & 0xC0) == 0x80)
            bytes += static_cast<char>(source.get());
        return quorate_wide(bytes)[0];
    }
    Self &getline(wchar_t *out, streamsize size, wchar_t end = L'\n')
    {
        wstring line;
        quorate_getline(line, end);
        if (size > 0)
            out[line.copy(out, static_cast<size_t>(size - 1))] = 0;
        if (static_cast<streamsize>(line.size()) >= size)
            source.setstate(ios_base::failbit);
        return self();
    }
    Self &ignore(streamsize count = 1, wint_t end = WEOF)
    {
        while (count-- > 0 && source.peek() != EOF && get() != end) {}
        return self();
    }

private:
    Self &self()
    {
        return static_cast<Self &>(*this);
    }

    istream &source;
};

struct quorate_wide_input : quorate_wide_reader<quorate_wide_input> {
    using quorate_wide_reader::quorate_wide_reader;
};

struct quorate_held_text {
    stringstream held;
};

/* A wide string stream. */
class quorate_wide_text : private quorate_held_text, public quorate_wide_stream, public quorate_wide_reader<quorate_wide_text> {
public:
    explicit quorate_wide_text(ios_base::openmode = ios_base::in | ios_base::out) : quorate_wide_stream(held), quorate_wide_reader(held) {}
    explicit quorate_wide_text(const wstring &text, ios_base::openmode mode = ios_base::in | ios_base::out) : quorate_wide_stream(held), quorate_wide_reader(held)
    {
        held = stringstream(quorate_narrow(text), mode);
    }

    wstring str() const
    {
        return quorate_wide(held.str());
    }
    void str(const wstring &text)
    {
        held.str(quorate_narrow(text));
    }
};

/* The delimiter must be an ASCII character. */
template <typename Self> Self &getline(quorate_wide_reader<Self> &from, wstring &line, wchar_t end = L'\n')
{
    return from.quorate_getline(line, end);
}

static quorate_wide_stream quorate_wcout __attribute__((unused))(cout);
static quorate_wide_stream quorate_wcerr __attribute__((unused))(cerr);
static quorate_wide_stream quorate_wclog __attribute__((unused))(clog);
static quorate_wide_input quorate_wcin __attribute__((unused))(cin);

}

#define wcin quorate_wcin
#define wclog quorate_wclog
#define wcout quorate_wcout
#define wcerr quorate_wcerr
#define wstringstream quorate_wide_text
#define wostringstream quorate_wide_text
#define wistringstream quorate_wide_text
#pragma GCC poison wifstream wofstream wfstream
#pragma GCC poison wstring_convert wbuffer_convert

#endif
