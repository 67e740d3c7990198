# Moves the running machine Mail from n1 to n2 and back: through the command, and then through the HTTP API.
param([string]$Url, [string]$Token, [string]$Certificate)
. "$PSScriptRoot/common.ps1"
Import-Module FailoverClusters

Test-Case 'a live migration' {
    Assert-Equal (Move-ClusterVirtualMachineRole Mail n2 | ForEach-Object { $_.OwnerNode, $_.State }) 'n2 Online'
    Connect-WhenReady $Url $Token $Certificate
    Assert-Equal (Get-ClusterGroup Mail | Move-ClusterVirtualMachineRole -Node n1 -MigrationType Live).OwnerNode n1
}

exit $Failures
