# shellcheck shell=bash
# Runs the steps of CI and keeps their results for count.mjs. test/processes/ci/counting.test.ts tests both.

ci_folder="$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)"
results="$(mktemp -d)"
folders=("$results")
trap 'rm -rf "${folders[@]}"' EXIT
step_count=0
# The number of steps that always run side by side, and the number that may while they leave the processors idle.
lanes=1
most_lanes=1
# Steps that hang cannot put off the last line beyond this time.
last_second=5300

# Sets `idle_ticks` and `all_ticks` to the sums of all processors since the start of the machine.
read_ticks() {
  local user nice system idle iowait irq softirq
  read -r _ user nice system idle iowait irq softirq _ </proc/stat
  idle_ticks=$((idle + iowait)) all_ticks=$((user + nice + system + idle + iowait + irq + softirq))
}

# Returns when another step may start: a lane is free, or half of a processor has been idle for three seconds. Steps that
# compete for a processor need a tenth more of its time, so a short pause is not enough.
wait_for_room() {
  local running idle_before all_before
  while running=$(jobs -rp | wc -l) && ((running >= lanes)); do
    ((running < most_lanes)) || { wait -n; continue; }
    read_ticks && idle_before=$idle_ticks all_before=$all_ticks
    for _ in {1..6}; do
      sleep 0.5
      (($(jobs -rp | wc -l) < lanes)) && return
    done
    read_ticks && ((2 * lanes * (idle_ticks - idle_before) > all_ticks - all_before)) && return
  done
}

# start KIND NAME SECONDS COMMAND...: runs a step when there is room, and prints its times and its output when it has ended. The
# time limit comes from outside, because a test that blocks its event loop cannot end itself.
start() {
  local kind="$1" name="$2" seconds="$3" step="$results/$((++step_count))"
  shift 3
  wait_for_room
  ((seconds > last_second - SECONDS)) && seconds=$((SECONDS < last_second - 10 ? last_second - SECONDS : 10))
  [[ $kind == tests ]] && set -- "$@" --reporter=default --reporter=json --outputFile.json="$step.json"
  set -- timeout --kill-after=10 "$seconds" "$@"
  # tini becomes the parent of detached brokers, so that their processor time counts, too.
  command -v tini >/dev/null && set -- tini -s -- "$@"
  echo "$kind $name" >"$step.step"
  {
    local started=$SECONDS TIMEFORMAT='%0R %0U %0S' wall user system
    { time "$@" </dev/null >"$step.log" 2>&1; } 2>"$step.times"
    echo $? >"$step.exit"
    read -r wall user system < <(tail -1 "$step.times")
    echo "$wall" >"$step.seconds"
    printf '== %s (processor %d s, wall %d s, from %d s)\n%s\n' "$name" $((user + system)) "$wall" "$started" "$(<"$step.log")"
  } &
}

# step NAME SECONDS COMMAND...: a command that must end with 0.
step() { start step "$@"; }

# tests NAME SECONDS COMMAND...: a command that ends in vitest. It must end with 0 and skip nothing.
tests() { start tests "$@"; }

# finish FILE...: prints "N passed, N failed" and ends the script. Each of the test files must have run.
finish() {
  wait
  [[ "${OTTLA_RECORD_COSTS:-}" == 1 ]] && node "$ci_folder/record.mjs" "$results"
  echo "== all steps (wall $SECONDS s)"
  node "$ci_folder/count.mjs" "$results" "$@"
  exit
}
