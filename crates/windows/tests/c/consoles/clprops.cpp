// clprops.cpp : shows the common properties of every group as JSON, or sets one of them.
//
//     clprops <cluster>
//     clprops <cluster> <group> <property> <text or number>
//
// Written as such consoles are written for Windows. It is compiled as it is.

#include <SDKDDKVer.h>
#include <stdio.h>
#include <tchar.h>
#include <crtdbg.h>
#include <Windows.h>
#include <StrSafe.h>
#include <ClusAPI.h>
#include <ResAPI.h>

#include <map>
#include <sstream>
#include <stdexcept>
#include <string>
#include <vector>

#pragma comment(lib, "ClusAPI.lib")
#pragma comment(lib, "ResUtils.lib")

typedef std::map<std::wstring, std::wstring> CProperties;

class CWin32Error : public std::runtime_error
{
public:
    CWin32Error(LPCSTR pszFunction, DWORD sc) : std::runtime_error(Describe(pszFunction, sc)), m_sc(sc) {}
    DWORD Code() const { return m_sc; }

private:
    static std::string Describe(LPCSTR pszFunction, DWORD sc)
    {
        LPSTR pszMessage = NULL;
        CHAR szText[512];

        FormatMessageA(FORMAT_MESSAGE_ALLOCATE_BUFFER | FORMAT_MESSAGE_FROM_SYSTEM | FORMAT_MESSAGE_IGNORE_INSERTS, NULL, sc,
                       MAKELANGID(LANG_NEUTRAL, SUBLANG_DEFAULT), (LPSTR)&pszMessage, 0, NULL);
        StringCchPrintfA(szText, ARRAYSIZE(szText), "%s: error %lu, %s", pszFunction, sc, pszMessage != NULL ? pszMessage : "unknown\r\n");
        LocalFree(pszMessage);
        return szText;
    }

    DWORD m_sc;
};

// Builds a property list, entry by entry, and reads one.
class CPropertyList
{
public:
    CPropertyList() : m_buffer(sizeof(DWORD)) {}

    explicit CPropertyList(std::vector<BYTE> buffer) : m_buffer(buffer) {}

    void AddProperty(_In_ LPCWSTR pszName, _In_ DWORD dwSyntax, _In_reads_bytes_(cbData) LPCVOID pvData, _In_ DWORD cbData)
    {
        CLUSPROP_BUFFER_HELPER props;
        const DWORD cbName = (DWORD)(wcslen(pszName) + 1) * sizeof(WCHAR);
        const size_t cbOffset = m_buffer.size();

        m_buffer.resize(cbOffset + sizeof(CLUSPROP_PROPERTY_NAME) + ALIGN_CLUSPROP(cbName) + sizeof(CLUSPROP_VALUE) + ALIGN_CLUSPROP(cbData) +
                        sizeof(CLUSPROP_SYNTAX));
        props.pb = m_buffer.data();
        props.pList->nPropertyCount++;
        props.pb += cbOffset;
        props.pName->Syntax.dw = CLUSPROP_SYNTAX_NAME;
        props.pName->cbLength = cbName;
        StringCbCopyW(props.pName->sz, cbName, pszName);
        props.pb += sizeof(*props.pName) + ALIGN_CLUSPROP(cbName);
        props.pBinaryValue->Syntax.dw = dwSyntax;
        props.pBinaryValue->cbLength = cbData;
        CopyMemory(props.pBinaryValue->rgb, pvData, cbData);
        props.pb += sizeof(*props.pBinaryValue) + ALIGN_CLUSPROP(cbData);
        props.pSyntax->dw = CLUSPROP_SYNTAX_ENDMARK;
    }

