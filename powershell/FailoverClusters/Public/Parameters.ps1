# Private properties, which WSFC calls parameters.

using namespace Microsoft.FailoverClusters.PowerShell

$script:ParameterTypes = @{ SZ = 'String'; EXPAND_SZ = 'ExpandString'; MULTI_SZ = 'StringCollection'; DWORD = 'UInt32'; QWORD = 'UInt64'; BINARY = 'ByteArray' }

function Get-ParameterHolder([object]$Object) {
    Assert-Input $Object $Kinds.Keys
    $null -eq $Object ? (Read-Object (Get-InputConnection $null) Cluster) : (Get-Disk $Object)
}

<#
.SYNOPSIS
Gets the private properties of an object, with the values in effect. A value that is hidden from you is $null.
.EXAMPLE
Get-ClusterResource Worker | Get-ClusterParameter CommandLine
#>
function Get-ClusterParameter {
    [CmdletBinding(PositionalBinding = $false)]
    param(
        [Parameter(Position = 0)][ValidateNotNullOrEmpty()][string[]]$Name,
        [Parameter(ValueFromPipeline)][ValidateNotNull()][object]$InputObject,
        [ValidateNotNullOrEmpty()][string]$Cluster
    )
    process {
        Invoke-Work $PSCmdlet {
            $holder = Get-ParameterHolder $InputObject
            $properties = @(Get-Properties $holder -Private)
            foreach ($pattern in $Name ? $Name : '*') {
                $found = $properties.Where({ Test-Name $_.name $pattern })
                if (-not $found -and $pattern -notmatch '[*?]') {
                    throw (New-ClusterError 2 """$holder"" has no parameter $pattern (next: Get-ClusterParameter)" ERROR_FILE_NOT_FOUND ObjectNotFound)
                }
                foreach ($property in $found) {
                    $parameter = [ClusterParameter]::new($holder, $property.name, (ConvertFrom-Property $property))
                    $parameter.Type, $parameter.IsReadOnly = $ParameterTypes[$property.syntax], $property.read_only
                    $parameter
                }
            }
        }
    }
}

function Get-NewSyntax([object]$Value) {
    if ($Value -is [byte[]]) { 'binary' }
    elseif ($Value -is [Collections.IList]) { 'multi-sz' }
    elseif ($Value -is [long] -or $Value -is [uint64]) { 'qword' }
    elseif ($Value -is [ValueType]) { 'dword' }
    else { 'sz' }
}

# One request, so that all values are set or none.
function Set-Parameters([ClusterObject]$Holder, [Collections.IDictionary]$Values, [bool]$Create, [bool]$Delete) {
    $syntaxes, $properties = @{}, @{}
    foreach ($property in Get-Properties $Holder -Private) { $syntaxes[$property.name] = $property.syntax }
    foreach ($name in $Values.Keys) {
        if ($null -eq $Values[$name] -and -not $Delete) { throw (New-UsageError "$name has no value; -Delete resets it") }
        if (-not $syntaxes[$name] -and -not $Create) { throw (New-ClusterError 2 """$Holder"" has no parameter $name; -Create adds it" ERROR_FILE_NOT_FOUND ObjectNotFound) }
        $properties[$name] = $Delete ? $null : (ConvertTo-Property $Values[$name] $syntaxes[$name])
    }
    $types = @(if ($Create) { $Values.Keys | Where-Object { -not $syntaxes[$_] } | ForEach-Object { Get-NewSyntax $Values[$_] } | Select-Object -Unique })
    if ($types.Count -gt 1) { throw (New-UsageError 'Parameters that are created together need the same type') }
    $parameters = @{ private = $true; properties = $properties; type = $types[0] }
    Write-RestartWarning $Holder (Send-Change (Get-ObjectConnection $Holder) PATCH (@(Get-ObjectPath $Holder) + 'properties') $parameters $Holder)
}

<#
.SYNOPSIS
Sets private properties of an object: all of them, or none. -Create adds one of your own, and -Delete resets one.
.EXAMPLE
Get-ClusterResource Worker | Set-ClusterParameter -Multiple @{ CommandLine = '/usr/bin/worker'; User = 'shop' }
#>
function Set-ClusterParameter {
    [CmdletBinding(SupportsShouldProcess, PositionalBinding = $false, DefaultParameterSetName = 'One')]
    param(
        [Parameter(Position = 0, ParameterSetName = 'One')][string]$Name,
        [Parameter(Position = 1, ParameterSetName = 'One')][object]$Value,
        [Parameter(Mandatory, Position = 0, ParameterSetName = 'Many')][Collections.IDictionary]$Multiple,
        [switch]$Create,
        [switch]$Delete,
        [Parameter(ValueFromPipeline)][ValidateNotNull()][object]$InputObject,
        [ValidateNotNullOrEmpty()][string]$Cluster
    )
    end {
        $inputs = $MyInvocation.ExpectingInput ? @($input) : (, $InputObject)
        $hasValue = $PSBoundParameters.ContainsKey('Value')
        foreach ($object in $inputs.Where({ $_ -isnot [ClusterParameter] })) {
            Invoke-Work $PSCmdlet {
                if (-not $Name -and -not $Multiple) { throw (New-UsageError 'Set-ClusterParameter needs -Name or -Multiple') }
                Set-Parameters (Get-ParameterHolder $object) ($Multiple ?? @{ $Name = $Value }) $Create $Delete
            }
        }
        $byHolder = $inputs.Where({ $_ -is [ClusterParameter] }) | Group-Object { @((Get-ObjectConnection $_.ClusterObject)['Uri', 'Cluster']) + (Get-ObjectPath $_.ClusterObject) -join '/' }
        foreach ($parameters in $byHolder) {
            Invoke-Work $PSCmdlet {
                if ($Name -or $Multiple) { throw (New-UsageError 'A parameter from the pipeline has its name already; give only -Value') }
                $values = @{}
                foreach ($parameter in $parameters.Group) { $values[$parameter.Name] = $hasValue ? $Value : $parameter.Value }
                Set-Parameters (Get-ParameterHolder $parameters.Group[0].ClusterObject) $values $Create $Delete
            }
        }
    }
}
