# Generated from protocol/src/resources by protocol/scripts/generate-crds.ts. Do not edit.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: queryattributes.scp.symphony.foundation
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
    kind: QueryAttribute
    plural: queryattributes
    singular: queryattribute
    listKind: QueryAttributeList
    shortNames:
      - qa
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
        - name: From
          type: string
          jsonPath: .spec.derivation.from
          description: Canonical attribute that it derives from.
        - name: Groupable
          type: boolean
          jsonPath: .spec.groupable
          description: Whether results may be grouped by it.
        - name: Vault
          type: string
          jsonPath: .spec.vault
          description: The Vault whose own it is.
          priority: 1
        - name: Across
          type: boolean
          jsonPath: .spec.crossDomain.approved
          description: Whether governance lets it derive from another domain.
          priority: 1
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
          description: "An attribute that tasks may name: derived from a canonical attribute, never finer than its granularity
            (S2). Written by the masters from genesis and log; editing it changes nothing and is repaired (G7)."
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
                  description: Domain that it belongs to.
                qualified:
                  description: True if another attribute had the name first. Changes call it DOMAIN.NAME.
                  type: boolean
                vault:
                  description: The Vault whose own it is, on a local attribute (S3); absent = the catalogue's.
                  type: string
                  maxLength: 128
                derivation:
                  type: object
                  properties:
                    kind:
                      type: string
                      enum:
                        - bucket
                        - boolean
                        - threshold
                        - hash
                        - aggregate
                        - values
                        - key
                        - number
                        - listedNumbers
                        - nullableBoolean
                        - timestamp
                        - text
                      description: How values are derived (S2).
                    from:
                      type: string
                      minLength: 1
                      maxLength: 100
                      description: Canonical attribute that it derives from.
                    buckets:
                      description: Names of the groups; for kinds bucket, boolean and threshold.
                      maxItems: 100
                      type: array
                      items:
                        type: string
                        minLength: 1
                        maxLength: 64
                    values:
                      description: The values; for kinds values and listedNumbers.
                      maxItems: 5000
                      type: array
                      items:
                        type: string
                        maxLength: 64
                    places:
                      description: Digits after the point; for kinds number and listedNumbers.
                      type: integer
                      minimum: 1
                      maximum: 9
                      format: int64
                    range:
                      description: Values outside are clamped; for kind number.
                      type: object
                      properties:
                        low:
                          type: string
                          maxLength: 30
                          description: Least value.
                        high:
                          type: string
                          maxLength: 30
                          description: Greatest value.
                      required:
                        - low
                        - high
                    otherwise:
                      description: Group of the values that no other lists.
                      type: string
                      minLength: 1
                      maxLength: 64
                    groups:
                      description: Number of groups "0" to "n-1"; for kind hash.
                      type: integer
                      minimum: 2
                      maximum: 100
                      format: int64
                    unit:
                      description: Unit of ranges, or a number to measure; for kind aggregate.
                      type: string
                      enum:
                        - day
                        - number
                  required:
                    - kind
                    - from
                  description: How it derives from a canonical attribute (S2).
                  x-kubernetes-validations:
                    - rule: (self.kind in ['bucket', 'boolean', 'threshold']) == has(self.buckets)
                      message: buckets are for derivations of kind bucket, boolean and threshold, and needed there
                    - rule: (self.kind == 'aggregate') == has(self.unit)
                      message: a unit is for derivations of kind aggregate, and needed there
                granularity:
                  type: object
                  properties:
                    minimumDays:
                      description: Shortest range, in days.
                      type: integer
                      minimum: 1
                      maximum: 3660
                      format: int64
                    minimumBuckets:
                      description: Fewest groups that a predicate may name.
                      type: integer
                      minimum: 1
                      maximum: 100
                      format: int64
                  description: A finer predicate is refused (S2).
                groupable:
                  type: boolean
                  description: Whether results may be grouped by it (S8).
                nullable:
                  description: False if Vaults refuse a row in which it would be NULL.
                  type: boolean
                sqlType:
                  description: The type of PostgreSQL by whose rules SQL compares and divides it.
                  type: string
                  maxLength: 20
                  pattern: ^(integer|numeric|real|float8|enum|citext|char\([1-9][0-9]*\)|time|uuid|other)$
                collation:
                  description: The locale by which its database orders it.
                  type: string
                  minLength: 1
                  maxLength: 100
                timeZone:
                  description: It holds instants, on the clock of this zone.
                  type: string
                  maxLength: 64
                  pattern: ^[A-Za-z][A-Za-z0-9_/+-]*$
                common:
                  description: The values of a free text that need no search.
                  maxItems: 250
                  type: array
                  items:
                    type: string
                    maxLength: 64
                period:
                  description: The period that each date stands for, such as month.
                  type: string
                  maxLength: 16
                key:
                  description: Whether each value belongs to one person.
                  type: boolean
                long:
                  description: Whether some values are longer than the part that SQL sees.
                  type: boolean
                heaviest:
                  description: Most of the total that 1 % of subjects hold, in percent.
                  type: integer
                  minimum: 4
                  maximum: 100
                  format: int64
                measure:
                  description: Public bounds of sums, means and quantiles (B7); for numbers.
                  type: object
                  properties:
                    low:
                      type: integer
                      minimum: -9007199254740991
                      maximum: 9007199254740991
                      description: Least that a subject's total counts.
                      format: int64
                    high:
                      type: integer
                      minimum: -9007199254740991
                      maximum: 9007199254740991
                      description: Most that a subject's total counts.
                      format: int64
                    grid:
                      description: Values that quantiles come from, ascending.
                      maxItems: 64
                      type: array
                      items:
                        type: integer
                        minimum: -9007199254740991
                        maximum: 9007199254740991
                        format: int64
                  required:
                    - low
                    - high
                unit:
                  description: Unit of a number, such as cents.
                  type: string
                  minLength: 1
                  maxLength: 32
                crossDomain:
                  description: Governance’s decision on deriving from another domain (S4); absent = not approved, or not needed.
                  type: object
                  properties:
                    from:
                      type: string
                      minLength: 1
                      maxLength: 100
                      description: Domain of the values.
                    approved:
                      type: boolean
                      description: Whether queries may use it there.
                    why:
                      type: string
                      minLength: 1
                      maxLength: 500
                      description: Governance’s reason.
                  required:
                    - from
                    - approved
                    - why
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
                - derivation
                - granularity
                - groupable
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
