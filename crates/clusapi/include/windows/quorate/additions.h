/* What the SDK's clusapi.h declares beyond the metadata, mostly for Windows Server 2025. Included by clusapi.h. */
#ifndef QUORATE_ADDITIONS_H
#define QUORATE_ADDITIONS_H

#define CLUSAPI_VERSION_CU 0xC03
#define CLUSAPI_VERSION_ZN 0xC04
#define CLUSAPI_VERSION_GA 0xC05
#define FE_22H2_UPGRADE_VERSION 5
#define CU_UPGRADE_VERSION 3
#define ZN_UPGRADE_VERSION 4
#define GA_UPGRADE_VERSION 5
#define GE_UPGRADE_VERSION 6

#define CLCTL_GET_NODE_NETWORK_CONNECTIVITY 797
#define CLUSAPI_ALL_ACCESS 3
#define CLUSAPI_NODE_RESUME_FAILBACK_VMS_FORCEFULLY 8
#define CLUSTER_ENUM_CAPACITY_NODE 0x10000000
#define CLUS_LEGACY_QUORUM 0x400000

/* These are no enum members, so that a program's switch over all members stays complete. */
#define ClusGroupTypeUserManager ((CLUSGROUP_TYPE)124)
#define ClusGroupTypeKeyValueStoreManager ((CLUSGROUP_TYPE)125)
#define ClusGroupTypeHcsVirtualMachine ((CLUSGROUP_TYPE)126)
#define ClusGroupTypeMetaVirtualMachine ((CLUSGROUP_TYPE)127)
#define ClusterSetupPhaseApplyNetworkATCIntents ((CLUSTER_SETUP_PHASE)303)
#define ClusterSetupPhaseRepairCNOAccount ((CLUSTER_SETUP_PHASE)500)
#define ClusterSetupPhaseRepairDNSPermissions ((CLUSTER_SETUP_PHASE)501)
#define ClusterRoleKeyValueStore ((CLUSTER_ROLE)32)

/* The EncryptionFlags of a partition. Two of the names have a small l in the SDK. */
#define BitLockerEnabled 0x01
#define BitLockerDecrypted 0x04
#define BitlockerEncrypted 0x08
#define BitLockerDecrypting 0x10
#define BitlockerEncrypting 0x20
#define BitLockerPaused 0x40
#define BitLockerStopped 0x80
#define BitLockerFlagsAll 0xFD

#define CLUSREG_NAME_ACCELERATED_NETWORKING_ENABLED L"AcceleratedNetworkingEnabled"
#define CLUSREG_NAME_ACCELERATED_NETWORKING_NODE_RESERVE L"AcceleratedNetworkingNodeReserve"
#define CLUSREG_NAME_AFFINITYRULE_SOFTANTIAFFINITY L"SoftAntiAffinity"
#define CLUSREG_NAME_CLOUDWITNESS_MANAGED_IDENTITY L"IsManagedIdentity"
#define CLUSREG_NAME_KEYVALUESTORE_MANAGERNAME L"ManagerName"
#define CLUSREG_NAME_KEYVALUESTORE_MANAGERPATH L"ManagerPath"
#define CLUSREG_NAME_KEYVALUESTORE_NAME L"KeyValueStores"
#define CLUSREG_NAME_MAX_PARALLEL_MIGRATIONS L"MaximumParallelMigrations"
#define CLUSREG_NAME_NODE_DRAIN_ERROR_CODE L"DrainErrorCode"
#define CLUSREG_NAME_NODE_FAILBACK_ERROR_CODE L"FailbackErrorCode"
#define CLUSREG_NAME_NODE_FAILBACK_STATUS L"NodeFailbackStatus"
#define CLUSREG_NAME_NODE_HYPERTHREADING_ENABLED L"HyperthreadingEnabled"
#define CLUS_RESTYPE_NAME_KEY_VALUE_STORE L"Key Value Store"

