apiVersion: v2
name: scs-enterprise
description: Symphony Core System, an enterprise's side - the agent that runs its Vaults and slices in this namespace
type: application
version: 0.11.0
appVersion: 0.11.0
kubeVersion: ">=1.31.0-0"
home: https://symphony.foundation
annotations:
  licence: Apache-2.0
