# shellcheck shell=bash disable=SC2154
# The procedure of docs/upgrade.md, while a client is served.

# pack_last_release deb|rpm: writes $work/lab/old.FORMAT, which has the program and the unit of the last release.
# shellcheck disable=SC2034 # the variables of packaging/formats
pack_last_release() (
    cd "$lab/../.." || exit
    . packaging/formats
    version=$("$QUORATE_RELEASED" --version | cut -d ' ' -f 2) arch=x86_64 glibc=2.34
    export SOURCE_DATE_EPOCH=1
    mkdir "$work/old" "$work/packed"
    tar -C "$work/old" -xf "${QUORATE_VM_DEB%/*}/quorate-$(packaging/version)-x86_64-unknown-linux-gnu.tar.gz"
    strip -o "$work/old/usr/bin/quorate" "$QUORATE_RELEASED"
    git show "$(<system-tests/last-release):packaging/debian/quorate.service" >"$work/old/usr/lib/systemd/system/quorate.service"
    "make_$1" "$work/old" "$work/packed"
    mv "$work"/packed/* "$work/lab/old.$1"
)

fetch_page() { curl --silent --fail --noproxy '*' --max-time 30 --output /dev/null "http://$ADDRESS/ticker"; }

# Forms a cluster of n1 and n2, whose group Web runs on n1 with a web server and a ticker.
serve_web() {
    create_cluster
    # No lease is meant to expire here, and an emulator is slow to start the new program.
    on n1 quorate cluster set SameSubnetThreshold=30
    on n1 quorate role create application Web --command "busybox httpd -f -h /opt/lab" --address "$ADDRESS"
    on n1 quorate resource create ticker --group Web --type "Generic Application" CommandLine="/opt/lab/ticker tick"
    on n1 quorate group online Web
    add_node n2
    on n1 quorate quorum set --file-share /srv/witness
    eventually is_healthy n1
    eventually fetch_page
}

# expect_steps ACTIONS: sets $plan, and compares its steps.
expect_steps() {
    plan=$(on n1 quorate -o json cluster upgrade --plan) || wrong "there is no plan"
    [ "$(jq --raw-output '.steps[].action' <<<"$plan" | xargs)" = "$1" ] || wrong "the plan is not '$1': $plan"
}

# upgrade_with COMMAND...: installs the new package on both nodes, and then does what the plan says.
upgrade_with() {
    local begun client plan node command
    begun=$(now)
    start_pinging
    while sleep 0.5; do fetch_page && echo served || echo failed; done >"$logs/requests" &
    client=$!
    step "the packages are upgraded"
    on n1 "$@" || wrong "n1 is not upgraded"
    on n1 quorate cluster upgrade --plan
    expect_steps "install restart restart raise_level"
    on n2 "$@" || wrong "n2 is not upgraded"
    on n1 quorate cluster maintenance on
    expect_steps "resolve restart restart raise_level"
    [[ $plan == *"end maintenance mode"* ]] || wrong "the plan does not warn of maintenance mode: $plan"
    on n1 quorate cluster maintenance off
    kill $client
    sort "$logs/requests" | uniq --count
    [ "$(sort --unique "$logs/requests")" = served ] || wrong "requests have failed"
    not seen n1 stopping-tick "$begun" || wrong "the application was stopped"

    while read -r -u 3 node command; do
        step "$node# $command"
        on "$node" <<<"$command" || wrong "this step of the plan fails"
        eventually fetch_page || wrong "the client is not served"
    done 3< <(jq --raw-output '.steps[] | "\(.node // "n1") \(.commands[])"' <<<"$plan")
    expect_steps ""
    eventually is_healthy n2 || wrong "the cluster is not healthy"
    await_report n1 tick || wrong "the group has not returned"
    [ "$(senders tick "$begun")" = "n1 n2 n1" ] || wrong "the application ran on: $(senders tick "$begun")"
    echo "the longest wait for an answer: $(longest_gap . answer "$begun") ms"
}
