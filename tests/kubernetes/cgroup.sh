# shellcheck shell=bash disable=SC2154 # common.sh sources this, and sets $state
# All that the test cluster does with cgroups, on v1 and on v2. The cluster has one cgroup, whose children are hub, clients and node-N.
# $state/cgroups lists its folders, each after the name of its hierarchy. A node's cgroup is the root of the node's cgroup namespace, in
# which the kubelet and runc use their cgroupfs driver: systemd does not run there.
#
# On v2 a cgroup has either processes or controllers for its children. One that needs both keeps its processes in the child "init".
cgroup_root=/sys/fs/cgroup
if [ -e $cgroup_root/cgroup.controllers ]; then
  cgroup_version=2 controllers=(cpu cpuset memory pids)
else
  cgroup_version=1 controllers=(pids cpu cpuacct cpuset memory devices freezer blkio systemd)
fi

# cgroup_check: ends with status 3 if a controller, or a right or limit that its use needs, is missing.
cgroup_check() {
  local controller
  for controller in "${controllers[@]}"; do
    if [ $cgroup_version = 2 ]; then
      [[ " $(<$cgroup_root/cgroup.controllers) " = *" $controller "* ]] ||
        unfit "needs the cgroup controller $controller: enable it in the kernel, or delegate it to this container"
    else
      [ -e "$cgroup_root/$controller/tasks" ] || unfit "needs cgroup v2 at $cgroup_root, or v1's $controller below it: mount one"
    fi
  done
  [ -w $cgroup_root/cgroup.procs ] || [ -w $cgroup_root/pids/tasks ] ||
    unfit "may not write to $cgroup_root: run the tests on a virtual machine or in a privileged container"
  # On v2 containerd watches each container's memory.events through an inotify instance. The default of 128 lasts for some 45 pods.
  [ $cgroup_version = 1 ] || [ "$(</proc/sys/fs/inotify/max_user_instances)" -ge 512 ] ||
    unfit "needs more inotify instances: run sysctl fs.inotify.max_user_instances=512"
}

# cgroup_plan NAME: prints $state/cgroups. The cluster is as near to the caller as it can be, so that the limits there hold.
cgroup_plan() {
  local controller own
  if [ $cgroup_version = 1 ]; then
    for controller in "${controllers[@]}"; do
      own=$(own_cgroup "$controller" 3)
      echo "$controller $cgroup_root/$controller${own%/}/$1"
    done
    return
  fi
  own=$(sed -n 's/^0:://p' /proc/self/cgroup)
  # systemd owns the tree, and takes controllers back from any cgroup but a delegated unit's. A cluster that is started by a client of
  # another is within such a unit already, and must end with it.
  if [ -d /run/systemd/system ] && [[ $own != */redoubt-kube-* ]]; then
    [[ $own =~ ^(/[^/]+\.slice)* ]]
    echo "unified $cgroup_root${BASH_REMATCH[0]}/$1.service"
  else
    echo "unified $cgroup_root${own%/*}/$1"
  fi
}

# cgroup_create: makes what cgroup_plan has named.
cgroup_create() {
  local folder file
  if [ $cgroup_version = 1 ]; then
    while read -r _ folder; do mkdir -p "$folder"; done <"$state/cgroups"
    folder=$(cgroup_folder cpuset)
    for file in cpus mems; do cat "$folder/../cpuset.$file" >"$folder/cpuset.$file"; done
    echo 1 >"$folder/cgroup.clone_children"
    return
  fi
  folder=$(cgroup_folder unified)
  if [[ $folder = *.service ]]; then start_unit "$folder"; else make_delegated "$folder"; fi
  delegate "$folder"
}

# cgroup_weigh NAME SHARES: its part of a busy CPU, where a process or another cgroup has 1024. The name of the whole cluster is ".".
cgroup_weigh() {
  local folder weight=$(($2 * 100 / 1024))
  folder=$(cgroup_folder cpu)
  weight=$((weight < 1 ? 1 : weight > 10000 ? 10000 : weight))
  mkdir -p "$folder/$1"
  if [ $cgroup_version = 1 ]; then
    echo "$2" >"$folder/$1/cpu.shares"
  elif [[ $1 = . && $folder = *.service ]]; then
    systemctl set-property --runtime "${folder##*/}" "CPUWeight=$weight"
  else
    echo "$weight" >"$folder/$1/cpu.weight"
  fi
}

# cgroup_starve NAME [PERCENT]: of one core; without PERCENT, no limit.
cgroup_starve() {
  local quota=${2:+$((${2:-0} * 1000))} # in µs, of a period of 100 ms
  if [ $cgroup_version = 1 ]; then
    echo "${quota:--1}" >"$(cgroup_folder cpu)/$1/cpu.cfs_quota_us"
  else
    echo "${quota:-max}" >"$(cgroup_folder cpu)/$1/cpu.max"
  fi
}

# cgroup_join NAME: moves this shell there.
cgroup_join() {
  local folder self=$BASHPID
  while read -r _ folder; do
    [ -d "$folder/$1" ] || mkdir -p "$folder/$1"
    echo "$self" >"$folder/$1/cgroup.procs"
  done <"$state/cgroups"
}

# cgroup_has NAME PID
cgroup_has() { grep -qsx "$2" "$(cgroup_folder pids)/$1/cgroup.procs"; }

