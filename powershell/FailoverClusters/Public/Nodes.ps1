# Nodes.

using namespace Microsoft.FailoverClusters.PowerShell

<#
.SYNOPSIS
Gets nodes.
.EXAMPLE
Get-ClusterNode | Where-Object State -ne Up
#>
function Get-ClusterNode {
    [CmdletBinding(PositionalBinding = $false)]
    param(
        [Parameter(Position = 0)][ValidateNotNullOrEmpty()][string[]]$Name,
        [Parameter(ValueFromPipeline)][ValidateNotNull()][object]$InputObject,
        [ValidateNotNullOrEmpty()][string]$Cluster
    )
    end { Find-Object $PSCmdlet Node @($input) }
}

<#
.SYNOPSIS
Pauses a node, by default this one. With -Drain its roles move away; one that cannot stays, unless -ForceDrain stops it.
.EXAMPLE
Suspend-ClusterNode n1 -Drain -Wait
#>
function Suspend-ClusterNode {
    [CmdletBinding(SupportsShouldProcess, PositionalBinding = $false)]
    param(
        [Parameter(Position = 0)][ValidateNotNullOrEmpty()][string[]]$Name,
        [Parameter(Position = 1)][ValidateNotNullOrEmpty()][string]$TargetNode,
        [switch]$Drain,
        [switch]$ForceDrain,
        [switch]$Wait,
        [Parameter(ValueFromPipeline)][ValidateNotNull()][object]$InputObject,
        [ValidateNotNullOrEmpty()][string]$Cluster
    )
    process {
        Invoke-OnTarget $PSCmdlet Node (Get-NodeName $Name $InputObject) {
            param($node)
            if ($Drain -or $ForceDrain) {
                return Edit-Object $node POST drain @{ target = Get-Argument TargetNode; force = $ForceDrain; remain_on_error = -not $ForceDrain; no_wait = -not $Wait }
            }
            if ($TargetNode) { throw (New-UsageError '-TargetNode needs -Drain') }
            Edit-Object $node POST pause
        }
    }
}

<#
.SYNOPSIS
Resumes a paused node, by default this one.
.EXAMPLE
Resume-ClusterNode n1 -Failback Immediate
#>
function Resume-ClusterNode {
    [CmdletBinding(SupportsShouldProcess, PositionalBinding = $false)]
    param(
        [Parameter(Position = 0)][ValidateNotNullOrEmpty()][string[]]$Name,
        [Parameter(Position = 1)][ResumeClusterNodeFailbackType]$Failback = 'NoFailback',
        [Parameter(ValueFromPipeline)][ValidateNotNull()][object]$InputObject,
        [ValidateNotNullOrEmpty()][string]$Cluster
    )
    process {
        Invoke-OnTarget $PSCmdlet Node (Get-NodeName $Name $InputObject) {
            param($node)
            Edit-Object $node POST resume @{ failback = $Failback -eq 'NoFailback' ? 'none' : "$Failback".ToLower() }
        }
    }
}

function Get-NodeName([string[]]$Name, [object]$InputObject) {
    if ($Name) { $Name } elseif ($null -eq $InputObject -or $InputObject -is [Cluster]) { $env:COMPUTERNAME }
}

function Get-JoinCodeFile { $env:QUORATE_JOIN_CODES ? $env:QUORATE_JOIN_CODES : "$HOME/.config/quorate/join-codes" }

# Each line is NAME CODE [ADDRESS].
function Read-JoinCode([string]$Node) {
    foreach ($line in (Test-Path -LiteralPath (Get-JoinCodeFile)) ? (Get-Content -LiteralPath (Get-JoinCodeFile)) : @()) {
        $name, $code, $address, $rest = -split $line
        if ($name -in $Node, $Node.Split('.')[0]) { return @{ Code = $code; Address = $address } }
    }
}

function Get-JoinArguments([string]$Node, [switch]$NoStorage) {
    $known = Read-JoinCode $Node
    if (-not $known.Code) { throw (New-UsageError "Run ""quorate node join-code"" on $Node, and add the line ""$Node CODE"" to $(Get-JoinCodeFile)") }
    $address = $known.Address ?? [Net.Dns]::GetHostAddresses($Node)[0]
    @{ Words = @('node', 'add', "--address=$address", "--code=$($known.Code)") + @(if ($NoStorage) { '--no-storage' }) + ('--', $Node.Split('.')[0]) }
}

<#
.SYNOPSIS
Adds machines with their join codes. Run it on a node.
.EXAMPLE
Add-ClusterNode n3
#>
function Add-ClusterNode {
    [CmdletBinding(SupportsShouldProcess, PositionalBinding = $false)]
    param(
        [Parameter(Mandatory, Position = 0)][string[]]$Name,
        [switch]$NoStorage,
        [Parameter(ValueFromPipeline)][ValidateNotNull()][object]$InputObject,
        [ValidateNotNullOrEmpty()][string]$Cluster
    )
    process {
        foreach ($machine in $Name) {
            Invoke-OnCluster $PSCmdlet {
                param($connection)
                if ($connection.Client) { throw (New-ClusterError 50 'The HTTP API adds no nodes; run Add-ClusterNode on a node' ERROR_NOT_SUPPORTED) }
                $words = (Get-JoinArguments $machine -NoStorage:$NoStorage).Words
                if (Confirm-Change "Add-ClusterNode $machine") { New-ClusterObject (New-Snapshot $connection) Node (Invoke-Quorate $connection.Cluster $words) }
            }
        }
    }
}

<#
.SYNOPSIS
Evicts a node whose service has stopped.
.EXAMPLE
Remove-ClusterNode n3 -Force
#>
function Remove-ClusterNode {
    [CmdletBinding(SupportsShouldProcess, PositionalBinding = $false)]
    param(
        [Parameter(Position = 0)][ValidateNotNullOrEmpty()][string[]]$Name,
        [switch]$Force,
        [ValidateRange(0, [int]::MaxValue)][int]$Wait,
        [Parameter(ValueFromPipeline)][ValidateNotNull()][object]$InputObject,
        [ValidateNotNullOrEmpty()][string]$Cluster
    )
    process { Invoke-OnTarget $PSCmdlet Node $Name { param($node) Remove-Object $node } }
}
