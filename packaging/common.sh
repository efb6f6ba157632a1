# Functions that the packaging scripts share. Source this file.
# shellcheck shell=bash
shopt -s inherit_errexit
umask 022
export LC_ALL=C

checkout=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
programs=(penstock-broker penstock-operator penstock-local penstock)
# The code of these packages is compiled into the programs.
static_packages=(libabsl-dev libavro-dev libjansson-dev libprotobuf-dev libxxhash-dev nlohmann-json3-dev rapidjson-dev)

# The loader may be configured to prefer the libraries of a newer GCC, which belong to no package.
system_libraries=/lib/$(uname -m)-linux-gnu

fail() { printf '%s: %s\n' "$0" "$*" >&2; exit 1; }

# Prints the comment at the top of the running script, and exits.
usage() { sed -n '2,/^set /s/^# \{0,1\}//p' "$0" >&2; exit 2; }

project_version() { sed -n 's/^project(penstock VERSION \([0-9.]*\) .*/\1/p' "$checkout/CMakeLists.txt"; }

# copy_programs FROM TO: copies the programs without debug information.
copy_programs() {
  local program
  for program in "${programs[@]}"; do
    [ -x "$1/$program" ] || fail "$1/$program does not exist. Build it first."
    rm -f "$2/$program"
    # The broker keeps the symbols of its functions, to name the one in which a reactor stalled.
    if [ "$program" = penstock-broker ]; then
      strip --strip-debug --wildcard -N 'GCC_except_table*' -N '_ZT[ISV]*' -N '_ZGV*' -o "$2/$program" "$1/$program"
    else
      strip -o "$2/$program" "$1/$program"
    fi
    chmod 755 "$2/$program"
  done
}

# set_image DIRECTORY REPOSITORY:TAG: replaces the development image in DIRECTORY/manifests and DIRECTORY/charts.
set_image() {
  local chart=$1/charts/penstock-operator repository=${2%:*} tag=${2##*:}
  find "$1/manifests" -name '*.yaml' -exec sed -i "s|localhost/penstock:dev|$2|g" {} +
  sed -i "s|localhost/penstock:dev|$2|g" "$1"/charts/penstock-cluster/{values.yaml,README.md}
  sed -i "s|^  repository: localhost/penstock\$|  repository: $repository|; s|^  tag: dev\$|  tag: \"$tag\"|" "$chart/values.yaml"
  sed -i "/^| .image\.repository. /s#localhost/penstock#$repository#; /^| .image\.tag. /s#dev#$tag#" "$chart/README.md"
  if ! grep -qF "$2" "$1/manifests/install.yaml" || ! grep -qxF "  repository: $repository" "$chart/values.yaml" ||
    ! grep -qxF "  tag: \"$tag\"" "$chart/values.yaml"; then
    fail "Failed to set the image: the manifests or the chart no longer default to localhost/penstock:dev."
  fi
}

# stage BUILD ROOT PREFIX [IMAGE]: installs a build directory into ROOT/PREFIX.
stage() {
  [ -f "$1/cmake_install.cmake" ] || fail "$1 is not a CMake build directory."
  # `cmake --install` would overwrite the install_manifest.txt of the user's own installation.
  DESTDIR=$2 cmake -DCMAKE_INSTALL_PREFIX="$3" -DCMAKE_INSTALL_COMPONENT=Unspecified -P "$1/cmake_install.cmake" >/dev/null
  copy_programs "$1/bin" "$2$3/bin"
  [ -z "${4:-}" ] || set_image "$2$3/share/penstock" "$4"
}

# libraries_of FILE...: prints the shared libraries and the dynamic loader that the files need.
libraries_of() {
  local listing packaged
  # An installation of a newer GCC may have replaced the link to the C++ library with one that no package, and so no scanner, knows.
  packaged=$(dpkg-query --listfiles libstdc++6 2>/dev/null | grep -m 1 '^/usr/lib/.*/libstdc++\.so\.6\.[0-9.]*$' || true)
  listing=$(LD_LIBRARY_PATH=$system_libraries LD_PRELOAD=$packaged ldd "$@")
  [[ $listing != *"not found"* ]] || fail "A shared library is missing:$(grep 'not found' <<<"$listing" | sort -u)"
  sed -n 's|^\t\(.* => \)\{0,1\}\(/.*\) (0x[0-9a-f]*)$|\2|p' <<<"$listing" | sort -u
}

# loaded_as FILE: prints the path under which the loader looks for a library of libraries_of.
loaded_as() { if [[ $1 == */libstdc++.so.6.* ]]; then echo "${1%.so.6.*}.so.6"; else echo "$1"; fi; }

# openssl_legacy_provider PROGRAM: prints the OpenSSL module that reads key stores with legacy encryption. ldd does not list it.
openssl_legacy_provider() {
  local libcrypto
  libcrypto=$(libraries_of "$1" | grep '/libcrypto\.so')
  realpath -e "$(dirname "$libcrypto")/ossl-modules/legacy.so"
}

# record_packages STATUS_DIRECTORY LICENSE_DIRECTORY FILE...
#
# Saves the dpkg status and the license of each Debian package that owns one of the files, and of the libraries that are compiled
# into the programs. Vulnerability scanners and packaging/sbom.py read the status files.
record_packages() {
  local status=$1 licenses=$2 paths owners package
  shift 2
  if ! command -v dpkg-query >/dev/null; then
    echo "Warning: this system has no dpkg, so the bundled libraries and their licenses are not recorded." >&2
    return 0
  fi
  mkdir -p "$status" "$licenses"
  # dpkg knows a file either with or without /usr, so one of the two lookups fails. Asio is compiled into the programs too, but the
  # name of its package contains Boost's version.
  mapfile -t paths < <(realpath -m "$@" /usr/include/boost/asio.hpp | sed 'p; s|^/usr||')
  owners=$(dpkg-query --search "${paths[@]}" 2>/dev/null | sed -n '/^diversion /!s/: .*//p' | tr -d , || true)
  [ -n "$owners" ] || fail "No Debian package owns any of: $*"
  for package in $(tr ' ' '\n' <<<"$owners" | sort -u) "${static_packages[@]}"; do
    # shellcheck disable=SC2016
    dpkg-query --show --showformat='Package: ${Package}\nStatus: ${Status}\nArchitecture: ${Architecture}\nSource: ${source:Package} (${source:Version})\nVersion: ${Version}\n' \
      "$package" >"$status/${package%:*}"
    if [ -f "/usr/share/doc/${package%:*}/copyright" ]; then
      gzip -nc <"/usr/share/doc/${package%:*}/copyright" >"$licenses/${package%:*}.gz"
    else
      echo "Warning: /usr/share/doc has no license of $package, so it is not included." >&2
    fi
  done
  # The copyright files refer to these texts.
  tar -C /usr/share --owner=0 --group=0 -czf "$licenses/common-licenses.tar.gz" common-licenses
}
