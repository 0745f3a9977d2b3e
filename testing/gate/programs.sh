# shellcheck shell=bash
# Part of ./verify: installs the programs that the build and the tests need, or says how to install them.

has() { # has COMMAND. macOS has a javac even without a JDK.
  # Debian installs these two outside the PATH. The tests look there too.
  case $1 in
    postgres) compgen -G "/usr/lib/postgresql/*/bin/postgres" >/dev/null && return ;;
    pgbouncer) [ -x /usr/sbin/pgbouncer ] && return ;;
  esac
  command -v "$1" >/dev/null 2>&1 && { [ "$1" != javac ] || javac -version >/dev/null 2>&1; }
}

install_with_apt() { # install_with_apt COMMAND DEBIAN-PACKAGE...: fails if the command is still missing
  has "$1" && return
  [ "$(id -u)" = 0 ] && has apt-get || return 1
  echo "verify: $1 is missing; installing ${*:2} ..." >&2
  mkdir -p target
  # A package that brings a service must not start it here.
  { apt-get -qq update && DEBIAN_FRONTEND=noninteractive SYSTEMD_OFFLINE=1 apt-get -qq -y install "${@:2}"; } \
    >target/verify-apt.log 2>&1 || tail -n 5 target/verify-apt.log >&2
  has "$1"
}

stop_without() { # stop_without COMMAND ADVICE
  echo "verify: $1 is missing; $2, and run ./verify again" >&2
  exit 1
}

# A test that needs a missing program skips itself (OptionalProgram), and the summary names it. CI and --long need all.
continue_without() { # continue_without COMMAND ADVICE
  if $long || [ "${CI:-}" = true ]; then stop_without "$@"; fi
  echo "verify: $1 is missing, so its tests will be left out; to run them, $2" >&2
}

need() { install_with_apt "$@" || stop_without "$1" "install it (Debian: apt-get install ${*:2})"; }
want() { install_with_apt "$@" || continue_without "$1" "install it (Debian: apt-get install ${*:2})"; }

install_build_programs() {
  local version
  need javac openjdk-17-jdk-headless
  need mvn maven
  version=$(javac -version 2>&1 | sed -nE 's/^javac ([0-9]+).*/\1/p')
  ((version >= 17)) || stop_without "JDK 17 or newer" "javac is version $version. Debian: apt-get install openjdk-17-jdk-headless"
}

# The tests of the S3 store need two servers that Debian does not have.
want_from_conda() { # want_from_conda COMMAND NAME PACKAGE VERSION
  local home=$PWD/target/$3
  has "$1" && return
  if [ ! -x "$home/bin/$1" ] && has micromamba; then
    echo "verify: installing $2 in target/$3 ..." >&2
    micromamba create -q -y -p "$home" -c conda-forge "$3=$4" >&2 || rm -rf "$home"
  fi
  if [ -x "$home/bin/$1" ]; then
    export PATH=$PATH:$home/bin
  else
    continue_without "$1" "put $1 of $2 $4 on the PATH, or install micromamba, which gets it from conda-forge"
  fi
}

install_weed() { want_from_conda weed SeaweedFS seaweedfs 4.18; }
install_minio() { want_from_conda minio MinIO minio-server 2025.01.20; }

is_jdk() { # is_jdk DIRECTORY VERSION: whether it is a JDK of that version or newer
  [ -x "$1/bin/java" ] && [ -f "$1/release" ] && (($(sed -nE 's/^JAVA_VERSION="([0-9]+).*/\1/p' "$1/release") + 0 >= $2))
}

# PackagingIT also runs its applications on a JDK that warns about native code and sun.misc.Unsafe. Sets host_jdk.
# The tests of virtual threads use that JDK too. Without one, JDK 21 serves them, and this sets virtual_jdk.
find_newer_jdk() {
  local home older="" installed=$PWD/target/openjdk
  [[ ${options[*]-} != *-Dtidemark.host.jdk=* ]] || return 0
  for home in "${JAVA_HOME:-}" /usr/lib/jvm/* /usr/java/* /opt/java/* /Library/Java/JavaVirtualMachines/*/Contents/Home \
    ~/.sdkman/candidates/java/* ~/.jdks/* "$installed/lib/jvm"; do
    if is_jdk "$home" 25; then host_jdk=$home && return; fi
    if is_jdk "$home" 21; then older=${older:-$home}; fi
  done
  if has micromamba; then
    echo "verify: installing JDK 25 in target/openjdk ..." >&2
    micromamba create -q -y -p "$installed" -c conda-forge openjdk=25 >&2 || rm -rf "$installed"
  fi
  if is_jdk "$installed/lib/jvm" 25; then
    host_jdk=$installed/lib/jvm
  else
    virtual_jdk=$older
    continue_without "a JDK 25 or newer" "give its directory in -Dtidemark.host.jdk=DIR, or install micromamba, which gets one from conda-forge"
  fi
}

install_test_programs() {
  install_build_programs
  want etcd etcd-server
  want postgres postgresql
  # Only slow tests that are no samples use these.
  if [[ $mode != gate && $mode != quick ]]; then
    # Those who have Chromium under another name say so in this property.
    [[ ${options[*]-} == *-Dtidemark.chromium=* ]] || want chromium chromium
    want kcat kcat
    want gpg gnupg
    install_weed
    want pgbouncer pgbouncer
    install_minio
    find_newer_jdk
  fi
  # FullVolumeTest mounts these file systems, which needs root.
  if $long && [ -w /dev/loop-control ]; then
    want mkfs.ext4 e2fsprogs
    want mkfs.xfs xfsprogs
    want mkfs.btrfs btrfs-progs
  fi
}

install_windows_programs() {
  install_build_programs
  need wine wine wine64
  if [ -z "${WINDOWS_JAVA:-}" ]; then
    export WINDOWS_JAVA=$PWD/target/windows/jdk/Library/lib/jvm/bin/java.exe
    if [ ! -f "$WINDOWS_JAVA" ] && has micromamba; then
      echo "verify: installing a Windows JDK in target/windows/jdk ..." >&2
      micromamba create -q -y -p "$PWD/target/windows/jdk" --platform win-64 -c conda-forge openjdk=17.0.18 >&2
    fi
  fi
  [ -f "$WINDOWS_JAVA" ] || stop_without "the Windows JDK $WINDOWS_JAVA" \
    "set WINDOWS_JAVA to the java.exe of a JDK 17 or newer, or unset it and install micromamba, which gets one from conda-forge"
}
