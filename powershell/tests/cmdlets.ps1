# Uses every cmdlet on an empty cluster of n1, n2 and n3: with a URL through the HTTP API, and otherwise through the command.
param([string]$Url, [string]$Token, [string]$Certificate)
. "$PSScriptRoot/common.ps1"
Import-Module FailoverClusters

Test-Case 'the import' {
    Assert-Equal $env:COMPUTERNAME n1
    Import-Module FailoverClusters -Force
    $scripts = Get-Content -Raw "$PSScriptRoot/*.ps1"
    foreach ($name in (Get-Module FailoverClusters).ExportedFunctions.Keys) {
        if (-not ($scripts -match "$name\b")) { throw "$name has no test" }
        if ((Get-Help $name).examples.example.code -notmatch $name) { throw "$name has no example" }
    }
}

if ($Url) {
    $env:NO_PROXY, $env:PATH = '127.0.0.1', '/usr/bin:/bin'
    $secret = [Net.NetworkCredential]::new('', $Token).SecurePassword
    Test-Case 'a connection needs trust and a token' {
        Assert-Error '^1722.*-Certificate' { Connect-Cluster $Url -Token $secret }
        Assert-Error '^(5|1326|1244) ' { Connect-Cluster $Url -Token ([Net.NetworkCredential]::new('', 'wrong').SecurePassword) -Certificate $Certificate }
        Assert-Error 'https' { Connect-Cluster $Url.Replace('https', 'http') -Token $secret }
    }
    $null = Connect-Cluster $Url -Token $secret -Certificate $Certificate
    Test-Case 'nodes are added on a node' { Assert-Error '^50 ' { Add-ClusterNode n4 } }
}

function Add-Sleeper([string]$Name) {
    $resource = Add-ClusterGroup $Name | Add-ClusterResource "$Name app" -Type 'Generic Application'
    $resource | Set-ClusterParameter -Multiple @{ CommandLine = 'sleep 1000'; CurrentDirectory = '/' }
    $resource
}

Test-Case 'names of the cluster' {
    Assert-Equal (Get-Cluster (Get-Cluster).Name).Id (Get-Cluster).Id
    Assert-Equal (Get-ClusterNode -Cluster n2).Count 3
    Assert-Error 'elsewhere|Connect-Cluster' { Get-ClusterNode -Cluster elsewhere }
}

Test-Case 'the cluster' {
    $cluster = Get-Cluster
    $cluster.QuarantineDuration = 0xFFFFFFFF
    Assert-Equal ($cluster.QuarantineDuration, $cluster.QuarantineDuration.GetType().Name) '4294967295 UInt32'
    Assert-Error 'cannot be 9' { $cluster.AutoBalancerMode = 9 }
    Assert-Error ReadOnly { $cluster.FixQuorum = 1 }
    Assert-Error 'no search of a domain' { Get-Cluster -Domain example.org }
    Assert-Equal (& { $cluster.PlumbAllCrossSubnetRoutes = 1 } 3>&1) 'PlumbAllCrossSubnetRoutes is stored, but has no effect'
    $cluster.Name = 'renamed'
    Assert-Equal (Get-Cluster) renamed
}

Test-Case 'objects' {
    $nodes = Get-ClusterNode | Sort-Object -Descending
    Assert-Equal $nodes 'n3 n2 n1'
    Assert-Equal (($nodes[0] -eq 'N3'), ('n3' -eq $nodes[0]), ($nodes[0] -ne $nodes[1]), ($nodes -contains 'n2')) 'True True True True'
    Assert-Equal ([int]$nodes[0].State, $nodes[0].GetType().FullName) '0 Microsoft.FailoverClusters.PowerShell.ClusterNode'
    Assert-Equal (Get-ClusterNode 'N[12]') 'n1 n2'
    Assert-Equal (Get-ClusterNode x*) ''
    Assert-Error '^5042' { Get-ClusterNode n1, n9 }
    Assert-Equal (Get-ClusterNode n1, n9 -ErrorAction SilentlyContinue) n1
    Assert-Equal (& { $ErrorActionPreference = 'SilentlyContinue'; Get-ClusterNode n9, n2 }) n2
    Assert-Equal (@() | Get-ClusterGroup) ''
    Assert-Error 'does not take' { Get-ClusterNetwork | Stop-ClusterGroup }
    Assert-Error 'needs a name' { Get-Cluster | Stop-ClusterGroup }
    foreach ($object in (Get-Cluster), $nodes[0], (Get-ClusterGroup)[0], @(Get-ClusterResource)[0], (Get-ClusterResourceType)[0], @(Get-ClusterNetwork)[0], (Get-ClusterNetworkInterface)[0]) {
        Assert-Equal (& { $null = $object | Format-List * | Out-String } 3>&1) ''
    }
    Assert-Equal (TabExpansion2 'Move-ClusterGroup -Name clu' 27).CompletionMatches.CompletionText "'Cluster Group'"
}

