//! Lists every WSFC function by area, with the module that defines it.
//!
//! Each entry checks at compile time that the definition has WSFC's signature. `docs/functions.md` is generated from
//! this table.

include!(concat!(env!("OUT_DIR"), "/functions.rs"));

pub struct Area {
    pub name: &'static str,
    pub functions: &'static [&'static str],
}

macro_rules! functions {
    ($($area:literal {
        $(in $($module:ident)::+: $($function:ident)*;)*
    })*) => {
        $($(const _: () = {
            use crate::$($module)::+ as module;
            $(const _: crate::sys::$function = module::$function;)*
        };)*)*

        /// All areas, in the order of `docs/functions.md`.
        pub const AREAS: &[Area] = &[$(Area { name: $area, functions: &[$($(stringify!($function),)*)*] }),*];
    };
}

functions! {
    "Cluster" {
        in cluster::backup:
            BackupClusterDatabase
            RestoreClusterDatabase;
        in cluster::connection:
            CloseCluster
            GetClusterInformation
            GetClusterQuorumResource
            OpenCluster
            OpenClusterEx
            ResUtilGetClusterId
            SetClusterName
            SetClusterNameEx;
        in control:
            ClusterControl
            ClusterControlEx;
        in resutils::core_objects:
            ResUtilGetCoreClusterResources
            ResUtilGetCoreClusterResourcesEx
            ResUtilGetCoreGroup;
        in objects::enumeration:
            ClusterCloseEnum
            ClusterEnum
            ClusterGetEnumCount
            ClusterOpenEnum;
        in objects::enumeration_ex:
            ClusterCloseEnumEx
            ClusterEnumEx
            ClusterGetEnumCountEx
            ClusterOpenEnumEx;
        in cluster::lifecycle:
            CreateCluster
            DestroyCluster;
        in cluster::quorum:
            SetClusterQuorumResource
            SetClusterQuorumResourceEx;
        in resutils::role:
            ResUtilGetClusterRoleState;
    }
    "Nodes" {
        in resutils::enum_callbacks:
            ResUtilNodeEnum;
        in control:
            ClusterNodeControl
            ClusterNodeControlEx;
        in objects::enumeration:
            ClusterNodeCloseEnum
            ClusterNodeEnum
            ClusterNodeGetEnumCount
            ClusterNodeOpenEnum;
        in objects::enumeration_ex:
            ClusterNodeCloseEnumEx
            ClusterNodeEnumEx
            ClusterNodeGetEnumCountEx
            ClusterNodeOpenEnumEx;
        in cluster::lifecycle:
            AddClusterNode
            AddClusterNodeEx
            ClusterNodeReplacement
            GetNodeClusterState;
        in objects::node:
            CloseClusterNode
            EvictClusterNode
            EvictClusterNodeEx
            EvictClusterNodeEx2
            GetClusterFromNode
            GetClusterNodeId
            GetClusterNodeState
            OpenClusterNode
            OpenClusterNodeById
            OpenClusterNodeEx
            PauseClusterNode
            PauseClusterNodeEx
            PauseClusterNodeEx2
            ResumeClusterNode
            ResumeClusterNodeEx
            ResumeClusterNodeEx2;
    }
    "Groups" {
        in resutils::enum_callbacks:
            ResUtilEnumGroups
            ResUtilEnumGroupsEx;
        in control:
            ClusterGroupControl
            ClusterGroupControlEx;
        in objects::enumeration:
            ClusterGroupCloseEnum
            ClusterGroupEnum
            ClusterGroupGetEnumCount
            ClusterGroupOpenEnum;
        in objects::enumeration_ex:
            ClusterGroupCloseEnumEx
            ClusterGroupEnumEx
            ClusterGroupGetEnumCountEx
            ClusterGroupOpenEnumEx;
        in objects::group:
            CancelClusterGroupOperation
            CloseClusterGroup
            CreateClusterGroup
            CreateClusterGroupEx
            DeleteClusterGroup
            DeleteClusterGroupEx
            DestroyClusterGroup
            DestroyClusterGroupEx
            GetClusterFromGroup
            GetClusterGroupState
            MoveClusterGroup
            MoveClusterGroupEx
            MoveClusterGroupEx2
            OfflineClusterGroup
            OfflineClusterGroupEx
            OfflineClusterGroupEx2
            OnlineClusterGroup
            OnlineClusterGroupEx
            OnlineClusterGroupEx2
            OpenClusterGroup
            OpenClusterGroupEx
            ResUtilDupGroup
            ResUtilGetClusterGroupType
            ResUtilGroupsEqual
            SetClusterGroupName
            SetClusterGroupNameEx
            SetClusterGroupNodeList
            SetClusterGroupNodeListEx;
        in objects::group_dependencies:
            AddClusterGroupDependency
            AddClusterGroupDependencyEx
            AddClusterGroupToGroupSetDependency
            AddClusterGroupToGroupSetDependencyEx
            RemoveClusterGroupDependency
            RemoveClusterGroupDependencyEx
            RemoveClusterGroupToGroupSetDependency
            RemoveClusterGroupToGroupSetDependencyEx
            SetGroupDependencyExpression
            SetGroupDependencyExpressionEx;
    }
    "Group sets" {
        in objects::group_set:
            AddClusterGroupSetDependency
            AddClusterGroupSetDependencyEx
            AddCrossClusterGroupSetDependency
            CloseClusterGroupSet
            ClusterAddGroupToGroupSet
            ClusterAddGroupToGroupSetWithDomains
            ClusterAddGroupToGroupSetWithDomainsEx
            ClusterGroupSetCloseEnum
            ClusterGroupSetEnum
            ClusterGroupSetGetEnumCount
            ClusterGroupSetOpenEnum
            ClusterRemoveGroupFromGroupSet
            ClusterRemoveGroupFromGroupSetEx
            CreateClusterAvailabilitySet
            CreateClusterGroupSet
            DeleteClusterGroupSet
            DeleteClusterGroupSetEx
            OpenClusterGroupSet
            RemoveClusterGroupSetDependency
            RemoveClusterGroupSetDependencyEx
            RemoveCrossClusterGroupSetDependency
            SetClusterGroupSetDependencyExpression
            SetClusterGroupSetDependencyExpressionEx;
        in control:
            ClusterGroupSetControl
            ClusterGroupSetControlEx;
    }
    "Affinity rules" {
        in objects::affinity_rule:
            ClusterAddGroupToAffinityRule
            ClusterCreateAffinityRule
            ClusterRemoveAffinityRule
            ClusterRemoveGroupFromAffinityRule;
        in control:
            ClusterAffinityRuleControl;
    }
    "Resources" {
        in control:
            ClusterResourceControl
            ClusterResourceControlAsUser
            ClusterResourceControlAsUserEx
            ClusterResourceControlEx;
        in objects::resource_dependencies:
            AddClusterResourceDependency
            AddClusterResourceDependencyEx
            CanResourceBeDependent
            GetClusterResourceDependencyExpression
            GetClusterResourceNetworkName
            RemoveClusterResourceDependency
            RemoveClusterResourceDependencyEx
            SetClusterResourceDependencyExpression;
        in objects::enumeration:
            ClusterResourceCloseEnum
            ClusterResourceEnum
            ClusterResourceGetEnumCount
            ClusterResourceOpenEnum;
        in objects::enumeration_ex:
            ClusterResourceCloseEnumEx
            ClusterResourceEnumEx
            ClusterResourceGetEnumCountEx
            ClusterResourceOpenEnumEx;
        in objects::resource:
            AddClusterResourceNode
            AddClusterResourceNodeEx
            ChangeClusterResourceGroup
            ChangeClusterResourceGroupEx
            ChangeClusterResourceGroupEx2
            CloseClusterResource
            CreateClusterResource
            CreateClusterResourceEx
            DeleteClusterResource
            DeleteClusterResourceEx
            FailClusterResource
            FailClusterResourceEx
            GetClusterFromResource
            GetClusterResourceState
            OfflineClusterResource
            OfflineClusterResourceEx
            OfflineClusterResourceEx2
            OnlineClusterResource
            OnlineClusterResourceEx
            OnlineClusterResourceEx2
            OpenClusterResource
            OpenClusterResourceEx
            RemoveClusterResourceNode
            RemoveClusterResourceNodeEx
            ResUtilDupResource
            ResUtilGetResourceName
            ResUtilResourcesEqual
            RestartClusterResource
            RestartClusterResourceEx
            SetClusterResourceName
            SetClusterResourceNameEx;
    }
    "Resource types" {
        in control:
            ClusterResourceTypeControl
            ClusterResourceTypeControlAsUser
            ClusterResourceTypeControlAsUserEx
            ClusterResourceTypeControlEx;
        in objects::enumeration:
            ClusterResourceTypeCloseEnum
            ClusterResourceTypeEnum
            ClusterResourceTypeGetEnumCount
            ClusterResourceTypeOpenEnum;
        in objects::resource_type:
            CreateClusterResourceType
            CreateClusterResourceTypeEx
            DeleteClusterResourceType
            DeleteClusterResourceTypeEx
            ResUtilResourceTypesEqual;
    }
    "Networks" {
        in cluster::connection:
            SetClusterNetworkPriorityOrder;
        in control:
            ClusterNetworkControl
            ClusterNetworkControlEx;
        in objects::network:
            CloseClusterNetwork
            ClusterNetworkCloseEnum
            ClusterNetworkEnum
            ClusterNetworkGetEnumCount
            ClusterNetworkOpenEnum
            GetClusterFromNetwork
            GetClusterNetworkId
            GetClusterNetworkState
            OpenClusterNetwork
            OpenClusterNetworkEx
            SetClusterNetworkName
            SetClusterNetworkNameEx;
    }
    "Network interfaces" {
        in control:
            ClusterNetInterfaceControl
            ClusterNetInterfaceControlEx;
        in objects::net_interface:
            CloseClusterNetInterface
            ClusterNetInterfaceCloseEnum
            ClusterNetInterfaceEnum
            ClusterNetInterfaceOpenEnum
            GetClusterFromNetInterface
            GetClusterNetInterface
            GetClusterNetInterfaceState
            OpenClusterNetInterface
            OpenClusterNetInterfaceEx;
    }
    "Registry" {
        in registry::key:
            ClusterRegCloseKey
            ClusterRegCreateKey
            ClusterRegCreateKeyEx
            ClusterRegDeleteKey
            ClusterRegDeleteKeyEx
            ClusterRegEnumKey
            ClusterRegOpenKey
            ClusterRegQueryInfoKey
            GetClusterGroupKey
            GetClusterKey
            GetClusterNetInterfaceKey
            GetClusterNetworkKey
            GetClusterNodeKey
            GetClusterResourceKey
            GetClusterResourceTypeKey
            ResUtilsDeleteKeyTree;
        in registry::key_security:
            ClusterRegGetKeySecurity
            ClusterRegSetKeySecurity
            ClusterRegSetKeySecurityEx;
        in registry::value:
            ClusterRegDeleteValue
            ClusterRegDeleteValueEx
            ClusterRegEnumValue
            ClusterRegQueryValue
            ClusterRegSetValue
            ClusterRegSetValueEx
            ClusterRegSyncDatabase;
    }
    "Registry batches" {
        in registry::batch:
            ClusterRegBatchAddCommand
            ClusterRegCloseBatch
            ClusterRegCloseBatchEx
            ClusterRegCloseReadBatch
            ClusterRegCloseReadBatchEx
            ClusterRegCloseReadBatchReply
            ClusterRegCreateBatch
            ClusterRegCreateReadBatch
            ClusterRegReadBatchAddCommand
            ClusterRegReadBatchReplyNextCommand;
        in registry::batch_notify:
            ClusterRegBatchCloseNotification
            ClusterRegBatchReadCommand
            ClusterRegCloseBatchNotifyPort
            ClusterRegCreateBatchNotifyPort
            ClusterRegGetBatchNotification;
    }
    "Notification ports" {
        in notify:
            CloseClusterNotifyPort
            CreateClusterNotifyPort
            CreateClusterNotifyPortV2
            GetClusterNotify
            GetClusterNotifyV2
            GetNotifyEventHandle
            RegisterClusterNotify
            RegisterClusterNotifyV2
            RegisterClusterResourceTypeNotifyV2;
    }
    "Shared volumes" {
        in cluster::storage_node:
            AddClusterStorageNode
            RemoveClusterStorageNode;
        in cluster::shared_volume:
            AddResourceToClusterSharedVolumes
            ClusterClearBackupStateForSharedVolume
            ClusterGetVolumeNameForVolumeMountPoint
            ClusterGetVolumePathName
            ClusterIsPathOnSharedVolume
            ClusterPrepareSharedVolumeForBackup
            ClusterSharedVolumeSetSnapshotState
            IsFileOnClusterSharedVolume
            RemoveResourceFromClusterSharedVolumes;
    }
    "Cloud" {
        in cluster::cloud:
            DetermineCNOResTypeFromCluster
            DetermineCNOResTypeFromNodelist
            DetermineClusterCloudTypeFromCluster
            DetermineClusterCloudTypeFromNodelist
            GetNodeCloudTypeDW;
    }
    "Accounts" {
        in cluster::account:
            ClusterSetAccountAccess
            CreateClusterNameAccount
            RemoveClusterNameAccount;
        in cluster::connection:
            SetClusterServiceAccountPassword;
    }
    "Functional level" {
        in cluster::upgrade:
            ClusterUpgradeFunctionalLevel;
    }
    "Cryptography" {
        in resutils::crypto:
            CloseClusterCryptProvider
            ClusterDecrypt
            ClusterEncrypt
            FreeClusterCrypt
            OpenClusterCryptProvider
            OpenClusterCryptProviderEx;
    }
    "Health faults" {
        in cluster::health:
            ClusAddClusterHealthFault
            ClusGetClusterHealthFaults
            ClusRemoveClusterHealthFault
            FreeClusterHealthFault
            FreeClusterHealthFaultArray
            InitializeClusterHealthFault
            InitializeClusterHealthFaultArray;
    }
    "Others" {
        in resutils::environment:
            ResUtilFreeEnvironment;
        in resutils::path:
            ResUtilCreateDirectoryTree
            ResUtilIsPathValid;
        in cluster::quorum:
            ResUtilVerifyShutdownSafe;
        in reason:
            ClusapiSetReasonHandler;
        in resutils::paxos_tag:
            ResUtilLeftPaxosIsLessThanRight
            ResUtilPaxosComparer;
    }
    "Property lists" {
        in properties::cursor:
            ResUtilGetBinaryProperty
            ResUtilGetDwordProperty
            ResUtilGetFileTimeProperty
            ResUtilGetLongProperty
            ResUtilGetMultiSzProperty
            ResUtilGetSzProperty;
        in properties::find:
            ResUtilFindBinaryProperty
            ResUtilFindDwordProperty
            ResUtilFindExpandSzProperty
            ResUtilFindExpandedSzProperty
            ResUtilFindFileTimeProperty
            ResUtilFindLongProperty
            ResUtilFindMultiSzProperty
            ResUtilFindSzProperty
            ResUtilFindULargeIntegerProperty;
        in properties::parameter_block:
            ResUtilDupParameterBlock
            ResUtilFreeParameterBlock
            ResUtilGetPropertiesToParameterBlock
            ResUtilPropertyListFromParameterBlock
            ResUtilSetPropertyParameterBlock
            ResUtilSetPropertyParameterBlockEx;
        in properties::private_properties:
            ResUtilEnumPrivateProperties
            ResUtilGetPrivateProperties
            ResUtilSetPrivatePropertyList
            ResUtilVerifyPrivatePropertyList;
        in properties::property_table:
            ResUtilAddUnknownProperties
            ResUtilEnumProperties
            ResUtilGetAllProperties
            ResUtilGetProperties
            ResUtilGetProperty
            ResUtilGetPropertyFormats
            ResUtilGetPropertySize
            ResUtilSetPropertyTable
            ResUtilSetPropertyTableEx
            ResUtilSetUnknownProperties
            ResUtilVerifyPropertyTable;
    }
    "Values" {
        in properties::expand_sz:
            ResUtilExpandEnvironmentStrings;
        in resutils::registry_values:
            ResUtilDupString
            ResUtilGetBinaryValue
            ResUtilGetDwordValue
            ResUtilGetQwordValue
            ResUtilGetSzValue
            ResUtilSetBinaryValue
            ResUtilSetDwordValue
            ResUtilSetExpandSzValue
            ResUtilSetMultiSzValue
            ResUtilSetQwordValue
            ResUtilSetSzValue
            ResUtilSetValueEx;
    }
    "Searches" {
        in resutils::enum_callbacks:
            ResUtilEnumResources
            ResUtilEnumResourcesEx
            ResUtilEnumResourcesEx2
            ResUtilResourceDepEnum;
        in resutils::environment:
            ResUtilGetEnvironmentWithNetName;
        in resutils::dependency_search:
            ResUtilFindDependentDiskResourceDriveLetter
            ResUtilGetResourceDependency
            ResUtilGetResourceDependencyByClass
            ResUtilGetResourceDependencyByClassEx
            ResUtilGetResourceDependencyByName
            ResUtilGetResourceDependencyByNameEx
            ResUtilGetResourceDependencyEx
            ResUtilGetResourceDependentIPAddressProps
            ResUtilGetResourceNameDependency
            ResUtilGetResourceNameDependencyEx
            ResUtilIsResourceClassEqual;
    }
    "System services" {
        in resutils::system_service:
            ResUtilRemoveResourceServiceEnvironment
            ResUtilSetResourceServiceEnvironment
            ResUtilSetResourceServiceStartParameters
            ResUtilSetResourceServiceStartParametersEx
            ResUtilStartResourceService
            ResUtilStopResourceService
            ResUtilStopService
            ResUtilTerminateServiceProcessFromResDll
            ResUtilVerifyResourceService
            ResUtilVerifyService;
    }
    "Worker threads" {
        in resutils::worker:
            ClusWorkerCheckTerminate
            ClusWorkerCreate
            ClusWorkerTerminate
            ClusWorkerTerminateEx
            ClusWorkersTerminate;
    }
    "Application instances" {
        in cluster::app_instance:
            QueryAppInstanceVersion
            RegisterAppInstance
            RegisterAppInstanceVersion
            ResetAllAppInstanceVersions
            SetAppInstanceCsvFlags;
    }
}
