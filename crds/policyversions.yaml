# Generated from protocol/src/resources by protocol/scripts/generate-crds.ts. Do not edit.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: policyversions.scp.symphony.foundation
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
    kind: PolicyVersion
    plural: policyversions
    singular: policyversion
    listKind: PolicyVersionList
    shortNames:
      - pv-scp
    categories:
      - scp
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Version
          type: integer
          jsonPath: .spec.version
          description: Number of the policy version.
        - name: State
          type: string
          jsonPath: .status.state
          description: Where it stands.
        - name: Since
          type: integer
          jsonPath: .status.sinceEpoch
          description: First epoch of its force.
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
          description: Time since creation.
      selectableFields:
        - jsonPath: .status.state
      schema:
        openAPIV3Schema:
          type: object
          description: "Every number that governance sets: fees, privacy thresholds, windows, measurements. A task is judged under
            the version at its admission for good (G1). Written by the masters from genesis and log; editing it changes
            nothing and is repaired (G7)."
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
                version:
                  type: integer
                  minimum: 1
                  maximum: 9007199254740991
                  description: Number of the policy version.
                  format: int64
                digest:
                  description: Digest of its canonical bytes.
                  type: string
                  maxLength: 64
                  pattern: ^[0-9a-f]{64}$
                fees:
                  type: object
                  properties:
                    base:
                      type: string
                      maxLength: 21
                      pattern: ^(0|[1-9][0-9]{0,11})(\.[0-9]{1,8})?$
                      description: SYM a query.
                    perVault:
                      type: string
                      maxLength: 21
                      pattern: ^(0|[1-9][0-9]{0,11})(\.[0-9]{1,8})?$
                      description: SYM a Vault.
                    perSizeBand:
                      minItems: 1
                      maxItems: 32
                      type: array
                      items:
                        type: string
                        maxLength: 21
                        pattern: ^(0|[1-9][0-9]{0,11})(\.[0-9]{1,8})?$
                      description: SYM by public size band of the Vault; the index is the band.
                    perEpsilon:
                      type: string
                      maxLength: 21
                      pattern: ^(0|[1-9][0-9]{0,11})(\.[0-9]{1,8})?$
                      description: SYM for one whole epsilon.
                    perComputeUnit:
                      description: SYM for a billion of declared fuel; a tenth of perVault if absent.
                      type: string
                      maxLength: 21
                      pattern: ^(0|[1-9][0-9]{0,11})(\.[0-9]{1,8})?$
                    shares:
                      type: object
                      properties:
                        operators:
                          type: integer
                          minimum: 0
                          maximum: 10000
                          description: Vault operators.
                          format: int64
                        executors:
                          type: integer
                          minimum: 0
                          maximum: 10000
                          description: Executors.
                          format: int64
                        verifiers:
                          type: integer
                          minimum: 0
                          maximum: 10000
                          description: Masters.
                          format: int64
                        dividends:
                          type: integer
                          minimum: 0
                          maximum: 10000
                          description: Dividends of producers.
                          format: int64
                        treasury:
                          type: integer
                          minimum: 0
                          maximum: 10000
                          description: Treasury.
                          format: int64
                      required:
                        - operators
                        - executors
                        - verifiers
                        - dividends
                        - treasury
                      description: How a charge is shared, in basis points that sum to 10,000 (K3).
                      x-kubernetes-validations:
                        - rule: self.operators + self.executors + self.verifiers + self.dividends + self.treasury == 10000
                          message: shares must sum to 10000 basis points
                  required:
                    - base
                    - perVault
                    - perSizeBand
                    - perEpsilon
                    - shares
                  description: Price of a query (K1).
                privacy:
                  type: object
                  properties:
                    minimumResultCardinality:
                      type: integer
                      minimum: 1
                      maximum: 9007199254740991
                      description: Least minimum that a task may ask for (S5).
                      format: int64
                    maxEpsilonPerTask:
                      type: string
                      maxLength: 21
                      pattern: ^(0|[1-9][0-9]{0,11})(\.[0-9]{1,8})?$
                      description: Largest spec.privacy.epsilon of a task. It holds for each Vault; a person's loss over all Vaults is larger.
                    yearlyEpsilon:
                      description: The privacy budget per subject and calendar year (B1). Budgets then come back by the calendar.
                      type: string
                      maxLength: 21
                      pattern: ^(0|[1-9][0-9]{0,11})(\.[0-9]{1,8})?$
                    demo:
                      description: The policy is not meant to protect real people.
                      type: boolean
                    subjectLimits:
                      maxItems: 4
                      type: array
                      items:
                        type: object
                        properties:
                          usage:
                            type: string
                            enum:
                              - personal
                              - marketing
                              - analytics
                              - training
                            description: Usage category.
                          microRho:
                            type: string
                            maxLength: 21
                            pattern: ^(0|[1-9][0-9]{0,11})(\.[0-9]{1,8})?$
                            description: Limit in micro-rho, over all Vaults together.
                        required:
                          - usage
                          - microRho
                      description: The privacy budget per subject and usage until the next replenishment (B1).
                    deltaExponent:
                      description: Delta is 10 to the power of minus this, where limits are told as (epsilon, delta) (B7).
                      type: integer
                      minimum: 3
                      maximum: 18
                      format: int64
                    replenishEpochs:
                      description: Epochs between two replenishments (B2). Without it or a yearly limit, only a vote replenishes.
                      type: integer
                      minimum: 1
                      maximum: 100000
                      format: int64
                    actorShareBasisPoints:
                      type: integer
                      minimum: 0
                      maximum: 10000
                      description: Part of a Vault's odometer that one actor may use until it is replenished (B4).
                      format: int64
                    vaultsPerPerson:
                      description: The limits hold for a person in up to this many Vaults (B1); in all of them if absent.
                      type: integer
                      minimum: 1
                      maximum: 1000
                      format: int64
                    colludingEnterprises:
                      description: Shared noise withstands this many enterprises beside the submitter (B9); none is shared if absent.
                      type: integer
                      minimum: 0
                      maximum: 1000
                      format: int64
                  required:
                    - minimumResultCardinality
                    - maxEpsilonPerTask
                    - subjectLimits
                    - actorShareBasisPoints
                  description: Privacy thresholds.
                windows:
                  type: object
                  properties:
                    answerMs:
                      type: integer
                      minimum: 0
                      maximum: 9007199254740991
                      description: How long Vaults have to answer.
                      format: int64
                    executionMs:
                      type: integer
                      minimum: 0
                      maximum: 9007199254740991
                      description: How long enclaves and slices have.
                      format: int64
                    verificationMs:
                      type: integer
                      minimum: 0
                      maximum: 9007199254740991
                      description: How long the masters have to verify.
                      format: int64
                    challengeMs:
                      type: integer
                      minimum: 0
                      maximum: 9007199254740991
                      description: How long a verified result can be challenged (H2).
                      format: int64
                    maxTaskMs:
                      type: integer
                      minimum: 0
                      maximum: 9007199254740991
                      description: Longest task.
                      format: int64
                  required:
                    - answerMs
                    - executionMs
                    - verificationMs
                    - challengeMs
                    - maxTaskMs
                  description: Windows in log time (T5).
                epochLengthMs:
                  type: integer
                  minimum: 0
                  maximum: 9007199254740991
                  description: Length of an epoch.
                  format: int64
                measurements:
                  maxItems: 32
                  type: array
                  items:
                    type: string
                    maxLength: 96
                    pattern: ^([0-9a-f]{2})*$
                  description: Enclave measurements allowed (A2).
              required:
                - version
                - fees
                - privacy
                - windows
                - epochLengthMs
                - measurements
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
                  description: Whether tasks are admitted under it now.
                  type: string
                  enum:
                    - Approved
                    - Active
                    - Superseded
                sinceEpoch:
                  description: First epoch of its force.
                  type: integer
                  minimum: 0
                  maximum: 9007199254740991
                  format: int64
                protocolVersion:
                  description: The protocol's version in force, if it is later than that of the genesis.
                  type: integer
                  minimum: 0
                  maximum: 9007199254740991
                  format: int64
              default:
                observedGeneration: 0