    CProperties Read() const
    {
        CProperties all;
        CLUSPROP_BUFFER_HELPER props;

        props.pb = const_cast<PBYTE>(m_buffer.data());
        DWORD nCount = props.pList->nPropertyCount;
        props.pb += sizeof(props.pList->nPropertyCount);
        for (; nCount > 0; --nCount) {
            _ASSERTE(props.pSyntax->dw == CLUSPROP_SYNTAX_NAME);
            const std::wstring name(props.pName->sz);
            props.pb += sizeof(*props.pName) + ALIGN_CLUSPROP(props.pName->cbLength);
            all[name] = Value(props);
            while (props.pSyntax->dw != CLUSPROP_SYNTAX_ENDMARK)
                props.pb += sizeof(*props.pValue) + ALIGN_CLUSPROP(props.pValue->cbLength);
            props.pb += sizeof(*props.pSyntax);
        }
        return all;
    }

    LPVOID Data() { return m_buffer.data(); }
    DWORD Size() const { return (DWORD)m_buffer.size(); }

private:
    static std::wstring Value(const CLUSPROP_BUFFER_HELPER &props)
    {
        // A value of any format begins as this one does.
        const CLUSPROP_VALUE *pValue = props.pStringValue;
        std::wostringstream text;

        switch (pValue->Syntax.wFormat) {
        case CLUSPROP_FORMAT_DWORD:
            text << props.pDwordValue->dw;
            break;
        case CLUSPROP_FORMAT_LONG:
            text << props.pLongValue->l;
            break;
        case CLUSPROP_FORMAT_ULARGE_INTEGER:
            text << props.pULargeIntegerValue->li.QuadPart;
            break;
        case CLUSPROP_FORMAT_SZ:
        case CLUSPROP_FORMAT_EXPAND_SZ:
            text << L'"' << props.pStringValue->sz << L'"';
            break;
        case CLUSPROP_FORMAT_MULTI_SZ:
            text << L'[';
            for (LPCWSTR psz = props.pMultiSzValue->sz; *psz != L'\0'; psz += wcslen(psz) + 1)
                text << (psz == props.pMultiSzValue->sz ? L"\"" : L", \"") << psz << L'"';
            text << L']';
            break;
        default:
            text << L"null";
        }
        return text.str();
    }

    std::vector<BYTE> m_buffer;
};

// The library is looked for when the program runs, as those do that also have to start where there is none.
class CClusterLibrary
{
public:
    CClusterLibrary() : m_hModule(LoadLibrary(_T("clusapi.dll")))
    {
        if (m_hModule == NULL)
            throw CWin32Error("LoadLibrary", GetLastError());
        m_pfnOpenCluster = (PCLUSAPI_OPEN_CLUSTER)GetProcAddress(m_hModule, "OpenCluster");
        m_pfnGroupControl = (PCLUSAPI_CLUSTER_GROUP_CONTROL)GetProcAddress(m_hModule, "ClusterGroupControl");
        if (m_pfnOpenCluster == NULL || m_pfnGroupControl == NULL)
            throw CWin32Error("GetProcAddress", GetLastError());
    }
    ~CClusterLibrary() { FreeLibrary(m_hModule); }

    HCLUSTER Open(LPCTSTR pszName) const
    {
        HCLUSTER hCluster = m_pfnOpenCluster(pszName);
        if (hCluster == NULL)
            throw CWin32Error("OpenCluster", GetLastError());
        return hCluster;
    }

    CPropertyList Properties(HGROUP hGroup) const
    {
        std::vector<BYTE> buffer(64);
        DWORD cbReturned = 0, sc;

        do {
            buffer.resize(max(cbReturned, (DWORD)buffer.size()));
            sc = m_pfnGroupControl(hGroup, NULL, CLUSCTL_GROUP_GET_COMMON_PROPERTIES, NULL, 0, buffer.data(), (DWORD)buffer.size(), &cbReturned);
        } while (sc == ERROR_MORE_DATA);
        if (sc != ERROR_SUCCESS)
            throw CWin32Error("ClusterGroupControl", sc);
        return CPropertyList(buffer);
    }

