#!/usr/bin/env bash
# pgshim.sh OUT: compiles services/pgshim. TARGETARCH=amd64 or arm64: for that processor, with Debian's cross compiler where this is another.
set -euo pipefail
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
mkdir -p "$(dirname "$1")"
case ${TARGETARCH:-$(uname -m)} in amd64) machine=x86_64 ;; arm64) machine=aarch64 ;; *) machine=$(uname -m) ;; esac
compiler=cc
[ "$machine" = "$(uname -m)" ] || compiler=$machine-linux-gnu-gcc
"$compiler" -O2 -fPIC -shared -Wall -Werror -o "$1" "$root"/services/pgshim/{,*/,*/*/}*.c -Wl,--no-as-needed -l:libdl.so.2
