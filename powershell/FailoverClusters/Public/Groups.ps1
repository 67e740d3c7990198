# Groups, and the owners of groups and resources.

using namespace Microsoft.FailoverClusters.PowerShell

<#
.SYNOPSIS
Gets roles and other groups. The copies of a group that runs on several nodes need -IncludeCopies.
.EXAMPLE
Get-ClusterNode n1 | Get-ClusterGroup
#>
function Get-ClusterGroup {
    [CmdletBinding(PositionalBinding = $false)]
    param(
        [Parameter(Position = 0)][ValidateNotNullOrEmpty()][string[]]$Name,
        [switch]$IncludeCopies,
        [ValidateScript({ $false }, ErrorMessage = 'Machines have no VMId; give the name of the role.')][guid]$VMId,
        [Parameter(ValueFromPipeline)][ValidateNotNull()][object]$InputObject,
        [ValidateNotNullOrEmpty()][string]$Cluster
    )
    end {
        Find-Object $PSCmdlet Group @($input) @{ Node = 'owner' } {
            param($row, $parent)
            -not (Test-Hidden $row $IncludeCopies) -and -not ($parent -is [ClusterNode] -and (Test-Template $row.snapshot $row.name))
        }
    }
}

<#
.SYNOPSIS
Creates empty groups.
.EXAMPLE
Add-ClusterGroup Shop
#>
function Add-ClusterGroup {
    [CmdletBinding(SupportsShouldProcess, PositionalBinding = $false)]
    param(
        [Parameter(Mandatory, Position = 0)][string[]]$Name,
        [Parameter(Position = 1)][GroupType]$GroupType = 'Unknown',
        [Parameter(ValueFromPipeline)][ValidateNotNull()][object]$InputObject,
        [ValidateNotNullOrEmpty()][string]$Cluster
    )
    process {
        foreach ($groupName in $Name) {
            Invoke-OnCluster $PSCmdlet {
                param($connection)
                $row = Send-Change $connection POST groups @{ name = $groupName; type = [int]$GroupType } $groupName
                if ($row) { New-ClusterObject (New-Snapshot $connection) Group $row }
            }
        }
    }
}

<#
.SYNOPSIS
Brings a group online, and the groups that it depends on.
.EXAMPLE
Start-ClusterGroup Shop
#>
function Start-ClusterGroup {
    [CmdletBinding(SupportsShouldProcess, PositionalBinding = $false)]
    param(
        [Parameter(Position = 0)][ValidateNotNullOrEmpty()][string]$Name,
        [ValidateRange(0, [int]::MaxValue)][int]$Wait,
        [switch]$IgnoreLocked,
        [switch]$ChooseBestNode,
        [Parameter(ValueFromPipeline)][ValidateNotNull()][object]$InputObject,
        [ValidateNotNullOrEmpty()][string]$Cluster
    )
    process {
        Invoke-OnTarget $PSCmdlet Group $Name { param($group) Edit-Object $group POST online @{ ignore_locked = $IgnoreLocked; best_node = $ChooseBestNode } }
    }
}

<#
.SYNOPSIS
Takes a group offline.
.EXAMPLE
Stop-ClusterGroup Shop
#>
function Stop-ClusterGroup {
    [CmdletBinding(SupportsShouldProcess, PositionalBinding = $false)]
    param(
        [Parameter(Position = 0)][ValidateNotNullOrEmpty()][string]$Name,
        [ValidateRange(0, [int]::MaxValue)][int]$Wait,
        [switch]$IgnoreLocked,
        [Parameter(ValueFromPipeline)][ValidateNotNull()][object]$InputObject,
        [ValidateNotNullOrEmpty()][string]$Cluster
    )
    process { Invoke-OnTarget $PSCmdlet Group $Name { param($group) Edit-Object $group POST offline @{ ignore_locked = $IgnoreLocked } } }
}

<#
.SYNOPSIS
Moves a group to a node, or to the one that the cluster chooses.
.EXAMPLE
Move-ClusterGroup Shop n2
#>
function Move-ClusterGroup {
    [CmdletBinding(SupportsShouldProcess, PositionalBinding = $false)]
    param(
        [Parameter(Position = 0)][ValidateNotNullOrEmpty()][string]$Name,
        [Parameter(Position = 1)][ValidateNotNullOrEmpty()][string]$Node,
        [ValidateRange(0, [int]::MaxValue)][int]$Wait,
        [switch]$IgnoreLocked,
        [Parameter(ValueFromPipeline)][ValidateNotNull()][object]$InputObject,
        [ValidateNotNullOrEmpty()][string]$Cluster
    )
    process {
        Invoke-OnTarget $PSCmdlet Group $Name { param($group) Edit-Object $group POST move @{ node = Get-Argument Node; ignore_locked = $IgnoreLocked } }
    }
}

