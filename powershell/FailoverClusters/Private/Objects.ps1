# Turns the rows of the product's lists into objects, and reads and writes their properties.
#
# Objects that were read together share a snapshot: their connection, and each list that one of them has needed.

using namespace Microsoft.FailoverClusters.PowerShell

# Key is the member of a row that names it in a path.
$script:Kinds = @{
    Cluster          = @{ Type = [Cluster]; Path = 'cluster' }
    Node             = @{ Type = [ClusterNode]; Path = 'nodes'; Key = 'name'; Missing = 5042, 'ERROR_CLUSTER_NODE_NOT_FOUND' }
    Group            = @{ Type = [ClusterGroup]; Path = 'groups'; Key = 'id'; Missing = 5013, 'ERROR_GROUP_NOT_FOUND' }
    Resource         = @{ Type = [ClusterResource]; Path = 'resources'; Key = 'id'; Missing = 5007, 'ERROR_RESOURCE_NOT_FOUND' }
    ResourceType     = @{ Type = [ClusterResourceType]; Path = 'resource-types'; Key = 'name'; Missing = 5078, 'ERROR_CLUSTER_RESOURCE_TYPE_NOT_FOUND' }
    Network          = @{ Type = [ClusterNetwork]; Path = 'networks'; Key = 'id'; Missing = 5045, 'ERROR_CLUSTER_NETWORK_NOT_FOUND' }
    NetworkInterface = @{ Type = [ClusterNetworkInterface]; Path = 'network-interfaces'; Key = 'id'; Missing = 5047, 'ERROR_CLUSTER_NETINTERFACE_NOT_FOUND' }
    Volume           = @{ Type = [ClusterSharedVolume]; Path = 'volumes'; Key = 'volume'; Missing = 5007, 'ERROR_RESOURCE_NOT_FOUND' }
}
$script:KindOfType = @{}
foreach ($kind in $Kinds.Keys) { $KindOfType[$Kinds[$kind].Type] = $kind }
$script:SharedVolumeGroup = 4

function New-Snapshot([hashtable]$Connection) { @{ Connection = $Connection; Accessors = $Accessors; Lists = @{}; Indexes = @{} } }

function Get-Kind([object]$Object) { $KindOfType[$Object.GetType()] }

function Get-ObjectConnection([ClusterObject]$Object) { $Object.GetRow().snapshot.Connection }

function Get-ObjectPath([ClusterObject]$Object) {
    $kind = $Kinds[(Get-Kind $Object)]
    $kind.Path
    if ($kind.Key) { $Object.GetRow()[$kind.Key] ?? $Object.GetRow().name }
}

function New-ClusterObject([hashtable]$Snapshot, [string]$Kind, [Collections.IDictionary]$Row) {
    $Row.snapshot = $Snapshot
    $Kinds[$Kind].Type::new($Row)
}

function Get-List([hashtable]$Snapshot, [string]$Kind) {
    if (-not $Snapshot.Lists.Contains($Kind)) {
        $rows = @(Send-Request $Snapshot.Connection GET $Kinds[$Kind].Path)
        foreach ($row in $rows) {
            $row.snapshot = $Snapshot
            # WSFC names a volume after its disk.
            if ($Kind -eq 'Volume') { $row.volume, $row.name = $row.name, $row.disk }
        }
        $Snapshot.Lists[$Kind] = $rows
    }
    $Snapshot.Lists[$Kind]
}

# Returns the rows of a list by the value of one member, which may be spelled in any case.
function Get-Index([hashtable]$Snapshot, [string]$Kind, [string]$Member) {
    if (-not $Snapshot.Indexes["$Kind $Member"]) {
        $index = [hashtable]::new([StringComparer]::OrdinalIgnoreCase)
        foreach ($row in Get-List $Snapshot $Kind) { if ($key = "$($row[$Member])") { ($index[$key] ??= [Collections.Generic.List[object]]::new()).Add($row) } }
        $Snapshot.Indexes["$Kind $Member"] = $index
    }
    $Snapshot.Indexes["$Kind $Member"]
}

function New-NotFoundError([string]$Kind, [string]$Name) {
    $code, $id = $Kinds[$Kind].Missing
    New-ClusterError $code "There is no $(($Kind -creplace '(?<=.)[A-Z]', ' $0').ToLower()) ""$Name"" (next: Get-$($Kinds[$Kind].Type.Name))" $id ObjectNotFound
}

function Find-Row([hashtable]$Snapshot, [string]$Kind, [string]$Name) {
    foreach ($member in 'name', ($Kind -eq 'Volume' ? 'volume' : 'id')) {
        if ($rows = (Get-Index $Snapshot $Kind $member)[$Name]) { return $rows[0] }
    }
    throw (New-NotFoundError $Kind $Name)
}

# Reads one object, without its whole list where the product can.
function Read-Row([hashtable]$Connection, [string]$Kind, [string]$Name) {
    $snapshot = New-Snapshot $Connection
    if ($Kind -notin 'Cluster', 'Node', 'Group', 'Resource') { return Find-Row $snapshot $Kind $Name }
    $row = Send-Request $Connection GET (@($Kinds[$Kind].Path) + @(if ($Kind -ne 'Cluster') { $Name }))
    $row.snapshot = $snapshot
    $row
}

function Read-Object([hashtable]$Connection, [string]$Kind, [string]$Name) { $Kinds[$Kind].Type::new((Read-Row $Connection $Kind $Name)) }

function Read-Again([ClusterObject]$Object) { Read-Object (Get-ObjectConnection $Object) (Get-Kind $Object) @(Get-ObjectPath $Object)[-1] }

function Update-Object([ClusterObject]$Object) {
    $row, $fresh = $Object.GetRow(), (Read-Again $Object).GetRow()
    $row.Clear()
    foreach ($key in $fresh.Keys) { $row[$key] = $fresh[$key] }
}

