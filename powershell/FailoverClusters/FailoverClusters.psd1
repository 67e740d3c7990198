@{
    RootModule        = 'FailoverClusters.psm1'
    # That of WSFC's module, which scripts may require.
    ModuleVersion     = '2.0.0.0'
    GUID              = '6f0c2d53-8a41-4b7e-9d26-3c1e7b5a90f4'
    Author            = 'The Quorate developers'
    Description       = 'The cmdlets of Windows Server Failover Clustering, for Quorate'
    PowerShellVersion = '7.5'
    FormatsToProcess  = 'FailoverClusters.format.ps1xml'
    CmdletsToExport   = @()
    VariablesToExport = @()
    AliasesToExport   = @()
    FunctionsToExport = @(
        'Add-ClusterGenericApplicationRole', 'Add-ClusterGenericScriptRole', 'Add-ClusterGenericServiceRole', 'Add-ClusterGroup',
        'Add-ClusterNode', 'Add-ClusterResource', 'Add-ClusterResourceDependency', 'Connect-Cluster', 'Get-Cluster', 'Get-ClusterAccess',
        'Get-ClusterAvailableDisk', 'Get-ClusterGroup', 'Get-ClusterLog', 'Get-ClusterNetwork', 'Get-ClusterNetworkInterface',
        'Get-ClusterNode', 'Get-ClusterOwnerNode', 'Get-ClusterParameter', 'Get-ClusterQuorum', 'Get-ClusterResource',
        'Get-ClusterResourceDependency', 'Get-ClusterResourceType', 'Get-ClusterSharedVolume', 'Get-ClusterSharedVolumeState',
        'Grant-ClusterAccess', 'Move-ClusterGroup', 'Move-ClusterResource', 'Move-ClusterSharedVolume', 'Move-ClusterVirtualMachineRole',
        'New-Cluster', 'Remove-ClusterAccess', 'Remove-ClusterGroup', 'Remove-ClusterNode', 'Remove-ClusterResource',
        'Remove-ClusterResourceDependency', 'Resume-ClusterNode', 'Resume-ClusterResource', 'Set-ClusterOwnerNode', 'Set-ClusterParameter',
        'Set-ClusterQuorum', 'Set-ClusterResourceDependency', 'Start-ClusterGroup', 'Start-ClusterResource', 'Stop-ClusterGroup',
        'Stop-ClusterResource', 'Suspend-ClusterNode', 'Suspend-ClusterResource', 'Test-Cluster'
    )
}
