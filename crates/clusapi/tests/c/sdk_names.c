/* Uses names that the SDK has and the metadata lacks, one or more of each kind. */
#include <windows.h>
#include <clusapi.h>
#include <resapi.h>
#include <signal.h>
#include <sys/stat.h>

#define CHECK(condition) ((condition) ? (void)0 : (void)printf("line %d fails\n", __LINE__))

static RESUTIL_PROPERTY_ITEM items[] = {CLUSRES_GET_OPERATION_CONTEXT_FLAGS, RESOURCE_SPECIFIC_STATUS_PROP_ITEM, RESOURCE_SPECIFIC_DATA1_PROP_ITEM};

static void macros(__reserved void *unused)
{
    CHECK(!unused && CLUSAPI_ALL_ACCESS == (CLUSAPI_READ_ACCESS | CLUSAPI_CHANGE_ACCESS));
    CHECK(CLUSPROP_SYNTAX_VALUE(CLUSPROP_TYPE_NAME, CLUSPROP_FORMAT_SZ) == CLUSPROP_SYNTAX_NAME);
    CHECK(CLUSCTL_GROUPSET_CODE(CLCTL_GET_ID) == CLUSCTL_GROUPSET_GET_ID);
    CHECK(CLUSCTL_AFFINITYRULE_CODE(CLCTL_GET_ID) == CLUSCTL_AFFINITYRULE_GET_ID);
    CHECK(CLCTL_GET_NODE_NETWORK_CONNECTIVITY == CLCTL_EXTERNAL_CODE(199, CLUS_ACCESS_READ, CLUS_NO_MODIFY));
    CHECK(ClusterResourceCannotComeOnlineOnThisNode == ClusterResourcePending - 1);
    CHECK(items[0].Maximum == 0xFFFFFFFF && items[1].Flags == RESUTIL_PROPITEM_IN_MEMORY);
    CHECK(items[2].Format == CLUSPROP_FORMAT_ULARGE_INTEGER);
}

static void functions(void)
{
    PCLUSAPI_OPEN_NODE_BY_ID open_node = OpenClusterNodeById;
    struct _CREATE_CLUSTER_CONFIG config;
    DWORD size = 0;
    ZeroMemory(&config, sizeof config);
    CHECK(!open_node(NULL, 1) && GetLastError() == ERROR_INVALID_HANDLE);
    CHECK(!CreateClusterCNOless(&config, NULL, NULL) && GetLastError() == ERROR_INVALID_PARAMETER);
    /* .NET reads the last error from errno. */
    CHECK(!GetClusterFromGroupSet(NULL) && errno == ERROR_INVALID_HANDLE);
    CHECK(GetClusterNetInterfaceEx(NULL, L"node", L"network", NULL, &size) == ERROR_INVALID_HANDLE);
    CHECK(!ResUtilGetExpandSzValue(NULL, L"Path", TRUE));
    CHECK(!stricmp("a", "A") && strcmpi("a", "B") < 0 && !strnicmp("ab", "AC", 1));
}

static void only_in_cpp(void)
{
#ifdef __cplusplus
    std::wstring word, line;
    wchar_t letter = 0, last[8];
    int number = 0;
    CHECK(std::wcin >> word >> number >> letter && word == L"Größe" && number == 42 && letter == L'ü');
    CHECK(std::getline(std::wcin.ignore(), line) && line == L"rest of a line");
    CHECK(std::wcin.getline(last, 8) && !wcscmp(last, L"last") && !(std::wcin >> word));

    CLUS_CSV_VOLUME_INFO volume = {};
    volume.VolumeOffset = 4;
    volume.VolumeOffset += 1;
    CHECK(volume.VolumeOffset.QuadPart == 5 && volume.VolumeOffset == 5);
#endif
}

int main(void)
{
    WCHAR text[16];
    DWORD version = CLUSTER_MAKE_VERSION(12, 3);
    macros(NULL);
    functions();
    only_in_cpp();
    _swprintf(text, L"%s %d.%d", L"version", CLUSTER_GET_MAJOR_VERSION(version), CLUSTER_GET_MINOR_VERSION(version));
    _putws(text);
    return 0;
}
