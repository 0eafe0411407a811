# shellcheck shell=bash
# A node: containerd and a kubelet in a network namespace, and the faults that tests inject.
: "${here:?}" "${state:?}" "${run:?}" "${pki:?}"
pause_image=aspen.test/pause:1

node_ctr() { ctr --address "$run/node-$1.sock" --namespace k8s.io "${@:2}"; }

# The container that holds a pod's namespaces. No registry is reachable to pull it from.
create_pause_image() {
  local tool=$here/../../docker/image-archive
  install -D "$(command -v catatonit)" "$run/pause/pause"
  "$tool" layer --tree "$run/pause" --out "$run/pause.layer"
  "$tool" image --layer "$run/pause.layer" --tag "$pause_image" --entrypoint /pause --entrypoint=-P \
    --out "$state/pause.tar"
}

start_containerd() { # K
  local dir=$state/node-$1 images
  mkdir -p "$dir/cni"
  # Unpacked images are thousands of files, which some disks take a minute to delete.
  images=$dir/containerd/io.containerd.snapshotter.v1.overlayfs
  mount --mkdir -t tmpfs -o mode=700 tmpfs "$images"
  cat >"$dir/cni/pods.conflist" <<TEXT
{"cniVersion": "0.4.0", "name": "pods", "plugins": [
  {"type": "bridge", "bridge": "cni0", "isGateway": true, "hairpinMode": true,
   "ipam": {"type": "host-local", "dataDir": "$dir/ipam", "routes": [{"dst": "0.0.0.0/0"}],
            "ranges": [[{"subnet": "$(pod_range "$1")"}]]}}]}
TEXT
  cat >"$dir/containerd.toml" <<TEXT
version = 2
root = "$dir/containerd"
state = "$run/node-$1"
disabled_plugins = ["io.containerd.internal.v1.opt", "io.containerd.snapshotter.v1.aufs"]
[grpc]
  address = "$run/node-$1.sock"
[plugins."io.containerd.grpc.v1.cri"]
  sandbox_image = "$pause_image"
  netns_mounts_under_state_dir = true
  disable_apparmor = true        # a profile would stay loaded in the host's kernel
  restrict_oom_score_adj = true  # negative scores need CAP_SYS_RESOURCE
[plugins."io.containerd.grpc.v1.cri".cni]
  bin_dir = "$state/bin/cni"
  conf_dir = "$dir/cni"
TEXT
  start_component "containerd-$1" nsenter --net="/run/netns/node-$1" \
    containerd --config "$dir/containerd.toml" --log-level warn
  wait_for 60 "containerd-$1" test -S "$run/node-$1.sock"
}

start_kubelet() { # K
  local dir=$state/node-$1
  cat >"$dir/kubelet.yaml" <<TEXT
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
authentication: {x509: {clientCAFile: $pki/ca.crt}}
tlsCertFile: $pki/node-$1.crt
tlsPrivateKeyFile: $pki/node-$1.key
containerRuntimeEndpoint: unix://$run/node-$1.sock
podLogsDir: $dir/pods
volumePluginDir: $run/volume-plugins
clusterDNS: [$(control_ip)]
clusterDomain: cluster.local
resolvConf: ""
# The nodes share one machine, so none of them manages its resources.
cgroupsPerQOS: false
enforceNodeAllocatable: []
failCgroupV1: false
failSwapOn: false
evictionHard: {memory.available: 1Mi, nodefs.available: 0%, nodefs.inodesFree: 0%, imagefs.available: 0%}
imageGCHighThresholdPercent: 100
localStorageCapacityIsolation: false
makeIPTablesUtilChains: false
# Tests wait for these.
nodeStatusUpdateFrequency: 2s
nodeStatusReportFrequency: 10s
syncFrequency: 10s
TEXT
  start_restarting "kubelet-$1" nsenter --net="/run/netns/node-$1" \
    kubelet --config "$dir/kubelet.yaml" --kubeconfig "$pki/node-$1.kubeconfig" \
    --root-dir "$dir/kubelet" --hostname-override "node-$1" --node-ip "$(node_ip "$1")" \
    --node-labels "topology.kubernetes.io/zone=zone-$((($1 - 1) % 3 + 1))"
}

node_ready() { # K
  api_get "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases/node-$1" &&
    [[ $(api_get "/api/v1/nodes/node-$1") = *'"KubeletReady"'* ]]
}

load_images() { # ARCHIVE...
  local archive k imports=()
  for archive; do
    [ -f "$archive" ] || die "there is no image archive $archive"
    for k in $(nodes); do
      node_ctr "$k" images import "$archive" >/dev/null &
      imports[k]=$!
    done
    for k in $(nodes); do wait "${imports[k]}" || die "cannot import $archive into node-$k"; done
  done
}

node_number() { # K or node-K
  [[ ${1#node-} = [1-5] && -d $state/node-${1#node-} ]] ||
    wrong "there is no node '$1'; the nodes are 1 to $(cat "$state/nodes")"
  echo "${1#node-}"
}

control_node() { # K ACTION
  local k task
  k=$(node_number "$1")
  case $2 in
    cut) ip link set "node-$k" down ;;
    heal) ip link set "node-$k" up ;;
    start | pause | resume) control_component "kubelet-$k" "$2" ;;
    kill)
      control_component "kubelet-$k" kill
      for task in $(node_ctr "$k" tasks list --quiet); do
        node_ctr "$k" tasks kill --signal SIGKILL "$task" 2>/dev/null || true  # it may have exited
      done ;;
    *) wrong "node takes cut, heal, kill, start, pause or resume, not '$2'" ;;
  esac
}

exec_on_node() { # K COMMAND...
  local k
  k=$(node_number "$1")
  grep -q '^staticPodPath:' "$state/node-$k/kubelet.yaml" || prepare_for_kubeadm "$k" </dev/null >&2
  exec nsenter --target "$(live_pid "$run/containerd-$k.pid")" --mount --net "${@:2}"
}

# The nodes share one file system. This restarts a node in a mount namespace with private copies of
# the directories that kubeadm writes, and enables static pods.
prepare_for_kubeadm() { # K
  local folder private=$state/node-$1/private isolated component command
  control_node "$1" kill
  control_component "containerd-$1" stop
  start_component "mounts-$1" unshare --mount --propagation slave catatonit -P
  isolated=(nsenter --target "$(live_pid "$run/mounts-$1.pid")" --mount)
  wait_for 10 "mounts-$1" grep -x catatonit "/proc/${isolated[2]}/comm"
  for folder in /etc/kubernetes /var/lib/etcd /var/lib/kubelet; do
    mkdir -p "$folder" "$private$folder"
    "${isolated[@]}" mount --bind "$private$folder" "$folder"
  done
  mkdir -p "$private/etc/kubernetes/manifests"
  cp "$pki/node-$1.kubeconfig" "$private/etc/kubernetes/kubelet.conf"
  echo 'staticPodPath: /etc/kubernetes/manifests' >>"$state/node-$1/kubelet.yaml"
  for component in "containerd-$1" "kubelet-$1"; do
    mapfile -d '' command <"$run/$component.command"
    start_component "$component" "${isolated[@]}" "${command[@]}"
    wait_for 120 "containerd-$1" node_ctr "$1" version
  done
}

# After the sandbox has ended. The containers' cgroups are all that outlives its namespaces.
remove_nodes() {
  local task
  for task in "$state"/node-*/containerd/io.containerd.runtime.v2.task/k8s.io/*; do
    rmdir /sys/fs/cgroup/{,*/}k8s.io/"${task##*/}" 2>/dev/null || true
  done
  rm -rf --one-file-system "$state"/node-*
}
