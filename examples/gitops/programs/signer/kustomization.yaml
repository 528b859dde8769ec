apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [rendered.yaml]
transformers:
  # The chart's roles in the Tasks' namespace must stay there.
  - |
    apiVersion: builtin
    kind: NamespaceTransformer
    metadata: { name: signer, namespace: signer }
    unsetOnly: true
