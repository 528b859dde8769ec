#!/bin/sh
# Renders both charts into programs/, so that a pull request shows every changed object.
set -eu
usage='usage: render.sh ENTERPRISE_CHART SIGNER_CHART'
enterprise=$(dirname "$0")/programs/enterprise
signer=$(dirname "$0")/programs/signer

# A failure must not leave an empty file, which would make the next sync prune everything.
render() {
  folder=$1
  shift
  objects=$(helm template "$@" -f "$folder/values.yaml" --skip-tests --kube-version 1.34.0)
  printf '%s\n' "$objects" > "$folder/rendered.yaml"
}

render "$enterprise" scs-enterprise "${1:?$usage}" -n alder -f "$enterprise/group.yaml"
render "$signer" scs-signer "${2:?$usage}" -n signer --set-file "genesis=$signer/genesis.bin"
