# The optional parts of the Kubernetes of tests/e2e/cluster, which sources this file.
#
# `cluster up` neither builds nor starts them. `cluster start PART` builds the part the first time, which takes minutes.
#
#   source-controller, kustomize-controller        Flux's controllers. They listen on loopback only.
#   redis, argocd-repo-server, argocd-controller   Argo CD, in this order. It listens on loopback only.
#   kube-router                                    Enforces NetworkPolicies on node1. Stopping it removes its rules.
# shellcheck shell=bash disable=SC2154,SC2034
optional_parts=(argocd-controller argocd-repo-server redis kustomize-controller source-controller kube-router)
flux=1.9.0 kube_router=2.1.0 helm4=4.2.0
artifact_address=127.0.0.1:9790
declare -A health_ports=([source-controller]=9791 [kustomize-controller]=9792
  [redis]=$redis_port [argocd-repo-server]=$repo_server_port [argocd-controller]=$argocd_metrics_port)

# Both of Flux's controllers use one wrapper module, so that their common dependencies are compiled once.
flux_module() {
  cat <<END
module flux

go 1.27.0

require github.com/fluxcd/source-controller v$flux
require github.com/fluxcd/kustomize-controller v$flux

// Go ignores the replace directives of dependencies, and the controllers need the BLAKE3 support of this version.
replace github.com/opencontainers/go-digest => github.com/opencontainers/go-digest v1.0.1-0.20220411205349-bde1400a84be
END
}

router_module() { printf 'module router\n\ngo 1.21\n\nrequire github.com/cloudnativelabs/kube-router/v2 v%s\n' "$kube_router"; }

# build_go DIRECTORY ARGUMENT...: builds without optimization, which is faster.
build_go() { CGO_ENABLED=0 go -C "$1" build -gcflags='all=-N -l -dwarf=false' -ldflags '-s -w' "${@:2}"; }

# build_in_module flux|router PACKAGE: builds the program unless it exists.
build_in_module() {
  [ ! -x "$bin/${2##*/}" ] || return 0
  say "building ${2##*/}"
  mkdir -p "$home/src/$1"
  "$1_module" >"$home/src/$1/go.mod"
  build_go "$home/src/$1" -mod=mod -o "$bin/" "$2"
}

build_helm4() {
  [ ! -x "$bin/helm4" ] || return 0
  if ! { command -v micromamba >/dev/null && micromamba create -q -y -p "$home/helm4" -c conda-forge "kubernetes-helm=$helm4"; }; then
    CGO_ENABLED=0 GOBIN=$home/helm4/bin go install -ldflags '-s -w' "helm.sh/helm/v4/cmd/helm@v$helm4"
  fi
  ln -sf "$home/helm4/bin/helm" "$bin/helm4"
}

build_optional() {
  case $1 in
    source-controller | kustomize-controller) build_in_module flux "github.com/fluxcd/$1" ;;
    redis) link_redis ;;
    argocd-*) build_argocd ;;
    kube-router) build_in_module router github.com/cloudnativelabs/kube-router/v2/cmd/kube-router ;;
  esac
}

prepare_optional() {
  local source
  build_optional "$1"
  case $1 in
    source-controller | kustomize-controller)
      source=$(cd / && go mod download -json "github.com/fluxcd/$1@v$flux" | sed -n 's/.*"Dir": "\(.*\)",/\1/p')
      as_admin apply --server-side -f "$source/config/crd/bases" >/dev/null
      as_admin wait --for=condition=Established -f "$source/config/crd/bases" >/dev/null
      mkdir -p "$run/artifacts"
      ;;
    argocd-repo-server) mkdir -p "$run/argocd/empty" ;;
    argocd-controller) configure_argocd ;;
    kube-router)
      [ "$(cat /proc/sys/net/bridge/bridge-nf-call-iptables)" = 1 ] ||
        fail "kube-router needs the module br_netfilter and net.bridge.bridge-nf-call-iptables=1"
      # This marker outlives a crash of kube-router, as its rules do.
      touch "$run/kube-router.rules"
      ;;
  esac
}

optional_command_of() {
  case $1 in
    source-controller | kustomize-controller)
      command=(env "KUBECONFIG=$run/admin.conf" "$bin/$1" --metrics-addr=0 "--health-addr=127.0.0.1:${health_ports[$1]}")
      ;;&
    source-controller) command+=("--storage-path=$run/artifacts" --storage-{,adv-}addr="$artifact_address") ;;
    kustomize-controller) command+=(--requeue-dependency=1s --feature-gates=CancelHealthCheckOnNewRevision=true) ;;
    redis) command=("$bin/redis-server" --bind 127.0.0.1 --port "$redis_port" --save '') ;;
    argocd-repo-server | argocd-controller) argocd_command_of "$1" ;;
    kube-router) command=("$bin/kube-router" --kubeconfig=admin.conf --hostname-override=node1 --run-firewall --run-router=false
      --run-service-proxy=false --enable-cni=false --service-cluster-ip-range=10.96.0.0/16 --health-port=0) ;;
    *) fail "there is no part $1; there are: ${parts[*]} ${optional_parts[*]}" ;;
  esac
}

optional_serves() {
  case $1 in
    source-controller | kustomize-controller | redis | argocd-*) (: <"/dev/tcp/127.0.0.1/${health_ports[$1]}") ;;
    kube-router) [[ $(iptables -S FORWARD) == *KUBE-ROUTER-FORWARD* ]] ;;
  esac
}

# `kube-router --cleanup-config` would also remove IPVS services and routes that are not ours.
remove_router_rules() {
  [ -f "$run/kube-router.rules" ] || return 0
  iptables-save -t filter | grep -vE 'KUBE-(ROUTER|POD-FW|NWPLCY)-' | iptables-restore
  ipset list -name | sed -nE '/^KUBE-(SRC|DST)-/s/^/destroy /p' | ipset restore
  rm "$run/kube-router.rules"
}

stop_part() {
  stop "$1"
  [ "$1" != kube-router ] || remove_router_rules
}
