# The cluster as a whole, and connections to it.

using namespace Microsoft.FailoverClusters.PowerShell
using namespace System.Security.Cryptography.X509Certificates

<#
.SYNOPSIS
Makes the cmdlets use the HTTP API of a cluster. The latest connection is the default; -Cluster selects another by its name.
.EXAMPLE
Connect-Cluster https://n1:3346 -Token (Read-Host -AsSecureString) -Certificate cluster-ca.pem
#>
function Connect-Cluster {
    [CmdletBinding(PositionalBinding = $false)]
    param(
        [Parameter(Mandatory, Position = 0)][ValidateScript({ $_.Scheme -eq 'https' }, ErrorMessage = 'The address must begin with https://.')][uri]$Uri,
        [Parameter(Mandatory)][securestring]$Token,
        [string]$Certificate
    )
    process {
        Invoke-Work $PSCmdlet {
            $handler = [Net.Http.SocketsHttpHandler]@{ AllowAutoRedirect = $false; ConnectTimeout = [timespan]::FromSeconds(10) }
            if ($Certificate) {
                $handler.SslOptions.CertificateChainPolicy = [X509ChainPolicy]@{ TrustMode = 'CustomRootTrust'; RevocationMode = 'NoCheck' }
                $handler.SslOptions.CertificateChainPolicy.CustomTrustStore.ImportFromPemFile($PSCmdlet.GetUnresolvedProviderPathFromPSPath($Certificate))
            }
            $client = [Net.Http.HttpClient]::new($handler)
            $client.Timeout = [timespan]::FromSeconds($WaitMaxSeconds + 60)
            $client.DefaultRequestHeaders.Authorization = "Bearer $((ConvertFrom-SecureString $Token -AsPlainText).Trim())"
            $connection = @{ Client = $client; Uri = $Uri.GetLeftPart('Authority') }
            $connected = Read-Object $connection Cluster
            $connection.Names = @($connected.Name, $Uri.Host) + (Get-List (New-Snapshot $connection) Node).name
            $script:Connections = @($connection) + $script:Connections
            $connected
        }
    }
}

<#
.SYNOPSIS
Gets a cluster. Assign to its properties to change them.
.EXAMPLE
(Get-Cluster).SameSubnetThreshold = 20
#>
function Get-Cluster {
    [CmdletBinding(PositionalBinding = $false)]
    param(
        [Parameter(Position = 0)][ValidateNotNullOrEmpty()][string]$Name,
        [ValidateScript({ $false }, ErrorMessage = 'There is no search of a domain; give the name of the cluster.')][string]$Domain,
        [Parameter(ValueFromPipeline)][ValidateNotNull()][object]$InputObject,
        [ValidateNotNullOrEmpty()][string]$Cluster
    )
    process { Invoke-OnCluster $PSCmdlet { param($connection) Read-Object ($Name ? (Get-Connection $Name) : $connection) Cluster } }
}

function Add-CoreAddress([hashtable]$Connection, [string[]]$Addresses) {
    $core = (Get-List (New-Snapshot $Connection) Group).Where({ $_.group_type -eq [GroupType]::Cluster.value__ })[0]
    $names = foreach ($address in $Addresses) {
        $name = $address -eq $Addresses[0] ? 'Cluster IP Address' : "Cluster IP Address $address"
        $type = $address.Contains(':') ? 'IPv6 Address' : 'IP Address'
        $null = Send-Request $Connection POST resources @{ name = $name; group = $core.id; type = $type; properties = @{ Address = $address } }
        "[$name]"
    }
    $null = Send-Request $Connection POST groups, $core.id, offline
    $null = Send-Request $Connection PATCH resources, 'Cluster Name', dependencies @{ on = $names -join ' or ' }
    $null = Send-Request $Connection POST groups, $core.id, online
}

