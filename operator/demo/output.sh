# shellcheck shell=bash
# Prints the quickstart's steps and commands, and waits for conditions.

say() { printf '%s\n' "$*"; }
step() { printf '\n== %s\n' "$*"; }
die() { printf 'quickstart: %s\n' "$*" >&2; exit 1; }
indent() { sed -u 's/^/     /'; }

print_command() {
  local word line='   $'
  for word; do
    if [[ $word = *[!A-Za-z0-9_./=:,-]* ]]; then word=${word@Q}; fi
    line+=" $word"
  done
  say "$line"
}

shown() {
  print_command "$@"
  "$@" 2>&1 | indent
}

# Polls until COMMAND succeeds. At the deadline, prints its last output and fails.
retry() { # SECONDS COMMAND...
  local deadline=$((SECONDS + $1)) output
  shift
  until output=$("$@" 2>&1); do
    if [ "$SECONDS" -ge "$deadline" ]; then
      say "$output" >&2
      return 1
    fi
    sleep 0.5
  done
}
