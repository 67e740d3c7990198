# What the test scripts share. The tests of `crates/quorate/tests/cluster/powershell.rs` run them against real services.

$ErrorActionPreference = 'Stop'
$script:Failures = 0

function Test-Case([string]$Name, [scriptblock]$Script) {
    try { $null = & $Script }
    catch { $script:Failures++; "FAILED: $Name`: $($_.Exception.Message)`n$($_.ScriptStackTrace)" }
}

function Assert-Equal([object]$Actual, [string]$Expected) {
    if ("$Actual" -cne $Expected) { throw "expected <$Expected>, got <$Actual>" }
}

function Assert-Error([string]$Pattern, [scriptblock]$Script) {
    try { $null = & $Script }
    catch {
        $text = "$($_.Exception.NativeErrorCode) $($_.FullyQualifiedErrorId) $($_.Exception.Message)"
        if ($text -notmatch $Pattern) { throw "expected an error <$Pattern>, got <$text>" }
        return
    }
    throw "expected an error <$Pattern> from $Script"
}

function Connect-WhenReady([string]$Url, [string]$Token, [string]$Certificate) {
    $env:NO_PROXY, $secret = '127.0.0.1', [Net.NetworkCredential]::new('', $Token).SecurePassword
    Wait-Until { Connect-Cluster $Url -Token $secret -Certificate $Certificate -ErrorAction SilentlyContinue }
}

function Wait-Until([scriptblock]$Condition) {
    $end = (Get-Date).AddSeconds(60)
    while (-not (& $Condition)) {
        if ((Get-Date) -gt $end) { throw "never true: $Condition" }
        Start-Sleep -Milliseconds 100
    }
}
