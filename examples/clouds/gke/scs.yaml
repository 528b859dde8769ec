# Values of the chart scs for GKE. UNTRIED there: see docs/operate/clusters.md.
masters:
  storageClassName: premium-rwo
networkPolicy:
  dns:
    - namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: kube-system } }
      podSelector: { matchLabels: { k8s-app: kube-dns } }
    - namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: kube-system } }
      podSelector: { matchLabels: { k8s-app: node-local-dns } }
    - ipBlock: { cidr: 169.254.20.10/32 } # NodeLocal DNSCache
    - ipBlock: { cidr: 169.254.169.254/32 } # Cloud DNS. Only port 53 is opened.
    # Without Dataplane V2, add the address of the Service kube-dns as an ipBlock.
