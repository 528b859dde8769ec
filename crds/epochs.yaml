# Generated from protocol/src/resources by protocol/scripts/generate-crds.ts. Do not edit.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: epochs.scp.symphony.foundation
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
    kind: Epoch
    plural: epochs
    singular: epoch
    listKind: EpochList
    shortNames:
      - ep-scp
    categories:
      - scp
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Number
          type: integer
          jsonPath: .spec.number
          description: Number of the epoch.
        - name: State
          type: string
          jsonPath: .status.state
          description: Where it stands.
        - name: Policy
          type: integer
          jsonPath: .spec.policyVersion
          description: Policy version in force.
        - name: Tasks
          type: integer
          jsonPath: .status.tasks
          description: Tasks verified in it.
        - name: Start
          type: string
          jsonPath: .spec.start
          description: First moment, in log time.
        - name: End
          type: string
          jsonPath: .status.until
          description: When it ended, or will.
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
          description: Time since creation.
      selectableFields:
        - jsonPath: .status.state
      schema:
        openAPIV3Schema:
          type: object
          description: A window of settlement, reward and replay (G2). Written by the masters from genesis and log; editing it
            changes nothing and is repaired (G7).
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
                number:
                  type: integer
                  minimum: 0
                  maximum: 9007199254740991
                  description: Number of the epoch.
                  format: int64
                policyVersion:
                  type: integer
                  minimum: 0
                  maximum: 9007199254740991
                  description: Policy version in force (G1).
                  format: int64
                start:
                  type: string
                  maxLength: 40
                  format: date-time
                  description: First moment, in log time.
              required:
                - number
                - policyVersion
                - start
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
                  description: Open for settlement, or closed (G2).
                  type: string
                  enum:
                    - Open
                    - Closed
                closedBy:
                  description: The reason why it closed early (G2).
                  type: string
                  enum:
                    - capacity
                    - governance
                end:
                  description: When it was closed, in log time.
                  type: string
                  maxLength: 40
                  format: date-time
                until:
                  description: "When it ended; of an open one, when it will: with the first block from then on."
                  type: string
                  maxLength: 40
                  format: date-time
                tasks:
                  description: Tasks verified in it.
                  type: integer
                  minimum: 0
                  maximum: 9007199254740991
                  format: int64
                homes:
                  description: Of the open epoch, the masters' clusters. Absent if the group lists no homes (N11).
                  maxItems: 3
                  type: array
                  items:
                    type: object
                    properties:
                      masters:
                        minItems: 1
                        maxItems: 3
                        type: array
                        items:
                          type: integer
                          minimum: 0
                          maximum: 2
                          format: int64
                        description: Masters that run in this cluster.
                      namespaces:
                        maxItems: 200
                        type: array
                        items:
                          type: string
                          maxLength: 63
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                        description: Namespaces from which they take Tasks.
                    required:
                      - masters
                      - namespaces
              default:
                observedGeneration: 0
