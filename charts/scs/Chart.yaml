apiVersion: v2
name: scs
description: Symphony Core System, the Foundation's side - three masters, custom resources, admission policies
type: application
version: 0.11.0
appVersion: 0.11.0
kubeVersion: ">=1.31.0-0"
home: https://symphony.foundation
annotations:
  licence: Apache-2.0
