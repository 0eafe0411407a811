# shellcheck shell=bash
# The namespaces that contain a cluster. When their init process is killed, the kernel ends every
# other process in them, and with the last one go the mounts and the nodes' network namespaces.
: "${here:?}" "${name:?}" "${state:?}" "${run:?}"

inside() { [ "$(cat "$run/name" 2>/dev/null)" = "$name" ]; }

# `unshare` holds this lock until the PID namespace is empty.
sandbox_running() { [ -e "$state/sandbox.lock" ] && ! flock -sn "$state/sandbox.lock" true; }

start_sandbox() {
  rm -f "$state/sandbox.pid"
  {
    flock 7
    setsid -f unshare --pid --mount --net --fork --kill-child "$here/cluster" _init \
      </dev/null >>"$state/log/sandbox.log" 2>&1
  } 7>"$state/sandbox.lock" 8>&-
  wait_for 30 sandbox test -e "$state/sandbox.pid"
}

stop_sandbox() { wait_for 60 sandbox kill_sandbox; }
kill_sandbox() {
  sandbox_running || return 0
  signal_file "$state/sandbox.pid" KILL
  return 1
}

# Runs as PID 1 of the new namespaces.
init_sandbox() {
  local pid identity folder
  read -r pid _ </proc/self/stat  # as the host numbers it
  identity="$pid $(start_time "$pid")"
  mount --make-rshared /
  mount -t proc proc /proc
  # The kubelet, containerd and `ip netns` use these paths whatever they are configured with.
  for folder in "$run" /run/netns /run/containerd /var/lib/{cni,kubelet} /var/log/containers; do
    mkdir -p "$folder"
    mount -t tmpfs -o mode=755 tmpfs "$folder"
  done
  mask_kernel_settings
  use_cluster_dns
  echo "$name" >"$run/name"
  echo "$identity" >"$state/sandbox.pid.new"
  mv "$state/sandbox.pid.new" "$state/sandbox.pid"
  cd / || exit
  exec catatonit -P
}

# A kubelet would change these for the whole machine. It finds the values that it wants instead.
mask_kernel_settings() {
  local setting file
  for setting in vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1 \
    kernel/keys/root_maxkeys=1000000 kernel/keys/root_maxbytes=25000000; do
    file=$(mktemp -p "$run")
    echo "${setting#*=}" >"$file"
    mount --bind "$file" "/proc/sys/${setting%=*}"
  done
}

# Replaces this process by COMMAND in the sandbox, with the environment that the tests read.
enter() { # COMMAND...
  local pid
  # These could send kubectl or helm to another cluster. No proxy is reachable from the sandbox.
  unset "${!HELM_KUBE@}" HELM_NAMESPACE {http,https,all}_proxy {HTTP,HTTPS,ALL}_PROXY
  export KUBECONFIG=$state/pki/admin.kubeconfig KUBECACHEDIR=$state/kubectl-cache
  export KUBEBUILDER_ASSETS=$state/bin PATH=$state/bin:$PATH
  # The tests split these commands at spaces, which the checkout's path may contain.
  export ASPEN_IMAGE_LOAD="$state/bin/cluster load" ASPEN_KUBE_NODE="$state/bin/cluster node"
  export ASPEN_KUBE_COMPONENT="$state/bin/cluster component"
  export ASPEN_NODE_EXEC="$state/bin/cluster node-exec"
  export_s3_variables
  if inside; then exec "$@"; fi
  pid=$(live_pid "$state/sandbox.pid") ||
    die "the cluster '$name' is not running; start it with: $0 --name $name up"
  exec nsenter --target "$pid" --pid --mount --net env --default-signal=INT,QUIT -C "$PWD" "$@"
}
