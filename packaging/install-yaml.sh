#!/usr/bin/env bash
# install-yaml.sh [PREFIX] [TAG]: prints the manifests that install the operator with kubectl apply, for the images of images/build.sh.
# They are the chart with its default values, in the namespace redoubt-system.
set -euo pipefail
fail() { echo "$1" >&2; exit "${2:-1}"; }
case $#:${1:-} in
  *:-h | *:--help) exec sed -n '2,3s/^# //p' "$0" ;;
  *:-* | [3-9]:*) fail "Usage: packaging/install-yaml.sh [PREFIX] [TAG]" 2 ;;
esac
command -v helm >/dev/null || fail "Helm is not installed, and the manifests are rendered from the chart; install it."
prefix=${1:-} tag=${2:-}

# The chart's hooks are for helm uninstall: kubectl would run them at once.
manifests=$(helm template redoubt "$(dirname "$0")/../charts/redoubt" --namespace redoubt-system --include-crds --no-hooks \
  --kube-version 1.29.0 --set-string "imagePrefix=${prefix:+${prefix%/}/},image.tag=$tag,computeImage.tag=$tag")

cat <<'END'
# The Redoubt operator. Install or upgrade it with: kubectl apply -f install.yaml
# kubectl delete -f install.yaml also deletes the custom resource definitions, and with them every database.
# To remove only the operator: kubectl delete -f install.yaml -l app.kubernetes.io/name=redoubt-operator
apiVersion: v1
kind: Namespace
metadata:
  name: redoubt-system
END
grep -vE '^(# Source: | +helm\.sh/chart: | +app\.kubernetes\.io/managed-by: Helm$)' <<<"$manifests"
