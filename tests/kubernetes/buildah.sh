#!/usr/bin/env bash
# buildah.sh OUT: builds the Dockerfiles through images/build.sh with buildah, and writes the images to OUT as archives. As root.
# No image is pulled. Stand-ins for the base images are made from Debian's packages and this machine's PostgreSQL and .NET.
set -euo pipefail
top=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
[ $# = 1 ] || { echo "Usage: buildah.sh OUT" >&2; exit 2; }
out=$(realpath "$1")
for program in buildah debootstrap; do
  command -v "$program" >/dev/null || { echo "$program is not installed; install it." >&2; exit 1; }
done
dotnet_root=${DOTNET_ROOT:-$(dirname "$(readlink -f "$(command -v dotnet)")")}
work=$(mktemp -d /tmp/redoubt-buildah.XXXXXX)
trap 'buildah rm --all >/dev/null || :; umount "$work/store/overlay" 2>/dev/null || :; rm -rf --one-file-system "$work"' EXIT

# A store of its own, and chroot, which needs neither a container runtime nor a network plugin.
printf '[storage]\ndriver = "overlay"\ngraphroot = "%s"\nrunroot = "%s"\n' "$work/store" "$work/run" >"$work/storage.conf"
export CONTAINERS_STORAGE_CONF=$work/storage.conf BUILDAH_ISOLATION=chroot
mkdir "$work/bin"
cat >"$work/bin/buildah" <<END
#!/bin/sh
[ "\$1" != build ] || { shift; set -- build --pull-never "\$@"; }
exec $(command -v buildah) "\$@"
END
chmod +x "$work/bin/buildah"

stand_in() { # stand_in NAME BASE FOLDER DESTINATION [BUILDAH_CONFIG_OPTION...]
  local container
  container=$(buildah from --pull-never "$2")
  buildah add --quiet "$container" "$3" "$4"
  [ $# = 4 ] || buildah config "${@:5}" "$container"
  buildah commit --quiet --rm "$container" "$1" >/dev/null
}

debootstrap --variant=minbase bookworm "$work/debian" >"$work/debootstrap.log" || { tail "$work/debootstrap.log" >&2; exit 1; }
rm -rf "$work"/debian/var/cache/apt/archives/*.deb "$work"/debian/var/lib/apt/lists/*
# The CAs that this machine's administrator has added, for a proxy before NuGet. Debian's ca-certificates takes them up.
mkdir -p "$work/debian/usr/local/share"
[ ! -d /usr/local/share/ca-certificates ] || cp -RL /usr/local/share/ca-certificates "$work/debian/usr/local/share/"
debian=docker.io/library/debian:bookworm-slim path=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
stand_in "$debian" scratch "$work/debian" / --env "PATH=$path"

# With the settings of the official image, which the compute image must not inherit.
for major in 17 18; do
  bin=$("$top/redoubt" bindir --postgres "$major")
  "$top/images/postgres.sh" "$bin" "$work/postgres-$major"
  stand_in "docker.io/library/postgres:$major-bookworm" "$debian" "$work/postgres-$major" / \
    --env "PGDATA=/var/lib/postgresql/data" --env LANG=en_US.utf8 --volume /var/lib/postgresql/data --stop-signal SIGINT --cmd postgres
done

stand_in mcr.microsoft.com/dotnet/sdk:10.0 scratch "$dotnet_root" /usr/share/dotnet
mkdir "$work/runtime"
cp -a "$dotnet_root"/{dotnet,host,shared} "$work/runtime/"
stand_in mcr.microsoft.com/dotnet/aspnet:10.0 scratch "$work/runtime" /usr/share/dotnet

DOCKER=$work/bin/buildah "$top/images/build.sh"

# By the names that the chart asks for.
tag=$(awk '$1 == "appVersion:" { gsub(/"/, ""); print $2 }' "$top/charts/redoubt/Chart.yaml")
for image in "redoubt:$tag" "redoubt-compute:$tag"-pg{17,18}; do
  inherited=$(buildah inspect --type image --format '{{with .OCIv1.Config}}{{len .Volumes}}{{len .Cmd}}{{.StopSignal}}{{end}}' "$image")
  [ "$inherited" = 00 ] || { echo "$image has a volume, a command or a stop signal of its base image." >&2; exit 1; }
  buildah push --quiet "docker.io/library/$image" "docker-archive:$out/${image/:/-}.tar:docker.io/library/$image"
done
