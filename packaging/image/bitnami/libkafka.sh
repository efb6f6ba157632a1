# The shell functions that the init containers and the provisioning Job of Bitnami's chart expect from the image.
# shellcheck shell=bash

info() { printf 'INFO %s\n' "$*" >&2; }
warn() { printf 'WARN %s\n' "$*" >&2; }
error() { printf 'ERROR %s\n' "$*" >&2; }

is_empty_value() { [ -z "${1:-}" ]; }
is_boolean_yes() { [[ $# -gt 0 && ${1,,} =~ ^(1|yes|true)$ ]]; }

# retry_while COMMAND [ATTEMPTS [PAUSE_SECONDS]]: runs the command until it succeeds.
retry_while() {
  local words attempts_left=${2:-12}
  read -ra words <<<"$1"
  until "${words[@]}"; do
    ((--attempts_left > 0)) || return 1
    sleep "${3:-5}"
  done
}

# replace_in_file FILE REGEX REPLACEMENT: both are in the syntax of `sed -E`. The file may be a mount point, so it is rewritten
# in place. The replacement is often a password, so it is not passed as an argument.
replace_in_file() {
  local text
  text=$(printf 's\037%s\037%s\037g\n' "$2" "$3" | sed -E -f - "$1") || return
  printf '%s\n' "$text" >"$1"
}

# kafka_common_conf_set FILE KEY VALUE: removes the key, with its continuation lines, and appends the new value.
kafka_common_conf_set() {
  local others
  others=$(awk -F= -v key="$2" '
    !is_continued { name = $1; gsub(/[ \t]/, "", name) }
    name != key { print }
    { is_continued = /\\$/ }' "$1") || return
  printf '%s\n%s=%s\n' "$others" "$2" "$3" >"$1"
}

kafka_server_conf_set() { kafka_common_conf_set "${KAFKA_CONF_FILE:?}" "$@"; }
