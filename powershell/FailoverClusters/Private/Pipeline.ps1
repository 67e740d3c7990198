# What all cmdlets share: finding their objects, -WhatIf and -Confirm, waiting, and reporting errors.

using namespace Microsoft.FailoverClusters.PowerShell
using namespace System.Management.Automation

# The longest that the HTTP API lets a request wait.
$script:WaitMaxSeconds = 1814400
# The cmdlet at work. Invoke-Work sets it for all that it calls.
$script:Cmdlet = $null

# A module does not see the preference variables of the script that calls it.
function Get-Preference([string]$Variable, [string]$Parameter) {
    $bound = $Cmdlet.MyInvocation.BoundParameters
    $bound.ContainsKey($Parameter) ? $bound[$Parameter] : $Cmdlet.SessionState.PSVariable.GetValue($Variable)
}

function Write-ClusterWarning([string]$Message) {
    if (-not $Cmdlet) { return Write-Warning $Message }
    $WarningPreference = Get-Preference WarningPreference WarningAction
    $Cmdlet.WriteWarning($Message)
}

function Write-ClusterError([ErrorRecord]$Record) {
    $ErrorActionPreference = Get-Preference ErrorActionPreference ErrorAction
    $Cmdlet.WriteError($Record)
}

# An error ends this piece of work, and not the pipeline. The results wait, so that no error of a later command is caught here.
function Invoke-Work([PSCmdlet]$Cmdlet, [scriptblock]$Work) {
    $failure = $null
    $results = try { & $Work } catch { $failure = [ErrorRecord]::new($_.Exception, $_.FullyQualifiedErrorId.Split(',')[0], $_.CategoryInfo.Category, $null) }
    if ($failure) { Write-ClusterError $failure } else { $results }
}

function Get-Argument([string]$Name) { $Cmdlet.MyInvocation.BoundParameters[$Name] }

# An object knows its cluster. So does one that is given in place of a name.
function Get-InputConnection([object]$InputObject = (Get-Argument InputObject)) {
    if ($InputObject -is [ClusterObject]) { return Get-ObjectConnection $InputObject }
    Get-Connection (Get-Argument Cluster)
}

function Assert-Input([object]$InputObject, [string[]]$Accepted) {
    if ($null -ne $InputObject -and (Get-Kind $InputObject) -notin $Accepted) {
        throw (New-UsageError "$($Cmdlet.MyInvocation.MyCommand) does not take a $($InputObject.GetType().Name) from the pipeline")
    }
}

# For a cmdlet that acts on the cluster as a whole. Work gets the connection.
function Invoke-OnCluster([PSCmdlet]$Cmdlet, [scriptblock]$Action) {
    Invoke-Work $Cmdlet { Assert-Input (Get-Argument InputObject) Cluster; & $Action (Get-InputConnection) }
}

# Runs the action for the object in the pipeline, or for each of the names. The first kind is that of a name.
function Invoke-OnTarget([PSCmdlet]$Cmdlet, [string[]]$Accepted, [string[]]$Names, [scriptblock]$Action) {
    $piped = Get-Argument InputObject
    if ($piped -is [string] -and -not $Names) { $Names, $piped = $piped, $null }
    if ($piped -is [ClusterObject] -and (Get-Kind $piped) -in $Accepted -and (-not $Names -or "$Names" -eq $piped)) {
        return Invoke-Work $Cmdlet { & $Action $piped }
    }
    foreach ($targetName in $Names ? $Names : '') {
        Invoke-Work $Cmdlet {
            if ($piped -is [ClusterObject] -and (Get-Kind $piped) -in $Accepted) { throw (New-UsageError 'Give a name or an object, not both') }
            Assert-Input $piped Cluster
            if (-not $targetName) { throw (New-UsageError "$($Cmdlet.MyInvocation.MyCommand) needs a name, or an object from the pipeline") }
            & $Action (Read-Object (Get-InputConnection $piped) $Accepted[0] $targetName)
        }
    }
}

function Test-Name([string]$Name, [string]$Pattern) {
    $Name -eq $Pattern -or ([WildcardPattern]::ContainsWildcardCharacters($Pattern) -and $(try { $Name -like $Pattern } catch { $false }))
}

