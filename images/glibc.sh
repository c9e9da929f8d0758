#!/usr/bin/env bash
# glibc.sh OUT: copies this system's C library, with its loader as OUT/ld.so. agent.sh runs the agent on it in an image whose own is older.
set -euo pipefail
libraries=$(dirname "$(ldd /bin/sh | awk '$1 == "libc.so.6" { print $3 }')")
mkdir -p "$1"
cp -L "$libraries"/ld-linux-*.so.[12] "$1/ld.so"
# libdl, libpthread and librt are empty since glibc 2.34; an older image's OpenSSL asks for them, and its own fit only its own libc.
cp -L "$libraries"/{libc.so.6,libm.so.6,libdl.so.2,libpthread.so.0,librt.so.1} "$1/"
