# shellcheck shell=bash
# The cluster's certificate authority, and a certificate and a kubeconfig for each component.
pki=${state:?}/pki

new_certificate() { # NAME SUBJECT OPTION...
  openssl req -config /dev/null -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 3650 \
    -keyout "$pki/$1.key" -out "$pki/$1.crt" -subj "$2" "${@:3}" 2>>"$state/log/openssl.log" ||
    die "cannot create the certificate $1; see $state/log/openssl.log"
}

issue() { # NAME SUBJECT [SANS]
  new_certificate "$1" "$2" -CA "$pki/ca.crt" -CAkey "$pki/ca.key" -addext keyUsage=digitalSignature \
    -addext extendedKeyUsage=clientAuth,serverAuth ${3:+-addext "subjectAltName=$3"}
  cat >"$pki/$1.kubeconfig" <<TEXT
apiVersion: v1
kind: Config
clusters:
- name: aspen-local
  cluster:
    server: https://$(control_ip):6443
    certificate-authority-data: $(base64 -w0 "$pki/ca.crt")
users:
- name: $1
  user:
    client-certificate-data: $(base64 -w0 "$pki/$1.crt")
    client-key-data: $(base64 -w0 "$pki/$1.key")
contexts: [{name: aspen-local, context: {cluster: aspen-local, user: $1}}]
current-context: aspen-local
TEXT
}

create_certificates() (
  umask 077
  if [ ! -d "$pki" ]; then
    mkdir "$pki"
    new_certificate ca /CN=aspen-local-ca -addext basicConstraints=critical,CA:TRUE \
      -addext keyUsage=critical,keyCertSign
    openssl genrsa -out "$pki/service-accounts.key" 2048
  fi
  names=$(printf ',DNS:%s' localhost kubernetes{,.default{,.svc{,.cluster.local}}})
  issue apiserver /CN=kube-apiserver "IP:127.0.0.1,IP:$(control_ip),IP:$(api_service_ip)$names"
  issue admin /O=system:masters/CN=admin
  issue dns /CN=coredns
  for component in controller-manager scheduler proxy; do
    issue "$component" "/CN=system:kube-$component"
  done
  for k in $(nodes); do
    issue "node-$k" "/O=system:nodes/CN=system:node:node-$k" "IP:$(node_ip "$k"),DNS:node-$k"
  done
)
