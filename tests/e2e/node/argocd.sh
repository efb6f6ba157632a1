# Builds and configures Argo CD for optional.sh. tests/e2e/cluster sources both files.
#
# The source comes from $PENSTOCK_ARGOCD_REPOSITORY, by default Argo CD's own. The Go module lacks its gitops-engine.
# shellcheck shell=bash disable=SC2154,SC2034
argocd=3.4.7
argocd_source=$home/src/argo-cd-$argocd
redis_port=9793 repo_server_port=9794 argocd_metrics_port=9796

# This leaves out the API server, the UI and the CLI, which would double the build time.
argocd_main() {
  cat <<END
package main

import (
	"os"

	controller "github.com/argoproj/argo-cd/v3/cmd/argocd-application-controller/commands"
	reposerver "github.com/argoproj/argo-cd/v3/cmd/argocd-repo-server/commands"
)

func main() {
	newCommand := controller.NewCommand
	if os.Getenv("ARGOCD_BINARY_NAME") == "argocd-repo-server" {
		newCommand = reposerver.NewCommand
	}
	if newCommand().Execute() != nil {
		os.Exit(1)
	}
}
END
}

build_argocd() {
  [ ! -x "$bin/argocd" ] || return 0
  say "building Argo CD"
  rm -rf "$argocd_source"
  git -c advice.detachedHead=false clone --quiet --depth 1 --branch "v$argocd" \
    "${PENSTOCK_ARGOCD_REPOSITORY:-https://github.com/argoproj/argo-cd}" "$argocd_source"
  mkdir "$argocd_source/cmd/argocd-parts"
  argocd_main >"$argocd_source/cmd/argocd-parts/main.go"
  # The controller has no option for the address of its metrics.
  sed -i 's/"0\.0\.0\.0:%d"/"127.0.0.1:%d"/' "$argocd_source/controller/appcontroller.go"
  build_go "$argocd_source" -o "$bin/argocd" ./cmd/argocd-parts
}

# Debian's package redis-server would also start a service. This program of redis-tools is the server under that name.
link_redis() { ln -sf /usr/bin/redis-check-rdb "$bin/redis-server"; }

configure_argocd() {
  local crds=(-f "$argocd_source/manifests/crds/application-crd.yaml" -f "$argocd_source/manifests/crds/appproject-crd.yaml")
  as_admin apply --server-side "${crds[@]}"
  as_admin wait --for=condition=Established "${crds[@]}"
  as_admin apply -f - <<END
---
{apiVersion: v1, kind: Namespace, metadata: {name: argocd}}
---
apiVersion: argoproj.io/v1alpha1
kind: AppProject
metadata: {name: default, namespace: argocd}
spec: {sourceRepos: ['*'], destinations: [{server: '*', namespace: '*'}], clusterResourceWhitelist: [{group: '*', kind: '*'}]}
END
  as_admin -n argocd apply -k "$argocd_source/manifests/base/config"
  as_admin -n argocd patch secret argocd-secret -p "{\"stringData\": {\"server.secretkey\": \"$(openssl rand -hex 16)\"}}"
  as_admin -n argocd patch configmap argocd-cm --patch-file "$here/../../manifests/examples/gitops/argocd/health/argocd-cm-patch.yaml"
} >/dev/null

argocd_command_of() {
  command=(env "KUBECONFIG=$run/admin.conf" "PATH=$bin:$PATH" "TMPDIR=$run/argocd" "ARGOCD_BINARY_NAME=$1" ARGOCD_FAKE_IN_CLUSTER=true
    ARGOCD_GPG_ENABLED=false ARGOCD_{TLS_DATA_PATH,SSH_DATA_PATH,PLUGINSOCKFILEPATH}"=$run/argocd/empty"
    "$bin/argocd" --redis "127.0.0.1:$redis_port")
  if [ "$1" = argocd-repo-server ]; then
    command+=(--address 127.0.0.1 --port "$repo_server_port" --metrics-address 127.0.0.1 --metrics-port 9795 --revision-cache-expiration 5s)
  else
    command+=(-n argocd --repo-server "127.0.0.1:$repo_server_port" --commit-server 127.0.0.1:9797 --metrics-port "$argocd_metrics_port"
      --persist-resource-health)
  fi
}
