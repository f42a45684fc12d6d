#!/bin/bash
# node.sh ipv4|dual|ipv6: run by NodeTests in network, mount and PID namespaces of its own, which stand for a node.
# The script calls the plugins as a runtime does. The proxies are root without capabilities, and the application is nobody.
set -eu
[ $$ = 1 ] || { echo "needs namespaces of its own" >&2; exit 1; }
trap 'tail -n 5 ./*.log >&2' EXIT
mount -t tmpfs run /run
mkdir bin net.d /run/netns

v4='[{"subnet": "192.0.2.0/25"}]' v6='[{"subnet": "2001:db8:1::/64"}]'
case $1 in
  ipv4) ranges=$v4 node=192.0.2.254 service=198.51.100.1 ;;
  dual) ranges="$v4, $v6" node=192.0.2.254 service=2001:db8:2::1 ;;
  ipv6) ranges=$v6 node=2001:db8::254 service=2001:db8:2::1 ;;
esac
ip link set lo up
ip address add "$node" dev lo
sysctl -qw net.ipv6.conf.default.accept_dad=0
cp /usr/lib/cni/{bridge,host-local,portmap} bin
tee original > net.d/10-pods.conflist <<JSON
{"cniVersion": "1.0.0", "name": "pods", "plugins": [
  {"type": "bridge", "isDefaultGateway": true, "ipam": {"type": "host-local", "dataDir": "$PWD/ipam", "ranges": [$ranges]}},
  {"type": "portmap", "capabilities": {"portMappings": true}}
]}
JSON

wait_for() { until "$@" > /dev/null 2>&1; do [ $SECONDS -lt 280 ] || { echo "gave up on: $*" >&2; exit 1; }; sleep 0.2; done; }
in_pod() { nsenter --net="/run/netns/$1" setpriv --bounding-set -all "${@:2}"; }
as_application() { nsenter --net="/run/netns/$1" setpriv --reuid 65534 "${@:2}"; }
host() { if [[ $1 = *:* ]]; then echo "[$1]"; else echo "$1"; fi; }
# A call is refused only if its peer turns it down. A bad URL or a timeout gives another exit code.
get() {
  "${@:2}" curl -qsfg --noproxy '*' -m 20 "http://$1/hello" ||
    case $? in 1 | 7 | 22 | 52 | 55 | 56) echo refused ;; *) echo "curl failed with $?" ;; esac
}
gets() { [ "$(get "${@:2}")" = "$1" ]; }
addresses() { jq -r '.ips[].address | split("/")[0]' "$1.json"; }
count_rules() { "$@" iptables-save > rules && "$@" ip6tables-save >> rules && echo "$(grep -c CONSUL_ rules) rules"; }
outcome() { if grep -q 'is redirected' "$1"; then echo redirected; else echo waiting; fi; }

