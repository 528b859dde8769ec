# Values of the chart scs-enterprise for EKS. UNTRIED there: see docs/operate/clusters.md.
nodeSelector: { kubernetes.io/arch: amd64, kubernetes.io/os: linux }
networkPolicy:
  dns:
    - namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: kube-system } }
      podSelector: { matchLabels: { k8s-app: kube-dns } }
    # Auto Mode answers on each node, at the tenth address of the Service range. These are the defaults.
    - ipBlock: { cidr: 10.100.0.10/32 }
    - ipBlock: { cidr: 172.20.0.10/32 }
