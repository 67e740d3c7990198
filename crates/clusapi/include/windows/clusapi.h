/* The cluster API, with the property lists that its controls take and return. */
#ifndef QUORATE_WINDOWS_CLUSAPI_H
#define QUORATE_WINDOWS_CLUSAPI_H

#pragma GCC system_header
#include "windows.h"
#include "quorate/additions.h"
#include "quorate/aliases.h"
#include "quorate/pointers.h"

/* Programs test the SDK's include guards. */
#define _CLUSTER_API_
#define _CLUSTER_API_TYPES_

/* A cluster version has the major version in its upper half. */
#define CLUSTER_MAKE_VERSION(major, minor) ((major) << 16 | (minor))
#define CLUSTER_GET_MAJOR_VERSION(version) ((version) >> 16)
#define CLUSTER_GET_MINOR_VERSION(version) (0xFFFF & (version))
#define CLUSTER_GET_UPGRADE_VERSION CLUSTER_GET_MINOR_VERSION

#define GetCurrentClusterNodeId(id, length) GetClusterNodeId(NULL, id, length)

/* The fields of control codes, and macros with which a resource library defines its own codes. */
#define CLCTL_INTERNAL_MASK (1 << CLCTL_INTERNAL_SHIFT)
#define CLCTL_USER_MASK (1 << CLCTL_USER_SHIFT)
#define CLCTL_MODIFY_MASK (1 << CLCTL_MODIFY_SHIFT)
#define CLCTL_GLOBAL_MASK (1 << CLCTL_GLOBAL_SHIFT)
#define CLCTL_USER_BASE CLCTL_USER_MASK
#define CLCTL_EXTERNAL_CODE(number, access, modify) \
    ((access) << CLUSCTL_ACCESS_SHIFT | (CLCTL_CLUSTER_BASE + (number)) << CLUSCTL_FUNCTION_SHIFT | (modify) << CLCTL_MODIFY_SHIFT)
#define CLCTL_INTERNAL_CODE(number, access, modify) (CLCTL_INTERNAL_MASK | CLCTL_EXTERNAL_CODE(number, access, modify))
#define QUORATE_CODE_OF(object, code) ((object) << CLUSCTL_OBJECT_SHIFT | (code))
#define CLUSCTL_RESOURCE_CODE(code) QUORATE_CODE_OF(CLUS_OBJECT_RESOURCE, code)
#define CLUSCTL_RESOURCE_TYPE_CODE(code) QUORATE_CODE_OF(CLUS_OBJECT_RESOURCE_TYPE, code)
#define CLUSCTL_GROUP_CODE(code) QUORATE_CODE_OF(CLUS_OBJECT_GROUP, code)
#define CLUSCTL_GROUPSET_CODE(code) QUORATE_CODE_OF(CLUS_OBJECT_GROUPSET, code)
#define CLUSCTL_AFFINITYRULE_CODE(code) QUORATE_CODE_OF(CLUS_OBJECT_AFFINITYRULE, code)
#define CLUSCTL_NODE_CODE(code) QUORATE_CODE_OF(CLUS_OBJECT_NODE, code)
#define CLUSCTL_NETWORK_CODE(code) QUORATE_CODE_OF(CLUS_OBJECT_NETWORK, code)
#define CLUSCTL_NETINTERFACE_CODE(code) QUORATE_CODE_OF(CLUS_OBJECT_NETINTERFACE, code)
#define CLUSCTL_CLUSTER_CODE(code) QUORATE_CODE_OF(CLUS_OBJECT_CLUSTER, code)
#define CLUSCTL_USER_CODE(number, object) QUORATE_CODE_OF(object, (CLCTL_USER_BASE + (number)) << CLUSCTL_FUNCTION_SHIFT)
#define CLUSCTL_GET_CONTROL_FUNCTION(code) ((code) >> CLUSCTL_ACCESS_SHIFT & CLUSCTL_CONTROL_CODE_MASK)
#define CLUSCTL_GET_ACCESS_MODE(code) ((code) >> CLUSCTL_ACCESS_SHIFT & CLUSCTL_ACCESS_MODE_MASK)
#define CLUSCTL_GET_CONTROL_OBJECT(code) ((code) >> CLUSCTL_OBJECT_SHIFT & CLUSCTL_OBJECT_MASK)
#define CLUSCTL_GET_USER(code) (((code) & CLCTL_USER_MASK) >> CLCTL_USER_SHIFT)

#define CLUSPROP_SYNTAX_VALUE(type, format) ((DWORD)(type) << 16 | (format))

/* Every element of a list begins at a multiple of four bytes. */
#define ALIGN_CLUSPROP(count) (((count) + 3) & ~3)

/* Declares a value with space for the given number of code units or bytes, as part of a list. */
#define QUORATE_CLUSPROP_DECLARE(name, member) \
    struct {                                   \
        CLUSPROP_SYNTAX Syntax;                \
        DWORD cbLength;                        \
        member;                                \
    } name
#define CLUSPROP_BINARY_DECLARE(name, cb) QUORATE_CLUSPROP_DECLARE(name, BYTE rgb[ALIGN_CLUSPROP(cb)])
#define CLUSPROP_SZ_DECLARE(name, cch) QUORATE_CLUSPROP_DECLARE(name, WCHAR sz[((cch) + 1) & ~1])
#define CLUSPROP_MULTI_SZ_DECLARE(name, cch) CLUSPROP_SZ_DECLARE(name, cch)
#define CLUSPROP_PROPERTY_NAME_DECLARE(name, cch) CLUSPROP_SZ_DECLARE(name, cch)

#endif
