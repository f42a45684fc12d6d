#!/bin/sh
# Takes the arguments and the variables that Nomad's jobs have for Envoy's image.
set -e

case "${1:-}" in
  -*) set -- envoy "$@" ;;
esac

# Nomad's transparent_proxy exempts user 101 from its redirection. Any other user's calls would come back to the proxy.
uid=${ENVOY_UID:-101}
if [ "$(id -u)" = 0 ] && [ "$uid" != 0 ]; then
  # With its path: the shell has a lesser command of that name.
  set -- /usr/bin/setpriv --reuid="$uid" --regid="${ENVOY_GID:-101}" --clear-groups --no-new-privs -- "$@"
fi

exec "$@"
