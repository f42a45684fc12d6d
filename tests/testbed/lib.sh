# shellcheck shell=bash
# Sourced by the scripts of the test bed and of CI. See tests/README.md.
TESTBED=${K8SCONSUL_TESTBED:-/var/cache/k8sconsul-testbed}
CHECKOUT=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
export CHECKOUT PATH=$TESTBED/bin:$PATH DOCKER_HOST=unix://$TESTBED/docker/docker.sock
# The commits that upgrade tests start from; Release.cs in K8sConsul.Testing reads these lines.
# They are the versions 2.4.0, 2.3.0, 2.2.0, 2.1.0 and 2.0.0, the last release without the service mesh and views, and the first release.
# Tier Ci uses only the previous release.
export PREVIOUS_RELEASE=88dcca8
export RELEASE_BEFORE_REHEARSALS=f90e9b9
export RELEASE_BEFORE_KEY_HISTORY=8516da3
export RELEASE_BEFORE_CLUSTER_IDS=c32c598
export RELEASE_BEFORE_GATEWAYS=a8e50ce
export RELEASE_BEFORE_MESH=f23f0a2
export FIRST_RELEASE=ed3cd62
# shellcheck disable=SC2034 # `get` and .ci/full use it.
RELEASES_WITH_IMAGE=("$PREVIOUS_RELEASE" "$RELEASE_BEFORE_REHEARSALS" "$RELEASE_BEFORE_KEY_HISTORY" "$RELEASE_BEFORE_CLUSTER_IDS"
  "$RELEASE_BEFORE_GATEWAYS" "$RELEASE_BEFORE_MESH")
mkdir -p "$TESTBED/bin" "$TESTBED/src"

die() { echo "$*" >&2; exit 1; }

debian_mirror() { awk '$1 == "URIs:" { print $2; exit }' /etc/apt/sources.list.d/debian.sources; }

# debian PACKAGE…: installs the packages, and starts none of their services.
debian() (
  dpkg -s "$@" >/dev/null 2>&1 && exit
  policy=/usr/sbin/policy-rc.d
  if [ ! -e $policy ]; then
    printf '#!/bin/sh\nexit 101\n' >$policy
    chmod +x $policy
    trap 'rm -f $policy' EXIT
  fi
  apt-get -q update >/dev/null
  DEBIAN_FRONTEND=noninteractive apt-get -q install -y --no-install-recommends -o Acquire::Retries=3 "$@" >/dev/null
)