# An object of which only the name is known, such as an owner. The rest is read on first use.
function New-Reference([ClusterObject]$From, [string]$Kind, [string]$Name) {
    if ($Name) { $Kinds[$Kind].Type::new(@{ name = $Name; snapshot = $From.GetRow().snapshot; is_reference = $true }) }
}

# PowerShell hides the error of a property, which would then look empty.
function Invoke-Getter([scriptblock]$Getter) {
    try { & $Getter } catch { Write-Warning $_.Exception.Message; throw }
}

function Get-Field([ClusterObject]$Object, [string]$Member) {
    $row = $Object.GetRow()
    if ($row.is_reference) { $row = Invoke-Getter { Find-Row $row.snapshot (Get-Kind $Object) $row.name } }
    $row[$Member]
}

function Get-OwnCluster([ClusterObject]$Object) {
    $snapshot = $Object.GetRow().snapshot
    ($snapshot.Cluster ??= Invoke-Getter { Read-Object $snapshot.Connection Cluster })
}

function ConvertFrom-Property([Collections.IDictionary]$Property) {
    $value = $Property.value
    # A value that is hidden from this account must not pass for the real one.
    if (@($value).Where({ $_ -is [string] -and $_.Contains('(secret)') })) { return $null }
    switch ($Property.syntax) {
        DWORD { [uint32]$value }
        QWORD { [uint64]$value }
        MULTI_SZ { , [string[]]$value }
        BINARY { , [Convert]::FromHexString($value) }
        default { $value }
    }
}

function ConvertTo-Property([object]$Value, [string]$Syntax) {
    if ($null -eq $Value) { return $null }
    if ($Value -is [byte[]]) { return [Convert]::ToHexString($Value) }
    if ($Syntax -eq 'MULTI_SZ' -or $Value -is [Collections.IList]) { return , [string[]]@(if ('' -ne $Value) { $Value }) }
    if ($Value -is [enum] -or $Value -is [bool]) { return [int]$Value }
    # PowerShell reads 0xFFFFFFFF as -1.
    if ($Value -is [int] -and $Value -lt 0) { return $Value -band 0xFFFFFFFFL }
    $Value -is [ValueType] ? $Value : "$Value"
}

function Get-Properties([ClusterObject]$Object, [switch]$Private) {
    Send-Request (Get-ObjectConnection $Object) GET (@(Get-ObjectPath $Object) + 'properties') @{ private = $Private }
}

function Get-CommonProperty([ClusterObject]$Object, [string]$Name) {
    $row = $Object.GetRow()
    if (-not $row.properties) {
        $properties = @{}
        foreach ($property in Invoke-Getter { Get-Properties $Object }) { $properties[$property.name] = $property }
        $row.properties = $properties
    }
    ConvertFrom-Property $row.properties[$Name]
}

function Set-CommonProperty([ClusterObject]$Object, [string]$Name, [object]$Value, [string]$Syntax) {
    $parameters = @{ properties = @{ $Name = ConvertTo-Property $Value $Syntax } }
    Write-RestartWarning $Object (Send-Request (Get-ObjectConnection $Object) PATCH (@(Get-ObjectPath $Object) + 'properties') $parameters)
    Update-Object $Object
}

function Write-RestartWarning([ClusterObject]$Object, [object]$Result) {
    if ($Result.code -eq 5024) { Write-ClusterWarning $Result.message.Replace(@(Get-ObjectPath $Object)[-1], "$Object") }
}

function Rename-Object([ClusterObject]$Object, [string]$Name) {
    $null = Send-Request (Get-ObjectConnection $Object) POST (@(Get-ObjectPath $Object) + 'rename') @{ name = $Name }
    $Object.GetRow().name = $Name
}

# Copies and the groups of shared volumes are not roles. A template runs nowhere itself.
function Test-Hidden([Collections.IDictionary]$Group, [bool]$IncludeCopies) {
    $Group.group_type -eq $SharedVolumeGroup -or ($Group.copy_of -and -not $IncludeCopies)
}

function Test-Template([hashtable]$Snapshot, [string]$Group) { (Get-Index $Snapshot Group copy_of).Contains($Group) }

function Get-Owner([ClusterObject]$Object, [string]$Group) {
    $row = $Object.GetRow()
    # A group that was read by itself names its copies, which saves the list.
    $isTemplate = $row.Contains('resource_details') ? $row.Contains('copies') : (Invoke-Getter { Test-Template $row.snapshot $Group })
    if (-not $isTemplate) { New-Reference $Object Node (Get-Field $Object owner) }
}

function Get-VolumeDisk([ClusterSharedVolume]$Volume) {
    $row = $Volume.GetRow()
    [ClusterResource]::new((Invoke-Getter { Find-Row $row.snapshot Resource $row.disk }))
}

# Only a node that has the volume mounted knows its sizes.
function Get-VolumeInfo([ClusterSharedVolume]$Volume) {
    $row = $Volume.GetRow()
    $drive = [IO.DriveInfo]::GetDrives().Where({ $_.Name -ceq $row.folder -and $env:COMPUTERNAME -in $row.nodes.node })[0]
    $partition = $drive ? [pscustomobject]@{
        Name = $row.folder; FileSystem = $drive.DriveFormat; Size = $drive.TotalSize; FreeSpace = $drive.AvailableFreeSpace
        UsedSpace = $drive.TotalSize - $drive.TotalFreeSpace; PercentFree = 100 * $drive.AvailableFreeSpace / $drive.TotalSize
    } : $null
    [pscustomobject]@{ FriendlyVolumeName = $row.folder; MaintenanceMode = $row.maintenance; RedirectedAccess = $true; Partition = $partition }
}
