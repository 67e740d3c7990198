# The cmdlets of WSFC for Quorate. They translate, and the product decides (docs/powershell.md).

Set-StrictMode -Version 1.0
$ErrorActionPreference = 'Stop'

# The types come first, because the other files name them.
foreach ($file in 'Private/Types', 'Private/Transport', 'Private/Objects', 'Private/Members', 'Private/Pipeline', 'Private/Completion',
    'Public/Cluster', 'Public/Nodes', 'Public/Groups', 'Public/Roles', 'Public/Resources', 'Public/Parameters', 'Public/Networks',
    'Public/Storage', 'Public/Access', 'Public/Reports') {
    . "$PSScriptRoot/$file.ps1"
}

if (-not $env:COMPUTERNAME) { $env:COMPUTERNAME = Get-OwnName }
