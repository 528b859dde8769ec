# Each Vault scores its own households and keeps about the best tenth for a week. The model lies beside this file:
#   kubectl symphony result task/redeemers -o model --shift-days 184 > model.json
apiVersion: scp.symphony.foundation/v1alpha1
kind: Task
metadata:
  name: likely-redeemers
  namespace: roastery
spec:
  class: compute
  usage: marketing
  compute:
    domain: retail.purchase
    score: { file: model.json }
    output:
      audience: { best: "0.1", expiresSeconds: 604800 }
  privacy:
    epsilon: "0.1"
    minimumResultCardinality: 10
  coordination:
    quorum: all
  maxFee: "10"
