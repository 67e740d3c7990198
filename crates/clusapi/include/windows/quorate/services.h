/* The service API, for this machine's systemd services, by unit name. Included by windows.h. */
#ifndef QUORATE_SERVICES_H
#define QUORATE_SERVICES_H

#define SERVICES_ACTIVE_DATABASEW L"ServicesActive"
#define SERVICES_ACTIVE_DATABASE SERVICES_ACTIVE_DATABASEW

#define SC_MANAGER_CONNECT 0x1
#define SC_MANAGER_ENUMERATE_SERVICE 0x4
#define SC_MANAGER_ALL_ACCESS 0xF003F
#define SERVICE_QUERY_CONFIG 0x1
#define SERVICE_CHANGE_CONFIG 0x2
#define SERVICE_QUERY_STATUS 0x4
#define SERVICE_ENUMERATE_DEPENDENTS 0x8
#define SERVICE_START 0x10
#define SERVICE_STOP 0x20
#define SERVICE_PAUSE_CONTINUE 0x40
#define SERVICE_INTERROGATE 0x80
#define SERVICE_USER_DEFINED_CONTROL 0x100
#define SERVICE_ALL_ACCESS 0xF01FF

#define SERVICE_WIN32_OWN_PROCESS 0x10
#define SERVICE_WIN32_SHARE_PROCESS 0x20
#define SERVICE_WIN32 0x30
#define SERVICE_NO_CHANGE 0xFFFFFFFFu
#define SERVICE_RUNS_IN_SYSTEM_PROCESS 0x1

#define SERVICE_STOPPED 1
#define SERVICE_START_PENDING 2
#define SERVICE_STOP_PENDING 3
#define SERVICE_RUNNING 4
#define SERVICE_CONTINUE_PENDING 5
#define SERVICE_PAUSE_PENDING 6
#define SERVICE_PAUSED 7

#define SERVICE_ACCEPT_STOP 0x1
#define SERVICE_ACCEPT_PAUSE_CONTINUE 0x2
#define SERVICE_ACCEPT_SHUTDOWN 0x4

#define SERVICE_CONTROL_STOP 1
#define SERVICE_CONTROL_PAUSE 2
#define SERVICE_CONTROL_CONTINUE 3
#define SERVICE_CONTROL_INTERROGATE 4

typedef struct _SERVICE_STATUS {
    DWORD dwServiceType, dwCurrentState, dwControlsAccepted, dwWin32ExitCode, dwServiceSpecificExitCode, dwCheckPoint, dwWaitHint;
} SERVICE_STATUS, *LPSERVICE_STATUS;

typedef struct _SERVICE_STATUS_PROCESS {
    DWORD dwServiceType, dwCurrentState, dwControlsAccepted, dwWin32ExitCode, dwServiceSpecificExitCode, dwCheckPoint, dwWaitHint;
    DWORD dwProcessId, dwServiceFlags;
} SERVICE_STATUS_PROCESS, *LPSERVICE_STATUS_PROCESS;

typedef enum _SC_STATUS_TYPE {
    SC_STATUS_PROCESS_INFO = 0,
} SC_STATUS_TYPE;

typedef SC_HANDLE *LPSC_HANDLE;

#ifdef __cplusplus
extern "C" {
#endif

SC_HANDLE OpenSCManagerW(LPCWSTR machine, LPCWSTR database, DWORD access) QUORATE_NAMED(OpenSCManagerW);
SC_HANDLE OpenServiceW(SC_HANDLE manager, LPCWSTR name, DWORD access) QUORATE_NAMED(OpenServiceW);
BOOL StartServiceW(SC_HANDLE service, DWORD count, LPCWSTR *arguments) QUORATE_NAMED(StartServiceW);
BOOL ControlService(SC_HANDLE service, DWORD control, LPSERVICE_STATUS status) QUORATE_NAMED(ControlService);
BOOL QueryServiceStatus(SC_HANDLE service, LPSERVICE_STATUS status) QUORATE_NAMED(QueryServiceStatus);
BOOL QueryServiceStatusEx(SC_HANDLE service, SC_STATUS_TYPE level, LPBYTE buffer, DWORD size, LPDWORD needed) QUORATE_NAMED(QueryServiceStatusEx);

#ifdef __cplusplus
}
#endif

#define OpenSCManager OpenSCManagerW
#define OpenService OpenServiceW
#define StartService StartServiceW

#endif
