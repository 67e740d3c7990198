/* Programs and libraries as modules: their paths, and function lookup by name. This lets a program load clusapi.dll. */
#define _GNU_SOURCE
#include "../include/clusapi.h"
#include "text.h"
#include <dlfcn.h>
#include <link.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/auxv.h>
#include <unistd.h>

enum { PROCEDURE_NOT_FOUND = 127, MODULE_NOT_FOUND = 126 };

/* Returns the program's base address, which serves as its module handle. */
static void *program(void)
{
    return (void *)getauxval(AT_ENTRY);
}

/* A module is either an address within its file, as for the program and DllMain's argument, or a loader handle. */
static BOOL find_file(void *module, char *path)
{
    Dl_info found;
    struct link_map *map = NULL;
    if (!module || module == program())
        return readlink("/proc/self/exe", path, PATH_MAX) > 0;
    if (dladdr(module, &found))
        strncpy(path, found.dli_fname, PATH_MAX);
    else if (!dlinfo(module, RTLD_DI_LINKMAP, &map))
        strncpy(path, map->l_name, PATH_MAX);
    return path[0] != 0;
}

/* Returns the path of a module, truncated if it does not fit; null means the program. */
uint32_t GetModuleFileNameW(void *module, WCHAR *buffer, uint32_t size)
{
    char path[PATH_MAX + 1] = "";
    if (!find_file(module, path)) {
        SetLastError(MODULE_NOT_FOUND);
        return 0;
    }
    size_t bytes = strlen(path), units = quorate_to_utf16(path, bytes, NULL);
    WCHAR *whole = malloc((units + 1) * sizeof *whole);
    if (!whole || !size) {
        free(whole);
        SetLastError(whole ? ERROR_INSUFFICIENT_BUFFER : ERROR_NOT_ENOUGH_MEMORY);
        return 0;
    }
    quorate_to_utf16(path, bytes, whole);
    size_t fitting = units < size ? units : size - 1;
    memcpy(buffer, whole, fitting * sizeof *buffer);
    buffer[fitting] = 0;
    free(whole);
    SetLastError(units < size ? ERROR_SUCCESS : ERROR_INSUFFICIENT_BUFFER);
    return units < size ? (uint32_t)units : size;
}

/* All cluster DLLs of Windows map to one library here. */
static const char *file_of(const char *name)
{
    static const char *const known[] = {"clusapi", "resutils", "ntlanman"};
    const char *end = strrchr(name, '/'), *base = end ? end + 1 : name;
    for (size_t i = 0; i < sizeof known / sizeof *known; i++) {
        size_t length = strlen(known[i]);
        if (!strncasecmp(base, known[i], length) && (!base[length] || !strcasecmp(base + length, ".dll")))
            return "libclusapi.so.0";
    }
    return name;
}

/* Frees `name`. */
static void *loaded(char *name, int flags)
{
    for (char *at = name; at && *at; at++)
        *at = *at == '\\' ? '/' : *at;
    void *library = name ? dlopen(file_of(name), flags) : NULL;
    free(name);
    if (!library)
        SetLastError(MODULE_NOT_FOUND);
    return library;
}

static char *narrow(const WCHAR *name)
{
    return name ? quorate_utf8_copy(name) : NULL;
}

void *LoadLibraryW(const WCHAR *name)
{
    return loaded(narrow(name), RTLD_NOW | RTLD_LOCAL);
}

void *LoadLibraryA(const char *name)
{
    return loaded(name ? strdup(name) : NULL, RTLD_NOW | RTLD_LOCAL);
}

/* Finds a module that is already loaded. The handle needs no FreeLibrary. */
static void *present(char *name)
{
    void *library = loaded(name, RTLD_NOW | RTLD_NOLOAD);
    if (library)
        dlclose(library);
    return library;
}

/* A null name means the program. */
void *GetModuleHandleW(const WCHAR *name)
{
    return name ? present(narrow(name)) : program();
}

void *GetModuleHandleA(const char *name)
{
    return name ? present(strdup(name)) : program();
}

BOOL FreeLibrary(void *library)
{
    if (!library || library == program() || dlclose(library)) {
        SetLastError(ERROR_INVALID_HANDLE);
        return FALSE;
    }
    return TRUE;
}

void *GetProcAddress(void *library, const char *name)
{
    void *function = dlsym(library && library != program() ? library : RTLD_DEFAULT, name);
    if (!function)
        SetLastError(PROCEDURE_NOT_FOUND);
    return function;
}
