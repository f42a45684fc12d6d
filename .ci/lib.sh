# shellcheck shell=bash
# Shared by the checks that use the test bed.
# shellcheck source=tests/testbed/lib.sh
. tests/testbed/lib.sh

# One check runs at a time, whichever clone it is in: checks share the processors, the cluster's addresses and the image's name.
exec {lock}>>"$TESTBED/check.lock"
if ! flock --nonblock "$lock"; then
  echo "Waiting for another check on this machine to end. It holds $TESTBED/check.lock."
  flock "$lock"
  SECONDS=0
fi
# Daemons that the check starts outlive it, and must not inherit the lock. So only this process keeps it, until the check has ended.
(tail --pid=$$ --follow /dev/null >/dev/null 2>&1 &)
exec {lock}>&-

# shellcheck source=.ci/report.sh
. .ci/report.sh
export CI=${CI:-true} K8SCONSUL_TESTBED=$TESTBED K8SCONSUL_IMAGE=k8s-consul
# A container lacks the default, /run/user/UID, and `dotnet test` would warn about that for each project.
export VSTEST_ARTIFACTS_BASE_DIRECTORY=${VSTEST_ARTIFACTS_BASE_DIRECTORY:-/tmp}

# Where `dotnet publish` puts the programs, below artifacts/publish. Tests start the programs from there.
# shellcheck disable=SC2034 # The checks use it.
programs=(K8sConsul.Cli/release/consul K8sConsul.Operator/release/consul-operator K8sConsul.Registrator/release/consul-registrator)

mapfile -t test_projects < <(basename -a tests/*.Tests)

# run_tests FILTER [COUNT]: the test projects one at a time, because tests above the first tier depend on real time.
# COUNT is the number of end-to-end scenarios that run at once.
run_tests() {
  local project
  for project in "${test_projects[@]}"; do
    if [ "$project" = K8sConsul.EndToEnd.Tests ]; then
      # Tests with a browser or with a kube-apiserver of their own need the processors. The project's other tests mostly wait.
      run_project "$project" "($1)&FullyQualifiedName~K8sConsul.Chart." -- "xUnit.MaxParallelThreads=$(nproc)"
      run_project "$project" "($1)&FullyQualifiedName~K8sConsul.Ui." -- "xUnit.MaxParallelThreads=$(nproc)"
      run_project "$project" "($1)&FullyQualifiedName!~K8sConsul.Chart.&FullyQualifiedName!~K8sConsul.Ui." \
        ${2:+-- "xUnit.MaxParallelThreads=$2"}
    else
      run_project "$project" "$1"
    fi
  done
}

run_project() { record dotnet test "artifacts/bin/$1/release/$1.dll" --filter "${@:2}"; }
