/* A resource library that appends the notifications it gets to the file LOG. It vetoes drains while LOG.veto exists. */
#include <windows.h>
#include <resapi.h>
#include <unistd.h>

static DWORD record(const char *event, LPCWSTR detail)
{
    FILE *log = fopen(LOG, "a");
    fprintf(log, "%s(%ls)\n", event, detail);
    fclose(log);
    return ERROR_SUCCESS;
}

static RESID RecorderOpen(LPCWSTR name, HKEY key, RESOURCE_HANDLE handle) { return (RESID)1; }
static void RecorderClose(RESID id) {}
static DWORD RecorderOnline(RESID id, PHANDLE event) { return record("Online", L""); }
static DWORD RecorderOffline(RESID id) { return record("Offline", L""); }
static void RecorderTerminate(RESID id) {}
static BOOL RecorderLooksAlive(RESID id) { return TRUE; }
static BOOL RecorderIsAlive(RESID id) { return TRUE; }

#define RECORD(code, detail) case CLUSCTL_RESOURCE_##code: return record(#code, detail)

static DWORD control(RESID id, DWORD code, PVOID in, DWORD in_size, PVOID out, DWORD out_size, LPDWORD size)
{
    const CLUSCTL_RESOURCE_STATE_CHANGE_REASON_STRUCT *reason = in;
    *size = 0;
    switch (code) {
        RECORD(INITIALIZE, L"");
        RECORD(SET_NAME, in);
        RECORD(ADD_DEPENDENCY, in);
        RECORD(REMOVE_DEPENDENCY, in);
        RECORD(ADD_OWNER, in);
        RECORD(REMOVE_OWNER, in);
        RECORD(CLUSTER_NAME_CHANGED, in);
        RECORD(STATE_CHANGE_REASON, reason->eReason == eResourceStateChangeReasonMove ? L"move" : L"other");
        RECORD(DELETE, L"");
    case CLUSCTL_RESOURCE_GET_CHARACTERISTICS:
        *size = sizeof(DWORD);
        if (out_size < *size)
            return ERROR_MORE_DATA;
        *(DWORD *)out = CLUS_CHAR_REQUIRES_STATE_CHANGE_REASON | CLUS_CHAR_VETO_DRAIN;
        return ERROR_SUCCESS;
    case CLUSCTL_RESOURCE_CHECK_DRAIN_VETO:
        return access(LOG ".veto", F_OK) ? ERROR_SUCCESS : ERROR_BUSY;
    default:
        return ERROR_INVALID_FUNCTION;
    }
}

CLRES_V1_FUNCTION_TABLE(table, CLRES_VERSION_V1_00, Recorder, NULL, NULL, control, NULL);

DWORD Startup(LPCWSTR type, DWORD min, DWORD max, PSET_RESOURCE_STATUS_ROUTINE status, PLOG_EVENT_ROUTINE log, PCLRES_FUNCTION_TABLE *out)
{
    *out = &table;
    return ERROR_SUCCESS;
}
