#!/bin/sh
# The agent in an image that somebody else has built (spec.postgres.image), beside its PostgreSQL.
#   agent.sh copy FOLDER   in our image, as init container: puts the agent, its C library, CA roots and pgshim there
#   agent.sh old FOLDER    in the image of an earlier major version, as init container: puts its PostgreSQL there, for pg_upgrade
#   FOLDER/agent.sh [ARG]  in the other one: finds PostgreSQL and becomes the agent, or says in a sentence why it cannot
here=${0%/*}

# As a container's first process, the shell would ignore it.
trap 'exit 15' TERM
if [ "$1" = copy ]; then
  cp -R "$here/." "$2/" || exit
  [ ! -s /etc/ssl/certs/ca-certificates.crt ] || cp /etc/ssl/certs/ca-certificates.crt "$2/"
  exit
fi

image=spec.postgres.image remedy="use another image, or create a cluster with that spec.postgres.version"
if [ "$1" = old ]; then
  image="the image of PostgreSQL $REDOUBT_PG_VERSION" remedy="restore that image"
elif [ -n "$REDOUBT_UPGRADE_OLD_BIN" ]; then
  image="the image for PostgreSQL $REDOUBT_PG_VERSION" remedy="name one of that version in the spec"
fi
fail() { echo "$image: $1" >&2; exit 4; }

[ -e /lib64/ld-linux-x86-64.so.2 ] || [ -e /lib/ld-linux-aarch64.so.1 ] ||
  fail "this image has no glibc; use one that is built on Debian, Ubuntu or RHEL 9 or later, not on Alpine"
for tool in setsid setpriv; do command -v "$tool" >/dev/null || fail "this image has no $tool; install util-linux in it"; done
setpriv --pdeathsig KILL /bin/sh -c : 2>/dev/null || fail "this image's setpriv lacks --pdeathsig; use one with util-linux 2.33 or later, such as RHEL 9"

# Debian's folder, Red Hat's, and wherever else the image's own PATH leads.
version=$REDOUBT_PG_VERSION found=
for bin in "/usr/lib/postgresql/$version/bin" "/usr/pgsql-$version/bin" $(IFS=:; echo $PATH) /usr/local/pgsql/bin /opt/bitnami/postgresql/bin; do
  [ -x "$bin/postgres" ] && [ -x "$bin/initdb" ] || continue
  found=$("$bin/postgres" --version 2>&1) || fail "its PostgreSQL does not run: $found"
  case $found in *"(PostgreSQL) $version"[!0-9]*) export REDOUBT_PG_BIN="$bin"; break ;; esac
done
[ -n "$REDOUBT_PG_BIN" ] || fail "this image has no PostgreSQL $version${found:+, but $found}; $remedy"

# PostgreSQL finds its modules and share files relative to its programs. The pod mounts the two folders where Debian has them.
if [ "$1" = old ]; then
  prefix=${bin%/*}
  case $prefix in
    /usr | /usr/local | "")
      # Other software has this prefix too.
      for part in bin/postgres bin/initdb bin/psql "$prefix"/bin/pg_* lib/postgresql lib64/pgsql share/postgresql share/pgsql; do
        part=${part#"$prefix"/}
        [ ! -e "$prefix/$part" ] || { mkdir -p "$2/programs/${part%/*}" && cp -RL "$prefix/$part" "$2/programs/$part"; }
      done
      ;;
    *) for part in "$prefix"/*; do cp -RL "$part" "$2/programs/"; done ;;
  esac
  for part in "/usr/share/postgresql/$version"/*; do [ ! -e "$part" ] || cp -RL "$part" "$2/share/"; done

  # cp also fails for a dangling link, which does no harm. pg_upgrade names anything else that is missing.
  [ -x "$2/programs/bin/postgres" ] || fail "its programs could not be copied"
  exit 0
fi

if [ -n "$REDOUBT_UPGRADE_OLD_BIN" ] && ! found=$("$REDOUBT_UPGRADE_OLD_BIN/postgres" --version 2>&1); then
  fail "the old version's programs do not run in it, so both images must be of one OS release: $found"
fi

# The user that the pod runs as may have no name and no home here.
export HOME=/tmp DOTNET_GCgen0MaxBudget=1000000 MALLOC_ARENA_MAX=2

# The official postgres image has no CA roots, and a follower reads its archive over HTTPS.
if [ -z "${SSL_CERT_FILE:-}${SSL_CERT_DIR:-}" ] && [ -s "$here/ca-certificates.crt" ] &&
  [ ! -s /etc/ssl/certs/ca-certificates.crt ] && [ ! -s /etc/pki/tls/certs/ca-bundle.crt ]; then
  export SSL_CERT_FILE="$here/ca-certificates.crt"
fi

# Where the image's glibc is older than the agent needs, the agent runs on ours. PostgreSQL stays on the image's: nothing of this is inherited.
case $(LD_TRACE_LOADED_OBJECTS=1 "$here/Redoubt.Compute" 2>&1) in
  *"not found"*) exec "$here/glibc/ld.so" --library-path "$here/glibc" "$here/Redoubt.Compute" "$@" ;;
esac
exec "$here/Redoubt.Compute" "$@"
