/* The API for writing resource libraries. The resutils functions are declared with those of clusapi. */
#ifndef QUORATE_WINDOWS_RESAPI_H
#define QUORATE_WINDOWS_RESAPI_H

#pragma GCC system_header
#include "clusapi.h"

/* Programs test the SDK's include guards. */
#define _RESAPI_
#define _RESAPI_DEFINES_

typedef PVOID RESID;
typedef INT64 PRES_CTL_CTX, PRESTYPE_CTL_CTX;

/* States with which a library fails an Online call. */
#define ClusterResourceCannotComeOnlineOnThisNode ((CLUSTER_RESOURCE_STATE)127)
#define ClusterResourceCannotComeOnlineOnAnyNode ((CLUSTER_RESOURCE_STATE)126)

#define ARM_WPR_WATCHDOG_USING_CURRENT_START_AFTER UINT64_MAX

/* Ready-made rows for a table of RESUTIL_PROPERTY_ITEM. */
#define QUORATE_PROPERTY_ITEM(name, format, maximum, flags) {(LPWSTR)name, NULL, CLUSPROP_FORMAT_##format, {0}, 0, maximum, flags, 0}
#define QUORATE_DATA_ITEM(name) QUORATE_PROPERTY_ITEM(name, ULARGE_INTEGER, 0, RESUTIL_PROPITEM_IN_MEMORY | RESUTIL_PROPITEM_READ_ONLY)
#define CLUSRES_GET_OPERATION_CONTEXT_FLAGS QUORATE_PROPERTY_ITEM(CLUSRES_NAME_GET_OPERATION_CONTEXT_FLAGS, DWORD, UINT32_MAX, RESUTIL_PROPITEM_REQUIRED)
#define RESOURCE_SPECIFIC_STATUS_PROP_ITEM QUORATE_PROPERTY_ITEM(CLUSREG_NAME_RES_STATUS, SZ, 0, RESUTIL_PROPITEM_IN_MEMORY)
#define RESOURCE_SPECIFIC_DATA1_PROP_ITEM QUORATE_DATA_ITEM(CLUSREG_NAME_RES_DATA1)
#define RESOURCE_SPECIFIC_DATA2_PROP_ITEM QUORATE_DATA_ITEM(CLUSREG_NAME_RES_DATA2)

/* The names that a resource library exports. */
#define STARTUP_ROUTINE "Startup"
#define STARTUP_EX_ROUTINE "StartupEx"

#define CLRES_V1_FUNCTION_SIZE sizeof(CLRES_V1_FUNCTIONS)
#define CLRES_V2_FUNCTION_SIZE sizeof(CLRES_V2_FUNCTIONS)
#define CLRES_V3_FUNCTION_SIZE sizeof(CLRES_V3_FUNCTIONS)
#define CLRES_V4_FUNCTION_SIZE sizeof(CLRES_V4_FUNCTIONS)

#define ResUtilInitializeResourceStatus(status) ZeroMemory((status), sizeof(RESOURCE_STATUS))
#define ResUtilInitializeResourceStatusEx(status) ZeroMemory((status), sizeof(RESOURCE_STATUS_EX))

