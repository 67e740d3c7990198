/* A program's environment: variables, directories, its user, and clocks. */
#include "../include/clusapi.h"
#include "text.h"
#include <errno.h>
#include <limits.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

enum { VARIABLE_NOT_FOUND = 203 };

/* Returns the length without the terminator, or with it if the buffer is too small. */
static uint32_t give(const char *text, WCHAR *buffer, uint32_t room)
{
    size_t bytes = strlen(text), units = quorate_to_utf16(text, bytes, NULL);
    if (!buffer || units >= room)
        return (uint32_t)units + 1;
    buffer[quorate_to_utf16(text, bytes, buffer)] = 0;
    return (uint32_t)units;
}

uint32_t GetEnvironmentVariableW(const WCHAR *name, WCHAR *buffer, uint32_t room)
{
    char *copy = quorate_utf8_copy(name), *value = copy ? getenv(copy) : NULL;
    free(copy);
    SetLastError(value ? ERROR_SUCCESS : VARIABLE_NOT_FOUND);
    return value ? give(value, buffer, room) : 0;
}

/* A null value removes the variable. */
BOOL SetEnvironmentVariableW(const WCHAR *name, const WCHAR *value)
{
    char *copy = quorate_utf8_copy(name), *text = value ? quorate_utf8_copy(value) : NULL;
    BOOL is_set = copy && (text || !value) && !(text ? setenv(copy, text, 1) : unsetenv(copy));
    if (!is_set)
        SetLastError(ERROR_INVALID_PARAMETER);
    free(copy);
    free(text);
    return is_set;
}

/* The returned length includes the terminator. */
uint32_t ExpandEnvironmentStringsW(const WCHAR *text, WCHAR *buffer, uint32_t room)
{
    WCHAR *expanded = ResUtilExpandEnvironmentStrings(text);
    if (!expanded)
        return 0;
    size_t units = quorate_wcslen(expanded) + 1;
    if (buffer && units <= room)
        memcpy(buffer, expanded, units * sizeof *buffer);
    LocalFree(expanded);
    return (uint32_t)units;
}

/* The path ends in a slash, as it ends in a backslash on Windows. */
uint32_t GetTempPathW(uint32_t room, WCHAR *buffer)
{
    const char *folder = getenv("TMPDIR");
    char path[PATH_MAX];
    if (!folder || !*folder || strlen(folder) >= sizeof path - 1)
        folder = "/tmp";
    size_t length = strlen(folder);
    memcpy(path, folder, length);
    path[length] = '/';
    path[path[length - 1] == '/' ? length : length + 1] = 0;
    return give(path, buffer, room);
}

uint32_t GetCurrentDirectoryW(uint32_t room, WCHAR *buffer)
{
    char path[PATH_MAX];
    return getcwd(path, sizeof path) ? give(path, buffer, room) : 0;
}

BOOL SetCurrentDirectoryW(const WCHAR *path)
{
    char *copy = quorate_utf8_copy(path);
    for (char *at = copy; at && *at; at++)
        *at = *at == '\\' ? '/' : *at;
    BOOL is_there = copy && !chdir(copy);
    free(copy);
    if (!is_there)
        SetLastError(ERROR_PATH_NOT_FOUND);
    return is_there;
}

/* The length includes the terminator, even on success. */
BOOL GetUserNameW(WCHAR *buffer, uint32_t *length)
{
    char memory[4096];
    struct passwd entry, *found = NULL;
    getpwuid_r(geteuid(), &entry, memory, sizeof memory, &found);
    const char *name = found ? found->pw_name : "";
    uint32_t units = (uint32_t)quorate_to_utf16(name, strlen(name), NULL) + 1, room = *length;
    *length = units;
    if (!found || room < units) {
        SetLastError(found ? ERROR_INSUFFICIENT_BUFFER : ERROR_NONE_MAPPED);
        return FALSE;
    }
    give(name, buffer, room);
    return TRUE;
}

/* The counter is in nanoseconds. */
BOOL QueryPerformanceCounter(int64_t *ticks)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    *ticks = (int64_t)now.tv_sec * 1000000000 + now.tv_nsec;
    return TRUE;
}

BOOL QueryPerformanceFrequency(int64_t *ticks)
{
    *ticks = 1000000000;
    return TRUE;
}

/* C library functions that take wide file names. The mode may end in a character set; UTF-8 is always used. */
FILE *quorate_wfopen(const WCHAR *name, const WCHAR *mode)
{
    char *path = quorate_utf8_copy(name), *how = quorate_utf8_copy(mode);
    FILE *file = NULL;
    if (path && how) {
        for (char *at = path; *at; at++)
            *at = *at == '\\' ? '/' : *at;
        how[strcspn(how, ",t")] = 0;
        file = fopen(path, how);
    }
    free(path);
    free(how);
    return file;
}

int quorate_wfopen_s(FILE **file, const WCHAR *name, const WCHAR *mode)
{
    if (!file || !name || !mode)
        return EINVAL;
    *file = quorate_wfopen(name, mode);
    return *file ? 0 : errno;
}
