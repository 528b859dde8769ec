# Generated from protocol/src/resources by protocol/scripts/generate-crds.ts. Do not edit.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: canonicalattributes.scp.symphony.foundation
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
    kind: CanonicalAttribute
    plural: canonicalattributes
    singular: canonicalattribute
    listKind: CanonicalAttributeList
    shortNames:
      - ca
    categories:
      - scp
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Attribute
          type: string
          jsonPath: .spec.name
          description: Name in the catalogue.
        - name: Domain
          type: string
          jsonPath: .spec.domain
          description: Domain that it belongs to.
        - name: Type
          type: string
          jsonPath: .spec.type
          description: Type of its values.
        - name: State
          type: string
          jsonPath: .status.state
          description: Where it stands.
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
          description: Time since creation.
      selectableFields:
        - jsonPath: .spec.domain
        - jsonPath: .status.state
      schema:
        openAPIV3Schema:
          type: object
          description: An attribute of the semantic catalogue, of exactly one domain (S1). Written by the masters from genesis and
            log; editing it changes nothing and is repaired (G7).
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
                name:
                  type: string
                  minLength: 1
                  maxLength: 100
                  description: Name in the semantic catalogue.
                domain:
                  type: string
                  minLength: 1
                  maxLength: 100
                  description: The one domain that it belongs to (S1).
                type:
                  type: string
                  enum:
                    - string
                    - integer
                    - date
                    - identifier
                    - decimal
                    - boolean
                    - timestamp
                  description: Type of its values.
                places:
                  description: "For type decimal: digits after the point."
                  type: integer
                  minimum: 1
                  maximum: 9
                  format: int64
                field:
                  description: Its short name in the table's file and in imported files.
                  type: string
                  minLength: 1
                  maxLength: 100
                tables:
                  description: "For type identifier: the only domains that have it."
                  maxItems: 200
                  type: array
                  items:
                    type: string
                    minLength: 1
                    maxLength: 100
                formerTables:
                  description: "For type identifier: domains that had it."
                  maxItems: 200
                  type: array
                  items:
                    type: string
                    minLength: 1
                    maxLength: 100
                identifier:
                  description: "For type identifier: what joins match people by. No question reads its values."
                  type: object
                  properties:
                    kind:
                      type: string
                      enum:
                        - email
                        - phone
                        - hash
                        - code
                      description: E-mail address, phone number, a hash or UUID in any spelling, or a code as it is written.
                    normalization:
                      description: Rules of its spelling; uid2 if absent.
                      type: string
                      enum:
                        - uid2
                        - google
                        - meta
                  required:
                    - kind
                joins:
                  description: "For type identifier: the domains across which governance lets it match people (S4)."
                  maxItems: 496
                  type: array
                  items:
                    type: object
                    properties:
                      domains:
                        maxItems: 2
                        type: array
                        items:
                          type: string
                          minLength: 1
                          maxLength: 100
                        description: The two domains.
                      why:
                        type: string
                        maxLength: 500
                        description: Reason of the approval.
                    required:
                      - domains
                      - why
                directlyQueryable:
                  type: boolean
                  description: Whether tasks may name it without a derivation.
                successor:
                  description: Its successor, once it is superseded.
                  type: string
                  minLength: 1
                  maxLength: 100
                description:
                  type: string
                  maxLength: 500
                  description: A readable description.
              required:
                - name
                - domain
                - type
                - directlyQueryable
                - description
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
                  description: Where it is in its life (S1, S7).
                  type: string
                  enum:
                    - proposed
                    - registered
                    - active
                    - deprecated
                    - retired
                    - superseded
                semanticVersion:
                  description: Semantic version that it belongs to.
                  type: string
                  maxLength: 64
                  pattern: ^[0-9a-f]{64}$
              default:
                observedGeneration: 0
