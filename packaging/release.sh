#!/usr/bin/env bash
# Usage: packaging/release.sh --registry PREFIX --url URL [OPTION...]
# Builds this checkout's version, and pushes the images for amd64 and arm64, the chart and the release's files to a registry.
#   --registry PREFIX       such as registry.example.com/redoubt
#   --url URL               of the folder that will offer the files for download; the krew manifest needs it
#   --out FOLDER            gets a copy of the files, and must be empty (default: dist)
#   --tag TAG               refuse unless the checkout is this git tag, unchanged, and the tag is vVERSION
#   --sign KEY              sign all that is pushed with this cosign key; its password is in COSIGN_PASSWORD
#   --source URL            of the repository, for the images' labels
#   --runbooks URL          of docs/runbooks, for the links in the chart's alerts
#   --postgres MAJOR        may be repeated (default: 17 and 18)
#   --plugin-platform NAME  may be repeated (default: linux-amd64, linux-arm64, darwin-amd64 and darwin-arm64)
#   --plain-http            the registry has no TLS
#   --replace               push although the registry has this version
set -euo pipefail
umask 022
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
fail() { echo "$1" >&2; exit "${2:-1}"; }
step() { echo "== $1 (at $((SECONDS / 60)) min)" >&2; }
version=$(sed -n 's|.*<Version>\(.*\)</Version>.*|\1|p' "$root/Directory.Build.props")
registry='' url='' out=dist tag='' key='' source='' runbooks='' majors='' platforms='' plain=false tls=true replace=false

read_options() {
  local link='https?://[][[:alnum:]._~:/%@+-]+'
  # expect PATTERN EXAMPLE OPTION [VALUE]
  expect() { [[ ${4:-} =~ ^($1)$ ]] || fail "$3 takes $2${4:+, not \"$4\"}." 2; }
  while [ $# -gt 0 ]; do
    [[ $1 != --*=* ]] || set -- "${1%%=*}" "${1#*=}" "${@:2}"
    case $1 in
      -h | --help) exec sed -n '2,/^set /s/^# //p' "$0" ;;
      --plain-http) plain=true tls=false; shift; continue ;;
      --replace) replace=true; shift; continue ;;
      --registry)
        expect '(localhost|[a-z0-9-]+[.:][a-z0-9.:-]+)(/[a-z0-9][a-z0-9._-]*)*/?' \
          "a host and a path in lower case, such as registry.example.com/redoubt" "$@"
        registry=${2%/}
        ;;
      --url) expect "$link" "an http or https URL" "$@"; url=${2%/}/ ;;
      --source) expect "$link" "an http or https URL" "$@"; source=$2 ;;
      --runbooks) expect "$link" "an http or https URL" "$@"; runbooks=${2%/}/ ;;
      --out) expect '[^-].*' "a folder" "$@"; out=$2 ;;
      --sign) expect '[^-].*' "a cosign key" "$@"; key=$2 ;;
      --tag) expect "v${version//./\\.}" "v$version, the version in Directory.Build.props" "$@"; tag=$2 ;;
      --postgres) expect '17|18|19' "17, 18 or 19" "$@"; majors="${majors/ $2/} $2" ;;
      --plugin-platform)
        expect '(linux|darwin)-(amd64|arm64)' "a platform such as linux-amd64 or darwin-arm64" "$@"
        platforms="${platforms/ $2/} $2"
        ;;
      *) fail "\"$1\" is not an option; packaging/release.sh --help lists them." 2 ;;
    esac
    shift 2
  done
  [[ -n $registry && -n $url ]] || fail "Both --registry and --url are needed; packaging/release.sh --help describes them." 2
  majors=${majors:-17 18} platforms=${platforms:-linux-amd64 linux-arm64 darwin-amd64 darwin-arm64}
}

