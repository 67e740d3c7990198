/* Generic-text mappings (TCHAR). Strings are always wide here, as in the cluster functions. */
#ifndef QUORATE_TCHAR_H
#define QUORATE_TCHAR_H

#pragma GCC system_header
#include "windows.h"

typedef TCHAR _TCHAR;

#define _T(literal) TEXT(literal)
#define _TEXT(literal) TEXT(literal)
#define _tmain wmain
#define _tprintf wprintf
#define _ftprintf fwprintf
#define _stprintf_s swprintf_s
#define _sntprintf _snwprintf
#define _putts _putws
#define _fputts fputws
#define _tscanf wscanf
#define _tscanf_s wscanf_s
#define _stscanf swscanf
#define _stscanf_s swscanf_s
#define _fgetts fgetws
#define _getts_s _getws_s
#define _gettchar getwchar
#define _tcslen wcslen
#define _tcscpy wcscpy
#define _tcsncpy wcsncpy
#define _tcscat wcscat
#define _tcscmp wcscmp
#define _tcsncmp wcsncmp
#define _tcsicmp _wcsicmp
#define _tcsnicmp _wcsnicmp
#define _tcschr wcschr
#define _tcsrchr wcsrchr
#define _tcsstr wcsstr
#define _tcstoul wcstoul
#define _tcstok_s wcstok_s
#define _tcsdup _wcsdup
#define _tcscpy_s wcscpy_s
#define _tcscat_s wcscat_s
#define _tcsncpy_s wcsncpy_s
#define _tcsncat_s wcsncat_s
#define _tcsspn wcsspn
#define _tcscspn wcscspn
#define _tcspbrk wcspbrk
#define _tcstol wcstol
#define _tcstod wcstod
#define _tcsupr _wcsupr
#define _tcslwr _wcslwr
#define _vstprintf_s vswprintf_s
#define _vsntprintf _vsnwprintf
#define _sntprintf_s _snwprintf_s
#define _vsntprintf_s _vsnwprintf_s
#define _vtprintf vwprintf
#define _vftprintf vfwprintf
#define _itot_s _itow_s
#define _ultot_s _ultow_s
#define _tfopen _wfopen
#define _tfopen_s _wfopen_s
#define _ttoi _wtoi
#define _ttol _wtol
#define _istspace iswspace
#define _istdigit iswdigit
#define _istalpha iswalpha
#define _totupper towupper
#define _totlower towlower
#define _TCHAR_DEFINED

#endif
