# shellcheck shell=bash disable=SC2154
# Runs the scripts of powershell/tests that need real machines.

# try_cmdlets SCRIPT: the client uses the module of the package, through the program with a token's file and then over HTTPS.
try_cmdlets() (
    dpkg-deb --extract "$QUORATE_VM_DEB" "$work/package"
    export PSModulePath=$work/package/usr/local/share/powershell/Modules PATH=$work/package/usr/bin:$PATH:$HOME/.cache/quorate-ci/bin
    export QUORATE_CLUSTER=$work/token NO_PROXY=10.0.0.1 DOTNET_SYSTEM_GLOBALIZATION_INVARIANT=1 POWERSHELL_TELEMETRY_OPTOUT=1
    install -m 600 <(on n1 quorate access token file full) "$work/token"
    on n1 quorate web enable
    on n1 quorate web ca-certificate >"$work/ca.pem"
    run=(pwsh -NoProfile -NonInteractive -File "$lab/../../powershell/tests/$1.ps1")
    "${run[@]}" && "${run[@]}" -Url https://10.0.0.1:3346 -Token "$(on n1 quorate access token http full --bearer)" -Certificate "$work/ca.pem"
)
