# Resources, their types and their dependencies.

using namespace Microsoft.FailoverClusters.PowerShell

function Get-Disk([ClusterObject]$Target) { $Target -is [ClusterSharedVolume] ? (Get-VolumeDisk $Target) : $Target }

<#
.SYNOPSIS
Gets resources. Those of copies need -IncludeCopies.
.EXAMPLE
Get-ClusterGroup Shop | Get-ClusterResource
#>
function Get-ClusterResource {
    [CmdletBinding(PositionalBinding = $false)]
    param(
        [Parameter(Position = 0)][ValidateNotNullOrEmpty()][string[]]$Name,
        [switch]$IncludeCopies,
        [ValidateScript({ $false }, ErrorMessage = 'Machines have no VMId; give the name of the role.')][guid]$VMId,
        [Parameter(ValueFromPipeline)][ValidateNotNull()][object]$InputObject,
        [ValidateNotNullOrEmpty()][string]$Cluster
    )
    end {
        Find-Object $PSCmdlet Resource @($input) @{ Node = 'owner'; Group = 'group'; ResourceType = 'type' } {
            param($row, $parent)
            if ($parent -is [ClusterGroup]) { return $true }
            $group = (Get-Index $row.snapshot Group name)[$row.group]
            -not ($group -and (Test-Hidden $group[0] $IncludeCopies)) -and -not ($parent -is [ClusterNode] -and (Test-Template $row.snapshot $row.group))
        }
    }
}

<#
.SYNOPSIS
Gets resource types.
.EXAMPLE
Get-ClusterResourceType Generic*
#>
function Get-ClusterResourceType {
    [CmdletBinding(PositionalBinding = $false)]
    param(
        [Parameter(Position = 0)][ValidateNotNullOrEmpty()][string[]]$Name,
        [Parameter(ValueFromPipeline)][ValidateNotNull()][object]$InputObject,
        [ValidateNotNullOrEmpty()][string]$Cluster
    )
    end { Find-Object $PSCmdlet ResourceType @($input) }
}

<#
.SYNOPSIS
Creates a resource, which is offline.
.EXAMPLE
Add-ClusterResource Worker Shop 'Generic Application'
#>
function Add-ClusterResource {
    [CmdletBinding(SupportsShouldProcess, PositionalBinding = $false)]
    param(
        [Parameter(Mandatory, Position = 0)][string]$Name,
        [Parameter(Position = 1)][ValidateNotNullOrEmpty()][string]$Group,
        [Parameter(Mandatory, Position = 2)][Alias('ResType', 'Type')][string]$ResourceType,
        [switch]$SeparateMonitor,
        [Parameter(ValueFromPipeline)][ValidateNotNull()][object]$InputObject,
        [ValidateNotNullOrEmpty()][string]$Cluster
    )
    process {
        Invoke-OnTarget $PSCmdlet Group $Group {
            param($target)
            $connection = Get-ObjectConnection $target
            $row = Send-Change $connection POST resources @{ name = $Name; group = $target.Id; type = $ResourceType; separate_monitor = $SeparateMonitor } $Name
            if ($row) { New-ClusterObject (New-Snapshot $connection) Resource $row }
        }
    }
}

<#
.SYNOPSIS
Brings a resource online, and those that it depends on.
.EXAMPLE
Start-ClusterResource Worker
#>
function Start-ClusterResource {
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
        Invoke-OnTarget $PSCmdlet Resource, Volume $Name {
            param($target)
            Edit-Object (Get-Disk $target) POST online @{ ignore_locked = $IgnoreLocked; best_node = $ChooseBestNode } $target
        }
    }
}

