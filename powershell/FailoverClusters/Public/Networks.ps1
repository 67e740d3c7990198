# Networks and their interfaces.

<#
.SYNOPSIS
Gets networks.
.EXAMPLE
(Get-ClusterNetwork 'Cluster Network 1').Role = 'Cluster'
#>
function Get-ClusterNetwork {
    [CmdletBinding(PositionalBinding = $false)]
    param(
        [Parameter(Position = 0)][ValidateNotNullOrEmpty()][string[]]$Name,
        [Parameter(ValueFromPipeline)][ValidateNotNull()][object]$InputObject,
        [ValidateNotNullOrEmpty()][string]$Cluster
    )
    end { Find-Object $PSCmdlet Network @($input) }
}

<#
.SYNOPSIS
Gets the interfaces that connect nodes to networks.
.EXAMPLE
Get-ClusterNetworkInterface -Node n1
#>
function Get-ClusterNetworkInterface {
    [CmdletBinding(PositionalBinding = $false)]
    param(
        [Parameter(Position = 0)][ValidateNotNullOrEmpty()][string[]]$Name,
        [ValidateNotNullOrEmpty()][string[]]$Node,
        [ValidateNotNullOrEmpty()][string[]]$Network,
        [Parameter(ValueFromPipeline)][ValidateNotNull()][object]$InputObject,
        [ValidateNotNullOrEmpty()][string]$Cluster
    )
    end {
        Find-Object $PSCmdlet NetworkInterface @($input) @{ Node = 'node'; Network = 'network' } {
            param($row)
            (Test-Related $row Node $Node $row.node) -and (Test-Related $row Network $Network $row.network)
        }
    }
}

# A filter that names no object is an error.
function Test-Related([Collections.IDictionary]$Row, [string]$Kind, [string[]]$Patterns, [string]$Name) {
    -not $Patterns -or $Patterns.Where({ $_ -match '[*?]' ? $Name -like $_ : $Name -eq (Find-Row $Row.snapshot $Kind $_).name })
}