check_checkout() {
  [ -z "$(ls -A "$out" 2>/dev/null)" ] || fail "$out is not an empty folder; remove it, or name another with --out."
  revision=$(git -C "$root" describe --always --dirty --abbrev=40 --exclude='*') ||
    fail "A release is made in a git clone; run this in one."
  [ "$(grep -cxE "(version|appVersion): \"?$version\"?" "$root/charts/redoubt/Chart.yaml")" = 2 ] ||
    fail "charts/redoubt/Chart.yaml does not have the version $version; write it there."
  [ -n "$tag" ] || return 0
  [ -z "$(git -C "$root" status --porcelain)" ] || fail "The checkout has changes that $tag lacks; release from a fresh clone."
  [ "$(git -C "$root" rev-parse -q --verify "refs/tags/$tag^{commit}")" = "$revision" ] ||
    fail "The checkout is not at the tag $tag; check it out."
  [ -z "${REDOUBT_PUBLISHED:-}" ] || fail "REDOUBT_PUBLISHED names programs that need not be those of $tag; unset it."
}

check_machine() {
  local program missing='' answer
  for program in buildah cc dotnet helm oras syft ${key:+cosign}; do command -v "$program" >/dev/null || missing+=", $program"; done
  [ -z "$missing" ] || fail "A release needs programs that are not installed: ${missing#, }; CONTRIBUTING.md says where they come from."
  case $(uname -m) in x86_64) program=qemu-aarch64 ;; *) program=qemu-x86_64 ;; esac
  grep -qsx enabled "/proc/sys/fs/binfmt_misc/$program" ||
    fail "Images for the other processor need the binfmt handler $program; install it: apt-get install qemu-user-static"
  if [ -n "$key" ] && ! answer=$(cosign public-key --key "$key" 2>&1 >"$files/cosign.pub" </dev/null); then
    fail "cosign cannot read the key of --sign; check it and COSIGN_PASSWORD: ${answer##*$'\n'}"
  fi
  { mkdir -p "$out" && [ -w "$out" ]; } 2>/dev/null || fail "$out is not a writable folder; name another with --out."
}

digest_of() { oras resolve --plain-http="$plain" "$registry/$1"; }

check_registry() {
  local answer
  [ "$replace" = false ] || return 0
  if answer=$(digest_of "redoubt-files:$version" 2>&1); then
    fail "$registry already has the release $version; raise the version, or overwrite it with --replace."
  fi
  [[ $answer == *"redoubt-files:$version: not found"* ]] ||
    fail "$registry cannot be read; check its name, and log in with oras login: ${answer##*$'\n'}"
}

pack_files() {
  local programs
  step "packing the tarball, the .NET tool, the plugin, the chart and install.yaml"
  programs=${REDOUBT_PUBLISHED:-$("$root/services/build.sh" release "$(realpath -m "${REDOUBT_HOME:-$root/.redoubt}")")}
  # shellcheck disable=SC2086 # a list of words
  DOTNET_ROOT=${DOTNET_ROOT:-$(dirname "$(readlink -f "$(command -v dotnet)")")} \
    "$root/packaging/pack.sh" "$programs" "$files" "$url" $platforms
  rm "$files/SHA256SUMS"

  # The published chart names the published images.
  cp -RL "$root/charts/redoubt" "$work/chart"
  cp "$root/LICENSE" "$work/chart/"
  sed -i "s|^imagePrefix: .*|imagePrefix: \"$registry/\"|" "$work/chart/values.yaml"
  [ -z "$runbooks" ] || sed -i "s|^\( *runbooks:\) .*|\1 \"$runbooks\"|" "$work/chart/values.yaml"
  helm package "$work/chart" --destination "$files" >/dev/null
  "$root/packaging/install-yaml.sh" "$registry" >"$files/install.yaml"
}

