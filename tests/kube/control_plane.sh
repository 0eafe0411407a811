# shellcheck shell=bash
# The components that run outside the nodes: the control plane, DNS, volumes and S3.
: "${here:?}" "${state:?}" "${run:?}" "${pki:?}"

api_get() { # PATH [HOST:PORT]
  curl -qfsS --max-time 2 --cacert "$pki/ca.crt" --cert "$pki/admin.crt" --key "$pki/admin.key" \
    "https://${2:-127.0.0.1:6443}$1"
}

start_api_server() {
  local store=http://127.0.0.1:2377  # 2379 stays free for port forwarding
  start_component etcd env -i ETCD_UNSUPPORTED_ARCH=arm64 "$state/bin/etcd" --data-dir "$state/etcd" \
    --listen-client-urls "$store" --advertise-client-urls "$store" \
    --listen-peer-urls http://127.0.0.1:2378 --logger zap --log-level warn
  wait_for 60 etcd curl -qfsS --max-time 2 "$store/health"
  start_component apiserver kube-apiserver --etcd-servers "$store" \
    --advertise-address "$(control_ip)" --service-cluster-ip-range "$(service_range)" \
    --service-account-issuer https://kubernetes.default.svc \
    --service-account-signing-key-file "$pki/service-accounts.key" \
    --service-account-key-file "$pki/service-accounts.key" --client-ca-file "$pki/ca.crt" \
    --tls-cert-file "$pki/apiserver.crt" --tls-private-key-file "$pki/apiserver.key" \
    --kubelet-client-certificate "$pki/admin.crt" --kubelet-client-key "$pki/admin.key" \
    --kubelet-preferred-address-types InternalIP --allow-privileged \
    --authorization-mode Node,RBAC --enable-admission-plugins NodeRestriction
}

start_controllers() {
  wait_for 120 apiserver api_get /readyz
  # Each kubelet creates its Lease again, which tells it from the status of an earlier start.
  kubectl delete leases --all -n kube-node-lease >/dev/null
  kubectl apply --server-side --force-conflicts -f "$here/objects.yaml" >/dev/null
  start_component controller-manager kube-controller-manager --leader-elect=false --secure-port 0 \
    --kubeconfig "$pki/controller-manager.kubeconfig" --root-ca-file "$pki/ca.crt" \
    --service-account-private-key-file "$pki/service-accounts.key" --use-service-account-credentials \
    --flex-volume-plugin-dir "$run/volume-plugins" --kube-api-qps 200 --kube-api-burst 300 \
    --node-monitor-period 2s --node-monitor-grace-period 20s --pvclaimbinder-sync-period 2s
  start_component scheduler kube-scheduler --leader-elect=false --secure-port 0 \
    --kubeconfig "$pki/scheduler.kubeconfig"
  start_component provisioner "$here/provisioner" https://127.0.0.1:6443 "$pki" "$state/volumes"
  start_dns
  start_s3
}

start_dns() {
  cat >"$run/Corefile" <<TEXT
.:53 {
  bind $(control_ip)
  errors
  kubernetes cluster.local in-addr.arpa {
    kubeconfig $pki/dns.kubeconfig aspen-local
    ttl 1
  }
}
TEXT
  start_component dns coredns -conf "$run/Corefile"
}

export_s3_variables() {
  unset "${!AWS_@}"
  command -v versitygw >/dev/null || return 0
  AWS_ENDPOINT_URL=http://$(control_ip):9000
  export AWS_ENDPOINT_URL AWS_ACCESS_KEY_ID=aspen AWS_SECRET_ACCESS_KEY=aspen-secret AWS_REGION=us-east-1
}

start_s3() {
  [ -n "${AWS_ENDPOINT_URL-}" ] || return 0
  mkdir -p "$state/s3"
  start_component s3 versitygw --access "$AWS_ACCESS_KEY_ID" --secret "$AWS_SECRET_ACCESS_KEY" \
    --region "$AWS_REGION" --port :9000 posix "$state/s3"
  wait_for 30 s3 curl -qsS --max-time 2 "$AWS_ENDPOINT_URL"
}

start_services() {
  local k
  for k in $(nodes); do
    start_proxy "proxy-$k" "node-$k" "$(node_ip "$k")" nsenter --net="/run/netns/node-$k"
  done
  # This one serves the tests. kube-proxy waits for a Node of its name, so it borrows one.
  start_proxy proxy node-1 "$(control_ip)"
  wait_for 60 controller-manager api_get /api/v1/namespaces/default/serviceaccounts/default
  wait_for 60 dns getent ahostsv4 kubernetes.default.svc.cluster.local.
  wait_for 60 proxy api_get /version "$(api_service_ip):443"
}
