/* The functions and control codes that need a real disk. system-tests/volumes runs this in the emulated machine.
 * Arguments: a disk that is online in Available Storage, and the folder that it gets as a shared volume. */
#include "words.h"
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define EXPECT(code, call) expect(code, call, #call)

static void expect(uint32_t wanted, uint32_t got, const char *call)
{
    if (got != wanted) {
        fprintf(stderr, "%s: %u instead of %u\n", call, got, wanted);
        exit(1);
    }
}

static uint8_t output[1 << 16];
static uint32_t output_size;

/* The size of a string in bytes. */
static uint32_t size_of(const WCHAR *text)
{
    return *text ? 2 + size_of(text + 1) : 2;
}

static uint32_t count_volumes(void)
{
    return ClusterGetEnumCount(ClusterOpenEnum(OpenCluster(NULL), CLUSTER_ENUM_SHARED_VOLUME_RESOURCE));
}

static uint32_t control(HRESOURCE disk, uint32_t code, const void *input, uint32_t size)
{
    return ClusterResourceControl(disk, 0, code, input, size, output, sizeof output, &output_size);
}

static uint32_t type_control(uint32_t code, const void *input, uint32_t size)
{
    return ClusterResourceTypeControl(OpenCluster(NULL), u"Physical Disk", 0, code, input, size, output, sizeof output, &output_size);
}

/* Returns the data of the value with this syntax and index in the output's value lists, or NULL. */
static void *find(uint32_t syntax, int index)
{
    static uint64_t aligned[512];
    for (uint32_t at = 0; at + 8 <= output_size;) {
        CLUSPROP_VALUE *value = (CLUSPROP_VALUE *)(output + at);
        if (value->Syntax.dw == syntax && !index--)
            return memcpy(aligned, value + 1, value->cbLength);
        at += value->Syntax.dw ? 8 + ((value->cbLength + 3) & ~3u) : 4;
    }
    return NULL;
}

static void check_disk(HRESOURCE disk, const WCHAR *folder, const WCHAR *file)
{
    uint8_t id[20];
    EXPECT(0, control(disk, CLUSCTL_RESOURCE_STORAGE_GET_DISK_INFO_EX, NULL, 0));
    CLUS_PARTITION_INFO_EX *partition = find(CLUSPROP_SYNTAX_PARTITION_INFO_EX, 0);
    EXPECT(1, partition != NULL);
    EXPECT(0, memcmp(partition->szFileSystem, u"xfs", 8));
    EXPECT(1, partition->FreeSizeInBytes > 0 && partition->FreeSizeInBytes < partition->TotalSizeInBytes);
    EXPECT(0, control(disk, CLUSCTL_RESOURCE_STORAGE_GET_MOUNTPOINTS, &partition->PartitionNumber, 4));
    EXPECT(0, memcmp(output, folder, size_of(folder)));
    EXPECT(0, control(disk, CLUSCTL_RESOURCE_STORAGE_GET_DISK_NUMBER_INFO, NULL, 0));
    EXPECT(512, ((CLUS_DISK_NUMBER_INFO *)output)->BytesPerSector);
    EXPECT(0, control(disk, CLUSCTL_RESOURCE_STORAGE_GET_DIRTY, NULL, 0) || output_size);
    EXPECT(0, control(disk, CLUSCTL_RESOURCE_STORAGE_IS_PATH_VALID, file, size_of(file)));
    EXPECT(1, control(disk, CLUSCTL_RESOURCE_STORAGE_IS_PATH_VALID, u"/", 4) != 0);
    EXPECT(0, control(disk, CLUSCTL_RESOURCE_STORAGE_GET_DISKID, NULL, 0));
    memcpy(id, output, sizeof id);
    EXPECT(0, type_control(CLUSCTL_RESOURCE_TYPE_STORAGE_IS_CLUSTERABLE, id, sizeof id));
    EXPECT(0, type_control(CLUSCTL_RESOURCE_TYPE_STORAGE_GET_DISKID, file, size_of(file)));
    EXPECT(0, memcmp(id, output, sizeof id));
    EXPECT(0, type_control(CLUSCTL_RESOURCE_TYPE_STORAGE_GET_RESOURCEID, file, size_of(file)));
    EXPECT(1, ResUtilResourcesEqual(disk, OpenClusterResource(OpenCluster(NULL), (WCHAR *)output)));
}

static void check_volume(HRESOURCE disk, const WCHAR *folder)
{
    CLUSTER_SHARED_VOLUME_STATE_INFO_EX *node;
    int direct = 0, redirected = 0;
    EXPECT(0, control(disk, CLUSCTL_RESOURCE_STORAGE_GET_SHARED_VOLUME_INFO, NULL, 0));
    CLUS_CSV_VOLUME_INFO *info = find(CLUSPROP_SYNTAX_LIST_VALUE_BINARY, 0);
    EXPECT(1, info && info->FaultState == VolumeStateNoFaults && !memcmp(info->szVolumeFriendlyName, folder, size_of(folder)));
    EXPECT(0, control(disk, CLUSCTL_RESOURCE_STORAGE_GET_SHARED_VOLUME_PARTITION_NAMES, NULL, 0));
    EXPECT(0, memcmp(output, folder, size_of(folder)));
    EXPECT(0, control(disk, CLUSCTL_RESOURCE_STORAGE_GET_SHARED_VOLUME_STATES, NULL, 0));
    for (int i = 0; (node = find(CLUSPROP_SYNTAX_LIST_VALUE_BINARY, i)); i++) {
        direct += node->VolumeState == SharedVolumeStateActive;
        redirected += node->VolumeState == SharedVolumeStateActiveRedirected;
    }
    EXPECT(3, direct + redirected);
}

static void rename_volume(HRESOURCE disk)
{
    CLUSTER_SHARED_VOLUME_RENAME_INPUT input = {.Base.InputType = ClusterSharedVolumeRenameInputTypeVolumeOffset, .Base2 = {u"Renamed"}};
    EXPECT(0, control(disk, CLUSCTL_RESOURCE_STORAGE_RENAME_SHARED_VOLUME, &input, sizeof input));
    EXPECT(0, access("/ClusterStorage/Renamed/backed-up", F_OK));
}

static int count_available_disks(void)
{
    int count = 0;
    EXPECT(0, type_control(CLUSCTL_RESOURCE_TYPE_STORAGE_GET_AVAILABLE_DISKS, NULL, 0));
    while (find(CLUSPROP_SYNTAX_DISK_NUMBER, count))
        count++;
    return count;
}

/* A disk is available again once its resource is deleted. */
static void delete_disk(HRESOURCE disk)
{
    int before = count_available_disks();
    OfflineClusterResource(disk);
    while (GetClusterResourceState(disk, NULL, NULL, NULL, NULL) == ClusterResourceOfflinePending)
        usleep(100000);
    EXPECT(0, DeleteClusterResource(disk));
    EXPECT(before + 1, count_available_disks());
}

int main(int count, char **arguments)
{
    WCHAR disk_name[256], folder[256], file_name[256], path[256], name[256];
    uint32_t path_length = 256, name_length = 256;
    char file[256];
    struct GUID snapshot = {0};
    HRESOURCE disk;
    int open_file;

    if (count != 3)
        return 2;
    snprintf(file, sizeof file, "%s/backed-up", arguments[2]);
    wide(arguments[1], disk_name);
    wide(arguments[2], folder);
    wide(file, file_name);
    disk = OpenClusterResource(OpenCluster(NULL), disk_name);
    EXPECT(1, disk != 0);
    EXPECT(1, !ClusterIsPathOnSharedVolume(file_name));

    const uint32_t volumes = count_volumes();
    EXPECT(0, AddResourceToClusterSharedVolumes(disk));
    EXPECT(volumes + 1, count_volumes());
    EXPECT(1, ClusterIsPathOnSharedVolume(file_name) != 0);
    open_file = open(file, O_CREAT | O_WRONLY, 0600);
    EXPECT(1, open_file >= 0);
    check_disk(disk, folder, file_name);
    check_volume(disk, folder);

    EXPECT(0, ClusterPrepareSharedVolumeForBackup(file_name, path, &path_length, name, &name_length));
    EXPECT(0, memcmp(path, folder, 2 * (strlen(arguments[2]) + 1)));
    EXPECT(0, ClusterSharedVolumeSetSnapshotState(snapshot, name, ClusterSharedVolumePrepareForHWSnapshot));
    EXPECT(0, ClusterSharedVolumeSetSnapshotState(snapshot, name, ClusterSharedVolumeHWSnapshotCompleted));
    EXPECT(0, ClusterClearBackupStateForSharedVolume(path));
    EXPECT(1, write(open_file, "x", 1) == 1 && fsync(open_file) == 0);

    EXPECT(ERROR_CLUSTER_SHARED_VOLUMES_IN_USE, RemoveResourceFromClusterSharedVolumes(disk));
    close(open_file);
    rename_volume(disk);
    EXPECT(0, RemoveResourceFromClusterSharedVolumes(disk));
    EXPECT(1, !ClusterIsPathOnSharedVolume(file_name));
    delete_disk(disk);
    return 0;
}
