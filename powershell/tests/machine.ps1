# Moves the running machine Mail from n1 to n2 and back: through the command, and then through the HTTP API.
param([string]$Url, [string]$Token, [string]$Certificate)
. "$PSScriptRoot/common.ps1"
Import-Module FailoverClusters

Test-Case 'a live migration' {
    Assert-Equal (Move-ClusterVirtualMachineRole Mail n2 | ForEach-Object { $_.OwnerNode, $_.State }) 'n2 Online'
    $env:NO_PROXY = '127.0.0.1'
    Wait-Until { Connect-Cluster $Url -Token ([Net.NetworkCredential]::new('', $Token).SecurePassword) -Certificate $Certificate -ErrorAction SilentlyContinue }
    Assert-Equal (Get-ClusterGroup Mail | Move-ClusterVirtualMachineRole -Node n1 -MigrationType Live).OwnerNode n1
}

exit $Failures
