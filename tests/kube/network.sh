# shellcheck shell=bash
# The cluster's network: a bridge in the sandbox, and a network namespace for each node. No link
# leads to the host. The addresses are those that RFC 2544 reserves for tests.
: "${state:?}" "${run:?}"

control_ip() { echo 198.18.0.1; }
node_ip() { echo "198.18.0.$((10 + $1))"; }
pod_range() { echo "198.18.$1.0/24"; }
service_range() { echo 198.19.0.0/16; }
api_service_ip() { echo 198.19.0.1; }
nodes() { seq "$(cat "$state/nodes")"; }

create_network() {
  local k
  sysctl -qw net.ipv4.ip_forward=1
  # A Service address needs a route before kube-proxy's rules translate it.
  ip -batch - <<TEXT
link set lo up
link add br0 type bridge
address add $(control_ip)/24 dev br0
link set br0 up
route add default dev br0
TEXT
  for k in $(nodes); do connect_node "$k"; done
}

connect_node() { # K
  local other
  ip -batch - <<TEXT
netns add node-$1
link add node-$1 type veth peer name eth0 netns node-$1
link set node-$1 master br0 up
route add $(pod_range "$1") via $(node_ip "$1")
TEXT
  nsenter --net="/run/netns/node-$1" sysctl -qw net.ipv4.ip_forward=1
  ip -netns "node-$1" -batch - <<TEXT
link set lo up
address add $(node_ip "$1")/24 dev eth0
link set eth0 up
route add default via $(control_ip)
TEXT
  for other in $(nodes); do
    [ "$other" = "$1" ] || ip -netns "node-$1" route add "$(pod_range "$other")" via "$(node_ip "$other")"
  done
}

use_cluster_dns() {
  cat >"$run/resolv.conf" <<TEXT
nameserver $(control_ip)
search default.svc.cluster.local svc.cluster.local cluster.local
options ndots:5
TEXT
  mount --bind "$run/resolv.conf" /etc/resolv.conf
}

start_proxy() { # COMPONENT NODE ADDRESS [PREFIX...]
  # The zeros leave the machine's connection tracking settings alone.
  cat >"$run/$1.yaml" <<TEXT
apiVersion: kubeproxy.config.k8s.io/v1alpha1
kind: KubeProxyConfiguration
mode: nftables
clientConnection: {kubeconfig: $state/pki/proxy.kubeconfig}
hostnameOverride: $2
bindAddress: $3
clusterCIDR: 198.18.0.0/16
healthzBindAddress: 127.0.0.1:10256
conntrack: {maxPerCore: 0, min: 0, tcpEstablishedTimeout: 0s, tcpCloseWaitTimeout: 0s}
nftables: {minSyncPeriod: 100ms}
TEXT
  start_restarting "$1" "${@:4}" kube-proxy --config "$run/$1.yaml"
}
