/* The types and small macros of Windows. Included by windows.h. */
#ifndef QUORATE_TYPES_H
#define QUORATE_TYPES_H

/* Windows calling conventions, export specifiers and parameter annotations. */
#define WINAPI
#define APIENTRY
#define CALLBACK
#define STDAPICALLTYPE
#define __cdecl
#define __stdcall
#define _cdecl
#define __declspec(attribute)
#define DECLSPEC_NORETURN __attribute__((noreturn))
#define DECLSPEC_ALIGN(size) __attribute__((aligned(size)))
#define FORCEINLINE static inline __attribute__((always_inline))
#ifdef __cplusplus
#define EXTERN_C extern "C"
#else
#define EXTERN_C extern
#endif
#define STDAPI EXTERN_C HRESULT
#define STDAPI_(type) EXTERN_C type
#define __forceinline static inline __attribute__((always_inline))
#define __int64 long
#define IN
#define OUT
#define OPTIONAL
#define CONST const
#define VOID void
#define FAR
#define NEAR
#define PASCAL
#define NTAPI
#define WINAPIV
#define STDMETHODCALLTYPE
#define __fastcall
#define __inline inline
#define _inline inline
#define __int8 char
#define __int16 short
#define __int32 int
#define __ptr32
#define __ptr64
#define __w64
#define UNALIGNED
#define ANYSIZE_ARRAY 1
#define DUMMYSTRUCTNAME
#define DUMMYUNIONNAME
#define DECLSPEC_IMPORT
#define DECLSPEC_NOVTABLE
#define DECLSPEC_SELECTANY __attribute__((weak))
#define __pragma(directive)
#define __noop(...) ((void)0)
#define __assume(condition) ((condition) ? (void)0 : __builtin_unreachable())
#define __debugbreak() __builtin_trap()
#define DebugBreak() __builtin_trap()

typedef char CHAR, *PCHAR, *PSTR, *LPSTR;
typedef const char *PCSTR, *LPCSTR;
typedef WCHAR *PWCHAR, *PWCH, *LPWCH, *LPWSTR, TCHAR, *PTCHAR, *PTSTR, *LPTSTR;
typedef const WCHAR *PCWCH, *LPCWCH, *LPCWSTR, *PCTSTR, *LPCTSTR, *PCNZWCH;
typedef WCHAR OLECHAR, *LPOLESTR, *BSTR;
typedef const WCHAR *LPCOLESTR;
typedef uint8_t BYTE, *PBYTE, *LPBYTE, UCHAR, *PUCHAR, BOOLEAN, *PBOOLEAN, UINT8;
typedef int8_t INT8;
typedef uint16_t WORD, *PWORD, *LPWORD, USHORT, *PUSHORT, UINT16;
typedef int16_t SHORT, *PSHORT, INT16;
typedef uint32_t DWORD, *PDWORD, *LPDWORD, ULONG, *PULONG, UINT, *PUINT, UINT32, ULONG32, DWORD32;
typedef int32_t LONG, *PLONG, *LPLONG, INT, *PINT, INT32, LONG32, LSTATUS;
typedef uint64_t ULONGLONG, *PULONGLONG, DWORDLONG, *PDWORDLONG, UINT64, *PUINT64, ULONG64, DWORD64;
typedef int64_t LONGLONG, *PLONGLONG, INT64, *PINT64, LONG64;
typedef size_t SIZE_T, *PSIZE_T, DWORD_PTR, *PDWORD_PTR, ULONG_PTR, *PULONG_PTR, UINT_PTR;
typedef ptrdiff_t SSIZE_T, LONG_PTR, INT_PTR;
typedef float FLOAT;
typedef double DOUBLE;
typedef BOOL *PBOOL, *LPBOOL;
typedef void *PVOID, *LPVOID, *HMODULE, *HINSTANCE, *HWND, *HGLOBAL;
typedef intptr_t (*FARPROC)(void);
typedef FARPROC PROC;
typedef const void *LPCVOID, *PCVOID;
typedef HANDLE *PHANDLE, *LPHANDLE;
typedef HKEY *PHKEY;
typedef FILETIME *LPFILETIME;
typedef SYSTEMTIME *LPSYSTEMTIME;
typedef SECURITY_ATTRIBUTES *LPSECURITY_ATTRIBUTES;
typedef GUID *LPGUID, IID, CLSID;
typedef GUID UUID;
typedef DWORD ACCESS_MASK, REGSAM, SECURITY_INFORMATION, LCID;
typedef WORD LANGID;

#define MAXBYTE 0xFF
#define MAXWORD 0xFFFF
#define MAXDWORD 0xFFFFFFFFu
#define MAXULONG32 0xFFFFFFFFu
#define MAXULONG64 ((ULONGLONG)-1)
#define MINLONG ((LONG)0x80000000)
#define MAXLONG 0x7FFFFFFF
#define MAXUINT 0xFFFFFFFFu
#define MAXINT 0x7FFFFFFF
#define MAXUINT32 0xFFFFFFFFu
#define MAXINT32 0x7FFFFFFF
#define _MAX_PATH 260
#define _MAX_DRIVE 3
#define _MAX_DIR 256
#define _MAX_FNAME 256
#define _MAX_EXT 256
#define INVALID_HANDLE_VALUE ((HANDLE)(LONG_PTR)-1)

