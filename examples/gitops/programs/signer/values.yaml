commonLabels: { team: data }
image: { registry: registry.example/scs }
taskNamespace: analysts
# Anybody who can make the tool apply a Task in that namespace spends the institute's budget.
users:
  - system:serviceaccount:flux-system:kustomize-controller
  - system:serviceaccount:argocd:argocd-application-controller
