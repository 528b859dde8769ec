# Values of the chart scs-enterprise for GKE. UNTRIED there: see docs/operate/clusters.md.
nodeSelector: { kubernetes.io/arch: amd64, kubernetes.io/os: linux }
slices:
  # Autopilot refuses an affinity to the labels of confidential nodes.
  anyNode: true
networkPolicy:
  dns:
    - namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: kube-system } }
      podSelector: { matchLabels: { k8s-app: kube-dns } }
    - namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: kube-system } }
      podSelector: { matchLabels: { k8s-app: node-local-dns } }
    - ipBlock: { cidr: 169.254.20.10/32 } # NodeLocal DNSCache
    - ipBlock: { cidr: 169.254.169.254/32 } # Cloud DNS. Only port 53 is opened.
    # Without Dataplane V2, add the address of the Service kube-dns as an ipBlock.