Test-Case 'names stay text' {
    foreach ($name in '-x', 'a*', '[b', 'c/d?e#f%20', "it's `$ü", '2027-01-01T00:00:00Z', '~') {
        Assert-Equal (Add-ClusterGroup -Name $name) $name
        (Get-ClusterGroup -Name $name | Where-Object Name -EQ $name).Description = "$name, `"$name`""
        Assert-Equal (Get-ClusterGroup -Name $name | Where-Object Name -EQ $name).Description "$name, `"$name`""
        Remove-ClusterGroup -Name $name -Force
    }
}

Test-Case 'a group' {
    $null = Add-Sleeper Shop
    $group = Get-ClusterGroup Shop
    Assert-Equal (Start-ClusterGroup Shop -WhatIf) ''
    Assert-Equal (& { $WhatIfPreference = $true; Start-ClusterGroup Shop }) ''
    Assert-Error '^5042' { Move-ClusterGroup Shop n9 -WhatIf }
    Assert-Equal (Get-ClusterGroup Shop).State Offline
    Assert-Equal ($group | Start-ClusterGroup | Get-ClusterResource).State Online
    $group.Update()
    Assert-Equal $group.State Online
    Assert-Equal (Move-ClusterGroup Shop n3).OwnerNode n3
    Assert-Equal (Get-ClusterNode n3 | Get-ClusterResource | Where-Object { -not $_.IsCoreResource }) 'Shop app'
    Assert-Error 'no virtual machine' { Move-ClusterVirtualMachineRole Shop }
    Set-ClusterOwnerNode -Group Shop -Owners n3, n1
    Assert-Equal ($group | Get-ClusterOwnerNode).OwnerNodes 'n3 n1'
    $group | Set-ClusterOwnerNode -Owners ''
    Assert-Equal (Get-ClusterOwnerNode -Group Shop).OwnerNodes.Count 0
    $group.AntiAffinityClassNames = 'shops'
    $group.AntiAffinityClassNames = ''
    Assert-Equal $group.AntiAffinityClassNames.Count 0
    $group.Name = 'Store'
    Assert-Equal ('Store' | Stop-ClusterGroup).State Offline
    Assert-Error 'NonInteractive' { Remove-ClusterGroup Store -RemoveResources }
    Assert-Error '^145.*-RemoveResources' { Remove-ClusterGroup Store -Force }
    $group | Remove-ClusterGroup -RemoveResources -Confirm:$false
    Assert-Error '^5013' { Get-ClusterGroup Store }
}

Test-Case 'waiting' {
    foreach ($name in 'Slow', 'Slower') { Add-Sleeper $name | Set-ClusterParameter HealthCheck "test -e $PWD/ready" }
    Assert-Equal (Start-ClusterGroup Slow -Wait 8).State Pending
    Assert-Equal (Start-ClusterResource 'Slower app' -Wait 0).State OnlinePending
    Set-Content ready ''
    Wait-Until { "$((Get-ClusterGroup Slow*).State)" -eq 'Online Online' }
    Get-ClusterGroup Slow* | Remove-ClusterGroup -RemoveResources -Force
}