# cgroup_boot NODE COMMAND...: replaces this shell with the command, in a new cgroup namespace whose root is the node's empty cgroup.
cgroup_boot() {
  local folder
  soon cgroup_empty "$1"
  if [ $cgroup_version = 1 ]; then
    cgroup_join "$1"
    exec unshare --cgroup "${@:2}"
  fi
  folder=$(cgroup_folder unified)/$1
  mkdir -p "$folder/init"
  echo "${controllers[*]/#/-}" >"$folder/cgroup.subtree_control"
  cgroup_join "$1"
  # The command leaves the root at once: from within the node's PID namespace nobody could move it.
  # shellcheck disable=SC2016 # for the inner shell
  exec unshare --cgroup sh -c 'echo $$ >"$0/init/cgroup.procs" && exec "$@"' "$folder" "${@:2}"
}

# cgroup_mount: in a node's namespaces, on a new /sys, mounts the node's cgroups as if they were a machine's.
cgroup_mount() {
  local controller options
  if [ $cgroup_version = 2 ]; then
    mount -t cgroup2 cgroup2 $cgroup_root
    delegate $cgroup_root
    return
  fi
  mount -t tmpfs tmpfs $cgroup_root
  for controller in "${controllers[@]}"; do
    options=$(own_cgroup "$controller" 2) # controllers that share a hierarchy can only be mounted together
    mkdir "$cgroup_root/$controller"
    mount -t cgroup -o "${options/#name=/none,name=}" cgroup "$cgroup_root/$controller"
  done
}

# cgroup_of_pod UID: the names of its cgroups, of which it has one or none.
cgroup_of_pod() { find "$(cgroup_folder pids)" -type d -name "pod$1" -printf '%P\n' -prune 2>/dev/null || :; }

# cgroup_members NAME: its processes and those below it. On v2 a process of another PID namespace is listed as 0.
cgroup_members() { find "$(cgroup_folder pids)/$1" -name cgroup.procs -exec grep -hvx 0 {} + 2>/dev/null || :; }

# cgroup_freeze NAME, cgroup_thaw NAME: stops or continues all its processes, and those below it, without their noticing.
cgroup_freeze() { set_freezer "$1" FROZEN 1; }
cgroup_thaw() { set_freezer "$1" THAWED 0; }

# cgroup_empty NAME: kills its processes and removes the cgroups below it. It fails until they are gone, so call it through soon.
cgroup_empty() {
  local folder
  cgroup_members "$1" | xargs -r kill -KILL || :
  # On v1 a frozen process does not die, and whoever froze it may just have been killed.
  [ $cgroup_version = 2 ] || find "$(cgroup_folder freezer)/$1" -name freezer.state -exec sh -c 'echo THAWED | tee "$@"' - {} + || :
  [ -z "$(cgroup_members "$1")" ] || return 1
  while read -r _ folder; do
    [ ! -d "$folder/$1" ] || find "$folder/$1" -mindepth 1 -depth -type d -delete || return 1
  done <"$state/cgroups"
}

# cgroup_remove: the same for the whole cluster, and its own cgroup goes too. systemd forgets a unit whose process has ended.
cgroup_remove() {
  local folder
  cgroup_empty . || return 1
  while read -r _ folder; do
    [ ! -d "$folder" ] || rmdir "$folder" || return 1
  done <"$state/cgroups"
}

# The rest is for this file alone.

# cgroup_folder CONTROLLER: the cluster's folder in the hierarchy that has it.
cgroup_folder() {
  local hierarchy folder
  while read -r hierarchy folder; do
    [[ $hierarchy != "$1" && $hierarchy != unified ]] || echo "$folder"
  done <"$state/cgroups"
}

# own_cgroup CONTROLLER FIELD: of this process in v1, the controllers of that hierarchy (2) or the path in it (3).
own_cgroup() { awk -F: -v c="$1" -v field="$2" '$2 ~ "(^|,|=)" c "(,|$)" { print $field }' /proc/self/cgroup; }

set_freezer() { # set_freezer NAME V1_VALUE V2_VALUE
  if [ $cgroup_version = 1 ]; then
    echo "$2" >"$(cgroup_folder freezer)/$1/freezer.state"
  else
    echo "$3" >"$(cgroup_folder freezer)/$1/cgroup.freeze"
  fi
}

# start_unit FOLDER: has systemd make it, for a service that only holds it.
start_unit() {
  local slice=${1%/*} error
  [ "$slice" != $cgroup_root ] || slice=-.slice
  error=$(systemd-run --quiet --collect --unit="${1##*/}" --slice="${slice##*/}" --description="Redoubt's test cluster in $state" \
    --service-type=exec --property=Delegate=yes --property=TasksMax=infinity sleep infinity 2>&1) ||
    unfit "needs a cgroup from systemd, which answers \"${error%%$'\n'*}\": run the tests on a virtual machine"
}

# make_delegated FOLDER: makes it, with the controllers, which each cgroup above it must pass on.
make_delegated() {
  local parent=${1%/*}
  [ "$parent" = $cgroup_root ] || make_delegated "$parent"
  delegate "$parent"
  mkdir -p "$1" 2>/dev/null || unfit "may not make the cgroup $1: run the tests on a virtual machine"
}

# delegate FOLDER: gives its children the controllers.
delegate() {
  local pid pids error
  # A process may fork while the others are moved.
  for _ in {1..10}; do
    error=$({ echo "${controllers[*]/#/+}" >"$1/cgroup.subtree_control"; } 2>&1) && return
    # Only the machine's root has no type, and only it may keep its processes. A container's root is an ordinary cgroup.
    [ -e "$1/cgroup.type" ] || break
    mapfile -t pids <"$1/cgroup.procs"
    [ ${#pids[@]} = 0 ] || mkdir -p "$1/init" 2>/dev/null || break
    for pid in "${pids[@]}"; do echo "$pid" 2>/dev/null >"$1/init/cgroup.procs" || :; done
  done
  unfit "cannot enable the cgroup controllers ${controllers[*]} in $1 (${error##*: }): delegate them to it"
}
