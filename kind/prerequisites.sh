# shellcheck shell=bash
# What ./redoubt kind needs of the machine.

# shellcheck source=images/engine.sh
. images/engine.sh

has() { type -P "$1" >/dev/null; }

# at_least MAJOR MINOR TEXT: whether the first version in the text is that or newer.
at_least() {
  local form='([0-9]+)\.([0-9]+)\.[0-9]'
  [[ $3 =~ $form ]] && [ $((BASH_REMATCH[1] * 1000 + BASH_REMATCH[2])) -ge $(($1 * 1000 + $2)) ]
}

# lack_of PROGRAM MAJOR MINOR ADDRESS VERSION-ARGUMENT...: a line if it is missing or too old.
lack_of() {
  local program=$1 major=$2 minor=$3 address=$4
  shift 4
  if ! has "$program"; then
    echo "$program is not installed: brew install $program, or see $address"
  elif ! at_least "$major" "$minor" "$(command "$program" "$@" 2>/dev/null)"; then
    echo "$program must be $major.$minor or later: brew upgrade $program, or see $address"
  fi
}

lacks() {
  local program
  if [ "${DOCKER##*/}" != docker ] && [ "${DOCKER##*/}" != podman ]; then
    echo "$DOCKER cannot run this kind cluster: set DOCKER to docker or podman"
  elif ! has "$DOCKER"; then
    echo "$DOCKER is not installed: see https://docs.docker.com/get-docker/ or https://podman.io"
  elif ! "$DOCKER" info >/dev/null 2>&1; then
    echo "$DOCKER does not answer: start it, and see that '$DOCKER info' works for this user"
  fi
  for program; do
    case $program in
      kind) lack_of kind 0 24 https://kind.sigs.k8s.io/docs/user/quick-start/ version ;;
      kubectl) lack_of kubectl 1 29 https://kubernetes.io/docs/tasks/tools/ version --client ;;
      helm) lack_of helm 3 14 https://helm.sh/docs/intro/install/ version --short ;;
    esac
  done
}

# require PROGRAM...: chooses the container engine, the same for the build and for kind, and fails with all that is missing.
require() {
  local missing engine=docker
  if [ "$(installed_engine)" = podman ]; then engine=podman; fi
  export DOCKER=${DOCKER:-${KIND_EXPERIMENTAL_PROVIDER:-$engine}}
  unset KIND_EXPERIMENTAL_PROVIDER
  [ "${DOCKER##*/}" = docker ] || export KIND_EXPERIMENTAL_PROVIDER=podman
  missing=$(lacks "$@" | sed 's/^/  /')
  [ -z "$missing" ] || fail "./redoubt kind cannot start:"$'\n'"$missing"
}

# Whether these limits are reached depends on what else runs, so they stop nothing.
warn_of_limits() {
  local memory instances=/proc/sys/fs/inotify/max_user_instances
  memory=$("$DOCKER" info --format '{{.MemTotal}}' 2>/dev/null || "$DOCKER" info --format '{{.Host.MemTotal}}' 2>/dev/null || :)
  if [ "$memory" -lt 5500000000 ] 2>/dev/null; then
    echo "Warning: $DOCKER has $((memory / 1048576)) MiB of memory; give it 6 GiB for four nodes and the build." >&2
  fi
  if [ -r $instances ] && [ "$(cat $instances)" -lt 512 ]; then
    echo "Warning: four nodes may run out of inotify instances; run: sudo sysctl fs.inotify.max_user_instances=512" >&2
  fi
}
