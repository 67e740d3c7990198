/* Texts of 16 bits, in the words that C and C++ share. What it prints is compared with texts.txt; what it checks by itself ends it with the line. */
#include <windows.h>
#include <stdio.h>
#include <strsafe.h>
#include <tchar.h>

#define CHECK(condition)                                        \
    do {                                                        \
        if (!(condition)) {                                     \
            fprintf(stderr, "%d: %s\n", __LINE__, #condition);  \
            exit(1);                                            \
        }                                                       \
    } while (0)

static void check_searches(void)
{
    const wchar_t *text = L"one two one";
    CHECK(sizeof(wchar_t) == 2 && wcslen(L"Größe") == 5 && wcslen(L"") == 0);
    CHECK(wcscmp(L"a", L"b") < 0 && wcscmp(L"ab", L"a") > 0 && !wcscmp(L"ß", L"ß"));
    CHECK(!wcsncmp(L"abc", L"abd", 2) && wcsncmp(L"abc", L"abd", 3) < 0);
    CHECK(!_wcsicmp(L"Cluster Group", L"CLUSTER group") && _wcsicmp(L"a", L"B") < 0 && !_wcsnicmp(L"ABc", L"abd", 2));
    CHECK(wcschr(text, L't') == text + 4 && wcschr(text, 0) == text + 11 && !wcschr(text, L'x'));
    CHECK(wcsrchr(text, L'o') == text + 8 && !wcsrchr(text, L'x'));
    CHECK(wcsstr(text, L"two") == text + 4 && wcsstr(text, L"") == text && !wcsstr(text, L"three") && !wcsstr(L"on", L"one"));
    CHECK(wcsspn(text, L"eno") == 3 && wcscspn(text, L" ") == 3 && wcspbrk(text, L"wt") == text + 4);
}

static void check_copies(void)
{
    wchar_t buffer[8], *rest = NULL, list[] = L"a,,b", *copy = _wcsdup(L"copy");
    CHECK(!wcscmp(wcscpy(buffer, L"abc"), L"abc") && !wcscmp(wcscat(buffer, L"def"), L"abcdef"));
    wcsncpy(buffer, L"xy", 8);
    CHECK(buffer[1] == L'y' && !buffer[2] && !buffer[7]);
    CHECK(!wcscpy_s(buffer, 8, L"1234567") && wcscpy_s(buffer, 8, L"12345678") == ERANGE && !buffer[0]);
    CHECK(!wcscat_s(buffer, 8, L"1234") && wcscat_s(buffer, 8, L"5678") == ERANGE && !buffer[0]);
    CHECK(wcsncpy_s(buffer, 8, L"12345678", _TRUNCATE) == STRUNCATE && !wcscmp(buffer, L"1234567"));
    CHECK(StringCchCopyW(buffer, 8, L"12345678") == STRSAFE_E_INSUFFICIENT_BUFFER && !wcscmp(buffer, L"1234567"));
    CHECK(StringCchCatW(buffer, 8, L"8") == STRSAFE_E_INSUFFICIENT_BUFFER && SUCCEEDED(StringCchCopy(buffer, 8, TEXT("1"))));
    CHECK(SUCCEEDED(StringCchCatW(buffer, 8, L"2")) && !wcscmp(buffer, L"12"));
    CHECK(StringCchPrintfW(buffer, 8, L"%s", L"12345678") == STRSAFE_E_INSUFFICIENT_BUFFER && !wcscmp(buffer, L"1234567"));
    CHECK(swprintf_s(buffer, 8, L"%d", 1234567) == 7 && swprintf_s(buffer, 8, L"%d", 12345678) == -1 && !buffer[0]);
    CHECK(!wcscmp(wcstok(list, L",", &rest), L"a") && !wcscmp(wcstok(NULL, L",", &rest), L"b") && !wcstok(NULL, L",", &rest));
    CHECK(!wcscmp(copy, L"copy"));
    free(copy);
}

static void check_numbers(void)
{
    wchar_t *end = NULL;
    CHECK(_wtoi(L" -42 nodes") == -42 && _wtoi(L"none") == 0);
    CHECK(wcstoul(L"0x1Fg", &end, 0) == 31 && *end == L'g');
    CHECK(wcstoul(L"4294967295", NULL, 10) == MAXDWORD && wcstoul(L"-1", NULL, 10) == MAXDWORD);
    CHECK(wcstoul(L"4294967296", NULL, 10) == MAXDWORD && errno == ERANGE && wcstol(L"-9999999999", NULL, 10) == MINLONG);
    CHECK(_wtoi64(L"9999999999") == 9999999999 && wcstod(L"1.5", NULL) == 1.5);
}

static void check_conversions(void)
{
    wchar_t wide[8];
    char narrow[8];
    size_t made = 0;
    CHECK(mbstowcs(wide, "Größe", 8) == 5 && !wcscmp(wide, L"Größe") && mbstowcs(NULL, "Größe", 0) == 5 && mbstowcs(wide, "abc", 2) == 2);
    CHECK(wcstombs(narrow, L"Größe", 8) == 7 && !strcmp(narrow, "Größe") && wcstombs(narrow, L"aß", 2) == 1);
    CHECK(!mbstowcs_s(&made, wide, 8, "Größe", _TRUNCATE) && made == 6 && !wcscmp(wide, L"Größe"));
    CHECK(mbstowcs_s(&made, wide, 3, "Größe", _TRUNCATE) == STRUNCATE && made == 3 && !wcscmp(wide, L"Gr"));
    CHECK(mbstowcs_s(&made, wide, 3, "Größe", 5) == ERANGE && !made && !wide[0] && !mbstowcs_s(&made, NULL, 0, "abc", 0) && made == 4);
    CHECK(!wcstombs_s(&made, narrow, 8, L"Größe", _TRUNCATE) && made == 8 && !strcmp(narrow, "Größe"));
    CHECK(wcstombs_s(&made, narrow, 4, L"Größe", _TRUNCATE) == STRUNCATE && made == 3 && !strcmp(narrow, "Gr"));
}

static void check_times(void)
{
    FILETIME time = { 0x256D4000, 0x01BF53EB };
    SYSTEMTIME parts, now;
    CHECK(FileTimeToSystemTime(&time, &parts) && parts.wYear == 2000 && parts.wMonth == 1 && parts.wDay == 1);
    CHECK(parts.wDayOfWeek == 6 && !parts.wHour && !parts.wMinute && !parts.wSecond && !parts.wMilliseconds);
    GetSystemTime(&now);
    CHECK(now.wYear > 2000 && now.wMonth <= 12);
    time.dwHighDateTime = 0x80000000;
    CHECK(!FileTimeToSystemTime(&time, &parts) && GetLastError() == ERROR_INVALID_PARAMETER);
}

static void check_system(void)
{
    wchar_t wide[8], message[64], *allocated = NULL;
    char narrow[16];
    CRITICAL_SECTION section;
    ULARGE_INTEGER number;
    ULONGLONG before = GetTickCount64();
    number.QuadPart = 0x100000002;
    CHECK(number.LowPart == 2 && number.HighPart == 1 && min(3, 4) == 3 && max(3, 4) == 4);
    CHECK(HRESULT_FROM_WIN32(ERROR_ACCESS_DENIED) == E_ACCESSDENIED && HRESULT_FROM_WIN32(0) == S_OK);
    CHECK(MultiByteToWideChar(CP_UTF8, 0, "\xF0\x9F\xA6\x80" "ß", -1, wide, 8) == 4 && !wcscmp(wide, L"🦀ß"));
    CHECK(WideCharToMultiByte(CP_UTF8, 0, wide, -1, narrow, 16, NULL, NULL) == 7 && !strcmp(narrow, "🦀ß"));
    CHECK(!MultiByteToWideChar(CP_UTF8, 0, "long", -1, wide, 4) && GetLastError() == ERROR_INSUFFICIENT_BUFFER);
    CHECK(FormatMessageW(FORMAT_MESSAGE_FROM_SYSTEM, NULL, ERROR_FILE_NOT_FOUND, 0, message, 64, NULL) == 38);
    CHECK(!wcscmp(message, L"There is no such file, key or value.\r\n"));
    CHECK(!FormatMessageW(FORMAT_MESSAGE_FROM_SYSTEM, NULL, 2, 0, message, 38, NULL) && GetLastError() == ERROR_INSUFFICIENT_BUFFER);
    CHECK(!FormatMessageW(FORMAT_MESSAGE_FROM_SYSTEM, NULL, 0x7654321, 0, message, 64, NULL) && GetLastError() == ERROR_MR_MID_NOT_FOUND);
    CHECK(FormatMessage(FORMAT_MESSAGE_FROM_SYSTEM | FORMAT_MESSAGE_ALLOCATE_BUFFER, NULL, (DWORD)E_ACCESSDENIED, 0, (LPWSTR)&allocated, 0, NULL));
    CHECK(!wcscmp(allocated, L"The caller lacks the right to do this.\r\n") && !LocalFree(allocated));
    InitializeCriticalSection(&section);
    EnterCriticalSection(&section);
    CHECK(TryEnterCriticalSection(&section));
    LeaveCriticalSection(&section);
    LeaveCriticalSection(&section);
    DeleteCriticalSection(&section);
    Sleep(2);
    CHECK(GetTickCount64() - before >= 2);
}

static void check_comparisons(void)
{
    BSTR text = SysAllocString(L"Größe");
    CHECK(CompareStringW(LOCALE_INVARIANT, NORM_IGNORECASE, L"LÄNGE", -1, L"länge", -1) == CSTR_EQUAL);
    CHECK(CompareString(LOCALE_USER_DEFAULT, NORM_IGNORECASE, L"Cluster ÄÖÜ", -1, text, 0) == CSTR_GREATER_THAN);
    CHECK(CompareStringOrdinal(L"ÄB", 2, L"äbc", 2, TRUE) == CSTR_EQUAL && CompareStringOrdinal(L"a", -1, L"b", -1, FALSE) == CSTR_LESS_THAN);
    CHECK(SysStringLen(text) == 5 && SysStringByteLen(text) == 10 && !wcscmp(text, L"Größe") && SysStringLen(NULL) == 0);
    SysFreeString(text);
    text = SysAllocStringLen(NULL, 3);
    CHECK(SysStringLen(text) == 3 && !text[0] && !text[3]);
    SysFreeString(text);
    SysFreeString(NULL);
}

static void check_narrow(void)
{
    wchar_t wide[8];
    char message[64], *allocated = NULL;
    CHECK(!MultiByteToWideChar(CP_ACP, MB_PRECOMPOSED | MB_ERR_INVALID_CHARS, "a\xFF", -1, wide, 8) && GetLastError() == ERROR_NO_UNICODE_TRANSLATION);
    CHECK(MultiByteToWideChar(CP_ACP, MB_PRECOMPOSED | MB_ERR_INVALID_CHARS, "ß", -1, wide, 8) == 2 && !wcscmp(wide, L"ß"));
    wide[0] = 0xD800;
    CHECK(!WideCharToMultiByte(CP_UTF8, WC_ERR_INVALID_CHARS, wide, 1, message, 64, NULL, NULL) && GetLastError() == ERROR_NO_UNICODE_TRANSLATION);
    CHECK(FormatMessageA(FORMAT_MESSAGE_FROM_SYSTEM, NULL, ERROR_MOD_NOT_FOUND, 0, message, 64, NULL) == 43 && !strcmp(message, "The call failed with ERROR_MOD_NOT_FOUND.\r\n"));
    CHECK(FormatMessageA(FORMAT_MESSAGE_FROM_SYSTEM | FORMAT_MESSAGE_ALLOCATE_BUFFER, NULL, 5, 0, (LPSTR)&allocated, 0, NULL));
    CHECK(!strcmp(allocated, "The caller lacks the right to do this.\r\n") && !LocalFree(allocated));
    CHECK(_scwprintf(L"%d %s", 42, L"x") == 4 && lstrlenA("abc") == 3 && !wcscmp(lstrcpyn(wide, L"12345678", 8), L"1234567"));
}

static void check_more_times(void)
{
    SYSTEMTIME parts = { 2000, 2, 0, 29, 12, 34, 56, 789 }, back, local;
    FILETIME time, here;
    CHECK(SystemTimeToFileTime(&parts, &time) && FileTimeToSystemTime(&time, &back) && back.wDay == 29 && back.wMilliseconds == 789);
    CHECK(FileTimeToLocalFileTime(&time, &here) && FileTimeToSystemTime(&here, &local) && local.wSecond == 56);
    parts.wDay = 30;
    CHECK(!SystemTimeToFileTime(&parts, &time) && GetLastError() == ERROR_INVALID_PARAMETER);
}

static void check_names(void)
{
    wchar_t host[256], whole[256];
    DWORD length = 256, of_whole = 256, none = 0;
    CHECK(GetComputerNameEx(ComputerNamePhysicalDnsHostname, host, &length) && length == wcslen(host) && !wcschr(host, L'.'));
    CHECK(GetComputerNameEx(ComputerNameDnsFullyQualified, whole, &of_whole) && of_whole >= length);
    CHECK(!GetComputerNameEx(ComputerNameDnsHostname, NULL, &none) && GetLastError() == ERROR_MORE_DATA && none == length + 1);
}

static void print(void)
{
    const DWORD state = 0x80000000;
    wprintf(L"[%s] [%ls] [%S] [%hs] [%10s] [%-10s] [%.3s]\n", L"Größe", L"🦀", "narrow", "ß", L"right", L"left", L"precise");
    wprintf(L"[%d] [%5d] [%-5d] [%05d] [%+d] [%i] [%.3d] [%*d] [%-*d]\n", -1, 42, 42, 42, 42, 7, 7, 4, 7, 4, 7);
    wprintf(L"[%u] [%lu] [%ld] [%x] [%08X] [%#x] [%o]\n", state, state, (LONG)-5, state, 0xBEEFu, 255, 8);
    wprintf(L"[%I64u] [%I64d] [%llx] [%I32u] [%zu] [%hu] [%hhd]\n", MAXULONG64, (LONGLONG)-1, (ULONGLONG)1 << 40, 7u, sizeof(WCHAR), 65537, 257);
    wprintf(L"[%p] [%c] [%C] [%hc] [%3c] [%%] [%.2f] [%g] [%s]\n", (void *)0xBEEF, L'ß', 'n', 'h', L'x', 1.5, 0.25, (LPCWSTR)NULL);
    fwprintf(stdout, L"%s %c\n", L"half a pair:", 0xD800);
    _putws(L"put");
    _tprintf(_T("%s\n"), _T("of tchar.h"));
    printf("[%s] [%S] [%ls] [%lu] [%ld] [%I64u] [%10ls]\n", "narrow", L"Größe", L"🦀", state, (LONG)-5, (ULONGLONG)7, L"ß");
}

#ifdef __cplusplus
static void print_streams(void)
{
    WCHAR array[] = L"Größe";
    LPWSTR pointer = array;
    std::wstring text = std::wstring(pointer) + L' ' + std::to_wstring(42) + L" long enough to be allocated";
    text.replace(text.find(L"long"), 4, L"LONG").insert(0, L"<").append(1, L'>');
    std::wcout << array << L' ' << pointer << L" [" << std::setw(7) << array << L"] [" << std::left << std::setfill(L'.') << std::setw(7) << L"ß" << L"]\n";
    std::wcout << text << L' ' << text.size() << L' ' << std::hex << 255 << std::dec << ' ' << std::stoul(L"77") << ' ' << "narrow" << std::endl;

    std::wstringstream list(L"one,zwö,3 4");
    std::wostringstream out;
    std::wstring part;
    while (std::getline(list, part, L','))
        out << L'[' << part << L']';
    std::wistringstream in(L"12 30 Wörter");
    int first = 0, second = 0;
    in >> first >> second >> part;
    CHECK(in && !(in >> part) && in.eof());
    out << L' ' << first + second << L' ' << part;
    std::wcout << out.str() << std::endl;
}
#else
/* What the streams of C++ print. */
static void print_streams(void)
{
    _putws(L"Größe Größe [  Größe] [ß......]");
    _putws(L"<Größe 42 LONG enough to be allocated> 38 ff 77 narrow");
    _putws(L"[one][zwö][3 4] 42 Wörter");
}
#endif

int wmain(int argc, wchar_t *argv[])
{
    check_searches();
    check_copies();
    check_numbers();
    check_conversions();
    check_system();
    check_times();
    check_more_times();
    check_comparisons();
    check_narrow();
    check_names();
    print();
    print_streams();
    wprintf(L"%d %s\n", argc, argv[1]);
    return 0;
}
