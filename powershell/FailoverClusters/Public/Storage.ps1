# Disks and shared volumes.

<#
.SYNOPSIS
Gets the disks that could be added, or with -All every disk.
.EXAMPLE
Get-ClusterAvailableDisk
#>
function Get-ClusterAvailableDisk {
    [CmdletBinding(PositionalBinding = $false)]
    param(
        [switch]$All,
        [Parameter(ValueFromPipeline)][ValidateNotNull()][object]$InputObject,
        [ValidateNotNullOrEmpty()][string]$Cluster
    )
    process {
        Invoke-OnCluster $PSCmdlet {
            param($connection)
            foreach ($disk in Send-Request $connection GET disks | Where-Object { $All -or $_.available }) {
                $partitions = @($disk.file_systems.ForEach({ [pscustomobject]@{ PartitionNumber = $_.partition; FileSystem = $_.type; Label = $_.label } }))
                [pscustomobject]@{ PSTypeName = "$Namespace.ClusterDiskInfo"; Name = $disk.resource ?? $disk.id; Id = $disk.id; Size = $disk.size_bytes; Partitions = $partitions }
            }
        }
    }
}

<#
.SYNOPSIS
Gets shared volumes, which have the names of their disks.
.EXAMPLE
(Get-ClusterSharedVolume).SharedVolumeInfo
#>
function Get-ClusterSharedVolume {
    [CmdletBinding(PositionalBinding = $false)]
    param(
        [Parameter(Position = 0)][ValidateNotNullOrEmpty()][string[]]$Name,
        [Parameter(ValueFromPipeline)][ValidateNotNull()][object]$InputObject,
        [ValidateNotNullOrEmpty()][string]$Cluster
    )
    end { Find-Object $PSCmdlet Volume @($input) }
}

<#
.SYNOPSIS
Gets how each node reaches each shared volume.
.EXAMPLE
Get-ClusterSharedVolumeState -Node n1
#>
function Get-ClusterSharedVolumeState {
    [CmdletBinding(PositionalBinding = $false)]
    param(
        [Parameter(Position = 0)][ValidateNotNullOrEmpty()][string[]]$Name,
        [ValidateNotNullOrEmpty()][string[]]$Node,
        [Parameter(ValueFromPipeline)][ValidateNotNull()][object]$InputObject,
        [ValidateNotNullOrEmpty()][string]$Cluster
    )
    end {
        $states = @{ direct = 'Direct'; redirected = 'FileSystemRedirected'; paused = 'Paused'; unavailable = 'Unavailable' }
        $inputs = $MyInvocation.ExpectingInput ? @($input) : (, $InputObject)
        foreach ($parent in $inputs) {
            $isNode = $parent -is [Microsoft.FailoverClusters.PowerShell.ClusterNode]
            Invoke-Work $PSCmdlet {
                Assert-Input $parent Cluster, Node, Volume
                $snapshot = New-Snapshot (Get-InputConnection $parent)
                $patterns = $parent -is [Microsoft.FailoverClusters.PowerShell.ClusterSharedVolume] ? @("$parent") : $Name
                foreach ($pattern in $patterns.Where({ $_ -notmatch '[*?]' })) { $null = Find-Row $snapshot Volume $pattern }
                foreach ($volume in Get-List $snapshot Volume | Where-Object { (Test-Related $_ Volume $patterns $_.name) }) {
                    foreach ($access in $volume.nodes.Where({ Test-Related $volume Node ($isNode ? "$parent" : $Node) $_.node })) {
                        [pscustomobject]@{ Name = $volume.name; Node = $access.node; StateInfo = $states[$access.state]; VolumeFriendlyName = $volume.volume; VolumeName = $volume.folder }
                    }
                }
            }
        }
    }
}

<#
.SYNOPSIS
Makes another node serve a shared volume.
.EXAMPLE
Move-ClusterSharedVolume 'Cluster Disk 1' n2
#>
function Move-ClusterSharedVolume {
    [CmdletBinding(SupportsShouldProcess, PositionalBinding = $false)]
    param(
        [Parameter(Position = 0)][ValidateNotNullOrEmpty()][string]$Name,
        [Parameter(Position = 1)][ValidateNotNullOrEmpty()][string]$Node,
        [ValidateRange(0, [int]::MaxValue)][int]$Wait,
        [Parameter(ValueFromPipeline)][ValidateNotNull()][object]$InputObject,
        [ValidateNotNullOrEmpty()][string]$Cluster
    )
    process { Invoke-OnTarget $PSCmdlet Volume $Name { param($volume) Edit-Object $volume POST move @{ node = Get-Argument Node } } }
}
