# shellcheck shell=bash
# Shared by .ci/run and .ci/full.
# shellcheck source=tests/testbed/lib.sh
. tests/testbed/lib.sh
export CI=${CI:-true} K8SCONSUL_TESTBED=$TESTBED K8SCONSUL_IMAGE=k8s-consul
export DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_NOLOGO=1
# Compilers and test hosts exit too soon to gain from instrumented code.
export DOTNET_TieredPGO=0

results=$CHECKOUT/artifacts/test-results
rm -rf "$results"
mkdir -p "$results"
status=0

stage() { printf '== %d:%02d %s\n' $((SECONDS / 60)) $((SECONDS % 60)) "$1" | tee -a "$results/stages"; }

# record COMMAND…: runs `dotnet test`. A failure fails the run at its end, so that later stages still report theirs.
record() { "$@" --logger trx --results-directory "$results" 2>&1 | tee -a "$results/log" || status=1; }

# run_tier TIER FILTER: one project at a time, because these tests depend on real time.
run_tier() {
  local project
  for project in tests/*.Tests; do
    if grep -rq --include='*.cs' "Tier\.$1" "$project"; then
      record dotnet test "artifacts/bin/${project#*/}/debug/${project#*/}.dll" --filter "$2"
    fi
  done
}

finish() {
  stage finished >/dev/null
  cat "$results/stages"
  grep -E '^ +Failed [A-Za-z0-9_.]+' "$results/log" || true
  awk '/^(Passed|Failed|Skipped)! / { failed += $4; passed += $6; skipped += $8 }
    END { printf "%d passed, %d failed, %d skipped\n", passed, failed, skipped }' "$results/log"
  exit "$status"
}
