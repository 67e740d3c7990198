# Cmdlets that write files.

<#
.SYNOPSIS
Looks for problems, warns of each, and writes a report. It disturbs nothing, so -Force changes nothing.
.EXAMPLE
Test-Cluster -ReportName validation
#>
function Test-Cluster {
    [CmdletBinding(PositionalBinding = $false)]
    param(
        [Parameter(Position = 0)][ValidateNotNullOrEmpty()][string[]]$Node,
        [ValidateNotNullOrEmpty()][string[]]$Include,
        [ValidateNotNullOrEmpty()][string[]]$Ignore,
        [string]$ReportName = "Validation Report $(Get-Date -Format 'yyyy.MM.dd HH.mm.ss')",
        [switch]$List,
        [switch]$Force,
        [Parameter(ValueFromPipeline)][ValidateNotNull()][object]$InputObject,
        [ValidateNotNullOrEmpty()][string]$Cluster
    )
    process {
        Invoke-OnCluster $PSCmdlet {
            param($connection)
            $findings = @(Send-Request $connection GET validation)
            if ($List) { return $findings.check | Sort-Object -Unique | ForEach-Object { [pscustomobject]@{ DisplayName = $_ } } }
            foreach ($check in $Include.Where({ $_ -notin $findings.check })) { throw (New-UsageError "There is no test ""$check"" (next: Test-Cluster -List)") }
            foreach ($machine in $Node.Where({ $_ -notin $findings.node })) { throw (New-UsageError "$machine was not tested, because it is not a running node (next: Get-ClusterNode)") }
            $findings = $findings.Where({ (-not $Node -or -not $_.node -or $_.node -in $Node) -and (-not $Include -or $_.check -in $Include) -and $_.check -notin $Ignore })
            foreach ($finding in $findings.Where({ $_.severity -ne 'Passed' })) { Write-ClusterWarning "$($finding.severity): $($finding.node ?? 'cluster'): $($finding.text)" }
            $rows = $findings.ForEach({ [pscustomobject]@{ Result = $_.severity; Node = $_.node; Test = $_.check; Description = $_.text; Next = $_.next } })
            Write-Report ($ReportName -match '\.html?$' ? $ReportName : "$ReportName.htm") ($rows | ConvertTo-Html -Title 'Validation report' -Charset UTF-8)
        }
    }
}

<#
.SYNOPSIS
Writes the cluster's events to NODE_cluster.log. All nodes have the same events; journalctl has the log of each service.
.EXAMPLE
Get-ClusterLog -TimeSpan 30 -Destination /tmp
#>
function Get-ClusterLog {
    [CmdletBinding(PositionalBinding = $false)]
    param(
        [Parameter(Position = 0)][ValidateNotNullOrEmpty()][string[]]$Node,
        [string]$Destination = '.',
        [Alias('Span')][uint32]$TimeSpan,
        [Alias('lt')][switch]$UseLocalTime,
        [Parameter(ValueFromPipeline)][ValidateNotNull()][object]$InputObject,
        [ValidateNotNullOrEmpty()][string]$Cluster
    )
    process {
        Invoke-OnCluster $PSCmdlet {
            param($connection)
            $snapshot = New-Snapshot $connection
            $names = $Node ? $Node.ForEach({ (Find-Row $snapshot Node $_).name }) : (Get-List $snapshot Node).name
            $lines = foreach ($entry in Send-Request $connection GET events @{ limit = 0; since = $TimeSpan ? "$($TimeSpan)m" : $null }) {
                $time = [datetimeoffset]::Parse($entry.time, [cultureinfo]::InvariantCulture)
                $level = @{ Information = 'INFO '; Warning = 'WARN ' }[$entry.level] ?? 'ERR  '
                "$(($UseLocalTime ? $time.LocalDateTime : $time.UtcDateTime).ToString('yyyy/MM/dd-HH:mm:ss.fff', [cultureinfo]::InvariantCulture)) $level $($entry.text)"
            }
            foreach ($name in $names) { Write-Report (Join-Path $Destination "$($name)_cluster.log") $lines }
        }
    }
}

function Write-Report([string]$Path, [string[]]$Lines) {
    $file = $Cmdlet.GetUnresolvedProviderPathFromPSPath($Path)
    $null = [IO.Directory]::CreateDirectory((Split-Path $file))
    [IO.File]::WriteAllLines($file, [string[]]($Lines ?? @()))
    [IO.FileInfo]$file
}
