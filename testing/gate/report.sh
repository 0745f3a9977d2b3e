# shellcheck shell=bash
# Part of ./verify: reads what Maven and the tests wrote, and prints a line per module and the summary.

begin_report() {
  report=$(mktemp -d)
  trap 'rm -rf "$report"' EXIT
  mkdir -p target
  # results has a line per test (see results.awk), failures has those of the build, and steps a line per step.
  touch "$report"/{results,failures,steps,unbuilt}
  report_began=$SECONDS
}

read_cpu() { # sets cpu to the CPU seconds of the processes that have ended. A subshell would start at zero.
  times >"$report/times"
  cpu=$(LC_ALL=C awk -F'[m.,s ]' 'NR == 2 { print ($1 + $5) * 60 + $2 + $6 }' "$report/times")
}

begin_step() { # begin_step NAME DESCRIPTION
  step_log=target/verify-$1.log
  step_description=$2
  step_began=$SECONDS
  read_cpu
  step_cpu=$cpu
  echo "verify: running $2; Maven writes to $step_log"
  # modules lists those that have ended, and earlier counts the results of the earlier steps.
  : >"$report/modules"
  touch "$report/begun"
  earlier=$(grep -c '' "$report/results" || true)
}

end_step() { # end_step STATUS: finds the failures that no test report shows, and prints them at once
  local module failures crash='There was a timeout|forked VM terminated|error in the forked process|a test hangs'
  for module in $modules; do
    grep -qx "$module" "$report/modules" || read_results "$module"
  done
  failures=$(
    sed -nE 's/^\[INFO\] (.*[^. ]) \.* ?FAILURE .*/the build of this module failed: \1/p' "$step_log"
    grep -E "^\[ERROR\].*($crash)" "$step_log" | sort -u | cut -c1-300 || true
    if (($1 != 0)) || grep -q '^\[INFO\] BUILD FAILURE' "$step_log"; then
      # The compiler and Checkstyle name each violation, Spotless names each file, and Maven names each failed goal.
      grep -E '^\[(ERROR|WARN|WARNING)\] [^ ].*\.java:\[?[0-9]|^\[ERROR\] +[^ ]*\.java$|^\[ERROR\] (Failed to execute|Run .mvn)' "$step_log" |
        awk '!seen[$0]++' | cut -c1-400 | sed -n 1,60p | grep . || tail -n 15 "$step_log"
      echo "Maven failed; see $step_log"
    fi
  )
  [ -z "$failures" ] || tee -a "$report/failures" <<<"$failures" | sed 's/^/  /'
  sed -nE 's/^\[INFO\] (.*[^. ]) \.* ?SKIPPED$/\1/p' "$step_log" |
    awk '{ all = all $0 ", " } END { if (NR) print all "because a module that they need was not built" }' >"$report/unbuilt"
  read_cpu
  echo "$step_description ($((SECONDS - step_began)) s, $((cpu - step_cpu)) s of CPU time)" >>"$report/steps"
}

read_results() { # read_results MODULE: adds the test reports that this run wrote
  local directory
  echo "$1" >>"$report/modules"
  for directory in "$1"/target/{surefire,failsafe}-reports; do
    [ ! -d "$directory" ] || find "$directory" -name 'TEST-*.xml' -newer "$report/begun" \
      -exec awk -v module="$1" -f testing/gate/results.awk {} + >>"$report/results"
  done
  [ ! -d "$1/target/invoker-reports" ] ||
    find "$1/target/invoker-reports" -name '*.xml' -newer "$report/begun" \
      -exec grep -lE '<build-job .*result="(failure|error)' {} + | sed 's/^/an example project failed: /' >>"$report/failures" ||
    true
}

count_results() { # count_results [MODULE]: all results, or those of a module in this step
  awk -F'\t' -v module="${1:-}" -v earlier="$earlier" 'module == "" || ($1 == module && NR > earlier) { n[$2]++ }
    END { printf "%d passed, %d failed, %d skipped", n["passed"], n["failed"], n["skipped"] }' "$report/results"
}

