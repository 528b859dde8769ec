# Generated from protocol/src/resources by protocol/scripts/generate-crds.ts. Do not edit.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: tasks.scp.symphony.foundation
  labels:
    app.kubernetes.io/part-of: symphony-core-system
  annotations:
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
spec:
  group: scp.symphony.foundation
  scope: Namespaced
  names:
    kind: Task
    plural: tasks
    singular: task
    listKind: TaskList
    shortNames:
      - tk
    categories:
      - scp
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Class
          type: string
          jsonPath: .spec.class
          description: parse, query, compute or train.
          priority: 1
        - name: Domain
          type: string
          jsonPath: .spec.query.domain
          description: Domain that is asked.
          priority: 1
        - name: Usage
          type: string
          jsonPath: .spec.usage
          description: Usage category that subjects consented to.
          priority: 1
        - name: Ready
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].status
          description: Whether its spec is fulfilled.
        - name: State
          type: string
          jsonPath: .status.state
          description: Where it stands.
        - name: Reason
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].reason
          description: Why, as a stable code.
        - name: Epoch
          type: integer
          jsonPath: .status.epoch
          description: Epoch of admission.
          priority: 1
        - name: Fee
          type: string
          jsonPath: .status.fee.charged
          description: SYM charged.
        - name: Vaults
          type: string
          jsonPath: .status.coverage.summary
          description: Vaults in the result, of those of the domain.
        - name: Settlement
          type: integer
          jsonPath: .status.settlement.batch
          description: Number of the settlement batch.
          priority: 1
        - name: Round
          type: string
          jsonPath: .status.training.round
          description: Round of a training, and how many it may have.
          priority: 1
        - name: Run-of
          type: string
          jsonPath: .metadata.labels.scp\.symphony\.foundation/run-of
          description: "For a run: the question for which the signer has signed it."
        - name: Last-run
          type: string
          jsonPath: .status.signer.task
          description: "For a question: its latest signed Task."
        - name: Schedule
          type: string
          jsonPath: .spec.schedule
          description: "For a question: when it is asked again."
        - name: Timezone
          type: string
          jsonPath: .spec.timeZone
          description: The zone of that schedule.
          priority: 1
        - name: Answered
          type: date
          jsonPath: .status.signer.askedAt
          description: "For a question: the age of its answer."
        - name: Next-run
          type: string
          jsonPath: .status.signer.nextRunAt
          description: "For a question: its next run or try."
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
          description: Time since creation.
        - name: Message
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].message
          description: What it waits for, why it failed, or what comes next.
          priority: 1
      selectableFields:
        - jsonPath: .spec.class
        - jsonPath: .spec.submitter
        - jsonPath: .spec.usage
        - jsonPath: .status.state
        - jsonPath: .status.forgotten
      schema:
        openAPIV3Schema:
          type: object
          description: A question to the data of several Vaults, with the consent of those it is about, within their privacy
            budget, paid from escrow. The masters run a Task that its submitter has signed, and certify its status. Its
            spec is immutable. An unsigned Task can be edited. It is left to the signer (chart scs-signer), which
            submits signed Tasks for it and puts the answer into the Secret NAME-result.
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
              description: The desired state.
              type: object
              properties:
                class:
                  description: "The kind of work. Parse takes no Task: see spec.receipts of a Vault. With spec.sql, it follows from the
                    other fields."
                  type: string
                  enum:
                    - parse
                    - query
                    - compute
                    - train
                submitter:
                  type: string
                  maxLength: 66
                  pattern: ^0x[0-9a-f]{64}$
                  description: Account address of the actor who pays. Signing fills it in.
                usage:
                  description: The usage category that data subjects must have consented to. With spec.sql, the default is analytics. It
                    is marketing for an audience, and training for a predictor or a lookalike.
                  type: string
                  enum:
                    - personal
                    - marketing
                    - analytics
                    - training
                query:
                  description: The question; for class query.
                  type: object
                  properties:
                    domain:
                      type: string
                      minLength: 1
                      maxLength: 100
                      description: Concrete domain, for example retail.purchase.
                    where:
                      default: []
                      description: All must hold.
                      maxItems: 16
                      type: array
                      items:
                        type: object
                        properties:
                          attribute:
                            type: string
                            minLength: 1
                            maxLength: 100
                            description: Name of a query attribute of the semantic catalogue.
                          in:
                            description: Buckets that match; for bucketed attributes.
                            minItems: 1
                            maxItems: 100
                            type: array
                            items:
                              type: string
                              minLength: 1
                              maxLength: 64
                          from:
                            description: First day that matches; for dates.
                            type: string
                            maxLength: 10
                            pattern: ^[0-9]{4}-[0-9]{2}-[0-9]{2}$
                          until:
                            description: First day that no longer matches; for dates.
                            type: string
                            maxLength: 10
                            pattern: ^[0-9]{4}-[0-9]{2}-[0-9]{2}$
                        required:
                          - attribute
                        x-kubernetes-validations:
                          - rule: "has(self.__in__) ? !has(self.from) && !has(self.until) : has(self.from) && has(self.until)"
                            message: a predicate names either groups (in) or a range of days (from and until)
                          - rule: "!has(self.from) || !has(self.until) || self.from < self.until"
                            message: from must be before until
                          - rule: "!has(self.from) || (self.from.matches('-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])$') &&
                              !self.from.matches('-(02-3.|0[469]-31|11-31)$'))"
                            message: from is a day that no calendar has
                          - rule: "!has(self.until) || (self.until.matches('-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])$') &&
                              !self.until.matches('-(02-3.|0[469]-31|11-31)$'))"
                            message: until is a day that no calendar has
                    anyOf:
                      description: Lists of alternatives. At least one in each list must hold, and so must all of `where`.
                      maxItems: 4
                      type: array
                      items:
                        minItems: 2
                        maxItems: 4
                        type: array
                        items:
                          type: object
                          properties:
                            attribute:
                              type: string
                              minLength: 1
                              maxLength: 100
                              description: Name of a query attribute of the semantic catalogue.
                            in:
                              description: Buckets that match; for bucketed attributes.
                              minItems: 1
                              maxItems: 100
                              type: array
                              items:
                                type: string
                                minLength: 1
                                maxLength: 64
                            from:
                              description: First day that matches; for dates.
                              type: string
                              maxLength: 10
                              pattern: ^[0-9]{4}-[0-9]{2}-[0-9]{2}$
                            until:
                              description: First day that no longer matches; for dates.
                              type: string
                              maxLength: 10
                              pattern: ^[0-9]{4}-[0-9]{2}-[0-9]{2}$
                          required:
                            - attribute
                          x-kubernetes-validations:
                            - rule: "has(self.__in__) ? !has(self.from) && !has(self.until) : has(self.from) && has(self.until)"
                              message: a predicate names either groups (in) or a range of days (from and until)
                            - rule: "!has(self.from) || !has(self.until) || self.from < self.until"
                              message: from must be before until
                            - rule: "!has(self.from) || (self.from.matches('-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])$') &&
                                !self.from.matches('-(02-3.|0[469]-31|11-31)$'))"
                              message: from is a day that no calendar has
                            - rule: "!has(self.until) || (self.until.matches('-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])$') &&
                                !self.until.matches('-(02-3.|0[469]-31|11-31)$'))"
                              message: until is a day that no calendar has
                    count:
                      default: subjects
                      description: The unit that is counted.
                      type: string
                      enum:
                        - subjects
                    measures:
                      description: Measured beside the count; epsilon is shared equally among the count and these.
                      minItems: 1
                      maxItems: 4
                      type: array
                      items:
                        type: object
                        properties:
                          kind:
                            type: string
                            enum:
                              - sum
                              - mean
                              - quantile
                            description: The statistic, taken over the subjects' totals of the attribute.
                          attribute:
                            type: string
                            minLength: 1
                            maxLength: 100
                            description: A measurable query attribute of the semantic catalogue.
                          rank:
                            description: Between 0 and 1, "0.5" being the median; for kind quantile.
                            type: string
                            maxLength: 5
                            pattern: ^0[.][0-9]{1,3}$
                          clipAt:
                            description: A larger total of a subject counts as this much; less noise than with the larger bound of the attribute.
                              Not for quantiles.
                            type: integer
                            minimum: 1
                            maximum: 1000000000000
                            format: int64
                        required:
                          - kind
                          - attribute
                        x-kubernetes-validations:
                          - rule: "self.kind == 'quantile' ? has(self.rank) && self.rank.matches('[1-9]') : !has(self.rank)"
                            message: a quantile needs a rank between 0 and 1, such as "0.5"; sums and means take none
                          - rule: self.kind != 'quantile' || !has(self.clipAt)
                            message: "a quantile takes no clipAt: its grid bounds it"
                    cellsPerSubject:
                      description: Most cells that a subject enters; noise grows with it. One if absent.
                      type: integer
                      minimum: 1
                      maximum: 100
                      format: int64
                    audience:
                      description: Each Vault keeps who is in a cell; its operator may activate them. For usage marketing; nobody else learns
                        who they are.
                      type: object
                      properties:
                        expiresSeconds:
                          type: integer
                          minimum: 60
                          maximum: 7776000
                          description: How long Vaults keep it.
                          format: int64
                      required:
                        - expiresSeconds
                    groupBy:
                      description: A groupable query attribute; one cell a bucket.
                      type: string
                      minLength: 1
                      maxLength: 100
                  required:
                    - domain
                sql:
                  description: One or more SELECT statements, in place of spec.query. For an audience or a model, one SELECT of people.
                    The masters do not check it against spec.sqlPlan. kubectl symphony status shows what runs.
                  type: string
                  minLength: 1
                  maxLength: 32768
                sqlPlan:
                  description: The typed plan of spec.sql as JSON, which is what runs. Signing fills it in.
                  type: string
                  minLength: 1
                  maxLength: 131072
                join:
                  description: The Vaults whose people spec.sql matches. Signing fills it in.
                  type: object
                  properties:
                    vaults:
                      minItems: 2
                      maxItems: 8
                      type: array
                      items:
                        type: object
                        properties:
                          vault:
                            type: string
                            maxLength: 127
                            pattern: ^[a-z0-9-]{1,63}\/[a-z0-9.-]{1,63}$
                            description: Namespace and name of the Vault.
                          domain:
                            type: string
                            minLength: 1
                            maxLength: 100
                            description: The table of spec.sql that this Vault has records of.
                        required:
                          - vault
                          - domain
                      description: Each must name all others as its partners, and all must deliver.
                  required:
                    - vaults
                audience:
                  description: Each Vault keeps the people whom spec.sql selects; for class compute and usage marketing, in place of
                    spec.compute.
                  type: object
                  properties:
                    expiresSeconds:
                      type: integer
                      minimum: 60
                      maximum: 7776000
                      description: How long Vaults keep it.
                      format: int64
                    best:
                      description: About this part of the people in each Vault, the first by the ORDER BY of spec.sql; "0.1" is a tenth.
                      type: string
                      maxLength: 8
                      pattern: ^0[.][0-9]{1,6}$
                    models:
                      description: Path of each fitted model that spec.sql names in score(NAME). It is relative to the manifest. For the
                        signer, run kubectl symphony inline.
                      type: object
                      additionalProperties:
                        type: string
                        minLength: 1
                        maxLength: 1024
                  required:
                    - expiresSeconds
                compute:
                  description: The computation; for class compute.
                  type: object
                  properties:
                    domain:
                      type: string
                      minLength: 1
                      maxLength: 100
                      description: Concrete domain, for example retail.purchase.
                    where:
                      default: []
                      description: Records that are read; all must hold.
                      maxItems: 16
                      type: array
                      items:
                        type: object
                        properties:
                          attribute:
                            type: string
                            minLength: 1
                            maxLength: 100
                            description: Name of a query attribute of the semantic catalogue.
                          in:
                            description: Buckets that match; for bucketed attributes.
                            minItems: 1
                            maxItems: 100
                            type: array
                            items:
                              type: string
                              minLength: 1
                              maxLength: 64
                          from:
                            description: First day that matches; for dates.
                            type: string
                            maxLength: 10
                            pattern: ^[0-9]{4}-[0-9]{2}-[0-9]{2}$
                          until:
                            description: First day that no longer matches; for dates.
                            type: string
                            maxLength: 10
                            pattern: ^[0-9]{4}-[0-9]{2}-[0-9]{2}$
                        required:
                          - attribute
                        x-kubernetes-validations:
                          - rule: "has(self.__in__) ? !has(self.from) && !has(self.until) : has(self.from) && has(self.until)"
                            message: a predicate names either groups (in) or a range of days (from and until)
                          - rule: "!has(self.from) || !has(self.until) || self.from < self.until"
                            message: from must be before until
                          - rule: "!has(self.from) || (self.from.matches('-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])$') &&
                              !self.from.matches('-(02-3.|0[469]-31|11-31)$'))"
                            message: from is a day that no calendar has
                          - rule: "!has(self.until) || (self.until.matches('-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])$') &&
                              !self.until.matches('-(02-3.|0[469]-31|11-31)$'))"
                            message: until is a day that no calendar has
                    kept:
                      description: Features that an earlier task left in the Vaults. A rule or a program's inputs name one as kept/FEATURE.
                      type: object
                      properties:
                        name:
                          type: string
                          maxLength: 64
                          pattern: ^[a-z][a-z0-9_-]*$
                          description: The name under which they were kept.
                        names:
                          minItems: 1
                          maxItems: 32
                          type: array
                          items:
                            type: string
                            maxLength: 64
                            pattern: ^[a-z][a-z0-9_-]*$
                          description: Those of them that are read.
                      required:
                        - name
                        - names
                    features:
                      description: "Built in: numbers of each subject, alone or for a rule."
                      minItems: 1
                      maxItems: 32
                      type: array
                      items:
                        type: object
                        properties:
                          name:
                            type: string
                            minLength: 1
                            maxLength: 64
                            description: Its name in the model.
                          kind:
                            type: string
                            enum:
                              - count
                              - days
                              - sum
                              - recency
                            description: Number of matching records, number of days that have one, total of an attribute, or days since the last
                              one.
                          attribute:
                            description: A measurable query attribute; for kind sum.
                            type: string
                            minLength: 1
                            maxLength: 100
                          where:
                            description: Records that match. Kinds days and recency need a range of days here.
                            minItems: 1
                            maxItems: 8
                            type: array
                            items:
                              type: object
                              properties:
                                attribute:
                                  type: string
                                  minLength: 1
                                  maxLength: 100
                                  description: Name of a query attribute of the semantic catalogue.
                                in:
                                  description: Buckets that match; for bucketed attributes.
                                  minItems: 1
                                  maxItems: 100
                                  type: array
                                  items:
                                    type: string
                                    minLength: 1
                                    maxLength: 64
                                from:
                                  description: First day that matches; for dates.
                                  type: string
                                  maxLength: 10
                                  pattern: ^[0-9]{4}-[0-9]{2}-[0-9]{2}$
                                until:
                                  description: First day that no longer matches; for dates.
                                  type: string
                                  maxLength: 10
                                  pattern: ^[0-9]{4}-[0-9]{2}-[0-9]{2}$
                              required:
                                - attribute
                          most:
                            type: integer
                            minimum: 1
                            maximum: 1000000000
                            description: "Public bound: a larger value counts as this much."
                            format: int64
                          scale:
                            description: How a model sees the value; log if absent.
                            type: string
                            enum:
                              - log
                              - linear
                        required:
                          - name
                          - kind
                          - most
                    rule:
                      description: "Built in: 1 for a subject of whom all of these hold, else 0."
                      minItems: 1
                      maxItems: 16
                      type: array
                      items:
                        type: object
                        properties:
                          feature:
                            type: string
                            minLength: 1
                            maxLength: 100
                            description: Name of one of the features, or kept/FEATURE.
                          atLeast:
                            description: Least value that holds.
                            type: integer
                            minimum: -2147483648
                            maximum: 2147483647
                            format: int64
                          below:
                            description: Least value that no longer holds.
                            type: integer
                            minimum: -2147483648
                            maximum: 2147483647
                            format: int64
                        required:
                          - feature
                    score:
                      description: "Built in: a trained model's score of each subject."
                      type: object
                      properties:
                        model:
                          type: object
                          properties:
                            kind:
                              type: string
                              enum:
                                - logistic
                                - items
                                - trees
                              description: With items, item-to-item recommendation. A saved model of kind logistic or trees scores, and none is
                                trained.
                            features:
                              minItems: 1
                              maxItems: 100
                              type: array
                              items:
                                type: object
                                properties:
                                  name:
                                    type: string
                                    minLength: 1
                                    maxLength: 64
                                    description: Its name in the model.
                                  kind:
                                    type: string
                                    enum:
                                      - count
                                      - days
                                      - sum
                                      - recency
                                    description: Number of matching records, number of days that have one, total of an attribute, or days since the last
                                      one.
                                  attribute:
                                    description: A measurable query attribute; for kind sum.
                                    type: string
                                    minLength: 1
                                    maxLength: 100
                                  where:
                                    description: Records that match. Kinds days and recency need a range of days here.
                                    minItems: 1
                                    maxItems: 8
                                    type: array
                                    items:
                                      type: object
                                      properties:
                                        attribute:
                                          type: string
                                          minLength: 1
                                          maxLength: 100
                                          description: Name of a query attribute of the semantic catalogue.
                                        in:
                                          description: Buckets that match; for bucketed attributes.
                                          minItems: 1
                                          maxItems: 100
                                          type: array
                                          items:
                                            type: string
                                            minLength: 1
                                            maxLength: 64
                                        from:
                                          description: First day that matches; for dates.
                                          type: string
                                          maxLength: 10
                                          pattern: ^[0-9]{4}-[0-9]{2}-[0-9]{2}$
                                        until:
                                          description: First day that no longer matches; for dates.
                                          type: string
                                          maxLength: 10
                                          pattern: ^[0-9]{4}-[0-9]{2}-[0-9]{2}$
                                      required:
                                        - attribute
                                  most:
                                    type: integer
                                    minimum: 1
                                    maximum: 1000000000
                                    description: "Public bound: a larger value counts as this much."
                                    format: int64
                                  scale:
                                    description: How a model sees the value; log if absent.
                                    type: string
                                    enum:
                                      - log
                                      - linear
                                required:
                                  - name
                                  - kind
                                  - most
                              description: The features that it was trained with; their days may be later ones.
                            parameters:
                              maxItems: 5150
                              type: array
                              items:
                                type: integer
                                minimum: -2147483647
                                maximum: 2147483647
                                format: int64
                              description: As kubectl symphony result -o model prints them.
                          required:
                            - kind
                            - features
                            - parameters
                          description: kubectl symphony submit fills it in where the manifest has `file`.
                        file:
                          description: Path of the trained model, in place of model. It is relative to the manifest. For the signer, run kubectl
                            symphony inline.
                          type: string
                          minLength: 1
                          maxLength: 1024
                      x-kubernetes-validations:
                        - rule: has(self.model) != has(self.file)
                          message: set one of model and file
                    program:
                      description: The submitter's own program, which sees one subject at a time.
                      type: object
                      properties:
                        digest:
                          type: string
                          maxLength: 64
                          pattern: ^[0-9a-f]{64}$
                          description: SHA-256 of the WebAssembly module. kubectl symphony submit fills it in where the manifest has `file`.
                        inputs:
                          minItems: 1
                          maxItems: 16
                          type: array
                          items:
                            type: string
                            minLength: 1
                            maxLength: 100
                            description: Name of a query attribute of the semantic catalogue.
                          description: "The program’s inputs per record: query attributes, or kept/FEATURE."
                        parameters:
                          description: Numbers that the program gets beside the records.
                          maxItems: 1024
                          type: array
                          items:
                            type: integer
                            minimum: -2147483648
                            maximum: 2147483647
                            format: int64
                        fuel:
                          default: 50000
                          description: Instructions for one subject at most. Price and time follow from it.
                          type: integer
                          minimum: 100
                          maximum: 10000000
                          format: int64
                        pages:
                          default: 1
                          description: Memory, in pages of 64 KiB.
                          type: integer
                          minimum: 1
                          maximum: 256
                          format: int64
                        mostRecords:
                          default: 1000
                          description: Records of one subject that the program sees at most.
                          type: integer
                          minimum: 1
                          maximum: 100000
                          format: int64
                        file:
                          description: Path of the WebAssembly module, in place of spec.module. It is relative to the manifest. For the signer,
                            run kubectl symphony inline.
                          type: string
                          minLength: 1
                          maxLength: 1024
                      required:
                        - inputs
                      x-kubernetes-validations:
                        - rule: has(self.digest) || has(self.file)
                          message: a program needs file, or the digest of spec.module
                    output:
                      type: object
                      properties:
                        vector:
                          description: The subjects' numbers are added up, noised, and sealed to the submitter.
                          type: object
                          properties:
                            names:
                              description: Names of a program's numbers.
                              minItems: 1
                              maxItems: 32
                              type: array
                              items:
                                type: string
                                maxLength: 64
                                pattern: ^[a-z][a-z0-9_-]*$
                            length:
                              description: How many numbers a program returns, if they have no names.
                              type: integer
                              minimum: 1
                              maximum: 4096
                              format: int64
                            bound:
                              description: Euclidean length that a subject's numbers are clipped to; noise grows with it. A program needs it.
                              type: integer
                              minimum: 1
                              maximum: 1000000000
                              format: int64
                        audience:
                          description: Each Vault keeps who is selected, for usage marketing. Without best and chance, a number above 0 selects.
                          type: object
                          properties:
                            expiresSeconds:
                              type: integer
                              minimum: 60
                              maximum: 7776000
                              description: How long Vaults keep it.
                              format: int64
                            best:
                              description: About this part with the highest numbers in each Vault, by a noised threshold; "0.1" is a tenth.
                              type: string
                              maxLength: 8
                              pattern: ^0[.][0-9]{1,6}$
                            chance:
                              description: Those whom the model gives at least this chance, such as "0.5"; for score.
                              type: string
                              maxLength: 8
                              pattern: ^0[.][0-9]{1,6}$
                          required:
                            - expiresSeconds
                        features:
                          description: Each Vault keeps the subjects' numbers for later tasks of the same submitter, domain and usage.
                          type: object
                          properties:
                            name:
                              type: string
                              maxLength: 64
                              pattern: ^[a-z][a-z0-9_-]*$
                              description: The name that later tasks use for them. They replace earlier ones of that name.
                            names:
                              description: Names of a program's numbers.
                              minItems: 1
                              maxItems: 32
                              type: array
                              items:
                                type: string
                                maxLength: 64
                                pattern: ^[a-z][a-z0-9_-]*$
                            expiresSeconds:
                              type: integer
                              minimum: 60
                              maximum: 7776000
                              description: How long Vaults keep it.
                              format: int64
                          required:
                            - name
                            - expiresSeconds
                      description: "The output: one of vector, audience and features."
                  required:
                    - domain
                    - output
                train:
                  description: The model to train; for class train. To predict a label, prefer spec.fit.
                  type: object
                  properties:
                    domain:
                      type: string
                      minLength: 1
                      maxLength: 100
                      description: Concrete domain, for example retail.purchase.
                    where:
                      default: []
                      description: Records that are read; all must hold.
                      maxItems: 16
                      type: array
                      items:
                        type: object
                        properties:
                          attribute:
                            type: string
                            minLength: 1
                            maxLength: 100
                            description: Name of a query attribute of the semantic catalogue.
                          in:
                            description: Buckets that match; for bucketed attributes.
                            minItems: 1
                            maxItems: 100
                            type: array
                            items:
                              type: string
                              minLength: 1
                              maxLength: 64
                          from:
                            description: First day that matches; for dates.
                            type: string
                            maxLength: 10
                            pattern: ^[0-9]{4}-[0-9]{2}-[0-9]{2}$
                          until:
                            description: First day that no longer matches; for dates.
                            type: string
                            maxLength: 10
                            pattern: ^[0-9]{4}-[0-9]{2}-[0-9]{2}$
                        required:
                          - attribute
                        x-kubernetes-validations:
                          - rule: "has(self.__in__) ? !has(self.from) && !has(self.until) : has(self.from) && has(self.until)"
                            message: a predicate names either groups (in) or a range of days (from and until)
                          - rule: "!has(self.from) || !has(self.until) || self.from < self.until"
                            message: from must be before until
                          - rule: "!has(self.from) || (self.from.matches('-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])$') &&
                              !self.from.matches('-(02-3.|0[469]-31|11-31)$'))"
                            message: from is a day that no calendar has
                          - rule: "!has(self.until) || (self.until.matches('-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])$') &&
                              !self.until.matches('-(02-3.|0[469]-31|11-31)$'))"
                            message: until is a day that no calendar has
                    model:
                      type: object
                      properties:
                        kind:
                          type: string
                          enum:
                            - logistic
                            - items
                            - trees
                          description: With items, item-to-item recommendation. A saved model of kind logistic or trees scores, and none is
                            trained.
                        features:
                          description: Only stored Tasks have it. Use spec.fit.
                          minItems: 1
                          maxItems: 32
                          type: array
                          items:
                            type: object
                            properties:
                              name:
                                type: string
                                minLength: 1
                                maxLength: 64
                                description: Its name in the model.
                              kind:
                                type: string
                                enum:
                                  - count
                                  - days
                                  - sum
                                  - recency
                                description: Number of matching records, number of days that have one, total of an attribute, or days since the last
                                  one.
                              attribute:
                                description: A measurable query attribute; for kind sum.
                                type: string
                                minLength: 1
                                maxLength: 100
                              where:
                                description: Records that match. Kinds days and recency need a range of days here.
                                minItems: 1
                                maxItems: 8
                                type: array
                                items:
                                  type: object
                                  properties:
                                    attribute:
                                      type: string
                                      minLength: 1
                                      maxLength: 100
                                      description: Name of a query attribute of the semantic catalogue.
                                    in:
                                      description: Buckets that match; for bucketed attributes.
                                      minItems: 1
                                      maxItems: 100
                                      type: array
                                      items:
                                        type: string
                                        minLength: 1
                                        maxLength: 64
                                    from:
                                      description: First day that matches; for dates.
                                      type: string
                                      maxLength: 10
                                      pattern: ^[0-9]{4}-[0-9]{2}-[0-9]{2}$
                                    until:
                                      description: First day that no longer matches; for dates.
                                      type: string
                                      maxLength: 10
                                      pattern: ^[0-9]{4}-[0-9]{2}-[0-9]{2}$
                                  required:
                                    - attribute
                              most:
                                type: integer
                                minimum: 1
                                maximum: 1000000000
                                description: "Public bound: a larger value counts as this much."
                                format: int64
                              scale:
                                description: How a model sees the value; log if absent.
                                type: string
                                enum:
                                  - log
                                  - linear
                            required:
                              - name
                              - kind
                              - most
                        label:
                          description: Only stored Tasks have it. Use spec.fit.
                          type: object
                          properties:
                            where:
                              minItems: 1
                              maxItems: 8
                              type: array
                              items:
                                type: object
                                properties:
                                  attribute:
                                    type: string
                                    minLength: 1
                                    maxLength: 100
                                    description: Name of a query attribute of the semantic catalogue.
                                  in:
                                    description: Buckets that match; for bucketed attributes.
                                    minItems: 1
                                    maxItems: 100
                                    type: array
                                    items:
                                      type: string
                                      minLength: 1
                                      maxLength: 64
                                  from:
                                    description: First day that matches; for dates.
                                    type: string
                                    maxLength: 10
                                    pattern: ^[0-9]{4}-[0-9]{2}-[0-9]{2}$
                                  until:
                                    description: First day that no longer matches; for dates.
                                    type: string
                                    maxLength: 10
                                    pattern: ^[0-9]{4}-[0-9]{2}-[0-9]{2}$
                                required:
                                  - attribute
                              description: The label is yes for a subject with a record that matches.
                            known:
                              description: A subject without a record that matches has no label; all have one if absent.
                              minItems: 1
                              maxItems: 8
                              type: array
                              items:
                                type: object
                                properties:
                                  attribute:
                                    type: string
                                    minLength: 1
                                    maxLength: 100
                                    description: Name of a query attribute of the semantic catalogue.
                                  in:
                                    description: Buckets that match; for bucketed attributes.
                                    minItems: 1
                                    maxItems: 100
                                    type: array
                                    items:
                                      type: string
                                      minLength: 1
                                      maxLength: 64
                                  from:
                                    description: First day that matches; for dates.
                                    type: string
                                    maxLength: 10
                                    pattern: ^[0-9]{4}-[0-9]{2}-[0-9]{2}$
                                  until:
                                    description: First day that no longer matches; for dates.
                                    type: string
                                    maxLength: 10
                                    pattern: ^[0-9]{4}-[0-9]{2}-[0-9]{2}$
                                required:
                                  - attribute
                          required:
                            - where
                        items:
                          description: A query attribute whose buckets are the items.
                          type: string
                          minLength: 1
                          maxLength: 100
                        rounds:
                          description: The number of rounds, 1 or 2. The second measures the quality. If absent, 2.
                          type: integer
                          minimum: 1
                          maximum: 16
                          format: int64
                        targetAuc:
                          description: Only stored Tasks have it.
                          type: string
                          maxLength: 5
                          pattern: ^0[.][5-9][0-9]{0,2}$
                      required:
                        - kind
                      description: The model that is trained.
                    program:
                      description: Only stored Tasks have it. Use spec.fit over columns in SQL.
                      type: object
                      properties:
                        digest:
                          type: string
                          maxLength: 64
                          pattern: ^[0-9a-f]{64}$
                          description: SHA-256 of the WebAssembly module. kubectl symphony submit fills it in where the manifest has `file`.
                        inputs:
                          minItems: 1
                          maxItems: 16
                          type: array
                          items:
                            type: string
                            minLength: 1
                            maxLength: 100
                            description: Name of a query attribute of the semantic catalogue.
                          description: "The program’s inputs per record: query attributes, or kept/FEATURE."
                        fuel:
                          default: 50000
                          description: Instructions for one subject at most. Price and time follow from it.
                          type: integer
                          minimum: 100
                          maximum: 10000000
                          format: int64
                        pages:
                          default: 1
                          description: Memory, in pages of 64 KiB.
                          type: integer
                          minimum: 1
                          maximum: 256
                          format: int64
                        mostRecords:
                          default: 1000
                          description: Records of one subject that the program sees at most.
                          type: integer
                          minimum: 1
                          maximum: 100000
                          format: int64
                        file:
                          description: Path of the WebAssembly module, in place of spec.module. It is relative to the manifest. For the signer,
                            run kubectl symphony inline.
                          type: string
                          minLength: 1
                          maxLength: 1024
                      required:
                        - inputs
                      x-kubernetes-validations:
                        - rule: has(self.digest) || has(self.file)
                          message: a program needs file, or the digest of spec.module
                  required:
                    - domain
                    - model
                fit:
                  description: The model that is fitted to the rows of spec.sql; for class train, in place of spec.train.
                  type: object
                  properties:
                    kind:
                      type: string
                      enum:
                        - linear
                        - logistic
                        - trees
                        - survival
                        - cox
                        - poisson
                        - predictor
                      description: A predictor of any label; or linear, logistic, Poisson or Cox regression, or Kaplan-Meier curves. Only
                        stored Tasks have trees.
                    method:
                      description: Unusual people get less weight. Every new regression needs it. kubectl symphony submit and sign fill it in.
                      type: string
                      enum:
                        - weighted
                    revision:
                      description: With 2, the weighted method also measures each term's bias, and spares a label that is mostly zero. kubectl
                        symphony submit and sign fill it in.
                      type: integer
                      minimum: 2
                      maximum: 2
                      format: int64
                    formula:
                      description: The terms of a regression, such as died ~ treated * sex + age.
                      type: string
                      minLength: 1
                      maxLength: 2000
                    risks:
                      description: "For logistic: a feature with two values, whose adjusted risk difference and ratio are wanted."
                      type: string
                      minLength: 1
                      maxLength: 64
                    label:
                      description: The column that the model predicts. All others are its features.
                      type: string
                      minLength: 1
                      maxLength: 64
                    time:
                      description: "For survival and cox: the column with the time until the event or the last contact. For poisson: the
                        exposure time."
                      type: string
                      minLength: 1
                      maxLength: 64
                    event:
                      description: "For survival and cox: the column that says whether the event happened."
                      type: string
                      minLength: 1
                      maxLength: 64
                    by:
                      description: "For survival: the listed column whose values each get a curve."
                      type: string
                      minLength: 1
                      maxLength: 64
                    until:
                      description: "For survival and cox: the time at which the follow-up ends. The default is the end of the column's range."
                      type: integer
                      minimum: 1
                      maximum: 1000000000
                      format: int64
                    rounds:
                      description: The number of rounds. If absent, 8 for a predictor, 6 for a linear model, and 7 for other regressions.
                      type: integer
                      minimum: 1
                      maximum: 16
                      format: int64
                    columns:
                      description: Features and label; time, group and event; or features, time and event. kubectl symphony submit and sign
                        fill it in.
                      minItems: 2
                      maxItems: 40
                      type: array
                      items:
                        type: object
                        properties:
                          name:
                            type: string
                            minLength: 1
                            maxLength: 64
                            description: Its name in the statement.
                          type:
                            description: "For a predictor: how it reads the column. A date counts in days from 2025-01-01."
                            type: string
                            enum:
                              - number
                              - date
                              - text
                              - boolean
                          values:
                            description: The values of a listed column. A regression compares the others with the first.
                            minItems: 1
                            maxItems: 1000
                            type: array
                            items:
                              type: string
                              maxLength: 128
                          low:
                            description: The least value of a number.
                            type: string
                            maxLength: 30
                            pattern: ^-?[0-9]{1,19}([.][0-9]{1,9})?$
                          high:
                            description: The greatest value of a number.
                            type: string
                            maxLength: 30
                            pattern: ^-?[0-9]{1,19}([.][0-9]{1,9})?$
                          step:
                            description: The distance between the times of a survival curve, or the values that a predictor tells apart.
                            type: string
                            maxLength: 30
                            pattern: ^-?[0-9]{1,19}([.][0-9]{1,9})?$
                          whole:
                            description: Whether every time or count is a whole number.
                            type: boolean
                          interacts:
                            description: The earlier columns with which it interacts.
                            minItems: 1
                            maxItems: 32
                            type: array
                            items:
                              type: string
                              minLength: 1
                              maxLength: 64
                          vaults:
                            description: Whether its value is the name of the person's Vault.
                            type: boolean
                        required:
                          - name
                  required:
                    - kind
                privacy:
                  description: The limits on what the answer may reveal about a person.
                  type: object
                  properties:
                    budget:
                      description: The share of your privacy budget that spec.sql spends, such as 5%. By default it spends enough for an error
                        of 5 to 8 %, and at most 10 % of your budget.
                      x-kubernetes-int-or-string: true
                      minimum: -9007199254740991
                      maximum: 9007199254740991
                      maxLength: 16
                      x-kubernetes-validations:
                        - rule: type(self) == string && self.matches('^(100([.]0+)?|[0-9]{0,2}([.][0-9]+)?) ?%$') && self.matches('[1-9]')
                          message: write a share of your budget, such as 5%
                    epsilon:
                      description: "A number such as 0.1, in place of budget. Sets each Vault's noise, and costs a subject at most epsilon^2 /
                        2 of rho there. A person's privacy loss over all Vaults is larger: kubectl symphony resolve
                        shows it as (epsilon, delta)."
                      x-kubernetes-preserve-unknown-fields: true
                      maxItems: 0
                      maxProperties: 0
                      not:
                        enum:
                          - true
                          - false
                          - []
                          - {}
                      minimum: 0
                      exclusiveMinimum: true
                      pattern: ^([1-9][0-9]{0,11}([.][0-9]{1,6})?|0[.][0-9]{1,6})$
                      allOf:
                        - pattern: "[1-9]"
                    minimumResultCardinality:
                      description: Cells whose noisy count is below are suppressed, unless a noisy sum shows that many people. With spec.sql,
                        the default is the policy's minimum.
                      type: integer
                      minimum: 1
                      maximum: 1000000
                      format: int64
                  x-kubernetes-validations:
                    - rule: "!has(self.budget) || !has(dyn(self).epsilon)"
                      message: "budget replaces epsilon: remove one of them"
                coordination:
                  description: How the Vaults work together.
                  type: object
                  properties:
                    quorum:
                      description: 'Fewest Vaults that must deliver: a number, or "all" for all that can. The default is all.'
                      x-kubernetes-int-or-string: true
                      minimum: 1
                      maximum: 1000
                      maxLength: 3
                      pattern: ^all$
                    vaults:
                      description: Which Vaults of the domain are asked; all if absent. The others spend and earn nothing.
                      type: object
                      properties:
                        names:
                          description: Only these Vaults, each as namespace/name.
                          minItems: 1
                          maxItems: 1000
                          type: array
                          items:
                            type: string
                            maxLength: 128
                            pattern: ^[a-z0-9][-a-z0-9]*[/][a-z0-9][-a-z0-9.]*$
                        labels:
                          description: Only Vaults with these labels, such as region=north. If labels share a key, one is enough.
                          minItems: 1
                          maxItems: 64
                          type: array
                          items:
                            type: string
                            maxLength: 63
                            pattern: ^[A-Za-z0-9][-A-Za-z0-9_./]*=[A-Za-z0-9][-A-Za-z0-9_.]*$
                        largest:
                          description: Only this many of the Vaults that take the task, by size band and then by name.
                          type: integer
                          minimum: 1
                          maximum: 1000
                          format: int64
                maxFee:
                  description: Most SYM that the task may cost, such as 12.5. With spec.sql, the default is its quoted price.
                  x-kubernetes-preserve-unknown-fields: true
                  maxItems: 0
                  maxProperties: 0
                  not:
                    enum:
                      - true
                      - false
                      - []
                      - {}
                  minimum: 0
                  maxLength: 21
                  pattern: ^(0|[1-9][0-9]{0,11})(\.[0-9]{1,8})?$
                resultKey:
                  type: string
                  maxLength: 64
                  pattern: ^[0-9a-f]{64}$
                  description: X25519 public key that the result is sealed to. Signing fills it in.
                deadlineSeconds:
                  description: Longest time from admission to verification. Signing fills in the policy's longest. A signed Task without
                    it has 600.
                  type: integer
                  minimum: 10
                  maximum: 86400
                  format: int64
                ttlSecondsAfterFinished:
                  description: How long the object stays after its end; for ever if absent (T7). With a schedule, how long past runs stay.
                  type: integer
                  minimum: 0
                  maximum: 31536000
                  format: int64
                module:
                  description: The program's WebAssembly code in base64. The actor signs its digest.
                  type: string
                  maxLength: 349528
                  pattern: ^([A-Za-z0-9+/]+={0,2})$
                round:
                  description: Which round of a training this Task is. The masters create such Tasks (I1).
                  type: object
                  properties:
                    of:
                      type: string
                      maxLength: 64
                      pattern: ^[0-9a-f-]{1,64}$
                      description: Uid of the parent.
                    number:
                      type: integer
                      minimum: 1
                      maximum: 16
                      description: The first round is 1.
                      format: int64
                    from:
                      description: Digest of the sealed model that the round before left.
                      type: string
                      maxLength: 64
                      pattern: ^[0-9a-f]{64}$
                    repeat:
                      description: Set if the round is repeated after an outage. It counts the repeats of the whole training.
                      type: integer
                      minimum: 1
                      maximum: 6
                      format: int64
                  required:
                    - of
                    - number
                authorization:
                  description: The actor's signature over the rest of the spec, from kubectl symphony submit or sign. Leave it out for the
                    signer (chart scs-signer).
                  type: object
                  properties:
                    publicKey:
                      type: string
                      maxLength: 64
                      pattern: ^[0-9a-f]{64}$
                      description: The actor's Ed25519 key.
                    nonce:
                      type: string
                      maxLength: 32
                      pattern: ^[0-9a-f]{32}$
                      description: Random, never used twice until expiry.
                    expiry:
                      type: string
                      maxLength: 40
                      format: date-time
                      description: Until when the task can be admitted.
                    signature:
                      type: string
                      maxLength: 128
                      pattern: ^([0-9a-f]{2})*$
                      description: Ed25519 signature over genesis, namespace, name, spec, nonce and expiry (N5).
                  required:
                    - publicKey
                    - nonce
                    - expiry
                    - signature
                schedule:
                  description: 'The signer asks at once, and again at these times. As in a CronJob: "0 6 * * 1".'
                  type: string
                  maxLength: 100
                  x-kubernetes-validations:
                    - optionalOldSelf: true
                      rule: oldSelf.hasValue() && oldSelf.value() == self || self in ['@hourly', '@daily', '@midnight', '@weekly', '@monthly',
                        '@yearly', '@annually'] ||
                        self.lowerAscii().matches('^([*?]|(0*([1-5]?[0-9]))(-(0*([1-5]?[0-9])))?)(/0*[1-9][0-9]{0,8})?(,([*?]|(0*([1-5]?[0-9]))(-(0*([1-5]?[0-9])))?)(/0*[1-9][0-9]{0,8})?)*
                        +([*?]|(0*(1?[0-9]|2[0-3]))(-(0*(1?[0-9]|2[0-3])))?)(/0*[1-9][0-9]{0,8})?(,([*?]|(0*(1?[0-9]|2[0-3]))(-(0*(1?[0-9]|2[0-3])))?)(/0*[1-9][0-9]{0,8})?)*
                        +([*?]|(0*([1-9]|[12][0-9]|3[01]))(-(0*([1-9]|[12][0-9]|3[01])))?)(/0*[1-9][0-9]{0,8})?(,([*?]|(0*([1-9]|[12][0-9]|3[01]))(-(0*([1-9]|[12][0-9]|3[01])))?)(/0*[1-9][0-9]{0,8})?)*
                        +([*?]|(0*([1-9]|1[0-2])|jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)(-(0*([1-9]|1[0-2])|jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec))?)(/0*[1-9][0-9]{0,8})?(,([*?]|(0*([1-9]|1[0-2])|jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)(-(0*([1-9]|1[0-2])|jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec))?)(/0*[1-9][0-9]{0,8})?)*
                        +([*?]|(0*([0-6])|sun|mon|tue|wed|thu|fri|sat)(-(0*([0-6])|sun|mon|tue|wed|thu|fri|sat))?)(/0*[1-9][0-9]{0,8})?(,([*?]|(0*([0-6])|sun|mon|tue|wed|thu|fri|sat)(-(0*([0-6])|sun|mon|tue|wed|thu|fri|sat))?)(/0*[1-9][0-9]{0,8})?)*$')
                        && !self.lowerAscii().matches('(^|[
                        ,])0*(1-0*[0-0]|2-0*[0-1]|3-0*[0-2]|4-0*[0-3]|5-0*[0-4]|6-0*[0-5]|7-0*[0-6]|8-0*[0-7]|9-0*[0-8]|1[0-9]-0*[0-0]?[0-9]|11-0*1[0-0]|12-0*1[0-1]|13-0*1[0-2]|14-0*1[0-3]|15-0*1[0-4]|16-0*1[0-5]|17-0*1[0-6]|18-0*1[0-7]|19-0*1[0-8]|2[0-9]-0*[0-1]?[0-9]|21-0*2[0-0]|22-0*2[0-1]|23-0*2[0-2]|24-0*2[0-3]|25-0*2[0-4]|26-0*2[0-5]|27-0*2[0-6]|28-0*2[0-7]|29-0*2[0-8]|3[0-9]-0*[0-2]?[0-9]|31-0*3[0-0]|32-0*3[0-1]|33-0*3[0-2]|34-0*3[0-3]|35-0*3[0-4]|36-0*3[0-5]|37-0*3[0-6]|38-0*3[0-7]|39-0*3[0-8]|4[0-9]-0*[0-3]?[0-9]|41-0*4[0-0]|42-0*4[0-1]|43-0*4[0-2]|44-0*4[0-3]|45-0*4[0-4]|46-0*4[0-5]|47-0*4[0-6]|48-0*4[0-7]|49-0*4[0-8]|5[0-9]-0*[0-4]?[0-9]|51-0*5[0-0]|52-0*5[0-1]|53-0*5[0-2]|54-0*5[0-3]|55-0*5[0-4]|56-0*5[0-5]|57-0*5[0-6]|58-0*5[0-7]|59-0*5[0-8]|(feb|2)-(jan)|feb-0*(1)|(mar|3)-(jan|feb)|mar-0*(1|2)|(apr|4)-(jan|feb|mar)|apr-0*(1|2|3)|(may|5)-(jan|feb|mar|apr)|may-0*(1|2|3|4)|(jun|6)-(jan|feb|mar|apr|may)|jun-0*(1|2|3|4|5)|(jul|7)-(jan|feb|mar|apr|may|jun)|jul-0*(1|2|3|4|5|6)|(aug|8)-(jan|feb|mar|apr|may|jun|jul)|aug-0*(1|2|3|4|5|6|7)|(sep|9)-(jan|feb|mar|apr|may|jun|jul|aug)|sep-0*(1|2|3|4|5|6|7|8)|(oct|10)-(jan|feb|mar|apr|may|jun|jul|aug|sep)|oct-0*(1|2|3|4|5|6|7|8|9)|(nov|11)-(jan|feb|mar|apr|may|jun|jul|aug|sep|oct)|nov-0*(1|2|3|4|5|6|7|8|9|10)|(dec|12)-(jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov)|dec-0*(1|2|3|4|5|6|7|8|9|10|11)|(mon|1)-(sun)|mon-0*(0)|(tue|2)-(sun|mon)|tue-0*(0|1)|(wed|3)-(sun|mon|tue)|wed-0*(0|1|2)|(thu|4)-(sun|mon|tue|wed)|thu-0*(0|1|2|3)|(fri|5)-(sun|mon|tue|wed|thu)|fri-0*(0|1|2|3|4)|(sat|6)-(sun|mon|tue|wed|thu|fri)|sat-0*(0|1|2|3|4|5))([
                        ,/]|$)|^[^ ]+ +[^ ]+ +(0*3[01](-[0-9]+)?(/[0-9]+)?(,0*3[01](-[0-9]+)?(/[0-9]+)?)*
                        +((0*2|feb)(-(0*2|feb)|(-[0-9a-z]+)?/[0-9]+)?)(,((0*2|feb)(-(0*2|feb)|(-[0-9a-z]+)?/[0-9]+)?))*|0*31(-[0-9]+)?(/[0-9]+)?(,0*31(-[0-9]+)?(/[0-9]+)?)*
                        +((0*2|feb)(-(0*2|feb)|(-[0-9a-z]+)?/[0-9]+)?|(0*4|apr)(-(0*4|apr)|(-[0-9a-z]+)?/[0-9]+)?|(0*6|jun)(-(0*6|jun)|(-[0-9a-z]+)?/[0-9]+)?|(0*9|sep)(-(0*9|sep)|(-[0-9a-z]+)?/[0-9]+)?|(0*11|nov)(-(0*11|nov)|(-[0-9a-z]+)?/[0-9]+)?)(,((0*2|feb)(-(0*2|feb)|(-[0-9a-z]+)?/[0-9]+)?|(0*4|apr)(-(0*4|apr)|(-[0-9a-z]+)?/[0-9]+)?|(0*6|jun)(-(0*6|jun)|(-[0-9a-z]+)?/[0-9]+)?|(0*9|sep)(-(0*9|sep)|(-[0-9a-z]+)?/[0-9]+)?|(0*11|nov)(-(0*11|nov)|(-[0-9a-z]+)?/[0-9]+)?))*)
                        +([^ ]*,)?[*?](/0*1)?(,[^ ]*)?$')
                      message: write minute, hour, day, month and weekday, as in "0 6 * * 1" for Mondays at 06:00, or @hourly, @daily, @weekly
                        or @monthly. Weekdays are 0 to 6, a range goes upward, and day 30 or 31 needs a listed month
                        that has it. A time zone goes into spec.timeZone
                timeZone:
                  description: The zone of spec.schedule and of its current_date, such as Europe/Berlin; UTC if absent.
                  type: string
                  maxLength: 64
                  pattern: ^[A-Za-z][A-Za-z0-9/_+-]*$
                  x-kubernetes-validations:
                    - optionalOldSelf: true
                      rule: oldSelf.hasValue() && oldSelf.value() == self || !self.matches('^(Local|Factory|localtime|posix|right/)') &&
                        timestamp(0).getHours(self) >= 0
                      message: write a time zone such as Europe/Berlin
              anyOf:
                - not:
                    anyOf:
                      - required:
                          - authorization
                      - required:
                          - round
                - properties:
                    maxFee:
                      maximum: -1
                    privacy:
                      properties:
                        epsilon:
                          maximum: -1
              x-kubernetes-validations:
                - rule: "!has(oldSelf.authorization) && !has(oldSelf.round) || self == oldSelf"
                  message: "spec is immutable once it is signed: use a new name, or delete this Task first. Deleting it cancels it, and
                    deletes its result"
                  reason: FieldValueForbidden
                - rule: has(oldSelf.authorization) || has(oldSelf.round) || !has(self.authorization) && !has(self.round)
                  message: "an edit adds no signature: give the signed Task another name"
                  reason: FieldValueForbidden
                - rule: has(self.schedule) || !has(self.timeZone)
                  message: spec.timeZone goes with spec.schedule
                - rule: "self.?class.orValue(has(self.audience) ? 'compute' : has(self.fit) ? 'train' : 'query') != 'query' ||
                    has(self.query) || has(self.sql)"
                  message: a task of class query needs spec.query or spec.sql
                - rule: "!has(self.sql) || self.?class.orValue(has(self.audience) ? 'compute' : has(self.fit) ? 'train' : 'query') !=
                    'parse' && !has(self.query) && !has(self.compute) && !has(self.train)"
                  message: spec.sql stands in place of spec.query, spec.compute or spec.train
                - rule: has(self.sql) || !has(self.sqlPlan)
                  message: spec.sqlPlan goes with spec.sql
                - rule: has(self.sql) || has(self.class) && has(self.usage) && has(dyn(self).maxFee) && has(self.privacy) &&
                    has(dyn(self.privacy).epsilon) && has(self.privacy.minimumResultCardinality)
                  message: a Task without spec.sql needs class, usage, maxFee, privacy.epsilon and privacy.minimumResultCardinality
                - rule: "!has(self.authorization) && !has(self.round) || (has(self.class) && has(self.usage) && has(dyn(self).maxFee) &&
                    has(self.privacy) && has(dyn(self.privacy).epsilon) && has(self.privacy.minimumResultCardinality))"
                  message: a signed Task needs class, usage, maxFee, privacy.epsilon and privacy.minimumResultCardinality
                - rule: "!has(self.authorization) && !has(self.round) || (has(self.submitter))"
                  message: a signed Task needs spec.submitter
                - rule: "!has(self.authorization) && !has(self.round) || (!has(self.schedule))"
                  message: a signed Task runs once, so it has no spec.schedule
                - rule: "!has(self.authorization) && !has(self.round) || (has(self.resultKey))"
                  message: a signed Task needs spec.resultKey
                - rule: "!has(self.authorization) && !has(self.round) || (!self.?coordination.?quorum.hasValue() ||
                    type(self.coordination.quorum) == int)"
                  message: a signed Task has a number in spec.coordination.quorum
                - rule: "!has(self.authorization) && !has(self.round) || (!has(self.sql) || has(self.sqlPlan))"
                  message: a signed Task with spec.sql needs spec.sqlPlan; kubectl symphony submit and sign fill in the plan
                - rule: "!has(self.authorization) && !has(self.round) || (!self.?compute.program.file.hasValue())"
                  message: a signed Task names no file in spec.compute.program.file
                - rule: "!has(self.authorization) && !has(self.round) || (!self.?compute.score.file.hasValue())"
                  message: a signed Task names no file in spec.compute.score.file
                - rule: "!has(self.authorization) && !has(self.round) || (!self.?train.program.file.hasValue())"
                  message: a signed Task names no file in spec.train.program.file
                - rule: "!has(self.authorization) && !has(self.round) || (!self.?audience.models.hasValue())"
                  message: a signed Task names no file in spec.audience.models
                - rule: "!has(self.join) || has(self.sql)"
                  message: "spec.join goes with spec.sql: a join gives noised totals, and never an audience or kept features, which would
                    tell a Vault whom its partners know"
                - rule: "self.?class.orValue(has(self.audience) ? 'compute' : has(self.fit) ? 'train' : 'query') == 'query' ||
                    !has(self.query)"
                  message: spec.query is for tasks of class query
                - rule: "self.?class.orValue(has(self.audience) ? 'compute' : has(self.fit) ? 'train' : 'query') == 'train' ||
                    !has(self.train) && !has(self.round)"
                  message: spec.train and spec.round are for tasks of class train
                - rule: "!has(self.fit) || self.?class.orValue(has(self.audience) ? 'compute' : has(self.fit) ? 'train' : 'query') ==
                    'train' && has(self.sql)"
                  message: spec.fit goes with spec.sql and class train
                - rule: "self.?class.orValue(has(self.audience) ? 'compute' : has(self.fit) ? 'train' : 'query') == 'compute' ||
                    !has(self.compute)"
                  message: spec.compute is for tasks of class compute
                - rule: "!has(self.audience) || self.?class.orValue(has(self.audience) ? 'compute' : has(self.fit) ? 'train' : 'query') ==
                    'compute' && self.?usage.orValue('marketing') == 'marketing' && has(self.sql)"
                  message: spec.audience goes with spec.sql, class compute and usage marketing
                - rule: self.?usage.orValue('') == 'marketing' || !has(self.query) || !has(self.query.audience)
                  message: an audience is for usage marketing
            status:
              description: The observed state, as far as it is certified.
              type: object
              properties:
                state:
                  description: Where the task stands (T2, T3).
                  type: string
                  enum:
                    - accepted
                    - resolving
                    - dispatched
                    - verifying
                    - awaiting_settlement
                    - completed
                    - challenged
                    - rejected
                    - timed_out
                reason:
                  description: Why it was rejected or timed out, or why a training stopped, as a stable PascalCase code (T6).
                  type: string
                  maxLength: 64
                message:
                  description: The problem and its remedy, or the Vaults that the result lacks.
                  type: string
                  maxLength: 2048
                observedGeneration:
                  description: Generation of the spec that this status is about.
                  type: integer
                  minimum: 0
                  maximum: 9007199254740991
                  format: int64
                signer:
                  description: The progress of the signer with an unsigned Task.
                  type: object
                  properties:
                    task:
                      description: Name of the signed Task that answers, or that runs now.
                      type: string
                      maxLength: 63
                    namespace:
                      description: Its namespace in the masters' cluster.
                      type: string
                      maxLength: 63
                    secret:
                      description: Secret beside this Task that holds the answer.
                      type: string
                      maxLength: 253
                    question:
                      description: Digest of the present spec. Its runs have it as a label.
                      type: string
                      maxLength: 63
                    askedAt:
                      description: When the answer in the Secret was asked for.
                      type: string
                      maxLength: 40
                      format: date-time
                    laterImports:
                      description: Whether the Vaults have imported records since that answer, as of the last check.
                      type: string
                      enum:
                        - None
                        - Some
                        - Unknown
                    nextRunAt:
                      description: When the schedule asks next, or a failed step is tried again. A past time is that of a due run that waits.
                      type: string
                      maxLength: 40
                      format: date-time
                budget:
                  description: The submitter's privacy budget for this usage. Only the signer writes it.
                  type: object
                  properties:
                    used:
                      type: string
                      maxLength: 16
                      description: The share that the answer took, or the present run so far, such as 2.5%.
                    left:
                      description: The share that was left when it arrived.
                      type: string
                      maxLength: 16
                  required:
                    - used
                share:
                  description: A schedule's part of that budget, which the signer holds back from its other Tasks.
                  type: object
                  properties:
                    perRun:
                      type: string
                      maxLength: 16
                      description: The most that each run takes, such as 3.8%.
                    renewsAt:
                      type: string
                      maxLength: 40
                      format: date-time
                      description: When the budget is renewed, and the share is fixed again.
                    endsAt:
                      description: The time of the first run that it cannot pay, if it does not last.
                      type: string
                      maxLength: 40
                      format: date-time
                    warning:
                      description: Says that it was lowered, ends early, or was spent elsewhere.
                      type: string
                      maxLength: 1024
                  required:
                    - perRun
                    - renewsAt
                envelopeDigest:
                  description: Digest of the certified envelope (E2).
                  type: string
                  maxLength: 64
                  pattern: ^[0-9a-f]{64}$
                epoch:
                  description: Epoch of admission.
                  type: integer
                  minimum: 0
                  maximum: 9007199254740991
                  format: int64
                policyVersion:
                  description: Policy version that it is judged under (G1).
                  type: integer
                  minimum: 0
                  maximum: 9007199254740991
                  format: int64
                semanticVersion:
                  description: Semantic version that it is resolved under (S6).
                  type: string
                  maxLength: 64
                  pattern: ^[0-9a-f]{64}$
                fee:
                  description: SYM of the escrow (K2).
                  type: object
                  properties:
                    maximum:
                      type: string
                      maxLength: 21
                      pattern: ^(0|[1-9][0-9]{0,11})(\.[0-9]{1,8})?$
                      description: spec.maxFee.
                    locked:
                      type: string
                      maxLength: 21
                      pattern: ^(0|[1-9][0-9]{0,11})(\.[0-9]{1,8})?$
                      description: Locked now.
                    quoted:
                      description: Most that it will cost, known at dispatch.
                      type: string
                      maxLength: 21
                      pattern: ^(0|[1-9][0-9]{0,11})(\.[0-9]{1,8})?$
                    charged:
                      description: The amount charged.
                      type: string
                      maxLength: 21
                      pattern: ^(0|[1-9][0-9]{0,11})(\.[0-9]{1,8})?$
                    freed:
                      description: The amount that was locked and not charged.
                      type: string
                      maxLength: 21
                      pattern: ^(0|[1-9][0-9]{0,11})(\.[0-9]{1,8})?$
                  required:
                    - maximum
                    - locked
                vaults:
                  description: The Vaults asked.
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
                        maxLength: 32
                        description: Where its part stands.
                      releasedAt:
                        description: When it released its output, in log time. The proof does not cover this.
                        type: string
                        maxLength: 40
                        format: date-time
                      reason:
                        description: Why it refused, as a stable PascalCase code.
                        type: string
                        maxLength: 64
                      message:
                        description: The change that is needed.
                        type: string
                        maxLength: 1024
                    required:
                      - vault
                      - state
                coverage:
                  description: Which Vaults the result covers; absent without a result.
                  type: object
                  properties:
                    summary:
                      type: string
                      maxLength: 16
                      description: Vaults that answered and Vaults of the domain, such as 2/3.
                    complete:
                      type: boolean
                      description: False if the result lacks a Vault, or a column of one.
                    answered:
                      type: integer
                      minimum: 0
                      maximum: 9007199254740991
                      description: Vaults whose data are in the result.
                      format: int64
                    total:
                      type: integer
                      minimum: 0
                      maximum: 9007199254740991
                      description: Vaults that answered, and those that are missing.
                      format: int64
                    missing:
                      maxItems: 2000
                      type: array
                      items:
                        type: object
                        properties:
                          vault:
                            type: string
                            maxLength: 128
                            description: Namespace and name of the Vault.
                          reason:
                            type: string
                            maxLength: 64
                            description: Why it is missing, as a stable PascalCase code.
                        required:
                          - vault
                          - reason
                      description: Vaults whose data are not in the result.
                    unsupplied:
                      description: The first 100 Vaults that answered without a column that the task reads.
                      maxItems: 100
                      type: array
                      items:
                        type: object
                        properties:
                          vault:
                            type: string
                            maxLength: 128
                            description: Namespace and name of the Vault.
                          columns:
                            maxItems: 32
                            type: array
                            items:
                              type: string
                              maxLength: 201
                            description: Each as TABLE.COLUMN, or TABLE.* for a whole table.
                        required:
                          - vault
                          - columns
                  required:
                    - summary
                    - complete
                    - answered
                    - total
                    - missing
                suppression:
                  description: Cells whose noisy count is below the product of both are suppressed, unless a sum is clear (S5, B1).
                  type: object
                  properties:
                    minimumResultCardinality:
                      type: integer
                      minimum: 1
                      maximum: 9007199254740991
                      description: The larger of the task's minimum and the policy's.
                      format: int64
                    overlapBound:
                      type: integer
                      minimum: 1
                      maximum: 9007199254740991
                      description: At most so many Vaults count the same person.
                      format: int64
                  required:
                    - minimumResultCardinality
                    - overlapBound
                training:
                  description: The rounds; for class train.
                  type: object
                  properties:
                    round:
                      type: string
                      maxLength: 5
                      description: A round’s number and the maximum, as in 2/3. A parent Task shows its latest round.
                    rounds:
                      description: The rounds of a parent that have begun.
                      maxItems: 16
                      type: array
                      items:
                        type: object
                        properties:
                          task:
                            type: string
                            maxLength: 63
                            description: Name of the round's Task.
                          outcome:
                            type: string
                            enum:
                              - running
                              - verified
                              - failed
                            description: The outcome so far.
                          charged:
                            description: The cost, in SYM.
                            type: string
                            maxLength: 21
                            pattern: ^(0|[1-9][0-9]{0,11})(\.[0-9]{1,8})?$
                        required:
                          - task
                          - outcome
                    interrupted:
                      description: The tries of rounds that an outage ended. They are not listed in rounds.
                      maxItems: 6
                      type: array
                      items:
                        type: object
                        properties:
                          task:
                            type: string
                            maxLength: 63
                            description: Name of the Task that the outage ended.
                          round:
                            type: integer
                            minimum: 1
                            maximum: 16
                            description: The first round is 1.
                            format: int64
                          spentBudget:
                            type: boolean
                            description: Whether a slice had begun, so that a Vault spent privacy budget on it.
                        required:
                          - task
                          - round
                          - spentBudget
                    stoppedBy:
                      description: The rule that ended the training (I2).
                      type: string
                      enum:
                        - Rounds
                        - Metric
                        - Budget
                        - Deadline
                  required:
                    - round
                aggregator:
                  description: Enterprise that runs the aggregator.
                  type: string
                  maxLength: 128
                result:
                  description: The result, sealed to spec.resultKey (M5).
                  type: object
                  properties:
                    configMap:
                      type: string
                      maxLength: 253
                      description: ConfigMap beside the task that holds the sealed result.
                    digest:
                      type: string
                      maxLength: 64
                      pattern: ^[0-9a-f]{64}$
                      description: Digest of the sealed result.
                    provisional:
                      type: boolean
                      description: True until its challenge window has ended (T8).
                    invalid:
                      description: True once a challenge of it was confirmed (T8).
                      type: boolean
                  required:
                    - configMap
                    - digest
                    - provisional
                settlement:
                  description: How it was settled (P).
                  type: object
                  properties:
                    batch:
                      type: integer
                      minimum: 0
                      maximum: 9007199254740991
                      description: Number of the settlement batch.
                      format: int64
                    transaction:
                      description: Hash of the transaction on chain.
                      type: string
                      maxLength: 66
                    version:
                      description: Ledger version of that transaction.
                      type: string
                      maxLength: 20
                  required:
                    - batch
                deadline:
                  description: When the present window ends, in log time. Waiting for pods extends it. Absent once the task has ended.
                  type: string
                  maxLength: 40
                  format: date-time
                finalDeadline:
                  description: When the whole task ends at the latest, in log time; absent once it has.
                  type: string
                  maxLength: 40
                  format: date-time
                history:
                  description: Each transition.
                  maxItems: 2048
                  type: array
                  items:
                    type: object
                    properties:
                      state:
                        type: string
                        enum:
                          - accepted
                          - resolving
                          - dispatched
                          - verifying
                          - awaiting_settlement
                          - completed
                          - challenged
                          - rejected
                          - timed_out
                        description: State entered.
                      height:
                        type: integer
                        minimum: 0
                        maximum: 9007199254740991
                        description: Height of the block that decided it.
                        format: int64
                      time:
                        type: string
                        maxLength: 40
                        format: date-time
                        description: Log time of that block.
                      reason:
                        description: Why, as a stable PascalCase code.
                        type: string
                        maxLength: 64
                    required:
                      - state
                      - height
                      - time
                forgotten:
                  description: True once the record has moved into the masters' archive (T9). The result stays.
                  type: boolean
                conditions:
                  description: "Ready: the result is there. Reconciling: it waits. Stalled: it has failed. A signed Task also has one for
                    each step."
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
                  description: Two votes of the masters and the path from the entry to the certified state root (N6).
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
              default:
                observedGeneration: 0
                conditions:
                  - type: Ready
                    status: Unknown
                    reason: NotObserved
                    message: No controller has seen this Task yet. If it is unsigned, install the chart scs-signer, or delete it and run
                      kubectl symphony submit -f FILE. If it is signed, run kubectl symphony doctor.
                    lastTransitionTime: 1970-01-01T00:00:00Z
          x-kubernetes-validations:
            - rule: self.metadata.name.size() <= 63
              message: "metadata.name can have 63 characters at most: names of other objects are made of it"
            - rule: "!oldSelf.?status.?signer.hasValue() || has(oldSelf.status.signer.question) || self.spec == oldSelf.spec"
              message: "spec is immutable under a signer of 0.8: upgrade the chart scs-signer, or use a new name"
              reason: FieldValueForbidden
