#!/bin/sh
# Starts the agent with the conventions of the official image: addresses from interfaces, one file of local
# configuration from the environment, data and configuration in fixed places, and not as root.
set -e

# A ready option in CONSUL_BIND or CONSUL_CLIENT comes first. Of an interface the agent itself finds the address;
# the template is its own.
bind=
if [ -z "${CONSUL_BIND:-}" ] && [ -n "${CONSUL_BIND_INTERFACE:-}" ]; then
  echo "==> Binding to the address of interface '$CONSUL_BIND_INTERFACE', setting bind option..."
  bind="-bind={{ GetInterfaceIP \"$CONSUL_BIND_INTERFACE\" }}"
fi

client=
if [ -z "${CONSUL_CLIENT:-}" ] && [ -n "${CONSUL_CLIENT_INTERFACE:-}" ]; then
  echo "==> Serving clients on the address of interface '$CONSUL_CLIENT_INTERFACE', setting client option..."
  client="-client={{ GetInterfaceIP \"$CONSUL_CLIENT_INTERFACE\" }}"
fi

data=${CONSUL_DATA_DIR:-/consul/data}
config=${CONSUL_CONFIG_DIR:-/consul/config}
if [ -n "${CONSUL_LOCAL_CONFIG:-}" ]; then
  printf '%s\n' "$CONSUL_LOCAL_CONFIG" >"$config/local.json"
fi

# The operator passes these settings in variables, because an older image would refuse them in a file.
if [ -n "${K8SCONSUL_EXTERNAL_CHECKS:-}" ]; then
  printf '{"external_checks": %s}\n' "$K8SCONSUL_EXTERNAL_CHECKS" >"$config/external-checks.json"
fi
if [ -n "${K8SCONSUL_CONNECT:-}" ]; then
  printf '{"connect": %s}\n' "$K8SCONSUL_CONNECT" >"$config/connect.json"
fi

# The files of `consul cluster` are kept in the data volume, so a new container is the same member.
enrolled=$data/config
enrols=
if [ -n "${CONSUL_CLUSTER_INIT:-}" ] && [ -n "${CONSUL_CLUSTER_JOIN:-}" ]; then
  echo "==> Set either CONSUL_CLUSTER_INIT or CONSUL_CLUSTER_JOIN, and not both" >&2
  exit 1
fi

# A leading option, or the name of a command of consul, means consul.
case "${1:-}" in
  -*) set -- consul "$@" ;;
  agent)
    shift
    enrols=${CONSUL_CLUSTER_INIT:+init}${CONSUL_CLUSTER_JOIN:+join}
    if [ -n "$enrols" ] || [ -f "$enrolled/enrolled.hcl" ]; then
      set -- -config-dir="$enrolled" "$@"
    fi
    # Unquoted: CONSUL_BIND and CONSUL_CLIENT may hold several options.
    set -- consul agent -data-dir="$data" -config-dir="$config" ${CONSUL_BIND:-} ${bind:+"$bind"} ${CONSUL_CLIENT:-} ${client:+"$client"} "$@" ;;
  *)
    if consul "${1:-}" -h 2>&1 | grep -q "^Usage: consul ${1:-} "; then
      set -- consul "$@"
    fi ;;
esac

# Started as root, the agent goes on as the user consul, to whom a mounted folder is handed over. A capability that the
# process inherits opens the low ports and leaves the program's file as it is.
as_agent=
if [ "${1:-}" = consul ] && [ "$(id -u)" = 0 ] && [ -z "${CONSUL_DISABLE_PERM_MGMT+set}" ]; then
  uid=${CONSUL_UID:-$(id -u consul)}
  gid=${CONSUL_GID:-$(id -g consul)}
  for folder in "$data" "$config"; do
    # One that is mounted to be read only keeps its owner, which chown says; most often the agent can read it.
    [ "$(stat -c %u "$folder")" = "$uid" ] || chown -R "$uid:$gid" "$folder" || echo "==> $folder keeps its owner" >&2
  done
  ports=
  if [ -n "${CONSUL_ALLOW_PRIVILEGED_PORTS+set}" ]; then
    ports='--inh-caps=+net_bind_service --ambient-caps=+net_bind_service'
  fi
  # With its path: the shell has a lesser command of that name.
  as_agent="/usr/bin/setpriv --reuid=$uid --regid=$gid --clear-groups $ports --"
fi

# enrol COMMAND ARGUMENT...
enrol() {
  command=$1
  shift
  $as_agent consul cluster "$command" -no-start -data-dir="$data" -config-dir="$config" -config-dir="$enrolled" \
    ${CONSUL_BIND:-} ${bind:+"$bind"} "$@"
}

# Other users of the host can see arguments, so a token goes through standard input.
join_cluster() {
  case "$CONSUL_CLUSTER_JOIN" in
    @*) enrol join ${CONSUL_CLUSTER_OPTIONS:-} "$CONSUL_CLUSTER_JOIN" ;;
    *) printf '%s\n' "$CONSUL_CLUSTER_JOIN" | enrol join ${CONSUL_CLUSTER_OPTIONS:-} - ;;
  esac
}

asks_again() {
  for option in ${CONSUL_CLUSTER_OPTIONS:-}; do
    case "$option" in
      -again | --again | -again=* | --again=*) return 0 ;;
    esac
  done
  return 1
}

# A member must start even if its token is spent, or the token's file is gone.
case "$enrols" in
  init)
    if [ ! -f "$enrolled/enrolled.hcl" ] || [ ! -f "$data/raft/cluster-id" ]; then
      enrol init -secrets="$data/secrets.json" ${CONSUL_CLUSTER_OPTIONS:-}
    fi ;;
  join)
    if [ ! -f "$enrolled/enrolled.hcl" ]; then
      join_cluster
    elif asks_again; then
      join_cluster || echo "==> Joining again has failed, so the agent starts with its present configuration" >&2
    fi ;;
esac

# Script checks and watches inherit the agent's environment.
unset CONSUL_CLUSTER_JOIN

# -s: orphans are its own also where another process is the first.
exec tini -s -- $as_agent "$@"