<#
.SYNOPSIS
Takes a resource offline, and those that depend on it.
.EXAMPLE
Stop-ClusterResource Worker
#>
function Stop-ClusterResource {
    [CmdletBinding(SupportsShouldProcess, PositionalBinding = $false)]
    param(
        [Parameter(Position = 0)][ValidateNotNullOrEmpty()][string]$Name,
        [ValidateRange(0, [int]::MaxValue)][int]$Wait,
        [switch]$IgnoreLocked,
        [Parameter(ValueFromPipeline)][ValidateNotNull()][object]$InputObject,
        [ValidateNotNullOrEmpty()][string]$Cluster
    )
    process {
        Invoke-OnTarget $PSCmdlet Resource, Volume $Name { param($target) Edit-Object (Get-Disk $target) POST offline @{ ignore_locked = $IgnoreLocked } $target }
    }
}

<#
.SYNOPSIS
Moves a resource to another group.
.EXAMPLE
Move-ClusterResource Worker Billing
#>
function Move-ClusterResource {
    [CmdletBinding(SupportsShouldProcess, PositionalBinding = $false)]
    param(
        [Parameter(Position = 0)][ValidateNotNullOrEmpty()][string]$Name,
        [Parameter(Mandatory, Position = 1)][string]$Group,
        [Parameter(ValueFromPipeline)][ValidateNotNull()][object]$InputObject,
        [ValidateNotNullOrEmpty()][string]$Cluster
    )
    process { Invoke-OnTarget $PSCmdlet Resource $Name { param($resource) Edit-Object $resource POST move-to-group @{ group = $Group } } }
}

<#
.SYNOPSIS
Deletes a resource that is offline.
.EXAMPLE
Remove-ClusterResource Worker -Force
#>
function Remove-ClusterResource {
    [CmdletBinding(SupportsShouldProcess, PositionalBinding = $false)]
    param(
        [Parameter(Position = 0)][ValidateNotNullOrEmpty()][string[]]$Name,
        [switch]$Force,
        [Parameter(ValueFromPipeline)][ValidateNotNull()][object]$InputObject,
        [ValidateNotNullOrEmpty()][string]$Cluster
    )
    process { Invoke-OnTarget $PSCmdlet Resource $Name { param($resource) Remove-Object $resource } }
}

# The disk of a shared volume stands for the volume.
function Set-Maintenance([System.Management.Automation.PSCmdlet]$Cmdlet, [string]$Mode) {
    $volumeName = Get-Argument VolumeName
    $byVolume = $volumeName -and -not (Get-Argument Name) -and (Get-Argument InputObject) -isnot [ClusterSharedVolume]
    Invoke-OnTarget $Cmdlet ($byVolume ? 'Volume' : ('Resource', 'Volume')) ($byVolume ? (Split-Path -Leaf $volumeName) : (Get-Argument Name)) {
        param($target)
        $volume = (Get-Index (New-Snapshot (Get-ObjectConnection $target)) Volume name)["$target"]
        if ($volumeName -and (Split-Path -Leaf $volumeName) -ne $volume.volume) { throw (New-NotFoundError Volume $volumeName) }
        Edit-Object ($volume ? [ClusterSharedVolume]::new($volume[0]) : $target) PUT maintenance @{ mode = $Mode } $target
    }
}

<#
.SYNOPSIS
Turns on the maintenance mode of a resource or a shared volume. It does not ask, so -Force changes nothing.
.EXAMPLE
Suspend-ClusterResource Worker
#>
function Suspend-ClusterResource {
    [CmdletBinding(SupportsShouldProcess, PositionalBinding = $false)]
    param(
        [Parameter(Position = 0)][ValidateNotNullOrEmpty()][string]$Name,
        [string]$VolumeName,
        [switch]$Force,
        [ValidateScript({ $false }, ErrorMessage = 'A shared volume is always redirected.')][switch]$RedirectedAccess,
        [Parameter(ValueFromPipeline)][ValidateNotNull()][object]$InputObject,
        [ValidateNotNullOrEmpty()][string]$Cluster
    )
    process { Set-Maintenance $PSCmdlet on }
}

