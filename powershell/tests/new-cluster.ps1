# Forms a cluster of three machines that wait to be configured. Each argument is ADDRESS=SOCKET.
. "$PSScriptRoot/common.ps1"
$machines = $args.ForEach({ , $_.Split('=') })
$env:COMPUTERNAME, $env:QUORATE_JOIN_CODES = 'n1', (Join-Path $PWD join-codes)
Import-Module FailoverClusters

function Add-JoinCode([int]$Number) {
    $address, $socket = $machines[$Number - 1]
    Add-Content $env:QUORATE_JOIN_CODES "n$Number $((quorate --cluster $socket -o json node join-code | ConvertFrom-Json).code) $address`r"
}

Test-Case 'nothing is created unless all codes are there' {
    Add-JoinCode 1
    Assert-Error 'join-code" on n2' { New-Cluster lab -Node n1, n2 }
    Assert-Error 'on one of the nodes' { New-Cluster lab -Node n2, n3 }
    Assert-Error 'Active Directory' { New-Cluster lab -AdministrativeAccessPoint ActiveDirectoryAndDns }
    Assert-Equal (New-Cluster lab -WhatIf) ''
}

Test-Case 'a new node has its vote at once' {
    Add-JoinCode 2
    Assert-Equal (New-Cluster lab -Node n1, n2 -NoStorage | Get-ClusterNode).State 'Up Up'
    Add-JoinCode 3
    Assert-Equal (Add-ClusterNode n3 -NoStorage).State Up
    Assert-Equal (Get-ClusterNode n3).DynamicWeight 1
}

exit $Failures
