# shellcheck shell=bash
# Part of ./verify: selects the files to lint, and the modules and classes to test.

changed_files() { # changed_files COMMIT: includes uncommitted and untracked files. Fails if Git does not know the commit
  [ -e .git ] && git -c core.quotePath=false diff --name-only --no-renames "$1^{commit}" -- 2>/dev/null &&
    git -c core.quotePath=false ls-files --others --exclude-standard
}

# Sets lint_arguments and lint_scope. A file is left out only if it, and the linters, are as in a commit that passed.
select_lint_files() {
  local base files
  base=$(sed '/^#/d' testing/gate/linted-commit)
  lint_scope="all files"
  lint_arguments=(-Dlint.files='**/*.java')
  if $long && [ -z "$selected" ]; then return; fi
  if ! files=$(changed_files "$base") || grep -q '^\.mvn/' <<<"$files" ||
    [ "$(git show "$base:pom.xml" | linter_settings)" != "$(linter_settings <pom.xml)" ]; then
    return
  fi
  # The ends of the paths, without io/, because the linters start in different directories.
  files=$(sed -nE 's#^(.*/src/(main|test)|testing/support)/java/(io/)?(.*\.java)$#\4#p' <<<"$files" | sort -u)
  # The length of an argument is limited.
  ((${#files} < 60000)) || return 0
  lint_scope="the files that changed since $base"
  files=${files:-None.java}
  lint_arguments=(-Dlint.files="**/${files//$'\n'/,**/}" -DspotlessFiles=".*/(${files//$'\n'/|})")
}

linter_settings() { # prints the parts of the root POM that configure the formatter, Checkstyle and Error Prone
  sed -n '/<errorprone\./p; /<artifactId>spotless/,/<\/plugin>/p; /<id>style</,/<id>coverage</p'
}

module_of() { # module_of PATH: prints the module that contains the path, or nothing
  local module
  for module in $modules; do
    [[ $1/ != "$module"/* ]] || echo "$module"
  done
}

# Sets selected and dependents. Each entry ends with a newline, and is a module or the source of a test class.
# If selected is empty, every module is selected.
select_modules() {
  local path module files="" changed="" is_page_changed=false
  selected=""
  dependents=""
  for path in ${directories[@]+"${directories[@]}"}; do
    module=$(module_of "${path#./}")
    [ -n "$module" ] || fail "this is not a module's directory: directory=$path; the modules are: ${modules//$'\n'/ }"
    changed+=,$module
  done
  if [ -n "$since" ]; then
    files=$(changed_files "$since") || fail "Git does not know this commit: commit=$since; give another one, or use --module"
    [ -n "$files$changed" ] || fail "no file has changed since $since; give an earlier commit, as in: ./verify --changed HEAD~1"
  fi
  while IFS= read -r path; do
    module=$(module_of "$path")
    if [[ $path == docs/* || ($path == *.md && $path != */src/*) ]]; then
      is_page_changed=true
    elif [ -n "$module" ]; then
      changed+=,$module
    elif [ -n "$path" ]; then
      echo "verify: $path belongs to no module, so all modules are tested"
      return
    fi
  done <<<"$files"
  if [ -n "$changed" ]; then
    maven validate -pl "${changed#,}" -amd >target/verify-modules.log 2>&1 ||
      fail "Maven cannot list the modules; see target/verify-modules.log"
    for module in $modules; do
      if [[ $changed, == *,$module,* ]]; then
        selected+=$module$'\n'
      elif grep -q "< io.tidemark:tidemark-${module##*/} >" target/verify-modules.log; then
        dependents+=$module$'\n'
      fi
    done
  fi
  if $is_page_changed; then
    # shellcheck disable=SC2086 # one word per module
    selected+=$(test_sources $modules | tr '\n' '\0' | xargs -0 grep -lE '\.md"|\.\./docs')$'\n'
  fi
}

test_sources() { # test_sources PATH...: prints the sources of the test classes
  find "$@" -path '*/src/test/java/*' -not -path '*/src/it/*' -not -path '*/target/*' \( -name '*Test.java' -o -name '*IT.java' \)
}

# select_tests NAME ENTRIES: sets test_arguments and test_scope. Maven also builds the modules that the selected ones
# need, and would run their tests too. Lists of the selected classes prevent that.
select_tests() {
  local entry projects list=$PWD/target/verify-$1
  test_arguments=()
  test_scope=""
  [ -n "$2" ] || return 0
  projects=$(for entry in $2; do module_of "$entry"; done | sort -u)
  test_scope=", in ${projects//$'\n'/, }"
  # An empty list would select every class.
  # shellcheck disable=SC2086 # one word per entry
  { test_sources $2 | sed 's|.*/src/test/java/||' && printf 'NoSuchTest.java\nNoSuchIT.java\n'; } >"$list.classes"
  grep 'Test\.java$' "$list.classes" >"$list.surefire"
  grep 'IT\.java$' "$list.classes" >"$list.failsafe"
  test_arguments=(-am -pl "${projects//$'\n'/,}" -Dsurefire.includesFile="$list.surefire" -Dfailsafe.includesFile="$list.failsafe")
}

# Sets the module, the class and the method (or nothing) of each test. A name may begin with a package or a directory.
find_tests() {
  local test name sources found class
  sources=$(for module in $modules; do find "$module/src/test/java" -name '*.java' 2>/dev/null || true; done)
  for test in "${tests[@]}"; do
    name=${test%%#*}
    name=${name#./}
    name=${name%.java}
    found=$(awk -v end="/${name//.//}.java" 'substr("/" $0, length($0) + 2 - length(end)) == end' <<<"$sources")
    [ -n "$found" ] || fail "no test class has this name: class=$name; give the name of a file below src/test/java"
    [[ $found != *$'\n'* ]] ||
      fail "several test classes have this name: class=$name; add the package, or give one of these paths:"$'\n'"$found"
    class=${found#*/src/test/java/}
    class=${class%.java}
    test_modules+=("${found%%/src/test/java/*}")
    test_classes+=("${class//\//.}")
    [[ $test == *#* ]] && test_methods+=("${test#*#}") || test_methods+=("")
  done
}
