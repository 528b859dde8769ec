apiVersion: v2
name: scs-signer
description: Symphony Core System, a submitter's side - the signer that answers unsigned Tasks
type: application
version: 0.11.0
appVersion: 0.11.0
kubeVersion: ">=1.31.0-0"
home: https://symphony.foundation
annotations:
  licence: Apache-2.0
