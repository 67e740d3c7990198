# The members of the objects: those below, and the common properties of Properties.csv, which ./fix generates.

using namespace Microsoft.FailoverClusters.PowerShell
using namespace System.Management.Automation.Runspaces

$rename = { Rename-Object $this $Value }
$id = { "$(Get-Field $this id)" }
$name = { $this.ToString() }
# A getter, or a getter and a setter. A common property here needs no request of its own, and keeps its setter.
$script:Members = @{
    Cluster          = @{ Name = $name, $rename; Id = { Get-Field $this instance }; Domain = { '' } }
    Node             = @{
        Name = $name; NodeName = $name; Id = $id; State = { [ClusterNodeState](Get-Field $this state) }
        DrainStatus       = { [ClusterNodeDrainStatus](Get-Field $this drain_status) }
        StatusInformation = { [Enum]::ToObject([ClusterNodeStatusInformation], (Get-Field $this status_information)) }
    }
    Group            = @{
        Name = $name, $rename; Id = $id; State = { [ClusterGroupState](Get-Field $this state) }; OwnerNode = { Get-Owner $this $this }
        GroupType = { [Enum]::ToObject([GroupType], (Get-Field $this group_type)) }; IsCoreGroup = { Get-Field $this core }
        Priority  = { [uint32](Get-Field $this priority) }
    }
    Resource         = @{
        Name = $name, $rename; Id = $id; State = { [ClusterResourceState](Get-Field $this state) }
        OwnerGroup = { New-Reference $this Group (Get-Field $this group) }; OwnerNode = { Get-Owner $this (Get-Field $this group) }
        ResourceType = { New-Reference $this ResourceType (Get-Field $this type) }
        IsCoreResource = { Get-Field $this core }; MaintenanceMode = { Get-Field $this maintenance }
    }
    ResourceType     = @{ Name = $name; DisplayName = { Get-Field $this display_name }, { Set-CommonProperty $this Name $Value } }
    Network          = @{
        Name = $name, $rename; Id = $id; State = { [ClusterNetworkState](Get-Field $this state) }
        Role = { [ClusterNetworkRole](Get-Field $this role) }, { Set-CommonProperty $this Role ([ClusterNetworkRole]$Value) }
        Metric = { [uint32](Get-Field $this metric) }
    }
    NetworkInterface = @{
        Name = $name; Id = $id; State = { [ClusterNetInterfaceState](Get-Field $this state) }; Adapter = { Get-Field $this adapter }
        Node = { New-Reference $this Node (Get-Field $this node) }; Network = { New-Reference $this Network (Get-Field $this network) }
    }
    Volume           = @{
        Name = $name; Id = { (Get-VolumeDisk $this).Id }; State = { (Get-VolumeDisk $this).State }; OwnerNode = { (Get-VolumeDisk $this).OwnerNode }
        SharedVolumeInfo = { Get-VolumeInfo $this }
    }
}

$getCommon = { Get-CommonProperty $this $Member }
$setCommon = { Set-CommonProperty $this $Member $Value $Syntaxes["$(Get-Kind $this) $Member"] }
$script:Syntaxes = @{}
foreach ($property in (Import-Csv "$PSScriptRoot/../Properties.csv").Where({ $_.Name -ne 'Name' })) {
    $getter, $setter = $Members[$property.Kind][$property.Name]
    $Members[$property.Kind][$property.Name] = ($getter ?? $getCommon), ($setter ?? ($property.Access -eq 'ReadWrite' ? $setCommon : $null))
    $Syntaxes["$($property.Kind) $($property.Name)"] = $property.Syntax
}

# A member runs outside of the module. It gets back in through these, which its snapshot has.
$script:Accessors = @{
    Get    = { param([object]$this, [string]$Member) & @($Members[$KindOfType[$this.GetType()]][$Member])[0] }
    Set    = { param([object]$this, [string]$Member, [object]$Value) & $Members[$KindOfType[$this.GetType()]][$Member][1] }
    Update = { param([object]$this) Update-Object $this }
}

Update-TypeData -Force -TypeData @(foreach ($kind in $Members.Keys) {
        $data = [TypeData]::new($Kinds[$kind].Type)
        if ($kind -ne 'Cluster') { $Members[$kind].Cluster = { Get-OwnCluster $this } }
        $names = [string[]]$Members[$kind].Keys
        [array]::Sort($names)
        foreach ($member in $names) {
            $getter = $member -eq 'Name' ? $name : [scriptblock]::Create("& `$this.GetRow().snapshot.Accessors.Get `$this $member")
            $setter = @($Members[$kind][$member])[1] ? [scriptblock]::Create("& `$this.GetRow().snapshot.Accessors.Set `$this $member `$args[0]") : $null
            $data.Members.Add($member, [ScriptPropertyData]::new($member, $getter, $setter))
        }
        $data.Members.Add('Update', [ScriptMethodData]::new('Update', { & $this.GetRow().snapshot.Accessors.Update $this }))
        $data
    })
