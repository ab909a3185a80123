# shellcheck shell=bash
# Runs the steps of CI and keeps their results for count.mjs. test/e2e/processes/ci/counting.test.ts tests both.

ci_directory="$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)"
results="$(mktemp -d)"
scratch=("$results")
trap 'rm -rf "${scratch[@]}"' EXIT
# Steps that hang cannot delay the last line beyond this time.
last_second=5200

# run_step KIND NAME SECONDS COMMAND...: the time limit comes from outside, because a test that blocks its event loop cannot end itself.
run_step() {
  local kind="$1" name="$2" seconds="$3" step="$results/${EPOCHREALTIME/[.,]/}"
  local TIMEFORMAT="== $name took %0R s (CPU: %0U s user, %0S s system)"
  shift 3
  ((seconds > last_second - SECONDS)) && seconds=$((SECONDS < last_second - 10 ? last_second - SECONDS : 10))
  [[ $kind == tests ]] && set -- "$@" --reporter=default --reporter=json --outputFile.json="$step.json"
  set -- timeout --kill-after=10 "$seconds" "$@"
  # tini becomes the parent of detached brokers, so that their CPU time counts, too.
  command -v tini >/dev/null && set -- tini -s -- "$@"
  echo "$kind $name" >"$step.step"
  echo "== $name" >"$step.log"
  # The output goes through a file, because a pipe would wait for each daemon that a failed test leaves behind.
  {
    time "$@"
    echo $? >"$step.exit"
  } </dev/null >>"$step.log" 2>&1 &
  tail -n +1 -f -s 0.1 --pid=$! "$step.log"
}

# step NAME SECONDS COMMAND...: a command that must end with 0. With `&`, it runs beside the next steps.
step() { run_step step "$@"; }

# tests NAME SECONDS COMMAND...: a command that ends in vitest. It must end with 0 and skip nothing.
tests() { run_step tests "$@"; }

# finish FILE...: prints "N passed, N failed" and ends the script. Each of the test files must have run.
finish() {
  wait
  echo "== all steps took $SECONDS s"
  node "$ci_directory/count.mjs" "$results" "$@"
  exit
}
