# shellcheck shell=bash
# Runs the steps of CI and keeps their results for count.mjs. test/ci/counting.test.ts tests both.

ci_folder="$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)"
results="$(mktemp -d)"
folders=("$results")
trap 'rm -rf "${folders[@]}"' EXIT
step_count=0
# The number of steps that run side by side.
lanes=1
# Steps that hang cannot put off the last line beyond this time.
last_second=4800

# start KIND NAME SECONDS COMMAND...: runs a step when a lane is free, and prints its output when it has ended. The time
# limit comes from outside, because a test that blocks its event loop cannot end itself.
start() {
  local kind="$1" name="$2" seconds="$3" step="$results/$((++step_count))"
  shift 3
  while (($(jobs -rp | wc -l) >= lanes)); do wait -n; done
  ((seconds > last_second - SECONDS)) && seconds=$((SECONDS < last_second - 10 ? last_second - SECONDS : 10))
  [[ $kind == tests ]] && set -- "$@" --reporter=default --reporter=json --outputFile.json="$step.json"
  echo "$kind $name" >"$step.step"
  {
    local started=$SECONDS
    timeout --kill-after=10 "$seconds" "$@" </dev/null >"$step.log" 2>&1
    echo $? >"$step.exit"
    printf '== %s (%d s, from %d s)\n%s\n' "$name" $((SECONDS - started)) "$started" "$(<"$step.log")"
  } &
  ((lanes > 1)) || wait
}

# step NAME SECONDS COMMAND...: a command that must end with 0.
step() { start step "$@"; }

# tests NAME SECONDS COMMAND...: a command that ends in vitest. It must end with 0 and skip nothing.
tests() { start tests "$@"; }

# finish FILE...: prints "N passed, N failed" and ends the script. Each of the test files must have run.
finish() {
  wait
  node "$ci_folder/count.mjs" "$results" "$@"
  exit
}
