# shellcheck shell=bash
# The cluster's components: one process each, with a pid file, a saved command line and a log.
: "${state:?}" "${run:?}"

# A pid file also holds the start time, so that a reused pid is never signalled.
start_time() { # PID: fails for a zombie
  local stat fields
  { read -r stat <"/proc/$1/stat"; } 2>/dev/null || return 1
  read -r -a fields <<<"${stat##*) }"
  [ "${fields[0]}" != Z ] && echo "${fields[19]}"
}

live_pid() { # FILE
  local pid started
  { read -r pid started <"$1"; } 2>/dev/null || return 1
  [ -n "$started" ] && [ "$(start_time "$pid")" = "$started" ] && echo "$pid"
}

signal_file() { # FILE SIGNAL: to the process group, or else to the process
  local pid
  pid=$(live_pid "$1") || return 0
  kill "-$2" -- "-$pid" 2>/dev/null || kill "-$2" "$pid" 2>/dev/null || true
}

exited() { ! live_pid "$run/$1.pid" >/dev/null; }

start_component() { # NAME [COMMAND...]: without a command, as it was started before
  local component=$1 command
  shift
  exited "$component" || return 0
  [ $# = 0 ] || printf '%s\0' "$@" >"$run/$component.command"
  mapfile -d '' command <"$run/$component.command"
  setsid "${command[@]}" </dev/null >>"$state/log/$component.log" 2>&1 &
  echo "$! $(start_time $!)" >"$run/$component.pid"
}

# For a component that relies on a service manager: kube-proxy exits when its Node is deleted, and a
# kubelet without pod cgroups can panic when a pod is deleted by force.
start_restarting() { # NAME COMMAND...
  # shellcheck disable=SC2016
  start_component "$1" sh -c 'while :; do "$@"; sleep 1; done' sh "${@:2}"
}

# Polls until COMMAND succeeds. If it does not, shows the log of the component that is to blame.
wait_for() { # SECONDS COMPONENT COMMAND...
  local deadline=$((SECONDS + $1)) problem="did not respond within $1 s" component=$2
  shift 2
  until "$@" >/dev/null 2>&1; do
    if [ -e "$run/$component.pid" ] && exited "$component" && ! "$@" >/dev/null 2>&1; then
      problem=exited deadline=0
    fi
    if [ "$SECONDS" -ge "$deadline" ]; then
      tail -n 15 "$state/log/$component.log" >&2
      die "$component $problem; the logs are in $state/log"
    fi
    sleep 0.2
  done
}

control_component() { # NAME ACTION
  local file=$run/$1.pid
  [ -e "$file" ] || wrong "there is no component '$1'; the command status lists them"
  case $2 in
    start) start_component "$1" ;;
    stop) signal_file "$file" TERM; signal_file "$file" CONT; wait_for 90 "$1" exited "$1" ;;
    kill) signal_file "$file" KILL; wait_for 30 "$1" exited "$1" ;;
    pause) signal_file "$file" STOP ;;
    resume) signal_file "$file" CONT ;;
    *) wrong "component takes stop, kill, start, pause or resume, not '$2'" ;;
  esac
}

list_components() {
  local file component
  for file in "$run"/*.pid; do
    component=$(basename "$file" .pid)
    printf '%-20s %s\n' "$component" "$(exited "$component" && echo exited || echo running)"
  done
}
