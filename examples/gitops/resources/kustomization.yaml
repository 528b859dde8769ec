apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [vault.yaml, task.yaml]
labels:
  - pairs: { team: data }
commonAnnotations:
  # Argo CD applies these once the programs are healthy.
  argocd.argoproj.io/sync-wave: "1"
