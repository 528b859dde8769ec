apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [enterprise, signer]
patches:
  # Kustomize does not know that these kinds have no namespace.
  - target: { group: admissionregistration.k8s.io }
    patch: '[{ "op": "add", "path": "/metadata/namespace", "value": "" }, { "op": "remove", "path": "/metadata/namespace" }]'