# Lists objects for a Get- cmdlet, once all its input has arrived: one request then serves the whole pipeline, and is not stale.
# Parents has, for each kind of input, the member of a row that names it. Visible gets a row, and the input that it belongs to.
function Find-Object([PSCmdlet]$Cmdlet, [string]$Kind, [object[]]$Inputs, [hashtable]$Parents = @{}, [scriptblock]$Visible) {
    if (-not $Cmdlet.MyInvocation.ExpectingInput) { $Inputs = , (Get-Argument InputObject) }
    $patterns = @(Get-Argument Name) + @($Inputs.Where({ $_ -is [string] })) | Where-Object { $null -ne $_ }
    $Inputs = $Inputs.Where({ $_ -is [string] }) ? (, $null) : $Inputs
    $snapshots, $matched, $type = @{}, @{}, $Kinds[$Kind].Type
    $found = Invoke-Work $Cmdlet {
        foreach ($parent in $Inputs) {
            $member = $null -eq $parent ? $null : $Parents["$($KindOfType[$parent.GetType()])"]
            if (-not $member) { Assert-Input $parent Cluster }
            $connection = $parent -is [ClusterObject] ? $parent.GetRow().snapshot.Connection : (Get-InputConnection $null)
            $snapshot = ($snapshots["$($connection.Uri)$($connection.Cluster)"] ??= New-Snapshot $connection)
            $rows = $member ? ($snapshot.Indexes["$Kind $member"] ?? (Get-Index $snapshot $Kind $member))["$parent"] : (Get-List $snapshot $Kind)
            foreach ($row in $rows) {
                $isNamed = $isWanted = $false
                foreach ($pattern in $patterns) {
                    $isExact = $pattern -in $row.name, $row.id, $row.volume
                    if ($isExact -or (Test-Name $row.name $pattern)) { $isWanted = $matched[$pattern] = $true; $isNamed = $isNamed -or $isExact }
                }
                if ($isNamed -or (($isWanted -or $null -eq $patterns) -and (-not $Visible -or (& $Visible $row $parent)))) { $type::new($row) }
            }
        }
        $snapshots.IsComplete = $true
    }
    $found
    foreach ($pattern in $patterns) {
        if ($snapshots.IsComplete -and $Inputs.Count -and -not $matched[$pattern] -and $pattern -notmatch '[*?]') { Write-ClusterError (New-NotFoundError $Kind $pattern) }
    }
}

# Asks as -WhatIf and -Confirm demand. A cmdlet with -Force that destroys something asks by default, as in WSFC.
function Confirm-Change([string]$Description, [switch]$IsDestructive) {
    $WhatIfPreference = [bool](Get-Preference WhatIfPreference WhatIf)
    $confirm = Get-Preference ConfirmPreference Confirm
    $ConfirmPreference = $confirm -is [switch] ? ($confirm ? 'Low' : 'None') : $confirm
    $VerbosePreference = Get-Preference VerbosePreference Verbose
    if ($VerbosePreference -is [switch]) { $VerbosePreference = $VerbosePreference ? 'Continue' : 'SilentlyContinue' }
    if (-not $Cmdlet.ShouldProcess($Description, "$Description`?", $Cmdlet.MyInvocation.MyCommand)) { return $false }
    -not $IsDestructive -or (Get-Argument Force) -or $ConfirmPreference -ne 'High' -or $Cmdlet.ShouldContinue("$Description`?", $Cmdlet.MyInvocation.MyCommand)
}

# Returns the result, or nothing if the change was not made. -WhatIf shows the cluster's plan, or its refusal.
function Send-Change([hashtable]$Connection, [string]$Method, [string[]]$Path, [hashtable]$Parameters = @{}, [string]$Target, [switch]$IsDestructive) {
    $description = "$($Cmdlet.MyInvocation.MyCommand) $Target"
    if (Get-Preference WhatIfPreference WhatIf) {
        $plan = Send-Request $Connection $Method $Path ($Parameters + @{ plan = $true })
        $description = (@($description) + $plan.events.text + $plan.notes).Where({ $_ }) -join "`n  "
    }
    if (-not (Confirm-Change $description -IsDestructive:$IsDestructive)) { return }
    $wait = Get-Argument Wait
    $waiting = $wait -is [int] ? ($wait ? @{ timeout = [math]::Min($wait, $WaitMaxSeconds) } : @{ no_wait = $true }) : @{ timeout = $WaitMaxSeconds }
    , (Send-Request $Connection $Method $Path ($Parameters + $waiting))
}

# Changes an object through a route below its own, and returns it as it is afterwards.
function Edit-Object([ClusterObject]$Object, [string]$Method, [string]$Route, [hashtable]$Parameters = @{}, [ClusterObject]$Result = $Object) {
    try { $isDone = @(Send-Change (Get-ObjectConnection $Object) $Method (@(Get-ObjectPath $Object) + $Route) $Parameters $Object).Count }
    catch {
        # The end of -Wait is no error while the work goes on.
        $now = if ($_.Exception.NativeErrorCode -eq 1460 -and (Get-Argument Wait) -is [int]) { Read-Again $Result }
        if ($now.State -eq 'Failed') { throw (New-ClusterError 5038 """$now"" has failed: $($now.GetRow().status_text ?? $now.GetRow().reason)" ERROR_RESOURCE_FAILED) }
        $isDone = $now.State -like '*Pending' -or ($now -and $now.GetRow().waiting)
        if (-not $isDone) { throw }
    }
    if ($isDone) { Read-Again $Result }
}

function Remove-Object([ClusterObject]$Object, [hashtable]$Parameters = @{}) {
    $null = Send-Change (Get-ObjectConnection $Object) DELETE (Get-ObjectPath $Object) $Parameters $Object -IsDestructive
}
