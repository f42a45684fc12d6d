#!/bin/sh
# Takes the arguments and the variables that Nomad's jobs have for Envoy's image.
set -e

# A container has only the files that its job has mounted, so a config entry may name any of them.
case "${1:-}" in
  -*) set -- envoy -tls-dir=/ "$@" ;;
esac

# Nomad's transparent_proxy exempts user 101 from its redirection. Any other user's calls would come back to the proxy.
uid=${ENVOY_UID:-101}
if [ "$(id -u)" = 0 ] && [ "$uid" != 0 ]; then
  # An access log may name these files. The proxy runs without that too.
  chown "$uid" /dev/stdout /dev/stderr || true

  # With its path: the shell has a lesser command of that name.
  set -- /usr/bin/setpriv --reuid="$uid" --regid="${ENVOY_GID:-101}" --clear-groups --no-new-privs -- "$@"
fi

exec "$@"
