# shellcheck shell=bash disable=SC2154 # kind.sh sets the options
# The steps of ./redoubt kind up. Each can be repeated, so a run that has failed is continued by the next.

up() {
  local steps=5 step=0 definition majors tag
  [ -z "$monitoring" ] || steps=6
  warn_of_limits
  begin "Starting the kind cluster $name"
  start_cluster
  choose_majors
  begin "Building the images for PostgreSQL ${majors// / and }; the first build takes some minutes"
  build_images
  begin "Loading the images into the nodes"
  load_images
  begin "Installing the operator"
  # Helm refuses every upgrade while it has the record of a revision that was killed halfway.
  kubectl delete secrets --selector 'owner=helm,name=redoubt,status in (pending-install,pending-upgrade)' >/dev/null
  # Helm 4 does not skip definitions that exist, and they are the operator's to upgrade.
  helm --kube-context "kind-$name" --namespace default upgrade --install redoubt charts/redoubt ${definition:+--skip-crds} \
    --reset-then-reuse-values --set-string "image.tag=$tag,computeImage.tag=$tag" >/dev/null
  wait_for "the operator" is_rolled_out default redoubt app.kubernetes.io/name=redoubt-operator
  begin "Starting the database demo"
  start_database
  if [ -n "$monitoring" ]; then
    begin "Installing Prometheus and Grafana"
    install_monitoring
  fi
  trap - EXIT
  print_connections
}

begin() {
  step=$((step + 1))
  echo "[$step/$steps] $1"
  # shellcheck disable=SC2064 # this step's number
  trap "fail 'Step $step did not finish; fix what is reported above, and repeat the command.'" EXIT
}

# wait_for WHAT COMMAND...: repeats the command until it succeeds, and shows what it prints whenever that changes.
wait_for() {
  local what=$1 deadline=$((SECONDS + seconds)) state shown=
  shift
  until state=$("$@" 2>&1); do
    [ "$state" = "$shown" ] || awk 'NF { print "      " $0 }' <<<"$state"
    shown=$state
    [ "$SECONDS" -lt "$deadline" ] ||
      fail "Waited $seconds s for $what; repeat the command, or see: kubectl --kubeconfig $(printf %q "$KUBECONFIG") get pods,events -A"
    sleep 2
  done
}

get() { kubectl get --request-timeout 30s "$@"; }

start_cluster() {
  mkdir -p "${KUBECONFIG%/*}"
  if cluster_exists; then
    # The nodes may have stopped with the machine.
    kind get nodes --name "$name" | xargs "$DOCKER" start >/dev/null
    write_kubeconfig
  else
    kind create cluster --name "$name" --config kind-config.yaml --kubeconfig "$KUBECONFIG"
  fi
  wait_for Kubernetes nodes_are_ready
}

nodes_are_ready() {
  kubectl wait --for=condition=Ready nodes --all --timeout=2s --request-timeout 30s >/dev/null 2>&1 && return
  echo "Waiting for the nodes"
  return 1
}

# The operator gives every database the new images, so each version that one of them has or wants needs an image.
choose_majors() {
  local used='' current='' versions='{.spec.postgres.version} {.spec.postgresVersion} {.status.postgresVersion}'
  definition=$(get crd databasebranches.redoubt.dev --ignore-not-found -o name)
  if [ -n "$definition" ]; then
    current=$(get dbc demo --ignore-not-found -o 'jsonpath={.spec.postgres.version}')
    used=$(get dbc,dbb --all-namespaces -o "jsonpath={range .items[*]}$versions {end}")
  fi
  postgres=${postgres:-${current:-17}}
  [ "$postgres" = "${current:-$postgres}" ] ||
    fail "The database demo has PostgreSQL $current; leave out --postgres, or delete all data first with ./redoubt kind down$named."
  majors=$(tr ' ' '\n' <<<"$postgres $used" | sort -u | awk 'NF { printf "%s%s", space, $1; space = " " }')
}

images_tagged() {
  local major
  echo "docker.io/library/redoubt:$1"
  for major in $majors; do echo "docker.io/library/redoubt-compute:$1-pg$major"; done
}

# The tag is a checksum of the content, so pods are replaced exactly when an image has changed.
build_images() {
  # An attestation has a timestamp, for which kind would load an unchanged image again.
  BUILDX_NO_DEFAULT_ATTESTATIONS=1 MAJORS=$majors images/build.sh '' kind
  tag=$(images_tagged kind | xargs "$DOCKER" image inspect --format '{{json .RootFS.Layers}} {{json .Config}}' | cksum)
  tag=kind-${tag%%[!0-9]*}
}