<#
.SYNOPSIS
Migrates a virtual machine, or cancels its migration.
.EXAMPLE
Move-ClusterVirtualMachineRole Mail n2 -MigrationType Live
#>
function Move-ClusterVirtualMachineRole {
    [CmdletBinding(SupportsShouldProcess, PositionalBinding = $false)]
    param(
        [Parameter(Position = 0)][ValidateNotNullOrEmpty()][string]$Name,
        [Parameter(Position = 1)][ValidateNotNullOrEmpty()][string]$Node,
        [ValidateSet('Live', 'Shutdown')][string]$MigrationType = 'Live',
        [ValidateRange(0, [int]::MaxValue)][int]$Wait,
        [switch]$IgnoreLocked,
        [switch]$Cancel,
        [ValidateScript({ $false }, ErrorMessage = 'Machines have no VMId; give the name of the role.')][guid]$VMId,
        [Parameter(ValueFromPipeline)][ValidateNotNull()][object]$InputObject,
        [ValidateNotNullOrEmpty()][string]$Cluster
    )
    process {
        Invoke-OnTarget $PSCmdlet Group $Name {
            param($group)
            if ($Cancel) { return Edit-Object $group POST cancel }
            $types = (Send-Request (Get-ObjectConnection $group) GET resources @{ group = "$group" }).type
            if (-not @($types).Where({ $_ -in 'Virtual Machine', 'Libvirt Domain' })) { throw (New-UsageError "Group ""$group"" has no virtual machine; use Move-ClusterGroup") }
            $parameter = @("Virtual Machine=$($MigrationType -eq 'Live' ? 4 : 2)")
            Edit-Object $group POST move @{ node = Get-Argument Node; ignore_locked = $IgnoreLocked; parameter = $parameter }
        }
    }
}

<#
.SYNOPSIS
Deletes a group. With -RemoveResources, its resources are stopped and deleted too.
.EXAMPLE
Remove-ClusterGroup Shop -RemoveResources -Force
#>
function Remove-ClusterGroup {
    [CmdletBinding(SupportsShouldProcess, PositionalBinding = $false)]
    param(
        [Parameter(Position = 0)][ValidateNotNullOrEmpty()][string[]]$Name,
        [switch]$RemoveResources,
        [switch]$Force,
        [ValidateScript({ $false }, ErrorMessage = 'Machines have no VMId; give the name of the role.')][guid]$VMId,
        [Parameter(ValueFromPipeline)][ValidateNotNull()][object]$InputObject,
        [ValidateNotNullOrEmpty()][string]$Cluster
    )
    process {
        Invoke-OnTarget $PSCmdlet Group $Name {
            param($group)
            try { Remove-Object $group @{ force = $RemoveResources } }
            catch {
                if ($_.Exception.NativeErrorCode -ne 145 -or $RemoveResources) { throw }
                throw (New-ClusterError 145 "Group ""$group"" has resources, which -RemoveResources would stop and delete too" ERROR_DIR_NOT_EMPTY)
            }
        }
    }
}

<#
.SYNOPSIS
Gets the preferred owners of a group, or the possible owners of a resource or a type.
.EXAMPLE
Get-ClusterOwnerNode -Group Shop
#>
function Get-ClusterOwnerNode {
    [CmdletBinding(PositionalBinding = $false, DefaultParameterSetName = 'Piped')]
    param(
        [Parameter(Mandatory, ParameterSetName = 'Group')][string]$Group,
        [Parameter(Mandatory, ParameterSetName = 'Resource')][Alias('Res')][string]$Resource,
        [Parameter(Mandatory, ParameterSetName = 'ResourceType')][Alias('ResType')][string]$ResourceType,
        [Parameter(ValueFromPipeline)][ValidateNotNull()][object]$InputObject,
        [ValidateNotNullOrEmpty()][string]$Cluster
    )
    process {
        $accepted = $PSCmdlet.ParameterSetName -eq 'Piped' ? ('Group', 'Resource', 'ResourceType') : $PSCmdlet.ParameterSetName
        Invoke-OnTarget $PSCmdlet $accepted "$Group$Resource$ResourceType" {
            param($target)
            $current = Read-Again $target
            $names = Get-Field $current ($current -is [ClusterGroup] ? 'preferred_owners' : 'possible_owners')
            [pscustomobject]@{ PSTypeName = "$Namespace.ClusterOwnerNodeList"; ClusterObject = $current; OwnerNodes = @(foreach ($node in $names) { New-Reference $current Node $node }) }
        }
    }
}

<#
.SYNOPSIS
Replaces the preferred owners of a group, or the possible owners of a resource.
.EXAMPLE
Set-ClusterOwnerNode -Group Shop -Owners n1, n2
#>
function Set-ClusterOwnerNode {
    [CmdletBinding(SupportsShouldProcess, PositionalBinding = $false, DefaultParameterSetName = 'Piped')]
    param(
        [Parameter(Mandatory, Position = 0)][AllowEmptyCollection()][AllowEmptyString()][string[]]$Owners,
        [Parameter(Mandatory, ParameterSetName = 'Group')][string]$Group,
        [Parameter(Mandatory, ParameterSetName = 'Resource')][Alias('Res')][string]$Resource,
        [Parameter(ValueFromPipeline)][ValidateNotNull()][object]$InputObject,
        [ValidateNotNullOrEmpty()][string]$Cluster
    )
    process {
        $accepted = $PSCmdlet.ParameterSetName -eq 'Piped' ? ('Group', 'Resource') : $PSCmdlet.ParameterSetName
        Invoke-OnTarget $PSCmdlet $accepted "$Group$Resource" {
            param($target)
            $nodes = [string[]]$Owners.Where({ $_ })
            if ($target -is [ClusterGroup]) { $null = Edit-Object $target PUT owners ($nodes ? @{ nodes = $nodes } : @{ clear = $true }); return }
            $snapshot = New-Snapshot (Get-ObjectConnection $target)
            $nodes = [string[]]$nodes.ForEach({ (Find-Row $snapshot Node $_).name })
            $current = @(Get-Field (Read-Again $target) possible_owners)
            $add, $remove = [string[]]$nodes.Where({ $_ -notin $current }), [string[]]$current.Where({ $_ -notin $nodes })
            if ($add -or $remove) { $null = Edit-Object $target PATCH owners @{ add = $add ? $add : $null; remove = $remove ? $remove : $null } }
        }
    }
}
