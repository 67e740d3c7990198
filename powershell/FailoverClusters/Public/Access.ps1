# Who may read and change the cluster.

<#
.SYNOPSIS
Gets the access list.
.EXAMPLE
Get-ClusterAccess
#>
function Get-ClusterAccess {
    [CmdletBinding(PositionalBinding = $false)]
    param(
        [Parameter(Position = 0)][ValidateNotNullOrEmpty()][string[]]$User,
        [Parameter(ValueFromPipeline)][ValidateNotNull()][object]$InputObject,
        [ValidateNotNullOrEmpty()][string]$Cluster
    )
    process {
        Invoke-OnCluster $PSCmdlet {
            param($connection)
            $entries = @(Send-Request $connection GET access)
            foreach ($pattern in $User ? $User : '*') {
                $found = $entries.Where({ Test-Name $_.account $pattern })
                if (-not $found -and $pattern -notmatch '[*?]') { throw (New-ClusterError 1332 "The access list has no entry for $pattern" ERROR_NONE_MAPPED ObjectNotFound) }
                foreach ($entry in $found) {
                    $type, $rights = ($entry.kind, $entry.rights).ForEach({ [cultureinfo]::InvariantCulture.TextInfo.ToTitleCase($_) })
                    [pscustomobject]@{ PSTypeName = "$Namespace.ClusterAccessRule"; IdentityReference = $entry.account; AccessControlType = $type; ClusterRights = $rights }
                }
            }
        }
    }
}

<#
.SYNOPSIS
Lets a user, or a group as @NAME, read or change the cluster.
.EXAMPLE
Grant-ClusterAccess nagios -ReadOnly
#>
function Grant-ClusterAccess {
    [CmdletBinding(SupportsShouldProcess, PositionalBinding = $false)]
    param(
        [Parameter(Mandatory, Position = 0)][string[]]$User,
        [Parameter(Mandatory, ParameterSetName = 'Full')][switch]$Full,
        [Parameter(Mandatory, ParameterSetName = 'Read')][switch]$ReadOnly,
        [Parameter(ValueFromPipeline)][ValidateNotNull()][object]$InputObject,
        [ValidateNotNullOrEmpty()][string]$Cluster
    )
    process {
        foreach ($account in $User) {
            Invoke-OnCluster $PSCmdlet { param($connection) $null = Send-Change $connection POST access, $account, grant @{ rights = $Full ? 'full' : 'read' } $account }
        }
    }
}

<#
.SYNOPSIS
Removes an account from the access list.
.EXAMPLE
Remove-ClusterAccess nagios
#>
function Remove-ClusterAccess {
    [CmdletBinding(SupportsShouldProcess, PositionalBinding = $false)]
    param(
        [Parameter(Mandatory, Position = 0)][string[]]$User,
        [Parameter(ValueFromPipeline)][ValidateNotNull()][object]$InputObject,
        [ValidateNotNullOrEmpty()][string]$Cluster
    )
    process {
        foreach ($account in $User) {
            Invoke-OnCluster $PSCmdlet { param($connection) $null = Send-Change $connection DELETE access, $account @{} $account }
        }
    }
}
