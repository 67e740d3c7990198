# Sends the requests of the HTTP API: over HTTPS after Connect-Cluster, and otherwise through the program `quorate`.
#
# A connection is a table. It has Client and Uri for HTTPS, or else Cluster, the value of --cluster.

using namespace System.Management.Automation
using namespace System.Net.Http

# Those of Connect-Cluster, the latest first. Each has the Names that select it.
$script:Connections = @()
$script:QueryParameters = 'plan', 'no_wait', 'timeout'
$script:Utf8 = [Text.UTF8Encoding]::new($false)

function Get-Connection([string]$Cluster) {
    if ($Cluster -in '.', 'localhost') { return @{ Cluster = '' } }
    foreach ($connection in $script:Connections) { if (-not $Cluster -or $Cluster -in $connection.Names) { return $connection } }
    @{ Cluster = $Cluster -match '^[\w-]+$' -and (Test-OwnCluster $Cluster) ? '' : $Cluster }
}

function Test-OwnCluster([string]$Name) {
    try { $Name -eq (Invoke-Quorate '' ('--local', 'cluster', 'show')).name -or $Name -in (Invoke-Quorate '' ('--local', 'node', 'list')).name } catch { $false }
}

# The HRESULT of the exception has the code, as in WSFC.
function New-ClusterError([int]$Code, [string]$Message, [string]$Name, [ErrorCategory]$Category = 'InvalidOperation') {
    $exception = [ComponentModel.Win32Exception]::new($Code, $Message)
    $exception.HResult = 0x80070000 -bor $Code
    [ErrorRecord]::new($exception, $Name, $Category, $null)
}

function New-UsageError([string]$Message) { New-ClusterError 87 $Message ERROR_INVALID_PARAMETER InvalidArgument }

function ConvertTo-ClusterError([Collections.IDictionary]$Failure) {
    $message = $Failure.message.Replace('within --timeout', 'in time') + $(if ($Failure.next) { " (next: $($Failure.next))" })
    if ($Failure.outcome -eq 'unknown') { return New-ClusterError $Failure.code $message OutcomeUnknown OperationTimeout }
    New-ClusterError $Failure.code $message $Failure.name $(if ($Failure.name -like '*_NOT_FOUND') { 'ObjectNotFound' } else { 'InvalidOperation' })
}

# A text that looks like a date stays a text.
function ConvertFrom-Response([string]$Text) { ConvertFrom-Json $Text -AsHashtable -DateKind String }

function Send-Request([hashtable]$Connection, [string]$Method, [string[]]$Path, [hashtable]$Parameters = @{}) {
    $body = @{}
    $query = foreach ($entry in $Parameters.GetEnumerator()) {
        $value = $entry.Value -is [switch] ? [bool]$entry.Value : $entry.Value
        if ($null -eq $value) { continue }
        if ($Method -in 'GET', 'DELETE' -or $entry.Key -in $QueryParameters) { "$($entry.Key)=$([uri]::EscapeDataString($value))" }
        else { $body[$entry.Key] = $value }
    }
    $json = $body.Count ? (ConvertTo-Json $body -Depth 4 -Compress) : ''
    if ($Connection.Client) { Send-HttpRequest $Connection $Method $Path ($query -join '&') $json }
    else { Invoke-Quorate $Connection.Cluster (@('request', '--', $Method, ($query -join '&')) + $Path) $json }
}

