# Generic roles.

# As in WSFC, a role with an address also has its name as a network name. Without a name, it gets that of what it runs.
function Add-Role([hashtable]$Connection, [string]$Kind, [hashtable]$Parameters) {
    $Parameters.name = (Get-Argument Name) ?? [IO.Path]::GetFileNameWithoutExtension((-split @($Parameters.Values)[0])[0].Trim('"'''))
    if ($addresses = Get-Argument StaticAddress) { $Parameters += @{ address = [string[]]$addresses; network_name = $Parameters.name } }
    if ($storage = Get-Argument Storage) {
        $Parameters.disk = (Send-Request $Connection GET disks | Where-Object resource -EQ $storage).id ?? $storage
    }
    $Parameters.mount = Get-Argument MountPoint
    if (Send-Change $Connection POST roles, $Kind $Parameters $Parameters.name) { Read-Object $Connection Group $Parameters.name }
}

<#
.SYNOPSIS
Creates and starts a role for a program that runs in the foreground.
.EXAMPLE
Add-ClusterGenericApplicationRole Shop -CommandLine /usr/bin/shop -StaticAddress 10.0.0.80
#>
function Add-ClusterGenericApplicationRole {
    [CmdletBinding(SupportsShouldProcess, PositionalBinding = $false)]
    param(
        [Parameter(Position = 0)][ValidateNotNullOrEmpty()][string]$Name,
        [Parameter(Mandatory)][string]$CommandLine,
        [string]$Parameters,
        [string[]]$StaticAddress,
        [string]$Storage,
        [string]$MountPoint,
        [ValidateRange(0, [int]::MaxValue)][int]$Wait,
        [ValidateScript({ $false }, ErrorMessage = 'No network needs an address; leave it out.')][string[]]$IgnoreNetwork,
        [ValidateScript({ $false }, ErrorMessage = 'Linux has no registry; "quorate resource checkpoint" moves files with a resource.')][string[]]$CheckpointKey,
        [Parameter(ValueFromPipeline)][ValidateNotNull()][object]$InputObject,
        [ValidateNotNullOrEmpty()][string]$Cluster
    )
    process { Invoke-OnCluster $PSCmdlet { param($connection) Add-Role $connection application @{ command = "$CommandLine $Parameters".TrimEnd() } } }
}

<#
.SYNOPSIS
Creates and starts a role for a systemd service.
.EXAMPLE
Add-ClusterGenericServiceRole Web -ServiceName nginx
#>
function Add-ClusterGenericServiceRole {
    [CmdletBinding(SupportsShouldProcess, PositionalBinding = $false)]
    param(
        [Parameter(Position = 0)][ValidateNotNullOrEmpty()][string]$Name,
        [Parameter(Mandatory)][string]$ServiceName,
        [string[]]$StaticAddress,
        [string]$Storage,
        [string]$MountPoint,
        [ValidateRange(0, [int]::MaxValue)][int]$Wait,
        [ValidateScript({ $false }, ErrorMessage = 'No network needs an address; leave it out.')][string[]]$IgnoreNetwork,
        [ValidateScript({ $false }, ErrorMessage = 'Linux has no registry; "quorate resource checkpoint" moves files with a resource.')][string[]]$CheckpointKey,
        [Parameter(ValueFromPipeline)][ValidateNotNull()][object]$InputObject,
        [ValidateNotNullOrEmpty()][string]$Cluster
    )
    process { Invoke-OnCluster $PSCmdlet { param($connection) Add-Role $connection service @{ service = $ServiceName } } }
}

<#
.SYNOPSIS
Creates and starts a role for an executable script.
.EXAMPLE
Add-ClusterGenericScriptRole Feed -ScriptFilePath /etc/feed/cluster.sh
#>
function Add-ClusterGenericScriptRole {
    [CmdletBinding(SupportsShouldProcess, PositionalBinding = $false)]
    param(
        [Parameter(Position = 0)][ValidateNotNullOrEmpty()][string]$Name,
        [Parameter(Mandatory)][ValidateScript({ $_ -notlike '*.vbs' }, ErrorMessage = 'VBScript does not run here; use a script with a #! line.')][string]$ScriptFilePath,
        [string[]]$StaticAddress,
        [string]$Storage,
        [string]$MountPoint,
        [ValidateRange(0, [int]::MaxValue)][int]$Wait,
        [ValidateScript({ $false }, ErrorMessage = 'No network needs an address; leave it out.')][string[]]$IgnoreNetwork,
        [Parameter(ValueFromPipeline)][ValidateNotNull()][object]$InputObject,
        [ValidateNotNullOrEmpty()][string]$Cluster
    )
    process { Invoke-OnCluster $PSCmdlet { param($connection) Add-Role $connection script @{ script = $ScriptFilePath } } }
}
