# Completes the names of objects.

$completions = @{
    Node             = @{ Name = 'Get-ClusterNode Suspend-ClusterNode Resume-ClusterNode Remove-ClusterNode'; TargetNode = 'Suspend-ClusterNode'; Owners = 'Set-ClusterOwnerNode'
        Node = 'Move-ClusterGroup Move-ClusterVirtualMachineRole Move-ClusterSharedVolume Get-ClusterNetworkInterface Get-ClusterSharedVolumeState Get-ClusterLog Test-Cluster'
    }
    Group            = @{ Name = 'Get-ClusterGroup Start-ClusterGroup Stop-ClusterGroup Move-ClusterGroup Remove-ClusterGroup Move-ClusterVirtualMachineRole'
        Group = 'Add-ClusterResource Move-ClusterResource Get-ClusterOwnerNode Set-ClusterOwnerNode'
    }
    Resource         = @{
        Name     = 'Get-ClusterResource Start-ClusterResource Stop-ClusterResource Move-ClusterResource Remove-ClusterResource Suspend-ClusterResource Resume-ClusterResource'
        Resource = 'Get-ClusterOwnerNode Set-ClusterOwnerNode Get-ClusterResourceDependency Set-ClusterResourceDependency Add-ClusterResourceDependency Remove-ClusterResourceDependency'
        Provider = 'Add-ClusterResourceDependency Remove-ClusterResourceDependency'
    }
    ResourceType     = @{ Name = 'Get-ClusterResourceType'; ResourceType = 'Add-ClusterResource Get-ClusterOwnerNode' }
    Network          = @{ Name = 'Get-ClusterNetwork'; Network = 'Get-ClusterNetworkInterface' }
    NetworkInterface = @{ Name = 'Get-ClusterNetworkInterface' }
    Volume           = @{ Name = 'Get-ClusterSharedVolume Get-ClusterSharedVolumeState Move-ClusterSharedVolume' }
}
$script:KindOfParameter = @{}

$complete = {
    param([string]$Command, [string]$Parameter, [string]$Word, [object]$Ast, [Collections.IDictionary]$Bound)
    $rows = Get-List (New-Snapshot (Get-Connection $Bound.Cluster)) $KindOfParameter["$Command $Parameter"]
    foreach ($name in @($rows.name).Where({ $_ -and $_.StartsWith($Word.Trim("'"""), 'OrdinalIgnoreCase') })) {
        $text = $name -match '^[a-z][\w.-]*$' ? $name : "'$([Management.Automation.Language.CodeGeneration]::EscapeSingleQuotedStringContent($name))'"
        [Management.Automation.CompletionResult]::new($text, $name, 'ParameterValue', $name)
    }
}

foreach ($kind in $completions.Keys) {
    foreach ($parameter in $completions[$kind].Keys) {
        $commands = -split $completions[$kind][$parameter]
        foreach ($command in $commands) { $KindOfParameter["$command $parameter"] = $kind }
        Register-ArgumentCompleter -CommandName $commands -ParameterName $parameter -ScriptBlock $complete
    }
}
