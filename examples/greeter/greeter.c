/* greeter.c - the same resource type as src/lib.rs, in C, as resource DLLs are written for WSFC: entry points of the first version, a worker that
 * brings the resource online, and private properties that are described by a table.
 *
 *   gcc -shared -fPIC -o libgreeter.so greeter.c $(pkg-config --cflags --libs clusapi-windows) -pthread
 */
#include <windows.h>
#include <clusapi.h>
#include <resapi.h>
#include <arpa/inet.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

typedef struct GREETER_PROPS {
    DWORD dwPort;
    PWSTR pszGreeting;
} GREETER_PROPS;

typedef struct GREETER_RESOURCE {
    RESOURCE_HANDLE hResourceHandle;
    HKEY hkeyParameters;
    GREETER_PROPS Props;
    CLUS_WORKER Worker; /* brings it online */
    CLUS_WORKER Server; /* answers */
    int nListener;
    LONG volatile lAlive; /* set while the server answers */
} GREETER_RESOURCE;

static PLOG_EVENT_ROUTINE g_pfnLogEvent;
static PSET_RESOURCE_STATUS_ROUTINE g_pfnSetResourceStatus;

static RESUTIL_PROPERTY_ITEM GreeterPrivateProperties[] = {
    { L"Port", NULL, CLUSPROP_FORMAT_DWORD, { 0 }, 1, 65535, RESUTIL_PROPITEM_REQUIRED, FIELD_OFFSET(GREETER_PROPS, dwPort) },
    { L"Greeting", NULL, CLUSPROP_FORMAT_SZ, { (DWORD_PTR)L"Hello" }, 0, 0, 0, FIELD_OFFSET(GREETER_PROPS, pszGreeting) },
    { 0 }
};

static DWORD WINAPI GreeterServe(PCLUS_WORKER pWorker, LPVOID pParameter)
{
    GREETER_RESOURCE *pResource = (GREETER_RESOURCE *)pParameter;
    const char *pszNode = getenv("QUORATE_NODE");
    char szGreeting[256] = "", szLine[512];

    WideCharToMultiByte(CP_UTF8, 0, pResource->Props.pszGreeting, -1, szGreeting, sizeof(szGreeting), NULL, NULL);
    int nLength = snprintf(szLine, sizeof(szLine), "%s from %s\n", szGreeting, pszNode ? pszNode : "");
    while (!ClusWorkerCheckTerminate(pWorker)) {
        struct pollfd Waited = { pResource->nListener, POLLIN, 0 };
        int nVisitor = poll(&Waited, 1, 100) > 0 ? accept(pResource->nListener, NULL, NULL) : -1;
        if (nVisitor >= 0) {
            send(nVisitor, szLine, (size_t)nLength, MSG_NOSIGNAL);
            close(nVisitor);
        }
        InterlockedExchange(&pResource->lAlive, TRUE);
    }
    return ERROR_SUCCESS;
}

static BOOL GreeterListen(GREETER_RESOURCE *pResource)
{
    struct sockaddr_in Address = { .sin_family = AF_INET, .sin_port = htons((uint16_t)pResource->Props.dwPort) };
    int nYes = 1;

    Address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    pResource->nListener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    setsockopt(pResource->nListener, SOL_SOCKET, SO_REUSEADDR, &nYes, sizeof(nYes));
    if (bind(pResource->nListener, (struct sockaddr *)&Address, sizeof(Address)) == 0 && listen(pResource->nListener, 16) == 0)
        return TRUE;
    close(pResource->nListener);
    pResource->nListener = -1;
    return FALSE;
}

