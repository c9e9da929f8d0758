# shellcheck shell=bash
# Prints the first of docker, podman and buildah that is installed; nothing if there is none.
# Podman has a wrapper that is called docker. As kind does, this knows Docker by its version line.
installed_engine() {
  local engine
  for engine in docker podman buildah; do
    command -v "$engine" >/dev/null || continue
    if [ "$engine" = docker ] && command -v podman >/dev/null && [[ $(docker -v 2>/dev/null) != 'Docker version'* ]]; then continue; fi
    echo "$engine"
    return
  done
}