typedef struct _HKEYVALUEBATCH *HKEYVALUEBATCH;
typedef struct _HKEYVALUEBATCHNOTIFICATION *HKEYVALUEBATCHNOTIFICATION;
typedef struct _HKEYVALUEREADBATCH *HKEYVALUEREADBATCH;
typedef struct _HKEYVALUEREADBATCHREPLY *HKEYVALUEREADBATCHREPLY;
typedef struct _HKEYVALUESTORE *HKEYVALUESTORE;

typedef enum CLUS_ADAPTER_EXCLUSION_TYPE {
    CLUS_ADAPTER_EXCLUSION_TYPE_IPPREFIX,
    CLUS_ADAPTER_EXCLUSION_TYPE_DESCRIPTION,
    CLUS_ADAPTER_EXCLUSION_TYPE_FRIENDLYNAME,
} CLUS_ADAPTER_EXCLUSION_TYPE;

typedef enum CLUSTER_NODE_FAILBACK_STATUS {
    NodeFailbackStatusNotInitiated,
    NodeFailbackStatusInProgress,
    NodeFailbackStatusCompleted,
    NodeFailbackStatusFailed,
    ClusterNodeFailbackStatusCount,
} CLUSTER_NODE_FAILBACK_STATUS;

typedef struct NodeSriovInfo {
    DWORD VFTotal, VFUsed, QPTotal, QPUsed;
} NodeSriovInfo;

typedef struct _REPAIR_CLUSTER_NAME_ACCOUNT_CONFIG {
    DWORD dwVersion, dwFlags;
    PCWSTR pszUserName, pszPassword, pszDomain;
} REPAIR_CLUSTER_NAME_ACCOUNT_CONFIG, *PREPAIR_CLUSTER_NAME_ACCOUNT_CONFIG;

#ifdef __cplusplus
extern "C"
#endif
HCLUSTER GetClusterFromGroupSet(HGROUPSET set) QUORATE_NAMED(GetClusterFromGroupSet);

/* No cluster has a name object in a directory, so this is the ordinary way to create one. */
static inline HCLUSTER CreateClusterCNOless(PCREATE_CLUSTER_CONFIG config, PCLUSTER_SETUP_PROGRESS_CALLBACK progress, PVOID argument)
{
    return CreateCluster(config, progress, argument);
}

/* Needs Active Directory. */
static inline DWORD RepairClusterNameAccount(HCLUSTER cluster, PREPAIR_CLUSTER_NAME_ACCOUNT_CONFIG config, PCLUSTER_SETUP_PROGRESS_CALLBACK progress, PVOID argument)
{
    (void)cluster, (void)config, (void)progress, (void)argument;
    return ERROR_NOT_SUPPORTED;
}

/* Returns a multi-string with one name, because a node has one interface on a network. The size is in bytes. */
static inline DWORD GetClusterNetInterfaceEx(HCLUSTER cluster, LPCWSTR node, LPCWSTR network, LPWSTR names, LPDWORD size)
{
    if (!size)
        return ERROR_INVALID_PARAMETER;
    DWORD capacity = *size / sizeof *names, length = capacity ? capacity - 1 : 0;
    DWORD status = GetClusterNetInterface(cluster, node, network, names, &length);
    if (status != ERROR_SUCCESS && status != ERROR_MORE_DATA)
        return status;
    *size = (length + 2) * sizeof *names;
    if (!names)
        return status;
    if (capacity < length + 2)
        return ERROR_MORE_DATA;
    names[length + 1] = 0;
    return status;
}

typedef __typeof__(CreateClusterCNOless) *PCLUSAPI_CREATE_CLUSTER_CNOLESS;
typedef __typeof__(GetClusterFromGroupSet) *PCLUSAPI_GET_CLUSTER_FROM_GROUP_GROUPSET;
typedef __typeof__(RepairClusterNameAccount) *PCLUSAPI_REPAIR_CLUSTER_NAME_ACCOUNT;

#endif