Test-Case 'resources' {
    $first = Add-Sleeper Billing
    $second = Add-ClusterResource Second Billing 'Generic Application' -SeparateMonitor
    Assert-Equal ($second.SeparateMonitor, $second.ResourceType.DisplayName, $second.OwnerGroup.State) '1 Generic Application Offline'
    Assert-Equal (Add-ClusterResourceDependency Second $first) Second
    Assert-Equal (Get-ClusterResourceDependency Second -Guid).DependencyExpression.Trim('([])') $first.Id
    $null = $second | Remove-ClusterResourceDependency -Provider $first
    Set-ClusterResourceDependency Second '[Billing app]'
    Set-ClusterResourceDependency Second ''
    Assert-Equal ($second | Get-ClusterResourceDependency).DependencyExpression ''
    Assert-Equal (Move-ClusterResource Second (Add-ClusterGroup Other GenericApplication)).OwnerGroup.GroupType GenericApplication
    Remove-ClusterResource Second -Force
    Set-ClusterOwnerNode -Resource $first -Owners N1, n2
    $first | Set-ClusterOwnerNode -Owners n1, n3
    Assert-Equal (Get-ClusterOwnerNode -Resource $first).OwnerNodes 'n1 n3'
    Assert-Equal (Get-ClusterOwnerNode -ResourceType 'Generic Application').OwnerNodes 'n1 n2 n3'
    Assert-Equal (Start-ClusterResource $first).State Online
    Assert-Equal (Suspend-ClusterResource $first).MaintenanceMode True
    Assert-Equal ($first | Resume-ClusterResource).MaintenanceMode False
    $first | Set-ClusterParameter StartupTime 200 -WarningVariable warned -WarningAction SilentlyContinue
    Assert-Equal ($warned -match 'Billing app; restart the resource').Count 1
    Assert-Equal (Stop-ClusterResource $first).State Offline
    Remove-ClusterGroup Billing, Other -RemoveResources -Force
}

Test-Case 'parameters' {
    $resource = Add-Sleeper Settings
    Assert-Error '-Create' { $resource | Set-ClusterParameter ComandLine true }
    $resource | Set-ClusterParameter Environment 'A=1,2'
    Assert-Equal (($resource | Get-ClusterParameter Environment).Value -join '|') 'A=1,2'
    Assert-Error '' { $resource | Set-ClusterParameter -Multiple @{ CommandLine = 'true'; StartupTime = 'soon' } }
    Assert-Equal ($resource | Get-ClusterParameter command*).Value 'sleep 1000'
    $made = foreach ($pair in ('StartupTime', 7), ('CurrentDirectory', '/tmp')) { New-Object Microsoft.FailoverClusters.PowerShell.ClusterParameter $resource, $pair[0], $pair[1] }
    $made | Set-ClusterParameter
    Assert-Equal ($resource | Get-ClusterParameter StartupTime, CurrentDirectory).Value '7 /tmp'
    $resource | Get-ClusterParameter StartupTime | Set-ClusterParameter -Delete
    Assert-Equal ($resource | Get-ClusterParameter StartupTime).Value 100
    foreach ($value in 5, 'text', [byte[]](1, 255), ('a', 'b'), 5000000000) {
        $resource.OwnerGroup | Set-ClusterParameter Own $value -Create
        Assert-Equal ($resource.OwnerGroup | Get-ClusterParameter Own).Value "$value"
        $resource.OwnerGroup | Set-ClusterParameter Own -Delete
    }
    Assert-Error '^2 ' { $resource.OwnerGroup | Get-ClusterParameter Own }
    Get-ClusterResourceType 'Generic Application' | Set-ClusterParameter StartupTime 150
    Assert-Equal ($resource | Get-ClusterParameter StartupTime).Value 150
    Remove-ClusterGroup Settings -RemoveResources -Force
}

Test-Case 'roles' {
    Assert-Equal (Add-ClusterGenericApplicationRole Feed -CommandLine sleep -Parameters 1000).State Online
    Assert-Equal (Get-ClusterGroup Feed | Get-ClusterResource | Get-ClusterParameter CommandLine).Value 'sleep 1000'
    Assert-Error 'registry' { Add-ClusterGenericApplicationRole Other -CommandLine sleep -CheckpointKey Software }
    $script = Join-Path $PWD role.sh
    Set-Content $script '#!/bin/sh', 'exit 0'
    chmod +x $script
    Assert-Equal (Add-ClusterGenericScriptRole -ScriptFilePath $script | ForEach-Object { $_.Name, $_.GroupType }) 'role GenericScript'
    Assert-Error 'VBScript' { Add-ClusterGenericScriptRole Other -ScriptFilePath role.vbs }
    Assert-Error 'no-such-unit|systemd' { Add-ClusterGenericServiceRole Unit -ServiceName no-such-unit }
    $null = Add-ClusterGroup Machine | Add-ClusterResource Guest -Type 'Virtual Machine'
    Assert-Equal (Move-ClusterVirtualMachineRole Machine n2 -MigrationType Shutdown).OwnerNode n2
    Assert-Error 'Quick' { Move-ClusterVirtualMachineRole Machine -MigrationType Quick }
    Get-ClusterGroup | Where-Object { -not $_.IsCoreGroup } | Remove-ClusterGroup -RemoveResources -Force
}

