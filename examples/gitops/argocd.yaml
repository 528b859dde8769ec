apiVersion: argoproj.io/v1alpha1
kind: Application
metadata: { name: scs, namespace: argocd }
spec:
  project: default
  source: { repoURL: "https://git.example/platform.git", targetRevision: HEAD, path: scs }
  destination: { server: "https://kubernetes.default.svc" }
  syncPolicy:
    automated: { prune: true, selfHeal: true }
    syncOptions: [ServerSideApply=true]