load_images() {
  local image
  for image in $(images_tagged kind); do "$DOCKER" tag "$image" "${image/:kind/:$tag}"; done
  MAJORS=$majors images/load-kind.sh "$tag" "$name"
  # Only the second names go, which would keep every earlier build from being pruned.
  images_tagged "$tag" | xargs "$DOCKER" rmi >/dev/null
}

is_rolled_out() { # is_rolled_out NAMESPACE DEPLOYMENT POD-SELECTOR
  kubectl --namespace "$1" rollout status "deployment/$2" --timeout=5s >/dev/null 2>&1 && return
  get pods --namespace "$1" --selector "$3" --no-headers | awk '{ print $1 ": " $3 }'
  return 1
}

# A database that exists keeps its spec, which its user may have changed.
start_database() {
  local existing
  existing=$(get dbc demo --ignore-not-found -o name)
  if [ -z "$existing" ]; then
    kubectl patch --local -f examples/minimal.yaml --type merge --patch "spec: {postgres: {version: $postgres}}" -o yaml |
      kubectl create -f - >/dev/null
  fi
  wait_for "the database" database_serves
}

# For a moment after an upgrade of the operator, the status is still Ready on the old images. So the pods and PostgreSQL are asked too.
database_serves() {
  local status phase ready pinned message pods
  local fields='{.status.phase}|{.status.conditions[?(@.type=="Ready")].status}|{.spec.images.storage}{.spec.images.compute}'
  status=$(get dbc demo -o "jsonpath=$fields|{.status.message}") || return
  IFS='|' read -r phase ready pinned message <<<"$status"
  if [ "$ready" != True ]; then
    echo "${message:-Waiting for the operator}"
    return 1
  fi
  pods=$(get pods --selector 'redoubt.dev/cluster=demo,app.kubernetes.io/component in (storage,compute)' \
    --field-selector status.phase!=Failed,status.phase!=Succeeded \
    -o 'jsonpath={range .items[*]}{.metadata.name} {.spec..image}{"\n"}{end}') || return
  if [ -z "$pinned" ]; then
    awk -v tag=":$tag" 'NF && !index($0, tag) { print $1 " has the old image"; old = 1 } END { exit old }' <<<"$pods" || return
  fi
  case $phase in Sleeping*) return 0 ;; esac
  (run_psql -Xc 'SELECT 1') </dev/null >/dev/null
}

install_monitoring() {
  local checksum part
  checksum=$(cat kind/monitoring/* charts/redoubt/monitoring/rules.yaml charts/redoubt/monitoring/dashboards/*.json | cksum)
  kubectl create namespace monitoring --dry-run=client -o yaml | apply
  config_map prometheus --from-file kind/monitoring/prometheus.yml --from-file charts/redoubt/monitoring/rules.yaml
  config_map grafana --from-file kind/monitoring/datasources.yml --from-file kind/monitoring/dashboards.yml
  config_map dashboards --from-file charts/redoubt/monitoring/dashboards
  sed "s/CHECKSUM/${checksum%%[!0-9]*}/" kind/monitoring/objects.yaml | apply
  for part in prometheus grafana; do wait_for "$part" is_rolled_out monitoring "$part" "app.kubernetes.io/name=$part"; done
}

# The objects name their namespaces. On the server's side, because the dashboards may be too large for an annotation.
apply() { command kubectl --context "kind-$name" apply --server-side --force-conflicts -f - >/dev/null; }

config_map() { kubectl --namespace monitoring create configmap "$@" --dry-run=client -o yaml | apply; }

print_connections() {
  echo
  get dbc demo
  cat <<END

Done in $SECONDS s. Open psql:
  ./redoubt kind psql$named

Point kubectl and Helm at this cluster, in each shell that runs the commands below:
  export KUBECONFIG=$(printf %q "$KUBECONFIG")

Connect your own client to the URI that the first command prints, while the second runs:
  kubectl get secret demo-app -o go-template='{{.data.uri | base64decode | println}}' | sed 's|@[^/]*/|@127.0.0.1:15432/|'
  kubectl port-forward service/demo-rw 15432:5432
END
  [ -z "$monitoring" ] || cat <<END

Open Grafana at http://127.0.0.1:3000 and Prometheus at http://127.0.0.1:9090, while these run:
  kubectl port-forward --namespace monitoring service/grafana 3000
  kubectl port-forward --namespace monitoring service/prometheus 9090
END
  printf '\nDelete the cluster and its data:\n  ./redoubt kind down%s\n' "$named"
}