/* Defines a table of the first version. The entry points have names that begin with `prefix`. */
#define CLRES_V1_FUNCTION_TABLE(name, version, prefix, arbitrate, release, control, type_control)                          \
    CLRES_FUNCTION_TABLE name = {                                                                                          \
        CLRES_V1_FUNCTION_SIZE,                                                                                            \
        version,                                                                                                           \
        {{prefix##Open, prefix##Close, prefix##Online, prefix##Offline, prefix##Terminate, prefix##LooksAlive,             \
          prefix##IsAlive, arbitrate, release, control, type_control}},                                                    \
    }

/* Fill a table of a later version. */
#define QUORATE_TABLE_SET(table, number, version, prefix, arbitrate, release, looks_alive, is_alive, cancel)               \
    (table).TableSize = CLRES_V##number##_FUNCTION_SIZE;                                                                   \
    (table).Version = (version);                                                                                           \
    (table).V##number##Functions.Open = prefix##OpenV2;                                                                    \
    (table).V##number##Functions.Close = prefix##Close;                                                                    \
    (table).V##number##Functions.Online = prefix##OnlineV2;                                                                \
    (table).V##number##Functions.Offline = prefix##OfflineV2;                                                              \
    (table).V##number##Functions.Terminate = prefix##Terminate;                                                            \
    (table).V##number##Functions.LooksAlive = (looks_alive);                                                               \
    (table).V##number##Functions.IsAlive = (is_alive);                                                                     \
    (table).V##number##Functions.Arbitrate = (arbitrate);                                                                  \
    (table).V##number##Functions.Release = (release);                                                                      \
    (table).V##number##Functions.Cancel = (cancel)
#define CLRES_V2_FUNCTION_TABLE_SET(table, version, prefix, arbitrate, release, control, type_control, looks_alive, is_alive, cancel) \
    QUORATE_TABLE_SET(table, 2, version, prefix, arbitrate, release, looks_alive, is_alive, cancel);                       \
    (table).V2Functions.ResourceControl = (control);                                                                       \
    (table).V2Functions.ResourceTypeControl = (type_control);
#define QUORATE_TABLE_SET_BEGIN(table, number, control, type_control)                                                      \
    (table).V##number##Functions.BeginResourceControl = (control);                                                         \
    (table).V##number##Functions.BeginResourceTypeControl = (type_control)
#define CLRES_V3_FUNCTION_TABLE_SET(table, version, prefix, arbitrate, release, control, type_control, looks_alive, is_alive, cancel) \
    QUORATE_TABLE_SET(table, 3, version, prefix, arbitrate, release, looks_alive, is_alive, cancel);                       \
    QUORATE_TABLE_SET_BEGIN(table, 3, control, type_control)
#define CLRES_V4_FUNCTION_TABLE_SET(table, version, prefix, arbitrate, release, control, type_control, looks_alive, is_alive, cancel, \
                                    control_as_user, type_control_as_user)                                                 \
    QUORATE_TABLE_SET(table, 4, version, prefix, arbitrate, release, looks_alive, is_alive, cancel);                       \
    QUORATE_TABLE_SET_BEGIN(table, 4, control, type_control);                                                              \
    (table).V4Functions.BeginResourceControlAsUser = (control_as_user);                                                    \
    (table).V4Functions.BeginResourceTypeControlAsUser = (type_control_as_user)

/* A multi-string is read as raw bytes. */
static inline DWORD ResUtilGetMultiSzValue(HKEY key, LPCWSTR name, LPWSTR *value, LPDWORD size)
{
    return ResUtilGetBinaryValue(key, name, (LPBYTE *)value, size);
}

/* Reads a string, which the caller frees with LocalFree, and optionally expands its environment variables. */
static inline LPWSTR ResUtilGetExpandSzValue(HKEY key, LPCWSTR name, BOOL expand)
{
    LPWSTR stored = ResUtilGetSzValue(key, name);
    if (!stored || !expand)
        return stored;
    LPWSTR expanded = ResUtilExpandEnvironmentStrings(stored);
    LocalFree(stored);
    return expanded;
}
typedef __typeof__(ResUtilGetExpandSzValue) *PRESUTIL_GET_EXPAND_SZ_VALUE;

#ifdef __cplusplus
/* These functions are looked up by their C names. */
extern "C" DWORD Startup(LPCWSTR type, DWORD least, DWORD most, PSET_RESOURCE_STATUS_ROUTINE status, PLOG_EVENT_ROUTINE log, PCLRES_FUNCTION_TABLE *table);
extern "C" DWORD StartupEx(LPCWSTR type, DWORD least, DWORD most, PCLRES_CALLBACK_FUNCTION_TABLE callbacks, PCLRES_FUNCTION_TABLE *table);
#endif

#endif
