#!/usr/bin/env bash
# ./redoubt kind: from a clone to a database on kind. The scripts of this folder use only what macOS has: bash 3.2 and POSIX tools.
set -euo pipefail
CDPATH='' cd "$(dirname "$0")/.."
# shellcheck source=kind/prerequisites.sh
. kind/prerequisites.sh
# shellcheck source=kind/up.sh
. kind/up.sh

usage() {
  cat <<END
Run a database on Kubernetes in Docker. It needs Docker or Podman, kind, kubectl and Helm.

Usage:
  ./redoubt kind up [OPTIONS]        Create the kind cluster, build the images, install the operator and the database
                                     "demo". Repeat it to roll out changed sources; the data stays.
  ./redoubt kind psql [ARGUMENTS]    Run psql in the primary's pod. Arguments after --name are psql's.
  ./redoubt kind down                Delete the kind cluster with all its data.

Options:
  --name NAME          The kind cluster. Default: redoubt.
  --monitoring         up: add Prometheus, and Grafana with the dashboards.
  --postgres 17|18     up: the major version of a new database. Default: 17.
  --timeout DURATION   up: the limit of each wait for Kubernetes, such as 90s or 20m. Default: 10m.

Example:
  ./redoubt kind up --monitoring
  ./redoubt kind psql -c 'SELECT version()'
END
  exit 0
}

fail() {
  trap - EXIT
  echo "$1" >&2
  exit "${2:-1}"
}

misuse() { fail "$1; see ./redoubt kind --help." 2; }

# The cluster has a kubeconfig of its own, and every call names its context: no other cluster is touched.
kubectl() { command kubectl --context "kind-$name" --namespace default "$@"; }

cluster_exists() {
  local clusters
  clusters=$(kind get clusters 2>&1) || fail "kind cannot list its clusters: $clusters"
  grep -Fqx -e "$name" <<<"$clusters"
}

write_kubeconfig() {
  local said
  said=$(kind export kubeconfig --name "$name" --kubeconfig "$KUBECONFIG" 2>&1) ||
    fail "The kind cluster $name does not answer ($said); start it with ./redoubt kind up$named, or delete it with down."
}

run_psql() {
  local primary input=-i
  primary=$(kubectl get dbc demo -o 'jsonpath={.status.primary}') || fail "The database cannot be found; run ./redoubt kind up$named."
  [ -n "$primary" ] || fail "The database has no primary now; ./redoubt kind up$named waits for it and says why."
  if [ -t 0 ] && [ -t 1 ]; then input=-it; fi
  # shellcheck disable=SC2016 # for the pod's shell, so that the password is in no command line
  kubectl exec "$input" "$primary" --container compute -- sh -c 'PGHOST=127.0.0.1 PGUSER=$REDOUBT_APP_USER PSQL_HISTORY=/tmp/psql_history \
    PGDATABASE=$REDOUBT_APP_DATABASE PGPASSWORD=$(cat "$REDOUBT_APP_PASSWORD_FILE") exec psql "$@"' psql "$@"
}

verb=${1:-}
case $verb in
  up | psql | down) shift ;;
  help | --help | -h) usage ;;
  '') misuse "Write up, psql or down after kind" ;;
  *) misuse "kind has no command '$verb': write up, psql or down" ;;
esac

name=redoubt monitoring='' postgres='' timeout=10m given=''
while [ $# -gt 0 ]; do
  case $verb:$1 in
    *:--name=* | up:--postgres=* | up:--timeout=*) option=$1 && shift && set -- "${option%%=*}" "${option#*=}" "$@" ;;
    *:--name | up:--postgres | up:--timeout)
      [ -n "${2:-}" ] || misuse "$1 needs a value"
      case "$given " in *" $1 "*) misuse "$1 is given twice" ;; esac
      given="$given $1"
      printf -v "${1#--}" %s "$2"
      shift 2 ;;
    up:--monitoring) monitoring=yes && shift ;;
    *:--help | up:-h | down:-h) usage ;;
    psql:--) shift && break ;;
    psql:*) break ;;
    *) misuse "kind $verb does not take '$1'" ;;
  esac
done

name_form='^[[:lower:][:digit:]]([[:lower:][:digit:]-]{0,38}[[:lower:][:digit:]])?$' duration_form='^([1-9][0-9]{0,5})([smh]?)$'
[[ $name =~ $name_form ]] || misuse "--name takes up to 40 lowercase letters, digits and inner hyphens, not '$name'"
case $postgres in '' | 17 | 18) ;; *) misuse "--postgres takes 17 or 18, not '$postgres'" ;; esac
[[ $timeout =~ $duration_form ]] || misuse "--timeout takes a duration such as 90s or 20m, not '$timeout'"
seconds=${BASH_REMATCH[1]}
case ${BASH_REMATCH[2]} in m) seconds=$((seconds * 60)) ;; h) seconds=$((seconds * 3600)) ;; esac
named=
[ "$name" = redoubt ] || named=" --name $name"

[ -d "${HOME:-}" ] || fail "HOME is not a folder; set it to one in which the cluster's kubeconfig can be kept."
export KUBECONFIG=$HOME/.kube/redoubt-kind/$name.yaml
# These would overrule the kubeconfig, or build for other nodes than kind's.
# shellcheck disable=SC2086 # names of variables
unset ${!HELM_KUBE*} HELM_DRIVER PLATFORMS TARGETARCH DOCKER_DEFAULT_PLATFORM

case $verb in
  up)
    require kind kubectl helm
    up ;;
  psql)
    require kind kubectl
    cluster_exists || fail "There is no kind cluster $name; create it with ./redoubt kind up$named."
    write_kubeconfig
    run_psql "$@" ;;
  down)
    require kind
    if cluster_exists; then
      kind delete cluster --name "$name" --kubeconfig "$KUBECONFIG"
      echo "The kind cluster $name and its data are deleted."
    else
      echo "There is no kind cluster $name."
    fi ;;
esac