# call VERB POD ANNOTATION LIST: each plugin gets the result of the one before it, and the annotations if it declares the capability.
call() {
  local index result=null input
  for index in $(jq '.plugins | keys[]' "$4"); do
    input=$(jq --argjson index "$index" --argjson result "$result" --arg rules "$3" '
      {cniVersion, name} + .plugins[$index] + (if $result then {prevResult: $result} else {} end)
      | "io.kubernetes.cri.pod-annotations" as $key
      | if .capabilities[$key] then .runtimeConfig[$key] = {"k8sconsul.io/redirect-traffic": $rules} else . end' "$4")
    result=$(CNI_COMMAND=$1 CNI_CONTAINERID=$2 CNI_NETNS=/run/netns/$2 CNI_IFNAME=eth0 CNI_PATH=$PWD/bin \
      "bin/$(jq -r .type <<< "$input")" <<< "$input") || { echo "$result" >&2; return 1; }
    result=${result:-null}
  done
  echo "$result" > "$2.json"
}
add() { ip netns add "$1"; ip -n "$1" link set lo up; call ADD "$1" "$2" net.d/10-pods.conflist; }

rules=(-proxy-uid=0 -proxy-inbound-port=20000)
add db "${rules[*]}"
in_pod db consul-cni wait "${rules[@]}" > db-wait.log 2>&1 &
waiting=$!
wait_for grep Waiting db-wait.log
echo "before the installation: $(outcome db-wait.log)"

add early "${rules[*]}"
nsenter --net=/run/netns/early consul-cni wait "${rules[@]}" > early.log 2>&1 &
wait_for grep Waiting early.log
kill $!
wait $! || echo "stopped while it waits: $?"

# Only native code can be copied to a node.
if [ -e "$(readlink -f "$(command -v consul)").dll" ]; then
  mkdir bin/k8sconsul-cni.d
  install /dev/stdin bin/k8sconsul-cni <<END
#!/bin/sh
[ -z "\$CNI_PATH" ] || true >$PWD/bin/k8sconsul-cni.d/called
DOTNET_ROOT=${DOTNET_ROOT:-} exec $(command -v consul-cni)
END
else
  consul-cni install -bin-dir "$PWD/bin" > install.log
fi
consul-cni run -bin-dir "$PWD/bin" -conf-dir net.d -proxy-uid 0 > run.log 2>&1 &
installer=$!
wait $waiting
echo "after the installation: $(outcome db-wait.log)"
wait_for grep 'is chained' run.log

LD_DEBUG=files LD_DEBUG_OUTPUT=$PWD/loader add web "${rules[*]}"
grep -q file= loader.*
echo "uses of OpenSSL: $(cat loader.* | grep -c file=libssl)"
add plain ""
add changed "${rules[*]}"
in_pod changed consul-cni wait "${rules[@]}" -exclude-inbound-port=9100 > changed.log
nsenter --net=/run/netns/changed iptables-save | grep -q 'dport 9100'
echo "with an outdated annotation: $(outcome changed.log)"

# Offers a request as the init container does, and prints the reply.
ask='
import socket, sys
listener = socket.socket(socket.AF_UNIX)
listener.bind("\0k8sconsul-cni")
listener.listen()
node, _ = listener.accept()
try:
    node.sendall(sys.argv[1].encode())
    node.shutdown(socket.SHUT_WR)
    print(node.recv(4096).decode())
except OSError as error:
    print(error)'
as_application plain /usr/bin/python3 -c "$ask" "-proxy-uid=65534 -proxy-inbound-port=20000" > other.log
wait_for grep 'from the user 65534' run.log
echo "another user: $(count_rules nsenter --net=/run/netns/plain)"
ip netns attach node $$
python3 -c "$ask" "${rules[*]}" | grep -q 'that of the node'
echo "the node: refused, $(count_rules)"

cp net.d/10-pods.conflist cached
kill $installer
wait $installer
cmp original net.d/10-pods.conflist
echo "after the uninstall: restored"
in_pod web consul-cni wait "${rules[@]}" > web-wait.log
echo "started by the plugin alone: $(outcome web-wait.log)"

echo hello > hello
for pod in db plain; do in_pod $pod python3 -m http.server --bind :: 8080 > $pod.log 2>&1 & done
db=$(addresses db | head -n 1)
consul agent -dev -client "$node" -hcl "services = [
  {name = \"db\", address = \"$db\", port = 8080, connect {sidecar_service {
    port = 20000, tagged_addresses {virtual {address = \"$service\", port = 80}}, check {ttl = \"1h\", status = \"passing\"}}}},
  {name = \"web\", address = \"$(addresses web | head -n 1)\", connect {sidecar_service {port = 20000, proxy {mode = \"transparent\"}}}}]" \
  > agent.log 2>&1 &
CONSUL_HTTP_ADDR=$(host "$node"):8500
export CONSUL_HTTP_ADDR
for pod in db web; do in_pod $pod consul connect proxy -sidecar-for $pod -wait-for-registration > $pod-proxy.log 2>&1 & done
wait_for grep "ready to serve" db-proxy.log
wait_for grep "ready to serve" web-proxy.log
wait_for gets hello 127.0.0.1:8080 in_pod db
wait_for gets hello 127.0.0.1:8080 in_pod plain

get_all() { for address in $(addresses "$1"); do get "$(host "$address"):8080"; done | sort -u; }
echo "outside of the mesh: $(get_all plain), $(count_rules nsenter --net=/run/netns/plain)"
echo "plain text: $(get_all db)"
wait_for gets hello "$(host "$service")" as_application web
echo "allowed: hello"
virtual=$(curl -qsfg --noproxy '*' "$CONSUL_HTTP_ADDR/v1/health/connect/db" | grep -om1 '240\.[0-9.]*')
echo "virtual IP: $(get "$virtual" as_application web)"
consul intention create -deny web db > intention.log
wait_for gets refused "$(host "$service")" as_application web
echo "denied: refused"

call DEL changed "${rules[*]}" cached
echo "deleted with the former configuration"
