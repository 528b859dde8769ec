# Values of the chart scs-enterprise for AKS. UNTRIED there: see docs/operate/clusters.md.
nodeSelector: { kubernetes.io/arch: amd64, kubernetes.io/os: linux }
networkPolicy:
  dns:
    - namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: kube-system } }
      podSelector: { matchLabels: { k8s-app: kube-dns } }
    - ipBlock: { cidr: 169.254.10.11/32 } # LocalDNS
