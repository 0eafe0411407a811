# Prints the lines of a build's tests.txt (see cmake/Tests.cmake) that tests/run was asked for.
# Variables: all and quick (empty or 1), labels and names (separated by spaces).
# Exit status 2: no match.

function in_folder(folder, name) {
  sub(/^\.\//, "", name)
  sub(/\/+$/, "", name)
  sub(/^(node|tests)\//, "", name)
  return index(folder "/", "./" name "/") == 1
}

BEGIN { count = split(names, wanted) }

{
  if (quick && $3 != "quick") next
  if (labels != "" && !index(" " labels " ", " " $2 " ")) next
  chosen = count == 0 && (labels != "" || $3 == "quick" || (all && $3 == "extended"))
  for (i = 1; i <= count; ++i) {
    if ($1 != wanted[i] && $3 == "special" && labels == "") continue
    if (index($1, wanted[i]) || in_folder($4, wanted[i])) chosen = matched[i] = 1
  }
  if (chosen) {
    print
    found = 1
  }
}

END {
  for (i = 1; i <= count; ++i) if (!matched[i]) missing = missing " '" wanted[i] "'"
  if (found && missing == "") exit 0
  print "tests/run: no test matches" missing "; see tests/run --all --list" > "/dev/stderr"
  exit 2
}
