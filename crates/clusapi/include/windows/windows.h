/* The parts of the Windows headers that failover cluster programs use, for Linux. Compile with the pkg-config flags of
 * clusapi-windows. Anything missing cannot be implemented correctly on Linux: GUI windows and a machine registry, for
 * instance. */
#ifndef QUORATE_WINDOWS_H
#define QUORATE_WINDOWS_H

#pragma GCC system_header
#include <ctype.h>
#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <wchar.h>
#include <wctype.h>
#ifdef __cplusplus
#include <type_traits>
#endif

#ifndef UNICODE
#define UNICODE
#endif
#ifndef _UNICODE
#define _UNICODE
#endif

/* The order matters: each header needs the ones before it. */
#include "quorate/cluster.h"
#include "quorate/codes.h"
#include "quorate/annotations.h"
#include "quorate/types.h"
#include "quorate/system.h"
#include "quorate/threads.h"
#include "quorate/processes.h"
#include "quorate/services.h"
#include "quorate/text.h"

#ifdef __cplusplus
#include "quorate/streams.h"
#endif

#endif
