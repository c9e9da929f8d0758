# Publishes a tag to the repository's own container registry and releases page.
# With the secrets COSIGN_KEY and COSIGN_PASSWORD, the release is signed.
name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: write
  packages: write

concurrency: release-${{ github.ref }}

defaults:
  run:
    shell: bash

jobs:
  release:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    # The tarball needs the glibc that it was packed on, so it is packed on Debian 12.
    container:
      image: buildpack-deps:bookworm
      options: --privileged --init
      volumes: ["/var/lib/containers"]
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v4
        with:
          dotnet-version: 11.0.x
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - name: Install the tools
        run: |
          git config --global --add safe.directory "$PWD"
          apt-get update
          apt-get install -y --no-install-recommends buildah gh qemu-user-static
          mount -t binfmt_misc none /proc/sys/fs/binfmt_misc
          [ -e /proc/sys/fs/binfmt_misc/qemu-aarch64 ] || cat /usr/lib/binfmt.d/qemu-aarch64.conf >/proc/sys/fs/binfmt_misc/register
          micromamba create -y -q -p /opt/release -c conda-forge kubernetes-helm=3 syft=1 oras=1 cosign=3.0
          echo /opt/release/bin >>"$GITHUB_PATH"
      - name: Publish
        env:
          BUILDAH_ISOLATION: chroot
          COSIGN_KEY: ${{ secrets.COSIGN_KEY }}
          COSIGN_PASSWORD: ${{ secrets.COSIGN_PASSWORD }}
          GH_TOKEN: ${{ github.token }}
        run: |
          oras login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          source=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY tag=$GITHUB_REF_NAME
          packaging/release.sh --tag "$tag" --registry "ghcr.io/${GITHUB_REPOSITORY,,}" --source "$source" \
            --url "$source/releases/download/$tag" --runbooks "$source/blob/$tag/docs/runbooks" ${COSIGN_KEY:+--sign env://COSIGN_KEY}
          awk -v version="${tag#v}" '$1 == "##" { wanted = $2 == version; next } wanted' CHANGELOG.md |
            gh release create "$tag" --repo "$GITHUB_REPOSITORY" --title "Redoubt ${tag#v}" --notes-file - dist/*
