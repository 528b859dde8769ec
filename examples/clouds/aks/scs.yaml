# Values of the chart scs for AKS. UNTRIED there: see docs/operate/clusters.md.
masters:
  storageClassName: managed-csi-premium
networkPolicy:
  dns:
    - namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: kube-system } }
      podSelector: { matchLabels: { k8s-app: kube-dns } }
    - ipBlock: { cidr: 169.254.10.11/32 } # LocalDNS
