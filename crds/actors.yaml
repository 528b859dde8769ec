# Generated from protocol/src/resources by protocol/scripts/generate-crds.ts. Do not edit.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: actors.scp.symphony.foundation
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
    kind: Actor
    plural: actors
    singular: actor
    listKind: ActorList
    shortNames:
      - act
    categories:
      - scp
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Actor
          type: string
          jsonPath: .spec.displayName
          description: Name for people.
        - name: Role
          type: string
          jsonPath: .spec.role
          description: What the actor is.
        - name: State
          type: string
          jsonPath: .status.state
          description: Where it stands.
        - name: Namespace
          type: string
          jsonPath: .spec.enterprise.namespace
          description: Namespace of an enterprise's agent.
          priority: 1
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
          description: Time since creation.
      selectableFields:
        - jsonPath: .spec.role
        - jsonPath: .status.state
        - jsonPath: .spec.address
      schema:
        openAPIV3Schema:
          type: object
          description: "A key with a role: an enterprise, a submitter or a producer (N3-N5). Written by the masters from genesis
            and log; editing it changes nothing and is repaired (G7)."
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
                address:
                  type: string
                  maxLength: 66
                  pattern: ^0x[0-9a-f]{64}$
                  description: Account address on chain.
                publicKey:
                  type: string
                  maxLength: 64
                  pattern: ^[0-9a-f]{64}$
                  description: Ed25519 key that signs for the actor (N5).
                role:
                  type: string
                  enum:
                    - enterprise
                    - submitter
                    - producer
                  description: The actor’s role (N3, N4).
                displayName:
                  type: string
                  minLength: 1
                  maxLength: 63
                  description: Name for people.
                kubernetesUsers:
                  default: []
                  description: Kubernetes users who may present its tasks (N5).
                  maxItems: 16
                  type: array
                  items:
                    type: string
                    minLength: 1
                    maxLength: 256
                enterprise:
                  description: For enterprises.
                  type: object
                  properties:
                    namespace:
                      type: string
                      minLength: 1
                      maxLength: 63
                      description: Namespace of its agent.
                    contributesCompute:
                      default: false
                      description: Whether it runs aggregators.
                      type: boolean
                  required:
                    - namespace
              required:
                - address
                - publicKey
                - role
                - displayName
              x-kubernetes-validations:
                - rule: has(self.enterprise) == (self.role == 'enterprise')
                  message: spec.enterprise is for enterprises, and needed there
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
                  description: Only an active actor has tasks admitted, and gets new ones to serve (N3).
                  type: string
                  enum:
                    - applied
                    - active
                    - leaving
                    - left
                    - suspended
                statements:
                  description: How often it has registered, amended its users or left; its next statement has one more as its number.
                  type: integer
                  minimum: 0
                  maximum: 9007199254740991
                  format: int64
                homes:
                  description: Masters in whose clusters its key works, in a group with homes (N11).
                  minItems: 1
                  maxItems: 3
                  type: array
                  items:
                    type: integer
                    minimum: 0
                    maximum: 2
                    format: int64
                successor:
                  description: Address of the key that has replaced this submitter's.
                  type: string
                  maxLength: 66
                  pattern: ^0x[0-9a-f]{64}$
                bonded:
                  description: SYM bonded as an enterprise, as last read from the chain (N3, G3).
                  type: string
                  maxLength: 21
                  pattern: ^(0|[1-9][0-9]{0,11})(\.[0-9]{1,8})?$
                credits:
                  description: Data contribution credits in SYM, which offset its own fees (N3).
                  type: string
                  maxLength: 21
                  pattern: ^(0|[1-9][0-9]{0,11})(\.[0-9]{1,8})?$
                offences:
                  description: Penalties decided against it; repeats climb (G3).
                  type: integer
                  minimum: 0
                  maximum: 9007199254740991
                  format: int64
              default:
                observedGeneration: 0