# finish_image NAME:TAG ARCHITECTURE: gives a built image its SBOM and the release's labels, and adds it to the list of its name.
finish_image() {
  local sbom=$files/${1/:/-}-$2.spdx.json label=--label=org.opencontainers.image
  buildah from --quiet --pull-never --arch "$2" --name "$run" "$staging/$2/$1" >/dev/null
  buildah push --quiet "$staging/$2/$1" "docker-archive:$work/image.tar"
  # RocksDB and librdkafka are packages without a DLL.
  SYFT_CHECK_FOR_APP_UPDATE=false SYFT_DOTNET_DEP_PACKAGES_MUST_CLAIM_DLL=false SYFT_FILE_METADATA_SELECTION=none \
    SYFT_RELATIONSHIPS_PACKAGE_FILE_OWNERSHIP=false \
    syft scan "docker-archive:$work/image.tar" --source-name "$registry/${1%:*}" --source-version "${1#*:}" --output "spdx-json=$sbom"
  rm "$work/image.tar"

  buildah copy --quiet --chmod 644 "$run" "$sbom" /usr/share/doc/redoubt/sbom.spdx.json
  buildah config "$label.revision=$revision" "$label.created=$(date -u +%FT%TZ)" ${source:+"$label.source=$source"} "$run"
  buildah commit --quiet --rm --manifest "$staging/$run/$1" "$run" "$staging/$2/$1-finished" >/dev/null
}

build_images() {
  local architecture image
  for architecture in amd64 arm64; do
    step "building the images for $architecture"
    DOCKER=buildah PLATFORMS='' TARGETARCH=$architecture MAJORS=$majors "$root/images/build.sh" "$staging/$architecture"
    step "listing their contents"
    for image in "${images[@]}"; do finish_image "$image" "$architecture"; done
  done
}

# seal NAME:TAG [DIGEST]: records what was pushed, and signs it.
# The signature stays in the registry: a public transparency log would show the names of a private one.
seal() {
  local digest
  digest=${2:-$(digest_of "$1")}
  echo "$registry/$1@$digest" >>"$work/pushed"
  [ -n "$key" ] || return 0
  cosign sign --yes --recursive --key "$key" --allow-http-registry="$plain" \
    --signing-config "$work/signing.json" --trusted-root "$work/trust.json" "$registry/${1%:*}@$digest"
}

# Nothing is pushed before what it names. The tag of the files comes last, and marks the release as complete.
push_all() {
  local image digest
  step "pushing to $registry"
  if [ -n "$key" ]; then
    cosign signing-config create --out "$work/signing.json"
    cosign trusted-root create --out "$work/trust.json"
  fi
  for image in "${images[@]}"; do
    buildah manifest push --quiet --all --format oci --tls-verify="$tls" "$staging/$run/$image" "docker://$registry/$image"
    seal "$image"
  done
  helm push --plain-http="$plain" "$files/redoubt-$version.tgz" "oci://$registry/charts"
  seal "charts/redoubt:$version"
  (cd "$files" && oras push --plain-http="$plain" --artifact-type application/vnd.redoubt.release \
    --export-manifest "$work/manifest" "$registry/redoubt-files" -- *)
  digest=sha256:$(sha256sum "$work/manifest" | cut -d' ' -f1)
  seal "redoubt-files:$version" "$digest"
  cp "$files"/* "$out/"
  oras tag --plain-http="$plain" "$registry/redoubt-files@$digest" "$version"
}

clean_up() {
  local image
  buildah rm "$run" || :
  for image in "${images[@]}"; do buildah manifest rm "$staging/$run/$image" || :; done
  rm -rf "$work"
}

read_options "$@"
check_checkout
images=("redoubt:$version")
for major in $majors; do images+=("redoubt-compute:$version-pg$major"); done
work=$(mktemp -d)
files=$work/files staging=localhost/redoubt-release run=run-$EPOCHSECONDS-$$
trap 'clean_up >/dev/null 2>&1' EXIT
mkdir "$files"
check_machine
check_registry
{
  pack_files
  build_images
  (cd "$files" && sha256sum -- * >"$work/SHA256SUMS" && mv "$work/SHA256SUMS" .)
  push_all
} >&2
cat "$work/pushed"
