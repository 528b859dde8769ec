# Generated from protocol/src/resources by protocol/scripts/generate-crds.ts. Do not edit.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: settlements.scp.symphony.foundation
  labels:
    app.kubernetes.io/part-of: symphony-core-system
  annotations:
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
spec:
  group: scp.symphony.foundation
  scope: Cluster
  names:
    kind: Settlement
    plural: settlements
    singular: settlement
    listKind: SettlementList
    shortNames:
      - stl
    categories:
      - scp
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Epoch
          type: integer
          jsonPath: .spec.epoch
          description: Epoch of its tasks.
        - name: Tasks
          type: integer
          jsonPath: .spec.taskCount
          description: Number of tasks.
        - name: State
          type: string
          jsonPath: .status.state
          description: Where it stands.
        - name: Taken
          type: string
          jsonPath: .status.taken
          description: SYM taken from escrows.
        - name: Transaction
          type: string
          jsonPath: .status.transaction
          description: Hash of the transaction.
          priority: 1
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
          description: Time since creation.
      selectableFields:
        - jsonPath: .status.state
      schema:
        openAPIV3Schema:
          type: object
          description: A batch of tasks of one epoch and its transaction on chain, the only basis for rewards and payouts (P1,
            P2). Written by the masters from genesis and log; editing it changes nothing and is repaired (G7).
          required:
            - spec
          properties:
            apiVersion:
              type: string
              description: Version of this schema.
            kind:
              type: string
              description: Kind of this object.
            metadata:
              type: object
            spec:
              description: The decision.
              type: object
              properties:
                kind:
                  default: batch
                  description: "A batch of tasks, or another leaf that the contracts take: node rewards (K7), a root of dividends (K6), a
                    penalty (G3)."
                  type: string
                  enum:
                    - batch
                    - node-rewards
                    - dividends
                    - slash
                    - governance
                number:
                  type: integer
                  minimum: 0
                  maximum: 9007199254740991
                  description: Number in the line of its kind; each is accepted once (P4).
                  format: int64
                epoch:
                  type: integer
                  minimum: 0
                  maximum: 9007199254740991
                  description: Epoch of all its tasks (P1), or that it is for.
                  format: int64
                taskCount:
                  type: integer
                  minimum: 0
                  maximum: 9007199254740991
                  description: Number of tasks.
                  format: int64
                tasksRoot:
                  description: Merkle root of the tasks (P3).
                  type: string
                  maxLength: 64
                  pattern: ^[0-9a-f]{64}$
              required:
                - number
                - epoch
                - taskCount
            status:
              description: The observed state, as far as it is certified.
              type: object
              properties:
                observedGeneration:
                  description: Generation of the spec that this status is about.
                  type: integer
                  minimum: 0
                  maximum: 9007199254740991
                  format: int64
                height:
                  description: Height of the decided block that it shows.
                  type: integer
                  minimum: 0
                  maximum: 9007199254740991
                  format: int64
                conditions:
                  description: Conditions by type.
                  maxItems: 16
                  type: array
                  items:
                    type: object
                    properties:
                      type:
                        type: string
                        minLength: 1
                        maxLength: 64
                        pattern: ^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$
                        description: Kind of condition, in PascalCase.
                      status:
                        type: string
                        enum:
                          - "True"
                          - "False"
                          - Unknown
                        description: Whether it is so.
                      reason:
                        type: string
                        minLength: 1
                        maxLength: 64
                        pattern: ^[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?$
                        description: Stable PascalCase code; the same word in events, logs and metrics.
                      message:
                        type: string
                        maxLength: 2048
                        description: "One sentence for a person: what is so, and what to change."
                      lastTransitionTime:
                        type: string
                        maxLength: 40
                        format: date-time
                        description: When the status last changed.
                      observedGeneration:
                        description: Generation of the spec that it is about.
                        type: integer
                        minimum: 0
                        maximum: 9007199254740991
                        format: int64
                    required:
                      - type
                      - status
                      - reason
                      - message
                      - lastTransitionTime
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - type
                proof:
                  description: The votes of two masters, and the path from the entry to the certified state root (N6).
                  type: object
                  properties:
                    key:
                      type: string
                      maxLength: 256
                      description: Key of the certified state entry.
                    value:
                      type: string
                      maxLength: 65536
                      pattern: ^([0-9a-f]{2})*$
                      description: Canonical bytes of the certified entry, in hex; empty where its digest stands for them.
                    digest:
                      description: SHA3-256 of the certified entry, where value is empty.
                      type: string
                      maxLength: 64
                      pattern: ^[0-9a-f]{64}$
                    siblings:
                      maxItems: 256
                      type: array
                      items:
                        type: string
                        maxLength: 64
                        pattern: ^[0-9a-f]{64}$
                      description: Digests beside the path from the entry to the state root.
                    head:
                      type: object
                      properties:
                        genesis:
                          type: string
                          maxLength: 64
                          pattern: ^[0-9a-f]{64}$
                          description: Digest of the genesis file (G7).
                        generation:
                          type: string
                          maxLength: 21
                          pattern: ^(0|[1-9][0-9]{0,11})(\.[0-9]{1,8})?$
                          description: Generation of the group.
                        height:
                          type: string
                          maxLength: 21
                          pattern: ^(0|[1-9][0-9]{0,11})(\.[0-9]{1,8})?$
                          description: Height of the block.
                        stateRoot:
                          type: string
                          maxLength: 64
                          pattern: ^[0-9a-f]{64}$
                          description: Root of the state after the block.
                        block:
                          type: string
                          maxLength: 64
                          pattern: ^[0-9a-f]{64}$
                          description: Digest of the block.
                      required:
                        - genesis
                        - generation
                        - height
                        - stateRoot
                        - block
                      description: The proposal that the masters voted for.
                    votes:
                      maxItems: 3
                      type: array
                      items:
                        type: object
                        properties:
                          master:
                            type: integer
                            minimum: 0
                            maximum: 2
                            description: Index of the master.
                            format: int64
                          signature:
                            type: string
                            maxLength: 128
                            pattern: ^([0-9a-f]{2})*$
                            description: Ed25519 signature over the head.
                        required:
                          - master
                          - signature
                      description: Votes of at least two masters.
                  required:
                    - key
                    - value
                    - siblings
                    - head
                    - votes
                state:
                  description: Where the batch stands (P1).
                  type: string
                  enum:
                    - collecting
                    - verifying_inputs
                    - candidate_ready
                    - finalizing
                    - finalized
                taken:
                  description: SYM taken from escrows.
                  type: string
                  maxLength: 21
                  pattern: ^(0|[1-9][0-9]{0,11})(\.[0-9]{1,8})?$
                distributed:
                  description: SYM given to actors, dividends and treasury; of a leaf, what it gives out at most.
                  type: string
                  maxLength: 21
                  pattern: ^(0|[1-9][0-9]{0,11})(\.[0-9]{1,8})?$
                transaction:
                  description: Hash of the transaction on chain.
                  type: string
                  maxLength: 66
                ledgerVersion:
                  description: Ledger version of that transaction.
                  type: string
                  maxLength: 20
              default:
                observedGeneration: 0
