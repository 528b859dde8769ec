# Values of the chart scs for EKS. UNTRIED there: see docs/operate/clusters.md.
masters:
  # Create this class first, for the EBS CSI driver. A new cluster has no default class.
  storageClassName: gp3
  loadBalancers:
    annotations:
      # Auto Mode does not support this one, so remove it there.
      service.beta.kubernetes.io/aws-load-balancer-type: external
      service.beta.kubernetes.io/aws-load-balancer-nlb-target-type: ip
      # AWS's controller otherwise makes them internal, and members outside of the VPC can't connect.
      service.beta.kubernetes.io/aws-load-balancer-scheme: internet-facing
networkPolicy:
  dns:
    - namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: kube-system } }
      podSelector: { matchLabels: { k8s-app: kube-dns } }
    # Auto Mode answers on each node, at the tenth address of the Service range. These are the defaults.
    - ipBlock: { cidr: 10.100.0.10/32 }
    - ipBlock: { cidr: 172.20.0.10/32 }