    void Set(HGROUP hGroup, CPropertyList &list) const
    {
        DWORD sc = m_pfnGroupControl(hGroup, NULL, CLUSCTL_GROUP_SET_COMMON_PROPERTIES, list.Data(), list.Size(), NULL, 0, NULL);
        if (sc != ERROR_SUCCESS)
            throw CWin32Error("ClusterGroupControl", sc);
    }

private:
    HMODULE m_hModule;
    PCLUSAPI_OPEN_CLUSTER m_pfnOpenCluster;
    PCLUSAPI_CLUSTER_GROUP_CONTROL m_pfnGroupControl;
};

struct ENUM_CONTEXT {
    const CClusterLibrary *pLibrary;
    DWORD nGroups;
};

static DWORD WINAPI ShowGroup(HCLUSTER hCluster, HGROUP hSelf, HGROUP hGroup, PVOID pvParameter)
{
    ENUM_CONTEXT *pContext = reinterpret_cast<ENUM_CONTEXT *>(pvParameter);
    CProperties properties;
    BOOL fFirst = TRUE;

    UNREFERENCED_PARAMETER(hCluster);
    UNREFERENCED_PARAMETER(hSelf);
    // No exception may leave a callback, and another program may have deleted the group meanwhile.
    try {
        properties = pContext->pLibrary->Properties(hGroup).Read();
    } catch (const CWin32Error &error) {
        return error.Code() == ERROR_GROUP_NOT_AVAILABLE ? ERROR_SUCCESS : error.Code();
    }
    _tprintf(_T("%s  {"), pContext->nGroups++ > 0 ? _T(",\n") : _T(""));
    for (CProperties::const_iterator it = properties.begin(); it != properties.end(); ++it, fFirst = FALSE)
        _tprintf(_T("%s\"%s\": %s"), fFirst ? _T("") : _T(", "), it->first.c_str(), it->second.c_str());
    _tprintf(_T("}"));
    return ERROR_SUCCESS;
}

static VOID SetProperty(const CClusterLibrary &library, HCLUSTER hCluster, _TCHAR *argv[])
{
    CPropertyList list;
    _TCHAR *pszEnd = NULL;
    const DWORD dwValue = _tcstoul(argv[2], &pszEnd, 10);
    HGROUP hGroup = OpenClusterGroup(hCluster, argv[0]);

    if (hGroup == NULL)
        throw CWin32Error("OpenClusterGroup", GetLastError());
    if (*pszEnd == _T('\0'))
        list.AddProperty(argv[1], CLUSPROP_SYNTAX_LIST_VALUE_DWORD, &dwValue, sizeof(dwValue));
    else
        list.AddProperty(argv[1], CLUSPROP_SYNTAX_LIST_VALUE_SZ, argv[2], (DWORD)(_tcslen(argv[2]) + 1) * sizeof(_TCHAR));
    library.Set(hGroup, list);
    CloseClusterGroup(hGroup);
}

int _tmain(int argc, _TCHAR* argv[])
{
    if (argc != 2 && argc != 5) {
        _ftprintf(stderr, _T("Usage: %s <cluster> [<group> <property> <value>]\n"), argv[0]);
        return ERROR_BAD_ARGUMENTS;
    }
    try {
        CClusterLibrary library;
        HCLUSTER hCluster = library.Open(argv[1]);
        if (argc == 5) {
            SetProperty(library, hCluster, argv + 2);
        } else {
            ENUM_CONTEXT context;
            ZeroMemory(&context, sizeof(context));
            context.pLibrary = &library;
            _tprintf(_T("[\n"));
            DWORD sc = ResUtilEnumGroups(hCluster, NULL, ShowGroup, &context);
            _tprintf(_T("\n]\n"));
            if (sc != ERROR_SUCCESS)
                throw CWin32Error("ResUtilEnumGroups", sc);
        }
        CloseCluster(hCluster);
    } catch (const CWin32Error &error) {
        fprintf(stderr, "%s", error.what());
        return (int)error.Code();
    }
    return ERROR_SUCCESS;
}