/* Waits while another program holds the port, and reports progress to the cluster. */
static DWORD WINAPI GreeterOnlineThread(PCLUS_WORKER pWorker, LPVOID pParameter)
{
    GREETER_RESOURCE *pResource = (GREETER_RESOURCE *)pParameter;
    RESOURCE_STATUS Status;
    LPWSTR pszProperty = NULL;
    DWORD dwError;

    ResUtilInitializeResourceStatus(&Status);
    Status.ResourceState = ClusterResourceOnlinePending;
    dwError = ResUtilGetPropertiesToParameterBlock(pResource->hkeyParameters, GreeterPrivateProperties, (LPBYTE)&pResource->Props, TRUE, &pszProperty);
    if (dwError != ERROR_SUCCESS) {
        g_pfnLogEvent(pResource->hResourceHandle, LOG_ERROR, L"The property '%1' cannot be used: %2!u!.\n", pszProperty ? pszProperty : L"", dwError);
        LocalFree(pszProperty);
    }
    while (dwError == ERROR_SUCCESS && !GreeterListen(pResource)) {
        Status.CheckPoint++;
        if (g_pfnSetResourceStatus(pResource->hResourceHandle, &Status) || ClusWorkerCheckTerminate(pWorker))
            dwError = ERROR_OPERATION_ABORTED;
        else
            Sleep(100);
    }
    if (dwError == ERROR_SUCCESS)
        dwError = ClusWorkerCreate(&pResource->Server, GreeterServe, pResource);
    Status.ResourceState = dwError == ERROR_SUCCESS ? ClusterResourceOnline : ClusterResourceFailed;
    g_pfnSetResourceStatus(pResource->hResourceHandle, &Status);
    return dwError;
}

static RESID WINAPI GreeterOpen(LPCWSTR pszName, HKEY hkeyResource, RESOURCE_HANDLE hResourceHandle)
{
    GREETER_RESOURCE *pResource = (GREETER_RESOURCE *)LocalAlloc(LPTR, sizeof(GREETER_RESOURCE));
    DWORD dwError = pResource ? (DWORD)ClusterRegOpenKey(hkeyResource, L"Parameters", KEY_ALL_ACCESS, &pResource->hkeyParameters) : ERROR_NOT_ENOUGH_MEMORY;

    if (dwError != ERROR_SUCCESS) {
        g_pfnLogEvent(hResourceHandle, LOG_ERROR, L"'%1' cannot be opened: %2!u!.\n", pszName, dwError);
        LocalFree(pResource);
        SetLastError(dwError);
        return NULL;
    }
    pResource->hResourceHandle = hResourceHandle;
    pResource->nListener = -1;
    return pResource;
}

static DWORD WINAPI GreeterOnline(RESID ResourceId, PHANDLE phEvent)
{
    GREETER_RESOURCE *pResource = (GREETER_RESOURCE *)ResourceId;
    DWORD dwError = ClusWorkerCreate(&pResource->Worker, GreeterOnlineThread, pResource);

    UNREFERENCED_PARAMETER(phEvent);
    return dwError == ERROR_SUCCESS ? ERROR_IO_PENDING : dwError;
}

static void WINAPI GreeterTerminate(RESID ResourceId)
{
    GREETER_RESOURCE *pResource = (GREETER_RESOURCE *)ResourceId;

    ClusWorkerTerminate(&pResource->Worker);
    ClusWorkerTerminate(&pResource->Server);
    if (pResource->nListener >= 0)
        close(pResource->nListener);
    pResource->nListener = -1;
}

static DWORD WINAPI GreeterOffline(RESID ResourceId)
{
    GreeterTerminate(ResourceId);
    return ERROR_SUCCESS;
}

static void WINAPI GreeterClose(RESID ResourceId)
{
    GREETER_RESOURCE *pResource = (GREETER_RESOURCE *)ResourceId;

    GreeterTerminate(ResourceId);
    ResUtilFreeParameterBlock((LPBYTE)&pResource->Props, NULL, GreeterPrivateProperties);
    ClusterRegCloseKey(pResource->hkeyParameters);
    LocalFree(pResource);
}

/* Reads and clears a flag, which the server sets again. */
static BOOL WINAPI GreeterLooksAlive(RESID ResourceId)
{
    return InterlockedExchange(&((GREETER_RESOURCE *)ResourceId)->lAlive, FALSE);
}