has_result() { # has_result CLASS METHODS OUTCOME-REGEX. METHODS is a Surefire pattern, such as should*+other
  local methods=${2//\*/.*}
  awk -F'\t' -v class="$1" -v methods="^(${methods//+/|})([([{ ].*)?\$" -v outcome="^($3)\$" '
    ($3 == class || index($3, class "$") == 1 || index($3, class "(") == 1) && $4 ~ methods && $2 ~ outcome { found = 1 }
    END { exit !found }' "$report/results"
}

# Reads Maven's output. The profile gate ends the build of each module with an execution named module-done.
report_modules() {
  local line module counts
  while IFS= read -r line; do
    [[ $line == *"(module-done) @ "* ]] || continue
    for module in $modules; do
      [[ $line == *"@ tidemark-${module##*/} "* && -d $module/src ]] || continue
      read_results "$module"
      counts=$(count_results "$module")
      [[ $counts == "0 passed, 0 failed, 0 skipped" ]] || printf '%5d s  %-28s %s\n' $((SECONDS - report_began)) "$module" "$counts"
    done
  done
}

report_samples() { # report_samples KIND...: fails a kind that has no sample, or whose sample did not run
  local kind module sources=() files file class
  for module in $modules; do
    [ ! -d "$module/src/test/java" ] || sources+=("$module/src/test/java")
  done
  grep -roE --include='*.java' '@(Arch)?Tag\("sample-[^"]*"' "${sources[@]}" | sort -u >"$report/samples" || true
  for kind in "$@"; do
    files=$(sed -n "s/:@[A-Za-z]*(\"sample-$kind\"\$//p" "$report/samples")
    [ -n "$files" ] || echo "no test has the tag sample-$kind; add it to a slow test of that kind"
    for file in $files; do
      class=${file#*/src/test/java/}
      class=${class%.java}
      # Maven's options can leave out a whole module, or select other tests.
      ((${#options[@]})) || [ -s "$report/failures" ] || has_result "${class//\//.}" '*' '.*' ||
        echo "the sample of a slow kind did not run: kind=$kind, file=$file"
    done
  done >"$report/missing"
  grep -vE "\"sample-($(IFS='|' && echo "$*"))\"\$" "$report/samples" |
    sed 's/^/this tag names no kind that .\/verify lists: /' >>"$report/missing" || true
  cat "$report/missing" >>"$report/failures"
}

print_list() { # print_list HEADING LINES
  [ -z "$2" ] || printf '%s\n%s\n' "$1" "$(sed 's/^/  /' <<<"$2")"
}

print_summary() { # print_summary WHAT-THE-MODE-LEAVES-OUT: exits with 1 if anything failed
  local left_out failures
  LC_ALL=C awk -F'\t' '{ printf "%8.2f s  %s  %s#%s\n", $5, $1, $3, $4 }' "$report/results" | sort -rn >target/verify-times.txt
  left_out=$(
    [ -z "$1" ] || echo "$1"
    cat "$report/unbuilt"
    # A line per reason, with the classes that gave it.
    awk -F'\t' '$2 == "skipped" {
        reason = $6 == "" ? "no reason given" : $6
        class = $3; sub(/[($].*/, "", class); sub(/.*\./, "", class)
        if (!seen[reason, class]++) classes[reason] = classes[reason] ", " class
      }
      END { for (reason in classes) print "tests of " substr(classes[reason], 3) ": " reason }' "$report/results" | sort
  )
  failures=$(
    awk -F'\t' '$2 == "failed" { print $3 "#" $4 ": " $6 "\n  see " $7 }' "$report/results"
    cat "$report/failures"
  )
  echo
  print_list "Ran:" "$(cat "$report/steps")"
  print_list "Did not run:" "$left_out"
  print_list "Failures:" "$failures"
  [ ! -s "$report/results" ] || printf '\nverify: %s\n' "$(count_results)"
  if [ -n "$failures" ]; then
    echo "verify: FAILED after $((SECONDS - report_began)) s"
    exit 1
  fi
  echo "verify: passed in $((SECONDS - report_began)) s"
}
