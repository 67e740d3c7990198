# Makes a role of the unit shop.service: through the command, and then through the HTTP API.
param([string]$Url, [string]$Token, [string]$Certificate)
. "$PSScriptRoot/common.ps1"
Import-Module FailoverClusters

foreach ($transport in 'command', 'HTTP') {
    Test-Case "a service role by $transport" {
        if ($transport -eq 'HTTP') { Connect-WhenReady $Url $Token $Certificate }
        $role = Add-ClusterGenericServiceRole -ServiceName shop
        Assert-Equal ($role.Name, $role.State, $role.GroupType) 'shop Online GenericService'
        Assert-Equal ($role | Get-ClusterResource | Get-ClusterParameter ServiceName).Value shop
        $role | Remove-ClusterGroup -RemoveResources -Force
    }
}

exit $Failures
