# Which product groups go together? Three Vaults learn it in two rounds (docs/guides/recommendations.md).
apiVersion: scp.symphony.foundation/v1alpha1
kind: Task
metadata: { name: baskets, namespace: roastery }
spec:
  class: train
  usage: training
  train:
    domain: retail.purchase
    model: { kind: items, items: product_group }
  privacy: { epsilon: "0.1", minimumResultCardinality: 20 }
  coordination: { quorum: all }
  maxFee: "30"
