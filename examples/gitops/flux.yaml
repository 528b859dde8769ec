apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: { name: scs-programs, namespace: flux-system }
spec:
  sourceRef: { kind: GitRepository, name: flux-system }
  path: ./scs/programs
  interval: 10m
  prune: true
  wait: true
---
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: { name: scs-resources, namespace: flux-system }
spec:
  sourceRef: { kind: GitRepository, name: flux-system }
  path: ./scs/resources
  interval: 10m
  prune: true
  wait: true
  dependsOn: [{ name: scs-programs }]
