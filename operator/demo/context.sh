# shellcheck shell=bash
# The quickstart in an existing cluster. It changes and deletes only what it has created.
namespace=aspen-quickstart
owner_label=app.kubernetes.io/managed-by=aspen-quickstart
crds=(aspen{clusters,backups,clients}.aspen.io)

absolute_kubeconfigs() {
  tr : '\n' <<<"${KUBECONFIG:-${HOME-}/.kube/config}" | sed '/^$/d' | xargs -rd '\n' realpath -ms |
    paste -sd :
}

# Points every later kubectl and helm at the context, without changing the user's kubeconfig.
use_context() { # NAME KUBECONFIGS WORK_DIR
  local known
  tests/kube/programs --link "$3/bin" kubectl helm
  unset "${!HELM_KUBE@}"
  known=$(KUBECONFIG=$2 kubectl config get-contexts -o name)
  grep -qxF -e "$1" <<<"$known" ||
    die "there is no context '$1' in $2; its contexts: $(paste -sd ' ' <<<"${known:-none}")"
  printf "apiVersion: v1\nkind: Config\ncurrent-context: '%s'\n" "${1//\'/\'\'}" >"$3/kubeconfig"
  export KUBECONFIG=$3/kubeconfig:$2
  kubectl get --raw /version --request-timeout 10s >/dev/null ||
    die "the cluster of the context '$1' does not answer"
}

own_namespace() {
  kubectl get namespaces -l "$owner_label,kubernetes.io/metadata.name=$namespace" -o name
}

# For each Aspen CRD that exists, a line "owner=NAMESPACE" with the namespace of its Helm release.
crd_owners() {
  local crd
  for crd in "${crds[@]}"; do
    kubectl get crd "$crd" --ignore-not-found \
      -o 'jsonpath=owner={.metadata.annotations.meta\.helm\.sh/release-namespace}{"\n"}' || return 1
  done | sort -u
}

check_context() {
  local found
  found=$(crd_owners)
  [[ -z $found || $found = "owner=$namespace" ]] ||
    die "this cluster has the CRDs of another Aspen installation, which the demo would replace." \
      "Use another cluster, or follow docs/kubernetes/install.md"
  found=$(kubectl get namespace "$namespace" --ignore-not-found -o name)
  [ "$found" = "$(own_namespace)" ] ||
    die "the namespace $namespace exists and was not created by the quickstart; use another cluster"
  found=$(kubectl get storageclasses --no-headers --ignore-not-found)
  [[ $found = *'(default)'* ]] || die "the demo's volumes need a default StorageClass"
}

create_demo_namespace() {
  [ -z "$(own_namespace)" ] || remove_demo  # a quickstart that was killed has left it
  print_command kubectl create namespace "$namespace"
  # Labelled in the same request, so that an interrupt cannot leave it without the label.
  kubectl create namespace "$namespace" --dry-run=client -o yaml |
    kubectl label --local -f - "$owner_label" -o yaml | kubectl create -f - | indent
}

# The namespace goes last: it is the record that something is left to remove.
remove_demo() {
  local found
  found=$(own_namespace) || return 1
  if [ -z "$found" ]; then
    say "   the quickstart has no namespace in this cluster"
    # CRDs that an earlier run had to keep. A namespace that the user created may own them instead.
    found=$(kubectl get namespace "$namespace" --ignore-not-found -o name) || return 1
    [ -n "$found" ] || delete_crds || return 1
    return 0
  fi
  delete_resources &&
    shown helm uninstall aspen -n "$namespace" --ignore-not-found &&
    delete_crds &&
    shown kubectl delete namespace "$namespace" --ignore-not-found --timeout=3m
}

installed_crds() { kubectl get crd "${crds[@]}" --ignore-not-found -o name | sed 's,.*/,,' | paste -sd ,; }

# First, so that deletion protection stops the removal while the operator still runs.
delete_resources() {
  local kinds
  kinds=$(installed_crds) || return 1
  [ -z "$kinds" ] || shown kubectl -n "$namespace" delete "$kinds" --all --timeout=2m
}

# Helm keeps the CRDs, and they would block a later installation. Deleting a CRD deletes its
# resources in every namespace, so none may exist.
delete_crds() {
  local found kinds
  found=$(crd_owners) || return 1
  [ "$found" = "owner=$namespace" ] || return 0
  kinds=$(installed_crds) && found=$(kubectl get "$kinds" --all-namespaces \
    -o 'jsonpath={range .items[*]}{.metadata.namespace}/{.metadata.name}{"\n"}{end}') || return 1
  if [ -n "$found" ]; then
    say "   the CRDs are kept, because other namespaces have resources: $(paste -sd ' ' <<<"$found")"
    say "   once those are gone, run stop with this --context again to delete the CRDs"
    return 0
  fi
  found=$(kubectl api-resources --api-group admissionregistration.k8s.io -o name) || true
  if [[ $found = *validatingadmissionpolicies* ]]; then
    shown kubectl delete -f charts/aspen/files/deletion-protection.yaml \
      -f charts/aspen/files/revocation-protection.yaml --ignore-not-found || return 1
  fi
  shown kubectl delete crd "${crds[@]}" --ignore-not-found
}
