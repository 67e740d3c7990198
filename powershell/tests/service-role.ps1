# Uses the cmdlets on n1 and n2, which have the unit shop.service and a disk. The scenario `role-with-a-service-and-a-disk` of system-tests/vm-lab runs it.
param([string]$Url, [string]$Token, [string]$Certificate)
. "$PSScriptRoot/common.ps1"
Import-Module FailoverClusters
if ($Url) { $null = Connect-Cluster $Url -Token ([Net.NetworkCredential]::new('', $Token).SecurePassword) -Certificate $Certificate }

Test-Case 'a service with an address and a disk' {
    $role = Add-ClusterGenericServiceRole Shop -ServiceName shop -StaticAddress 10.0.0.100 -Storage 'Cluster Disk 1' -MountPoint /srv/shop
    Assert-Equal ($role.State, $role.GroupType) 'Online GenericService'
    Assert-Equal (($role | Get-ClusterResource).ResourceType | Sort-Object) 'Generic Service IP Address Network Name Physical Disk'
    Assert-Equal (Move-ClusterGroup Shop n2 | ForEach-Object { $_.OwnerNode, $_.State }) 'n2 Online'
    Remove-ClusterGroup Shop -RemoveResources -Force
    Assert-Equal (Get-ClusterResource 'Cluster Disk 1').OwnerGroup 'Available Storage'
}

exit $Failures