Test-Case 'a drain, with copies' {
    $null = Add-Sleeper Mail | Start-ClusterResource
    (Add-Sleeper Agent).OwnerGroup.Copies = 0xFFFFFFFF
    Assert-Equal (Start-ClusterGroup Agent).OwnerNode ''
    Assert-Equal (Get-ClusterGroup Agent*) Agent
    Assert-Equal (Get-ClusterGroup Agent).OwnerNode ''
    Assert-Equal (Get-ClusterResource Agent* -IncludeCopies).Count 4
    $null = Get-ClusterNode n1 | Get-ClusterGroup | Move-ClusterGroup -Node n2
    Assert-Error 'needs -Drain' { Suspend-ClusterNode n2 n3 }
    Assert-Equal (Suspend-ClusterNode n2 n3 -Drain -Wait).DrainStatus Completed
    Assert-Equal (Get-ClusterGroup Mail).OwnerNode n3
    Assert-Equal (Resume-ClusterNode n2 Immediate).State Up
    Wait-Until { (Get-ClusterGroup Mail).OwnerNode -eq 'n2' -and (Get-ClusterGroup Mail).State -eq 'Online' }
    Assert-Equal ((Suspend-ClusterNode), (Get-ClusterNode n1).State, (Resume-ClusterNode).State) 'n1 Paused Up'
    Assert-Error '^\d' { Remove-ClusterNode n3 -Force }
    Remove-ClusterGroup Mail, Agent -RemoveResources -Force
}

Test-Case 'networks' {
    $network = Get-ClusterNetwork | Where-Object Address -Like 127.*
    $network.Name = 'Inner'
    $network.Metric = 77
    Assert-Equal ((Get-ClusterNetwork Inner).Metric, $network.AutoMetric) '77 0'
    $interface = $network | Get-ClusterNetworkInterface -Node n2
    $interface.Description = 'second'
    Assert-Equal ($interface.Address, (Get-ClusterNetworkInterface -Network Inner -Node n2).Description) '127.0.0.1 second'
    Assert-Error '^5042' { Get-ClusterNetworkInterface -Node n9 }
}

Test-Case 'the witness' {
    $share = New-Item -ItemType Directory (Join-Path $PWD witness)
    Assert-Equal (Set-ClusterQuorum -NodeAndFileShareMajority $share).QuorumResource.ResourceType 'File Share Witness'
    Assert-Error UNC { Set-ClusterQuorum -FileShareWitness \\server\share }
    $null = Set-ClusterQuorum -NoWitness
    Assert-Equal ($null -eq (Get-ClusterQuorum).QuorumResource) True
}

Test-Case 'access' {
    Grant-ClusterAccess nobody -ReadOnly
    Assert-Equal (Get-ClusterAccess nobody).ClusterRights Read
    Remove-ClusterAccess nobody
    Assert-Error '^1332' { Get-ClusterAccess nobody }
}

# volumes.ps1 has real ones.
Test-Case 'no storage' {
    Assert-Equal @(Get-ClusterSharedVolume; Get-ClusterSharedVolumeState).Count 0
    Assert-Equal (@(Get-ClusterAvailableDisk).Count -le @(Get-ClusterAvailableDisk -All).Count) True
    Assert-Error '^5007' { Move-ClusterSharedVolume Volume1 }
}

Test-Case 'reports' {
    $check = (Test-Cluster -List)[0].DisplayName
    $report = Test-Cluster n1 -Include $check -ReportName checked -WarningAction SilentlyContinue
    Assert-Equal ($report.Name, (Get-Content -Raw $report).Contains("<td>$check</td>")) 'checked.htm True'
    Assert-Error 'no test' { Test-Cluster -Include Inventory }
    Assert-Error 'not tested' { Test-Cluster n9 }
    $files = Get-ClusterLog -TimeSpan 60 -Destination logs
    Assert-Equal $files.Name 'n1_cluster.log n2_cluster.log n3_cluster.log'
    Assert-Equal ((Get-Content -Raw $files[1]) -match '\d{4}/\d\d/\d\d-[\d:.]+ INFO  n2 was resumed') True
}

Test-Case 'an eviction' {
    /bin/sh -c "kill $((Get-ClusterNode n3).GetRow().pid)"
    Wait-Until { (Get-ClusterNode n3).State -eq 'Down' }
    Get-ClusterNode n3 | Remove-ClusterNode -Force
    Assert-Equal (Get-ClusterNode) 'n1 n2'
}

exit $Failures
