/* The functions that need a real shared volume. system-tests/volumes runs this in the emulated machine.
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

    EXPECT(0, AddResourceToClusterSharedVolumes(disk));
    EXPECT(1, ClusterIsPathOnSharedVolume(file_name) != 0);
    open_file = open(file, O_CREAT | O_WRONLY, 0600);
    EXPECT(1, open_file >= 0);

    EXPECT(0, ClusterPrepareSharedVolumeForBackup(file_name, path, &path_length, name, &name_length));
    EXPECT(0, memcmp(path, folder, 2 * (strlen(arguments[2]) + 1)));
    EXPECT(0, ClusterSharedVolumeSetSnapshotState(snapshot, name, ClusterSharedVolumePrepareForHWSnapshot));
    EXPECT(0, ClusterSharedVolumeSetSnapshotState(snapshot, name, ClusterSharedVolumeHWSnapshotCompleted));
    EXPECT(0, ClusterClearBackupStateForSharedVolume(path));
    EXPECT(1, write(open_file, "x", 1) == 1 && fsync(open_file) == 0);

    EXPECT(ERROR_CLUSTER_SHARED_VOLUMES_IN_USE, RemoveResourceFromClusterSharedVolumes(disk));
    close(open_file);
    EXPECT(0, RemoveResourceFromClusterSharedVolumes(disk));
    EXPECT(1, !ClusterIsPathOnSharedVolume(file_name));
    return 0;
}