<#
.SYNOPSIS
Turns off the maintenance mode of a resource or a shared volume.
.EXAMPLE
Resume-ClusterResource Worker
#>
function Resume-ClusterResource {
    [CmdletBinding(SupportsShouldProcess, PositionalBinding = $false)]
    param(
        [Parameter(Position = 0)][ValidateNotNullOrEmpty()][string]$Name,
        [string]$VolumeName,
        [Parameter(ValueFromPipeline)][ValidateNotNull()][object]$InputObject,
        [ValidateNotNullOrEmpty()][string]$Cluster
    )
    process { Set-Maintenance $PSCmdlet off }
}

<#
.SYNOPSIS
Gets what a resource depends on, by name or with -Guid by ID.
.EXAMPLE
Get-ClusterResourceDependency Worker
#>
function Get-ClusterResourceDependency {
    [CmdletBinding(PositionalBinding = $false)]
    param(
        [Parameter(Position = 0)][ValidateNotNullOrEmpty()][string]$Resource,
        [switch]$Guid,
        [Parameter(ValueFromPipeline)][ValidateNotNull()][object]$InputObject,
        [ValidateNotNullOrEmpty()][string]$Cluster
    )
    process {
        Invoke-OnTarget $PSCmdlet Resource $Resource {
            param($target)
            $current = Read-Again $target
            $expression = "$(Get-Field $current dependencies)"
            if ($Guid) { $expression = $expression -replace '(?<=\[)[^\]]+', { (Find-Row $current.GetRow().snapshot Resource $_.Value).id } }
            [pscustomobject]@{ PSTypeName = "$Namespace.ClusterResourceDependency"; Resource = $current; DependencyExpression = $expression }
        }
    }
}

<#
.SYNOPSIS
Replaces what a resource depends on.
.EXAMPLE
Set-ClusterResourceDependency Worker '[Disk] and ([Address 1] or [Address 2])'
#>
function Set-ClusterResourceDependency {
    [CmdletBinding(SupportsShouldProcess, PositionalBinding = $false)]
    param(
        [Parameter(Position = 0)][ValidateNotNullOrEmpty()][string]$Resource,
        [Parameter(Mandatory, Position = 1)][AllowEmptyString()][string]$Dependency,
        [Parameter(ValueFromPipeline)][ValidateNotNull()][object]$InputObject,
        [ValidateNotNullOrEmpty()][string]$Cluster
    )
    process { Invoke-OnTarget $PSCmdlet Resource $Resource { param($target) $null = Edit-Object $target PATCH dependencies @{ on = $Dependency } } }
}

<#
.SYNOPSIS
Makes a resource depend on another.
.EXAMPLE
Add-ClusterResourceDependency Worker Queue
#>
function Add-ClusterResourceDependency {
    [CmdletBinding(SupportsShouldProcess, PositionalBinding = $false)]
    param(
        [Parameter(Position = 0)][ValidateNotNullOrEmpty()][string]$Resource,
        [Parameter(Mandatory, Position = 1)][string]$Provider,
        [Parameter(ValueFromPipeline)][ValidateNotNull()][object]$InputObject,
        [ValidateNotNullOrEmpty()][string]$Cluster
    )
    process { Invoke-OnTarget $PSCmdlet Resource $Resource { param($target) Edit-Object $target PATCH dependencies @{ add = $Provider } } }
}

<#
.SYNOPSIS
Ends the dependency of a resource on another.
.EXAMPLE
Remove-ClusterResourceDependency Worker Queue
#>
function Remove-ClusterResourceDependency {
    [CmdletBinding(SupportsShouldProcess, PositionalBinding = $false)]
    param(
        [Parameter(Position = 0)][ValidateNotNullOrEmpty()][string]$Resource,
        [Parameter(Mandatory, Position = 1)][string]$Provider,
        [Parameter(ValueFromPipeline)][ValidateNotNull()][object]$InputObject,
        [ValidateNotNullOrEmpty()][string]$Cluster
    )
    process { Invoke-OnTarget $PSCmdlet Resource $Resource { param($target) Edit-Object $target PATCH dependencies @{ remove = $Provider } } }
}