<#
.SYNOPSIS
Creates a cluster on this machine, and adds the other nodes with their join codes.
.EXAMPLE
New-Cluster Lab -Node n1, n2 -StaticAddress 10.0.0.10
#>
function New-Cluster {
    [CmdletBinding(SupportsShouldProcess, PositionalBinding = $false)]
    param(
        [Parameter(Mandatory, Position = 0)][string]$Name,
        [string[]]$Node,
        [string[]]$StaticAddress,
        [ValidateScript({ $false }, ErrorMessage = 'No network needs an address; leave it out.')][string[]]$IgnoreNetwork,
        [Alias('aap')][ValidateSet('Dns', 'None', ErrorMessage = 'There is no Active Directory; use Dns or None.')][string]$AdministrativeAccessPoint,
        [switch]$NoStorage,
        [switch]$Force
    )
    process {
        Invoke-Work $PSCmdlet {
            if ($AdministrativeAccessPoint -eq 'None' -and $StaticAddress) { throw (New-UsageError 'A cluster without an access point has no address') }
            $own = $Node ? $Node.Where({ $_.Split('.')[0] -eq $env:COMPUTERNAME })[0] : $env:COMPUTERNAME
            if (-not $own) { throw (New-UsageError "Run New-Cluster on one of the nodes; this machine is $env:COMPUTERNAME") }
            $others = @($Node.Where({ $_ -ne $own }).ForEach({ Get-JoinArguments $_ -NoStorage:$NoStorage }))
            if (-not (Confirm-Change "New-Cluster $Name")) { return }
            $address = (Read-JoinCode $own).Address
            $null = Invoke-Quorate '' (@('cluster', 'create', "--node-name=$($own.Split('.')[0])") + @(if ($address) { "--address=$address" }) + ('--', $Name))
            foreach ($other in $others) { $null = Invoke-Quorate '' $other.Words }
            $connection = Get-Connection localhost
            if ($StaticAddress) { Add-CoreAddress $connection $StaticAddress }
            Read-Object $connection Cluster
        }
    }
}

function Read-Quorum([hashtable]$Connection) {
    $witness = (Send-Request $Connection GET quorum).witness
    $resource = $witness ? (Read-Object $Connection Resource $witness.resource) : $null
    [pscustomobject]@{ PSTypeName = "$Namespace.ClusterQuorumSettings"; Cluster = Read-Object $Connection Cluster; QuorumResource = $resource; QuorumType = 'Majority' }
}

<#
.SYNOPSIS
Gets the witness.
.EXAMPLE
(Get-ClusterQuorum).QuorumResource
#>
function Get-ClusterQuorum {
    [CmdletBinding(PositionalBinding = $false)]
    param(
        [Parameter(ValueFromPipeline)][ValidateNotNull()][object]$InputObject,
        [ValidateNotNullOrEmpty()][string]$Cluster
    )
    process { Invoke-OnCluster $PSCmdlet { param($connection) Read-Quorum $connection } }
}

<#
.SYNOPSIS
Sets or removes the witness. A file share is a directory that every node mounts.
.EXAMPLE
Set-ClusterQuorum -FileShareWitness /mnt/witness
#>
function Set-ClusterQuorum {
    [CmdletBinding(SupportsShouldProcess, PositionalBinding = $false)]
    param(
        [Parameter(Mandatory, ParameterSetName = 'None')][Alias('NodeMajority')][switch]$NoWitness,
        [Parameter(Mandatory, ParameterSetName = 'Share')][Alias('NodeAndFileShareMajority')][string]$FileShareWitness,
        [Parameter(Mandatory, ParameterSetName = 'Disk')][Alias('NodeAndDiskMajority')][string]$DiskWitness,
        [Parameter(Mandatory, ParameterSetName = 'Cloud')][switch]$CloudWitness,
        [Parameter(Mandatory, ParameterSetName = 'Cloud')][string]$AccountName,
        [Parameter(Mandatory, ParameterSetName = 'Cloud')][string]$AccessKey,
        [Parameter(ParameterSetName = 'Cloud')][string]$Endpoint,
        [Parameter(Mandatory, ParameterSetName = 'DiskOnly')][ValidateScript({ $false }, ErrorMessage = 'A disk cannot have the only vote; use -DiskWitness.')][string]$DiskOnly,
        [Parameter(ValueFromPipeline)][ValidateNotNull()][object]$InputObject,
        [ValidateNotNullOrEmpty()][string]$Cluster
    )
    process {
        Invoke-OnCluster $PSCmdlet {
            param($connection)
            if ($FileShareWitness.StartsWith('\\')) { throw (New-UsageError 'Mount the share on every node, and give its directory instead of a UNC path') }
            $parameters = switch ($PSCmdlet.ParameterSetName) {
                None { @{ none = $NoWitness } }
                Share { @{ file_share = $FileShareWitness } }
                Disk { @{ disk = $DiskWitness } }
                Cloud {
                    $url = $Endpoint -in '', 'core.windows.net' ? $null : $Endpoint.Contains('://') ? $Endpoint : "https://$AccountName.blob.$Endpoint"
                    @{ cloud = "az://$AccountName/msft-cloud-witness"; azure_storage_key = $AccessKey; endpoint = $url }
                }
            }
            if (Send-Change $connection PUT quorum, witness $parameters $PSCmdlet.ParameterSetName) { Read-Quorum $connection }
        }
    }
}