# PowerShell's own call of a program would expand wildcards and ~ in the arguments.
function Invoke-Quorate([string]$Cluster, [string[]]$Arguments, [string]$Body) {
    $start = [Diagnostics.ProcessStartInfo]::new('quorate', [string[]](@('--output=json') + @(if ($Cluster) { "--cluster=$Cluster" }) + $Arguments))
    $start.RedirectStandardInput = $start.RedirectStandardOutput = $start.RedirectStandardError = $true
    $start.StandardInputEncoding = $start.StandardOutputEncoding = $start.StandardErrorEncoding = $Utf8
    $start.WorkingDirectory = $ExecutionContext.SessionState.Path.CurrentFileSystemLocation.ProviderPath
    try { $process = [Diagnostics.Process]::Start($start) }
    catch { throw (New-ClusterError 2 'The program quorate is not in PATH; from another machine, use Connect-Cluster' ERROR_FILE_NOT_FOUND) }
    try {
        $output, $errors = $process.StandardOutput.ReadToEndAsync(), $process.StandardError.ReadToEndAsync()
        $process.StandardInput.Write($Body)
        $process.StandardInput.Close()
        # In steps, so that Ctrl+C is noticed.
        while (-not $process.WaitForExit(200)) { }
        $notes = @($errors.Result.Split("`n").Where({ $_ }).ForEach({ $_.StartsWith('{') ? (ConvertFrom-Response $_) : @{ warning = $_ } }))
        $notes.ForEach({ if ($_.warning) { Write-ClusterWarning $_.warning } })
        if ($process.ExitCode -eq 0) { return ConvertFrom-Response $output.Result }
        throw (ConvertTo-ClusterError ($notes.Where({ $_.outcome })[0] ?? @{ code = 1359; outcome = 'unknown'; message = "quorate ended with status $($process.ExitCode)" }))
    }
    finally { $process.Dispose() }
}

function Send-HttpRequest([hashtable]$Connection, [string]$Method, [string[]]$Path, [string]$Query, [string]$Body) {
    # A URL would lose these segments, and name another route.
    if ($Path.Where({ $_ -in '', '.', '..' })) { throw (New-UsageError 'A name cannot be empty, or only dots') }
    $uri = "$($Connection.Uri)/api/v1/$($Path.ForEach({ [uri]::EscapeDataString($_) }) -join '/')?$Query"
    foreach ($attempt in 1..30) {
        $request = [HttpRequestMessage]::new($Method, $uri)
        if ($Body) { $request.Content = [StringContent]::new($Body, $Utf8, 'application/json') }
        $sent = $Connection.Client.SendAsync($request)
        while (-not ([IAsyncResult]$sent).AsyncWaitHandle.WaitOne(200)) { }
        if (-not $sent.IsCompletedSuccessfully) {
            $wasSent = $sent.Exception.InnerException.HttpRequestError -notin 'NameResolutionError', 'ConnectionError', 'SecureConnectionError'
            $message = "$($Connection.Uri) does not answer: $($sent.Exception.GetBaseException().Message)"
            if ($sent.Exception.InnerException.HttpRequestError -eq 'SecureConnectionError') {
                $message = "$($Connection.Uri) is not trusted: give -Certificate the output of ""quorate web ca-certificate"", and use a name of the node"
            }
            $outcome = $wasSent -and $Method -ne 'GET' ? 'unknown' : 'refused'
            throw (ConvertTo-ClusterError @{ code = 1722; name = 'RPC_S_SERVER_UNAVAILABLE'; message = $message; outcome = $outcome })
        }
        $response = $sent.Result
        if ($response.StatusCode -ne 429) { break }
        Start-Sleep -Milliseconds 200
    }
    if ($response.Content.Headers.ContentType.MediaType -ne 'application/json') {
        throw (ConvertTo-ClusterError @{ code = 13; message = "$($Connection.Uri) answers with status $([int]$response.StatusCode), and no JSON"; outcome = 'unknown' })
    }
    $result = ConvertFrom-Response $response.Content.ReadAsStringAsync().Result
    if (-not $response.IsSuccessStatusCode) { throw (ConvertTo-ClusterError $result) }
    $notes = if ($response.Headers.Contains('Quorate-Note')) { $response.Headers.GetValues('Quorate-Note') } elseif ($result -is [Collections.IDictionary]) { $result.notes }
    if ($Query -notmatch '\bplan=') { foreach ($note in $notes) { Write-ClusterWarning ($note -replace '^warning: ') } }
    $result
}

# The name of the node that this machine is, or else its host name.
function Get-OwnName {
    $status = try { Invoke-Quorate '' ('--local', '--timeout=5s', 'node', 'list') | Where-Object is_local } catch { $null }
    $isHere = $status.pid -and [IO.File]::Exists("/proc/$($status.pid)/comm") -and [IO.File]::ReadAllText("/proc/$($status.pid)/comm") -like 'quorate*'
    $isHere ? $status.name : [Environment]::MachineName
}
