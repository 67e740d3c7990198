# Uses the cmdlets for storage on n1 and n2, which have the shared volume Volume1. The scenario `shared-volume` of system-tests/vm-lab runs it.
param([string]$Url, [string]$Token, [string]$Certificate)
. "$PSScriptRoot/common.ps1"
Import-Module FailoverClusters
if ($Url) { $null = Connect-Cluster $Url -Token ([Net.NetworkCredential]::new('', $Token).SecurePassword) -Certificate $Certificate }

Test-Case 'a volume' {
    $volume = Get-ClusterSharedVolume Volume1
    Assert-Equal ($volume.State, $volume.SharedVolumeInfo.FriendlyVolumeName) 'Online /ClusterStorage/Volume1'
    Assert-Equal ((Get-ClusterResource).Name -contains $volume.Name) False
    Assert-Equal (Get-ClusterAvailableDisk -All | Where-Object Name -EQ $volume.Name).Partitions.FileSystem ext4
    Assert-Equal ($volume | Get-ClusterParameter DiskId).Value (Get-ClusterAvailableDisk -All | Where-Object Name -EQ $volume.Name).Id
    $other = Get-ClusterNode | Where-Object Name -NE $volume.OwnerNode.Name
    Assert-Equal ($volume | Move-ClusterSharedVolume -Node $other).OwnerNode $other
    Wait-Until { "$(($volume | Get-ClusterSharedVolumeState).StateInfo)" -eq 'FileSystemRedirected FileSystemRedirected' }
    Assert-Equal (Get-ClusterSharedVolumeState -Node n2).Node n2
    Assert-Equal ($volume | Suspend-ClusterResource).SharedVolumeInfo.MaintenanceMode True
    Assert-Equal (Resume-ClusterResource -VolumeName /ClusterStorage/Volume1).SharedVolumeInfo.MaintenanceMode False
}

exit $Failures
