/* A resource library that runs `sleep`. Unlike examples/greeter it needs no libclusapi, so any release can load it. */
#include <windows.h>
#include <clusapi.h>
#include <resapi.h>
#include <signal.h>
#include <spawn.h>
#include <stdlib.h>
#include <sys/wait.h>

static RESID WINAPI SleeperOpen(LPCWSTR name, HKEY key, RESOURCE_HANDLE handle)
{
    return calloc(1, sizeof(pid_t));
}

static DWORD WINAPI SleeperOnline(RESID resource, PHANDLE event)
{
    char *arguments[] = { "sleep", "10007", NULL }, *environment[] = { NULL };
    return posix_spawn(resource, "/bin/sleep", NULL, NULL, arguments, environment) ? ERROR_RESOURCE_FAILED : ERROR_SUCCESS;
}

static BOOL WINAPI SleeperIsAlive(RESID resource)
{
    pid_t *child = resource;
    return *child && waitpid(*child, NULL, WNOHANG) == 0;
}

static BOOL WINAPI SleeperLooksAlive(RESID resource)
{
    return SleeperIsAlive(resource);
}

static void WINAPI SleeperTerminate(RESID resource)
{
    pid_t *child = resource;
    if (SleeperIsAlive(resource)) {
        kill(*child, SIGKILL);
        waitpid(*child, NULL, 0);
    }
    *child = 0;
}

static DWORD WINAPI SleeperOffline(RESID resource)
{
    SleeperTerminate(resource);
    return ERROR_SUCCESS;
}

static void WINAPI SleeperClose(RESID resource)
{
    free(resource);
}

static CLRES_V1_FUNCTION_TABLE(functions, CLRES_VERSION_V1_00, Sleeper, NULL, NULL, NULL, NULL);

DWORD WINAPI Startup(LPCWSTR type, DWORD min_version, DWORD max_version, PSET_RESOURCE_STATUS_ROUTINE set_status, PLOG_EVENT_ROUTINE log_event,
    PCLRES_FUNCTION_TABLE *table)
{
    *table = &functions;
    return ERROR_SUCCESS;
}
