#!/bin/bash
# Run by ProxyCommandTests in network, mount and PID namespaces of its own. The proxies are root, the calling application is nobody.
set -eu
[ $$ = 1 ] || { echo "needs namespaces of its own" >&2; exit 1; }
trap 'tail -n 5 ./*.log >&2' EXIT

wait_for() { until "$@" > /dev/null 2>&1; do [ $SECONDS -lt 50 ] || exit 1; sleep 0.1; done; }
as_application() { setpriv --reuid 65534 "$@"; }
outside() { nsenter --net="/proc/$peer/ns/net" "$@"; }
# A call is refused only if its peer turns it down. A bad URL or a timeout gives another exit code.
get() {
  "$1" curl -qsfg --noproxy '*' -m 20 "http://$2/hello" ||
    case $? in 1 | 7 | 22 | 52 | 55 | 56) echo refused ;; *) echo "curl failed with $?" ;; esac
}

ip link set lo up
unshare --net sh -c 'touch peer; exec sleep 600' &
peer=$!
wait_for test -e peer
ip link add pod type veth peer name host netns $peer
ip address add 192.0.2.1/24 dev pod
ip address add 2001:db8::1/64 dev pod nodad
ip link set pod up
outside sh -c 'ip address add 192.0.2.2/24 dev host && ip address add 2001:db8::2/64 dev host nodad && ip link set host up'
ip route add 240.0.0.0/4 dev pod

echo hello > hello
python3 -m http.server --bind :: 8080 > db.log 2>&1 &
outside python3 -m http.server --bind :: 9090 > outside.log 2>&1 &
consul agent -dev -hcl 'services = [
  {name = "db", port = 8080, connect {sidecar_service {port = 20000, check {ttl = "1h", status = "passing"}}}},
  {name = "web", connect {sidecar_service {port = 20001, proxy {mode = "transparent"}}}}]' > agent.log 2>&1 &
consul connect proxy -sidecar-for db -sidecar-for web -wait-for-registration > proxy.log 2>&1 &
wait_for grep "ready to serve" proxy.log
wait_for outside curl -sfg --noproxy '*' 'http://[2001:db8::1]:8080'
wait_for curl -sf --noproxy '*' http://192.0.2.2:9090

consul connect redirect-traffic -proxy-uid 0 -proxy-inbound-port 20000 -exclude-inbound-port 8000:8100 > redirect.log
echo "excluded: $(get outside 192.0.2.1:8080) $(get outside '[2001:db8::1]:8080')"
consul connect redirect-traffic -proxy-uid 0 -proxy-id db-sidecar-proxy > redirect.log
echo "plaintext: $(get outside 192.0.2.1:8080) $(get outside '[2001:db8::1]:8080')"
echo "jumps: $(iptables-save -t nat | grep -cE '^-A (OUTPUT|PREROUTING)')"

virtual() { curl -sf 127.0.0.1:8500/v1/health/connect/db | grep -om1 '240\.[0-9.]*'; }
reaches_db() { [ "$(get as_application "$(virtual)")" = hello ]; }
wait_for reaches_db
echo "passthrough: $(get as_application 192.0.2.2:9090) $(get as_application '[2001:db8::2]:9090')"

curl -sf -X PUT 127.0.0.1:8500/v1/config -d '{"Kind": "mesh", "TransparentProxy": {"MeshDestinationsOnly": true}}' > config.log
is_confined() { [ "$(get as_application 192.0.2.2:9090)" = refused ]; }
wait_for is_confined
echo "mesh only: $(get as_application "$(virtual)") $(get as_application '[2001:db8::2]:9090')"
