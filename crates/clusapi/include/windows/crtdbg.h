/* Debug assertions and heap checks. Assertions map to assert.h; heap checks do nothing, as in a release build, and are
 * left to other tools. */
#ifndef QUORATE_CRTDBG_H
#define QUORATE_CRTDBG_H

#pragma GCC system_header
#include "windows.h"
#include <assert.h>

#define _ASSERT(condition) assert(condition)
#define _ASSERTE(condition) assert(condition)
#define _RPT0(kind, text) ((void)0)
#define _RPTF0(kind, text) ((void)0)
#define _CRTDBG_ALLOC_MEM_DF 0x1
#define _CRTDBG_CHECK_ALWAYS_DF 0x4
#define _CRTDBG_LEAK_CHECK_DF 0x20
#define _CRTDBG_REPORT_FLAG (-1)
#define _CRT_WARN 0
#define _CRT_ERROR 1
#define _CRT_ASSERT 2
#define _CrtSetDbgFlag(flags) ((void)(flags), 0)
#define _CrtDumpMemoryLeaks() 0
#define _CrtCheckMemory() TRUE

#endif
