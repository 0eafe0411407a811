# Prints the lines of a build's tests.txt (see cmake/Tests.cmake) that tests/run was asked for.
# Variables: all (empty or 1), tier (empty for any), labels, names and skips (separated by spaces).
# Exit status 2: no match.

function in_folder(folder, name) {
  sub(/^\.\//, "", name)
  sub(/\/+$/, "", name)
  sub(/^(node|tests)\//, "", name)
  return index(folder "/", "./" name "/") == 1
}

BEGIN {
  count = split(names, wanted)
  split(skips, unwanted)
}

{
  skipped = 0
  for (i in unwanted) if (index($1, unwanted[i]) || in_folder($4, unwanted[i])) skipped = known[i] = 1
  if (skipped) next
  if (tier != "" && $3 != tier && !(tier == "quick" && $3 == "short")) next
  if (labels != "" && !index(" " labels " ", " " $2 " ")) next
  chosen = count == 0 && (labels tier != "" || $3 == "short" || (all && $3 != "special"))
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
  for (i in unwanted) if (!known[i]) missing = missing " '" unwanted[i] "'"
  if (found && missing == "") exit 0
  print "tests/run: no test matches" missing "; see tests/run --all --list" > "/dev/stderr"
  exit 2
}
