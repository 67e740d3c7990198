# The types and enums, under WSFC's names. PowerShell's own classes have no namespace, and Add-Type takes seconds.

using namespace System.Reflection
using namespace System.Reflection.Emit

$script:Namespace = 'Microsoft.FailoverClusters.PowerShell'

$enums = @{
    ClusterNodeState             = @{ Unknown = -1; Up = 0; Down = 1; Paused = 2; Joining = 3 }
    ClusterNodeDrainStatus       = @{ NotInitiated = 0; InProgress = 1; Completed = 2; Failed = 3 }
    ClusterNodeStatusInformation = @{ Normal = 0; Isolated = 1; Quarantined = 2 }
    ClusterGroupState            = @{ Unknown = -1; Online = 0; Offline = 1; Failed = 2; PartialOnline = 3; Pending = 4 }
    ClusterResourceState         = @{
        Unknown = -1; Inherited = 0; Initializing = 1; Online = 2; Offline = 3; Failed = 4; Pending = 128; OnlinePending = 129; OfflinePending = 130
    }
    ClusterNetworkState          = @{ Unknown = -1; Unavailable = 0; Down = 1; Partitioned = 2; Up = 3 }
    ClusterNetInterfaceState     = @{ Unknown = -1; Unavailable = 0; Failed = 1; Unreachable = 2; Up = 3 }
    ClusterNetworkRole           = @{ None = 0; Cluster = 1; Client = 2; ClusterAndClient = 3 }
    ResumeClusterNodeFailbackType = @{ NoFailback = 0; Immediate = 1; Policy = 2 }
    GroupType                    = @{
        Cluster = 1; AvailableStorage = 2; Temporary = 3; ClusterSharedVolume = 4; ClusterStoragePool = 5; FileServer = 100; DhcpServer = 102
        Dtc = 103; Msmq = 104; Wins = 105; StandAloneDfs = 106; GenericApplication = 107; GenericService = 108; GenericScript = 109
        IScsiNameService = 110; VirtualMachine = 111; TsSessionBroker = 112; IScsiTarget = 113; ScaleoutFileServer = 114
        VMReplicaBroker = 115; TaskScheduler = 116; Unknown = 9999
    }
}
$classes = 'Cluster', 'ClusterNode', 'ClusterGroup', 'ClusterResource', 'ClusterResourceType', 'ClusterNetwork', 'ClusterNetworkInterface',
'ClusterSharedVolume'

function Add-Code([ILGenerator]$Generator, [object[]]$Instructions) {
    foreach ($instruction in $Instructions) {
        if ($instruction -is [string]) { $Generator.Emit([OpCodes]::$instruction) } else { $Generator.Emit([OpCodes]::($instruction[0]), $instruction[1]) }
    }
    $Generator.Emit([OpCodes]::Ret)
}

# An object has a table with all that is known of it. It prints, equals and sorts as its name.
function Add-BaseClass([ModuleBuilder]$Module) {
    $class = $Module.DefineType("$Namespace.ClusterObject", 'Public', [object], [type[]][IComparable])
    $field = $class.DefineField('row', [Collections.IDictionary], 'Private')
    $constructor = $class.DefineConstructor('Public', 'Standard', [type[]][Collections.IDictionary])
    Add-Code $constructor.GetILGenerator() 'Ldarg_0', ('Call', [object].GetConstructor(@())), 'Ldarg_0', 'Ldarg_1', ('Stfld', $field)
    $toText = 'Call', [Convert].GetMethod('ToString', [type[]][object])
    $name = 'Ldarg_0', ('Ldfld', $field), ('Ldstr', 'name'), ('Callvirt', [Collections.IDictionary].GetMethod('get_Item')), $toText
    $comparer = , ('Call', [StringComparer].GetMethod('get_OrdinalIgnoreCase'))
    $compare = { param([string]$Method, [type[]]$Arguments) , (, ('Callvirt', [StringComparer].GetMethod($Method, $Arguments))) }
    $define = { param([string]$Method, [type]$Result, [type[]]$Arguments) $class.DefineMethod($Method, 'Public, Virtual', $Result, $Arguments).GetILGenerator() }
    Add-Code (& $define GetRow ([Collections.IDictionary]) @()) 'Ldarg_0', ('Ldfld', $field)
    Add-Code (& $define ToString ([string]) @()) $name
    Add-Code (& $define GetHashCode ([int]) @()) ($comparer + $name + (& $compare GetHashCode ([string])))
    Add-Code (& $define Equals ([bool]) ([object])) ($comparer + $name + ('Ldarg_1', $toText) + (& $compare Equals ([string], [string])))
    Add-Code (& $define CompareTo ([int]) ([object])) ($comparer + $name + ('Ldarg_1', $toText) + (& $compare Compare ([string], [string])))
    $class.CreateType()
}

# Scripts also make one themselves, from an object, a name and a value.
function Add-ParameterClass([ModuleBuilder]$Module) {
    $class = $Module.DefineType("$Namespace.ClusterParameter", 'Public')
    $types = [ordered]@{ ClusterObject = [object]; Name = [string]; Value = [object]; Type = [string]; IsReadOnly = [bool] }
    $fields = foreach ($name in $types.Keys) { $class.DefineField($name, $types[$name], 'Public') }
    $constructor = $class.DefineConstructor('Public', 'Standard', [type[]]([object], [string], [object]))
    Add-Code $constructor.GetILGenerator() @('Ldarg_0', ('Call', [object].GetConstructor(@())),
        'Ldarg_0', 'Ldarg_1', ('Stfld', $fields[0]), 'Ldarg_0', 'Ldarg_2', ('Stfld', $fields[1]), 'Ldarg_0', 'Ldarg_3', ('Stfld', $fields[2]))
    $null = $class.CreateType()
}

# Types outlive the module, so a second import finds them.
if (-not ("$Namespace.ClusterObject" -as [type])) {
    $module = [AssemblyBuilder]::DefineDynamicAssembly([AssemblyName]$Namespace, 'Run').DefineDynamicModule($Namespace)
    foreach ($name in $enums.Keys) {
        $enum = $module.DefineEnum("$Namespace.$name", 'Public', [int])
        foreach ($member in $enums[$name].GetEnumerator()) { $null = $enum.DefineLiteral($member.Key, $member.Value) }
        $null = $enum.CreateType()
    }
    $base = Add-BaseClass $module
    foreach ($name in $classes) {
        $class = $module.DefineType("$Namespace.$name", 'Public', $base)
        $constructor = $class.DefineConstructor('Public', 'Standard', [type[]][Collections.IDictionary])
        Add-Code $constructor.GetILGenerator() 'Ldarg_0', 'Ldarg_1', ('Call', $base.GetConstructors()[0])
        $null = $class.CreateType()
    }
    Add-ParameterClass $module
}
