# Generated from protocol/src/resources by protocol/scripts/generate-crds.ts. Do not edit.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: domains.scp.symphony.foundation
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
    kind: Domain
    plural: domains
    singular: domain
    listKind: DomainList
    shortNames:
      - dom
    categories:
      - scp
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Domain
          type: string
          jsonPath: .spec.name
          description: Name in the catalogue.
        - name: Parent
          type: string
          jsonPath: .spec.parent
          description: Domain above.
        - name: Places
          type: integer
          jsonPath: .spec.overlapBound
          description: Vaults that may hold one subject.
        - name: Vaults
          type: integer
          jsonPath: .status.vaults
          description: Places that are held.
        - name: Away
          type: integer
          jsonPath: .status.away
          description: Vaults that do not answer.
        - name: Held by
          type: string
          jsonPath: .status.heldBy
          description: Who holds the places.
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
          description: Time since creation.
      selectableFields:
        - jsonPath: .spec.parent
      schema:
        openAPIV3Schema:
          type: object
          description: "A domain of the semantic catalogue: global, family, concrete or sub-domain (S4). Written by the masters
            from genesis and log; editing it changes nothing and is repaired (G7)."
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
                parent:
                  description: Domain above; the global one has none (S4).
                  type: string
                  minLength: 1
                  maxLength: 100
                overlapBound:
                  type: integer
                  minimum: 1
                  maximum: 1000
                  description: At most so many Vaults serve the domain. Without privacy.vaultsPerPerson in the policy, each may hold every
                    person (B1).
                  format: int64
                rows:
                  description: Present if Vaults are to hold one record of each subject, or records of nobody.
                  type: string
                  enum:
                    - one-per-subject
                    - without-people
                maxRows:
                  description: Most records of one subject that answers count.
                  type: integer
                  minimum: 2
                  maximum: 100000
                  format: int64
                heaviest:
                  description: Most of the records that 1 % of subjects hold, in percent.
                  type: integer
                  minimum: 4
                  maximum: 100
                  format: int64
                subject:
                  description: Own name of the person's column.
                  type: string
                  minLength: 1
                  maxLength: 100
                unshared:
                  description: Identifiers that no two subjects of a Vault share.
                  maxItems: 8
                  type: array
                  items:
                    type: string
                    minLength: 1
                    maxLength: 100
                key:
                  description: Columns in which no two records of a Vault agree.
                  maxItems: 8
                  type: array
                  items:
                    type: string
                    minLength: 1
                    maxLength: 100
                links:
                  description: Foreign keys.
                  maxItems: 32
                  type: array
                  items:
                    type: object
                    properties:
                      columns:
                        maxItems: 8
                        type: array
                        items:
                          type: string
                          minLength: 1
                          maxLength: 100
                        description: Columns that hold the key of the other table.
                      table:
                        type: string
                        minLength: 1
                        maxLength: 100
                        description: The other table.
                      owner:
                        description: Whether a record finds its person through this link.
                        type: boolean
                      maxMatches:
                        description: Most records that lead to one row of that table.
                        type: integer
                        minimum: 1
                        maximum: 16
                        format: int64
                    required:
                      - columns
                      - table
                joins:
                  description: Domains of a Vault that a task may read together with it (S4).
                  maxItems: 32
                  type: array
                  items:
                    type: string
                    minLength: 1
                    maxLength: 100
                description:
                  type: string
                  maxLength: 500
                  description: A readable description.
              required:
                - name
                - overlapBound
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
                vaults:
                  description: Places that are held, of as many as spec.overlapBound says.
                  type: integer
                  minimum: 0
                  maximum: 9007199254740991
                  format: int64
                away:
                  description: "Vaults that do not answer: tasks go on without them."
                  type: integer
                  minimum: 0
                  maximum: 9007199254740991
                  format: int64
                heldBy:
                  description: The holders of the places, in words.
                  type: string
                  maxLength: 4096
                places:
                  description: Each place that is held (B1).
                  maxItems: 1000
                  type: array
                  items:
                    type: object
                    properties:
                      vault:
                        type: string
                        maxLength: 128
                        description: Namespace and name of the Vault.
                      state:
                        type: string
                        enum:
                          - Serving
                          - Away
                          - Gone
                        description: Away = does not answer; Gone = removed, or serves the domain no more.
                      sizeBand:
                        description: Public size band of the Vault, which the price goes by (K1).
                        type: integer
                        minimum: 0
                        maximum: 9007199254740991
                        format: int64
                      classes:
                        description: Classes of tasks that it offers in this domain.
                        maxItems: 8
                        type: array
                        items:
                          type: string
                          enum:
                            - parse
                            - query
                            - compute
                            - train
                      usages:
                        description: Usages that it offers in this domain.
                        maxItems: 8
                        type: array
                        items:
                          type: string
                          enum:
                            - personal
                            - marketing
                            - analytics
                            - training
                      active:
                        description: Whether its enterprise is active. No task asks it otherwise.
                        type: boolean
                      actors:
                        description: Submitters that it permits; absent where the lists are too long.
                        maxItems: 1000
                        type: array
                        items:
                          type: string
                          maxLength: 66
                          pattern: ^0x[0-9a-f]{64}$
                      programs:
                        description: Digests of the submitters' own programs that it allows, or "all"; absent where that is not known.
                        maxItems: 256
                        type: array
                        items:
                          type: string
                          maxLength: 64
                      fields:
                        description: Fields that it says it has; absent = all.
                        maxItems: 1000
                        type: array
                        items:
                          type: string
                          maxLength: 100
                      unsupplied:
                        description: Columns that it does not supply.
                        maxItems: 1000
                        type: array
                        items:
                          type: string
                          maxLength: 201
                      imports:
                        description: Rises with its first import of records after each Task.
                        type: integer
                        minimum: 0
                        maximum: 9007199254740991
                        format: int64
                      rules:
                        description: Submitters that have a rule here.
                        maxItems: 32
                        type: array
                        items:
                          type: object
                          properties:
                            actor:
                              type: string
                              maxLength: 66
                              pattern: ^0x[0-9a-f]{64}$
                              description: The submitter.
                            sealed:
                              type: string
                              maxLength: 8192
                              pattern: ^[A-Za-z0-9+/=]*$
                              description: Its rule and its requests, sealed to the submitter's key. kubectl symphony describe opens them.
                          required:
                            - actor
                            - sealed
                      outside:
                        description: Columns in which it says it has values outside the range or list.
                        type: object
                        properties:
                          clamped:
                            maxItems: 16
                            type: array
                            items:
                              type: string
                              maxLength: 100
                              description: A column, or * for all.
                            description: Columns whose values outside the range count as its nearer end.
                          dropped:
                            maxItems: 16
                            type: array
                            items:
                              type: string
                              maxLength: 100
                              description: A column, or * for all.
                            description: Columns whose values outside the range or list count as missing.
                        required:
                          - clamped
                          - dropped
                      period:
                        description: The days that it says its records cover.
                        type: object
                        properties:
                          first:
                            type: string
                            maxLength: 10
                            pattern: ^[0-9]{4}-[0-9]{2}-[0-9]{2}$
                            description: The first day, as YYYY-MM-DD.
                          last:
                            type: string
                            maxLength: 10
                            pattern: ^[0-9]{4}-[0-9]{2}-[0-9]{2}$
                            description: The last day, as YYYY-MM-DD.
                        required:
                          - first
                          - last
                      matching:
                        description: The joins that it takes part in.
                        type: object
                        properties:
                          identifiers:
                            minItems: 1
                            maxItems: 8
                            type: array
                            items:
                              type: string
                              minLength: 1
                              maxLength: 100
                              description: Canonical attribute of type identifier, such as person.email.
                            description: Identifiers by which its people may be matched.
                          identifiersIn:
                            description: Domain whose records hold each subject's identifiers, such as a list of customers; absent = the domain that
                              is asked.
                            type: string
                            minLength: 1
                            maxLength: 100
                          partners:
                            minItems: 1
                            maxItems: 64
                            type: array
                            items:
                              type: string
                              maxLength: 127
                              pattern: ^[a-z0-9-]{1,63}[/][a-z0-9.-]{1,63}$
                              description: A Vault, as NAMESPACE/NAME.
                            description: Vaults that a join may ask beside this one. Every other Vault of the join must be listed.
                          hosts:
                            minItems: 1
                            maxItems: 32
                            type: array
                            items:
                              type: string
                              maxLength: 63
                              pattern: ^[a-z0-9-]{1,63}$
                              description: Namespace of an enterprise.
                            description: Enterprises that may host the joiner. A host that breaks its enclave can read the people's rows.
                          neutralHost:
                            description: Refuses a joiner at another enterprise that has a Vault in the join, even if `hosts` lists it. Required if
                              a partner is among the hosts.
                            type: boolean
                        required:
                          - identifiers
                          - partners
                          - hosts
                      labels:
                        description: Labels by which a Task can choose it.
                        maxItems: 8
                        type: array
                        items:
                          type: string
                          maxLength: 63
                      enterprise:
                        description: Account address of its enterprise, where noise can be shared.
                        type: string
                        maxLength: 66
                        pattern: ^0x[0-9a-f]{64}$
                      sharesNoise:
                        description: True if it adds a share of the noise where that helps.
                        type: boolean
                      freeAfter:
                        description: Usages to be replenished before the place of one that is gone is free.
                        maxItems: 4
                        type: array
                        items:
                          type: string
                          enum:
                            - personal
                            - marketing
                            - analytics
                            - training
                    required:
                      - vault
                      - state
                odometers:
                  description: "The public odometer of each Vault and usage (B4): what refusals and estimates go by."
                  maxItems: 4000
                  type: array
                  items:
                    type: object
                    properties:
                      vault:
                        type: string
                        maxLength: 128
                        description: Namespace and name of the Vault.
                      usage:
                        type: string
                        enum:
                          - personal
                          - marketing
                          - analytics
                          - training
                        description: Usage category.
                      limit:
                        type: string
                        maxLength: 30
                        pattern: ^[0-9]{1,30}$
                        description: Most micro-rho until replenishment.
                      reserved:
                        type: string
                        maxLength: 30
                        pattern: ^[0-9]{1,30}$
                        description: Held by running tasks.
                      spent:
                        type: string
                        maxLength: 30
                        pattern: ^[0-9]{1,30}$
                        description: Used since the last replenishment.
                      actorShare:
                        type: string
                        maxLength: 30
                        pattern: ^[0-9]{1,30}$
                        description: Most that one actor may take of it until it is replenished (B4).
                      replenishEvery:
                        description: The Vault follows only every so many replenishments (C5); absent = each.
                        type: integer
                        minimum: 2
                        maximum: 100000
                        format: int64
                      actors:
                        maxItems: 100
                        type: array
                        items:
                          type: object
                          properties:
                            actor:
                              type: string
                              maxLength: 66
                              pattern: ^0x[0-9a-f]{64}$
                              description: Account address.
                            taken:
                              type: string
                              maxLength: 30
                              pattern: ^[0-9]{1,30}$
                              description: Taken of its share.
                          required:
                            - actor
                            - taken
                        description: Actors whose side took some of it.
                    required:
                      - vault
                      - usage
                      - limit
                      - reserved
                      - spent
                      - actorShare
                      - actors
              default:
                observedGeneration: 0
