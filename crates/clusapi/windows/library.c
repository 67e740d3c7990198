/* The entry point of a library written for Windows: calls DllMain, if there is one, when the library is loaded and
 * unloaded. The pkg-config flags pull this file from the archive. */
#include <stddef.h>
#include <stdint.h>

enum { DETACH, ATTACH };

/* Hidden, so that a library never calls another library's DllMain. */
extern int32_t DllMain(void *library, uint32_t reason, void *reserved) __attribute__((weak, visibility("hidden")));

/* The symbol that the pkg-config flags require, to pull in this file. */
int quorate_library = 1;

static void call(uint32_t reason)
{
    if (DllMain)
        DllMain(&quorate_library, reason, NULL);
}

static void __attribute__((constructor)) attach(void)
{
    call(ATTACH);
}

static void __attribute__((destructor)) detach(void)
{
    call(DETACH);
}
