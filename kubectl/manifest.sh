#!/usr/bin/env bash
# manifest.sh ARCHIVE URL PLATFORM...: prints krew's manifest for an archive of pack.sh that is to be found at URL.
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
version=$(sed -n 's|.*<Version>\(.*\)</Version>.*|\1|p' "$here/../Directory.Build.props")
checksum=$(sha256sum <"$1" | cut -d' ' -f1) quote="'"
sed -e '/^#/d' -e "s|vVERSION|v$version|" "$here/redoubt.yaml"
for platform in "${@:3}"; do
  cat <<YAML
    - selector:
        matchLabels: {os: ${platform%-*}, arch: ${platform#*-}}
      uri: '${2//$quote/$quote$quote}'
      sha256: '$checksum'
      bin: kubectl-redoubt
      files:
        - {from: $platform/kubectl-redoubt, to: .}
        - {from: kubectl_complete-redoubt, to: .}
        - {from: LICENSE, to: .}
        - {from: THIRD-PARTY-NOTICES.txt, to: .}
YAML
done