#define LOWORD(number) ((WORD)((DWORD_PTR)(number) & 0xFFFF))
#define HIWORD(number) ((WORD)((DWORD_PTR)(number) >> 16 & 0xFFFF))
#define LOBYTE(number) ((BYTE)((DWORD_PTR)(number) & 0xFF))
#define HIBYTE(number) ((BYTE)((DWORD_PTR)(number) >> 8 & 0xFF))
#define MAKEWORD(low, high) ((WORD)((BYTE)(low) | (WORD)(BYTE)(high) << 8))
#define MAKELONG(low, high) ((LONG)((WORD)(low) | (DWORD)(WORD)(high) << 16))
#define MAKELANGID(primary, sub) ((WORD)((WORD)(sub) << 10 | (WORD)(primary)))
#define LANG_NEUTRAL 0
#define SUBLANG_NEUTRAL 0
#define SUBLANG_DEFAULT 1
#define FIELD_OFFSET(type, field) ((LONG)offsetof(type, field))
#define RTL_FIELD_SIZE(type, field) (sizeof(((type *)0)->field))
#define CONTAINING_RECORD(address, type, field) ((type *)((char *)(address) - offsetof(type, field)))
#define ARRAYSIZE(array) (sizeof(array) / sizeof((array)[0]))
#define _countof(array) ARRAYSIZE(array)
#define RTL_NUMBER_OF(array) ARRAYSIZE(array)
#define OLESTR(literal) L##literal
#define PtrToUlong(pointer) ((ULONG)(ULONG_PTR)(pointer))
#define PtrToLong(pointer) ((LONG)(LONG_PTR)(pointer))
#define PtrToUint PtrToUlong
#define PtrToInt PtrToLong
#define HandleToUlong PtrToUlong
#define HandleToULong PtrToUlong
#define HandleToLong PtrToLong
#define ULongToPtr(number) ((PVOID)(ULONG_PTR)(ULONG)(number))
#define LongToPtr(number) ((PVOID)(LONG_PTR)(LONG)(number))
#define UlongToPtr ULongToPtr
#define UIntToPtr ULongToPtr
#define IntToPtr LongToPtr
#define UlongToHandle ULongToPtr
#define ULongToHandle ULongToPtr
#define LongToHandle LongToPtr
#define UNREFERENCED_PARAMETER(parameter) ((void)(parameter))
#define TEXT(literal) QUORATE_WIDE(literal)
#define QUORATE_WIDE(literal) L##literal

#define ZeroMemory(memory, size) ((void)memset((memory), 0, (size)))
#define SecureZeroMemory(memory, size) quorate_wipe((memory), (size))
#define FillMemory(memory, size, byte) ((void)memset((memory), (byte), (size)))
#define CopyMemory(to, from, size) ((void)memcpy((to), (from), (size)))
#define MoveMemory(to, from, size) ((void)memmove((to), (from), (size)))
#define RtlZeroMemory ZeroMemory
#define RtlCopyMemory CopyMemory
#define RtlMoveMemory MoveMemory
#define IsEqualGUID(one, other) (!memcmp(&(one), &(other), sizeof(GUID)))

#ifndef NOMINMAX
#ifdef __cplusplus
/* Functions, because macros would break the headers that are included after this one. */
template <typename One, typename Other> constexpr typename std::common_type<One, Other>::type min(One one, Other other)
{
    return one < other ? one : other;
}
template <typename One, typename Other> constexpr typename std::common_type<One, Other>::type max(One one, Other other)
{
    return one > other ? one : other;
}
#else
#ifndef min
#define min(one, other) ((one) < (other) ? (one) : (other))
#endif
#ifndef max
#define max(one, other) ((one) > (other) ? (one) : (other))
#endif
#endif
#endif

#define NO_ERROR 0
#define REG_OPTION_NON_VOLATILE 0
#define REG_OPTION_VOLATILE 1
#define C_ASSERT(condition) typedef char QUORATE_JOINED(quorate_assert_, __LINE__)[(condition) ? 1 : -1] __attribute__((unused))
#define QUORATE_JOINED(one, other) QUORATE_JOIN(one, other)
#define QUORATE_JOIN(one, other) one##other

/* HRESULT values and macros. */
#define S_OK ((HRESULT)0)
#define S_FALSE ((HRESULT)1)
#define E_NOTIMPL ((HRESULT)0x80004001)
#define E_NOINTERFACE ((HRESULT)0x80004002)
#define E_POINTER ((HRESULT)0x80004003)
#define E_ABORT ((HRESULT)0x80004004)
#define E_FAIL ((HRESULT)0x80004005)
#define E_UNEXPECTED ((HRESULT)0x8000FFFF)
#define E_ACCESSDENIED ((HRESULT)0x80070005)
#define E_HANDLE ((HRESULT)0x80070006)
#define E_OUTOFMEMORY ((HRESULT)0x8007000E)
#define E_INVALIDARG ((HRESULT)0x80070057)
#define STRSAFE_E_INSUFFICIENT_BUFFER ((HRESULT)0x8007007A)
#define STRSAFE_E_INVALID_PARAMETER ((HRESULT)0x80070057)
#define FACILITY_WIN32 7
#define SUCCEEDED(result) ((HRESULT)(result) >= 0)
#define FAILED(result) ((HRESULT)(result) < 0)
#define SEVERITY_SUCCESS 0
#define SEVERITY_ERROR 1
#define IS_ERROR(result) ((ULONG)(result) >> 31 == SEVERITY_ERROR)
#define HRESULT_SEVERITY(result) ((ULONG)(result) >> 31)
#define MAKE_HRESULT(severity, facility, code) ((HRESULT)((ULONG)(severity) << 31 | (ULONG)(facility) << 16 | (ULONG)(code)))
#define HRESULT_CODE(result) ((result) & 0xFFFF)
#define HRESULT_FACILITY(result) ((result) >> 16 & 0x1FFF)
#define HRESULT_FROM_WIN32(code) \
    ((HRESULT)(code) <= 0 ? (HRESULT)(code) : (HRESULT)(((DWORD)(code) & 0xFFFF) | FACILITY_WIN32 << 16 | 0x80000000u))

#endif