static BOOL WINAPI GreeterIsAlive(RESID ResourceId)
{
    GREETER_RESOURCE *pResource = (GREETER_RESOURCE *)ResourceId;
    struct sockaddr_in Address = { .sin_family = AF_INET, .sin_port = htons((uint16_t)pResource->Props.dwPort) };
    struct timeval Patience = { 2, 0 };
    char c;

    Address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    int nSocket = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    setsockopt(nSocket, SOL_SOCKET, SO_RCVTIMEO, &Patience, sizeof(Patience));
    BOOL bAlive = connect(nSocket, (struct sockaddr *)&Address, sizeof(Address)) == 0 && recv(nSocket, &c, 1, 0) == 1;
    close(nSocket);
    return bAlive;
}

/* Handles the private properties in the table; leaves all other controls to the cluster's default handling. */
static DWORD WINAPI GreeterResourceControl(RESID ResourceId, DWORD dwCode, PVOID pIn, DWORD cbIn, PVOID pOut, DWORD cbOut, LPDWORD pcbReturned)
{
    GREETER_RESOURCE *pResource = (GREETER_RESOURCE *)ResourceId;
    GREETER_PROPS Props = { 0 };
    DWORD cbRequired = 0, dwError;

    switch (dwCode) {
    case CLUSCTL_RESOURCE_ENUM_PRIVATE_PROPERTIES:
        dwError = ResUtilEnumProperties(GreeterPrivateProperties, (LPWSTR)pOut, cbOut, pcbReturned, &cbRequired);
        break;
    case CLUSCTL_RESOURCE_GET_PRIVATE_PROPERTIES:
        dwError = ResUtilGetAllProperties(pResource->hkeyParameters, GreeterPrivateProperties, pOut, cbOut, pcbReturned, &cbRequired);
        break;
    case CLUSCTL_RESOURCE_VALIDATE_PRIVATE_PROPERTIES:
    case CLUSCTL_RESOURCE_SET_PRIVATE_PROPERTIES:
        dwError = ResUtilVerifyPropertyTable(GreeterPrivateProperties, NULL, TRUE, pIn, cbIn, (LPBYTE)&Props);
        if (dwError == ERROR_SUCCESS && dwCode == CLUSCTL_RESOURCE_SET_PRIVATE_PROPERTIES) {
            dwError = ResUtilSetPropertyTable(pResource->hkeyParameters, GreeterPrivateProperties, NULL, TRUE, pIn, cbIn, NULL);
            /* The resource reads the properties when it comes online. */
            if (dwError == ERROR_SUCCESS)
                dwError = ERROR_RESOURCE_PROPERTIES_STORED;
        }
        ResUtilFreeParameterBlock((LPBYTE)&Props, NULL, GreeterPrivateProperties);
        return dwError;
    default:
        return ERROR_INVALID_FUNCTION;
    }
    if (dwError == ERROR_MORE_DATA)
        *pcbReturned = cbRequired;
    return dwError;
}

static CLRES_V1_FUNCTION_TABLE(GreeterFunctionTable, CLRES_VERSION_V1_00, Greeter, NULL, NULL, GreeterResourceControl, NULL);

DWORD WINAPI Startup(LPCWSTR pszType, DWORD dwLeast, DWORD dwMost, PSET_RESOURCE_STATUS_ROUTINE pfnSetResourceStatus, PLOG_EVENT_ROUTINE pfnLogEvent,
    PCLRES_FUNCTION_TABLE *ppTable)
{
    if (dwLeast > CLRES_VERSION_V1_00 || dwMost < CLRES_VERSION_V1_00)
        return ERROR_REVISION_MISMATCH;
    if (lstrcmpiW(pszType, L"Greeter") != 0)
        return ERROR_CLUSTER_RESNAME_NOT_FOUND;
    g_pfnSetResourceStatus = pfnSetResourceStatus;
    g_pfnLogEvent = pfnLogEvent;
    *ppTable = &GreeterFunctionTable;
    return ERROR_SUCCESS;
}
