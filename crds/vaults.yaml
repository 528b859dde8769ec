# Generated from protocol/src/resources by protocol/scripts/generate-crds.ts. Do not edit.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: vaults.scp.symphony.foundation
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
    kind: Vault
    plural: vaults
    singular: vault
    listKind: VaultList
    shortNames:
      - vt
    categories:
      - scp
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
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
        - name: Size
          type: integer
          jsonPath: .spec.sizeBand
          description: Public size band.
        - name: Registered
          type: integer
          jsonPath: .status.registeredAtHeight
          description: Height at which the masters registered it.
        - name: Owed
          type: string
          jsonPath: .status.owed
          description: SYM in its pots that wait for a payout.
          priority: 1
        - name: Enterprise
          type: string
          jsonPath: .spec.enterprise
          description: Name or account address of the enterprise.
          priority: 1
        - name: Key
          type: string
          jsonPath: .status.publicKey
          description: The Vault's Ed25519 key.
          priority: 1
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
          description: Time since creation.
        - name: Restorable
          type: string
          jsonPath: .status.conditions[?(@.type=="Restorable")].status
          description: Whether a backup can bring it back.
        - name: Backup
          type: date
          jsonPath: .status.lastBackupTime
          description: Time since the last backup.
        - name: Heartbeat
          type: date
          jsonPath: .status.lastHeartbeatTime
          description: Time since the agent last looked.
        - name: Message
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].message
          description: What it waits for, why it failed, or what comes next.
          priority: 1
      selectableFields:
        - jsonPath: .spec.enterprise
        - jsonPath: .status.state
      schema:
        openAPIV3Schema:
          type: object
          description: An enterprise's store of records, consents and privacy ledgers, and what it permits. It is deny-by-default,
            and governance can only narrow it. Records, consents and people are never in this object.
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
                enterprise:
                  type: string
                  maxLength: 66
                  pattern: ^(0x[0-9a-f]{64}|[A-Za-z][A-Za-z0-9_.-]{0,62})$
                  description: Name or account address of the enterprise.
                  x-kubernetes-validations:
                    - rule: self == oldSelf
                      message: "spec.enterprise is immutable: a Vault belongs to one enterprise for good"
                      reason: FieldValueForbidden
                domains:
                  minItems: 1
                  maxItems: 32
                  type: array
                  items:
                    type: object
                    properties:
                      name:
                        type: string
                        minLength: 1
                        maxLength: 100
                        description: Domain of the semantic catalogue.
                      usages:
                        minItems: 1
                        maxItems: 4
                        type: array
                        items:
                          type: string
                          enum:
                            - personal
                            - marketing
                            - analytics
                            - training
                        description: Usage categories offered for it.
                        x-kubernetes-list-type: set
                      classes:
                        minItems: 1
                        maxItems: 4
                        type: array
                        items:
                          type: string
                          enum:
                            - parse
                            - query
                            - compute
                            - train
                        description: Task classes offered for it.
                        x-kubernetes-list-type: set
                      disclosed:
                        description: Declares that the table has no people, and that submitters may learn its rows. Such a table needs it.
                        type: boolean
                      fields:
                        description: All fields that it has. They count as supplied, whatever its imports had. Absent = `describe` shows those
                          that its sources map, or else all.
                        minItems: 1
                        maxItems: 500
                        type: array
                        items:
                          type: string
                          minLength: 1
                          maxLength: 100
                    required:
                      - name
                      - usages
                      - classes
                  description: The tables that the Vault offers.
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - name
                actors:
                  default: []
                  description: Names or addresses of the actors that may use it; "deny by default".
                  maxItems: 1000
                  type: array
                  items:
                    type: string
                    maxLength: 66
                    pattern: ^(0x[0-9a-f]{64}|[A-Za-z][A-Za-z0-9_.-]{0,62})$
                  x-kubernetes-list-type: set
                rules:
                  description: Further submitters, each with limits of what it may ask.
                  maxItems: 32
                  type: array
                  items:
                    type: object
                    properties:
                      actor:
                        type: string
                        maxLength: 66
                        pattern: ^(0x[0-9a-f]{64}|[A-Za-z][A-Za-z0-9_.-]{0,62})$
                        description: Name or address of the submitter. The rule permits it, so leave it out of `actors`.
                      tables:
                        description: The tables that it may read; absent = all.
                        minItems: 1
                        maxItems: 32
                        type: array
                        items:
                          type: object
                          properties:
                            name:
                              type: string
                              minLength: 1
                              maxLength: 100
                              description: Full name of the table.
                            columns:
                              description: Columns and identifiers, as `describe` names them; absent = all.
                              maxItems: 256
                              type: array
                              items:
                                type: string
                                minLength: 1
                                maxLength: 200
                          required:
                            - name
                        x-kubernetes-list-type: map
                        x-kubernetes-list-map-keys:
                          - name
                      usages:
                        description: Its usages; absent = all that are offered.
                        minItems: 1
                        maxItems: 4
                        type: array
                        items:
                          type: string
                          enum:
                            - personal
                            - marketing
                            - analytics
                            - training
                      budgetPercent:
                        description: Its share of the Vault's budget for each usage, until that budget comes back.
                        type: integer
                        minimum: 1
                        maximum: 100
                        format: int64
                      until:
                        description: The last day on which it may ask, as YYYY-MM-DD in UTC.
                        type: string
                        maxLength: 10
                        pattern: ^[0-9]{4}-[0-9]{2}-[0-9]{2}$
                      statements:
                        description: With `approved`, it may ask only what `approvals` or `vault approve` allow; absent = any.
                        type: string
                        enum:
                          - any
                          - approved
                      waitDays:
                        description: How long a new statement waits for approval; absent = 7. With 0 it is refused.
                        type: integer
                        minimum: 0
                        maximum: 90
                        format: int64
                    required:
                      - actor
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - actor
                approvals:
                  description: Approved statements and studies, as `vault approve --print` writes them. Removing one withdraws it.
                  maxItems: 128
                  type: array
                  items:
                    type: object
                    properties:
                      name:
                        type: string
                        maxLength: 253
                        pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                        description: Your name for this entry.
                      actor:
                        type: string
                        maxLength: 66
                        pattern: ^(0x[0-9a-f]{64}|[A-Za-z][A-Za-z0-9_.-]{0,62})$
                        description: "The submitter, as named by a rule with `statements: approved`."
                      usage:
                        type: string
                        enum:
                          - personal
                          - marketing
                          - analytics
                          - training
                        description: The usage for which it may be asked.
                      parameters:
                        description: The constants of `sql` that the submitter may change.
                        maxItems: 16
                        type: array
                        items:
                          type: object
                          properties:
                            column:
                              type: string
                              minLength: 1
                              maxLength: 200
                              description: The column whose constants may change.
                            values:
                              description: The only constants that are allowed.
                              minItems: 1
                              maxItems: 256
                              type: array
                              items:
                                type: string
                                minLength: 1
                                maxLength: 128
                            from:
                              description: The smallest constant.
                              type: string
                              minLength: 1
                              maxLength: 128
                            to:
                              description: The largest constant.
                              type: string
                              minLength: 1
                              maxLength: 128
                          required:
                            - column
                      vaults:
                        description: The Vaults that the term `vault` stands for in the study's formulas.
                        maxItems: 1000
                        type: array
                        items:
                          type: string
                          maxLength: 127
                      sql:
                        description: The approved statements.
                        type: string
                        maxLength: 32768
                      study:
                        description: The approved study's file.
                        type: string
                        maxLength: 65536
                      digest:
                        type: string
                        maxLength: 64
                        pattern: ^[0-9a-f]{64}$
                        description: Digest of the text and its plan. The Vault refuses the entry if either was edited.
                      plan:
                        type: string
                        maxLength: 131072
                        description: The compressed plan, which the Vault enforces. `vault check` compares it with the text.
                    required:
                      - name
                      - actor
                      - usage
                      - digest
                      - plan
                    x-kubernetes-validations:
                      - rule: has(self.sql) != has(self.study)
                        message: set one of sql and study
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - name
                keyChanges:
                  description: Submitters' new keys, as `vault accept-key` adds them. Each takes over the old key's permission, rule,
                    quotas, approvals, spent share and incidents.
                  maxItems: 256
                  type: array
                  items:
                    type: object
                    properties:
                      from:
                        type: string
                        maxLength: 66
                        pattern: ^0x[0-9a-f]{64}$
                        description: Address of the old key, which the Vault no longer serves.
                      to:
                        type: string
                        maxLength: 66
                        pattern: ^0x[0-9a-f]{64}$
                        description: Address of the new key.
                    required:
                      - from
                      - to
                programs:
                  description: Which of the submitters' own programs may run here; none if absent. Built-in programs need only their
                    class.
                  type: object
                  properties:
                    allow:
                      type: string
                      enum:
                        - all
                        - listed
                        - none
                      description: Every module, those in `digests`, or none.
                    digests:
                      description: "SHA-256 of each module that may run; for allow: listed."
                      maxItems: 256
                      type: array
                      items:
                        type: string
                        maxLength: 64
                        pattern: ^[0-9a-f]{64}$
                  required:
                    - allow
                matching:
                  description: Joins that may match its people with other Vaults' people, if they consent to matching; none if absent.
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
                  x-kubernetes-validations:
                    - optionalOldSelf: true
                      rule: oldSelf.hasValue() && oldSelf.value() == self || has(self.neutralHost) || !self.hosts.exists(h,
                        self.partners.exists(p, p.startsWith(h + '/')))
                      message: "a partner is among the hosts, and one that breaks its own machine's enclave can read your people's rows. Set
                        neutralHost: true and list a third enterprise, or neutralHost: false if you trust the partner
                        with that"
                sizeBand:
                  type: integer
                  minimum: 0
                  maximum: 31
                  description: Public size band (price, K1); never depends on who matched.
                  format: int64
                period:
                  description: The days that its records cover. Submitters see it, and nothing checks it.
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
                labels:
                  description: Public labels by which submitters choose Vaults, such as region=north. Nothing checks them.
                  minItems: 1
                  maxItems: 8
                  type: array
                  items:
                    type: string
                    maxLength: 63
                    pattern: ^[A-Za-z0-9][-A-Za-z0-9_./]*=[A-Za-z0-9][-A-Za-z0-9_.]*$
                sharedNoise:
                  description: Lets it add only a share of the noise, and rely on other enterprises' Vaults for the rest; absent = it adds
                    the whole.
                  type: object
                  properties:
                    minimumColluding:
                      type: integer
                      minimum: 0
                      maximum: 1000
                      description: It adds a share only under a policy that allows for at least this many colluding enterprises.
                      format: int64
                  required:
                    - minimumColluding
                measurements:
                  default: []
                  description: The only enclave measurements that it accepts, of slices and joiners; empty = those of the accepted policy.
                  maxItems: 32
                  type: array
                  items:
                    type: string
                    maxLength: 96
                    pattern: ^([0-9a-f]{2})*$
                    x-kubernetes-validations:
                      - rule: self.size() == 96
                        message: "a measurement has 48 bytes: 96 hexadecimal digits"
                  x-kubernetes-list-type: set
                semanticVersion:
                  description: Accepts this version of the group's tables, as `vault accept` sets it; absent = the last accepted one
                    stays.
                  type: string
                  maxLength: 64
                  pattern: ^[0-9a-f]{64}$
                acceptedPolicy:
                  description: Accepts this policy's privacy limit and enclaves, as `vault accept` sets it; absent = the last accepted one
                    stays.
                  type: string
                  pattern: ^[1-9][0-9]{0,8}-[0-9a-f]{64}$
                limits:
                  default: []
                  description: Limits of privacy loss, narrower than the policy, and a last day.
                  maxItems: 5
                  type: array
                  items:
                    type: object
                    properties:
                      usage:
                        default: all
                        description: Usage category. The entry for all of them has only `until`.
                        type: string
                        enum:
                          - personal
                          - marketing
                          - analytics
                          - training
                          - all
                      until:
                        description: The last day on which the Vault takes a Task, as YYYY-MM-DD in UTC, by the Vault's own clock.
                        type: string
                        maxLength: 10
                        pattern: ^[0-9]{4}-[0-9]{2}-[0-9]{2}$
                      microRho:
                        description: Lower limit a subject than the policy, in micro-rho.
                        type: string
                        maxLength: 21
                        pattern: ^(0|[1-9][0-9]{0,11})(\.[0-9]{1,8})?$
                      replenishEvery:
                        description: "Follow only every so many replenishments of the masters (B2): 2 halves how often budgets come back here."
                        type: integer
                        minimum: 1
                        maximum: 100000
                        format: int64
                    x-kubernetes-validations:
                      - rule: "!has(self.microRho) || !self.microRho.matches('^0[.]0*[1-9]')"
                        message: "microRho is rounded down to a whole number, here to 0: say 0 or at least 1"
                      - rule: self.usage != 'all' || (has(self.until) && !has(self.microRho) && !has(self.replenishEvery))
                        message: "name a usage: an entry for all usages has only until"
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - usage
                storage:
                  default:
                    size: 1Gi
                  description: Volume of the records, consents and ledgers.
                  type: object
                  properties:
                    size:
                      default: 1Gi
                      description: Size as a Kubernetes quantity. A larger one enlarges the claim; none shrinks it.
                      type: string
                      maxLength: 16
                      x-kubernetes-validations:
                        - rule: isQuantity(self) && quantity(self).isGreaterThan(quantity('0'))
                          message: size is a quantity above zero, such as 10Gi
                    storageClassName:
                      description: The cluster's default class if absent.
                      type: string
                      maxLength: 253
                      x-kubernetes-validations:
                        - rule: self == '' || size(self) <= 253 && self.matches('^[a-z0-9]+((-+|[.])[a-z0-9]+)*$')
                          message: "this is no name of a StorageClass: lowercase letters, digits, - and ."
                  x-kubernetes-validations:
                    - rule: has(self.storageClassName) == has(oldSelf.storageClassName) && (!has(self.storageClassName) ||
                        self.storageClassName == oldSelf.storageClassName)
                      message: "spec.storage.storageClassName is immutable: a volume can't be exchanged under the records; make another Vault"
                      reason: FieldValueForbidden
                resources:
                  default:
                    memoryMiB: 2048
                    scratchMiB: 256
                  description: The resources of the Vault's pod.
                  type: object
                  properties:
                    memoryMiB:
                      default: 2048
                      description: Memory that the Vault may use, scratch included; its database takes half of it.
                      type: integer
                      minimum: 1024
                      maximum: 262144
                      format: int64
                    scratchMiB:
                      default: 256
                      description: Memory-backed scratch, in which the Vault writes and merges one range of a snapshot at a time.
                      type: integer
                      minimum: 64
                      maximum: 1024
                      format: int64
                    rangeRecords:
                      description: Records at which a range of a snapshot is cut; 2 million if left out. A slice's pods take one range at a
                        time.
                      type: integer
                      minimum: 100
                      maximum: 16000000
                      format: int64
                  x-kubernetes-validations:
                    - rule: self.scratchMiB * 4 <= self.memoryMiB
                      message: "scratch is memory: memoryMiB must be at least four times scratchMiB"
                cloudSecret:
                  description: Secret with access-key-id and secret-access-key (and session-token) for S3 and KMS, or azure-account-key.
                  type: string
                  minLength: 1
                  maxLength: 253
                  x-kubernetes-validations:
                    - rule: size(self) <= 253 && self.matches('^[a-z0-9]+((-+|[.])[a-z0-9]+)*$')
                      message: "this is no name of a Secret: lowercase letters, digits, - and ."
                serviceAccountName:
                  description: Service account of the Vault's pod. Without `cloudSecret`, the cloud's role of that account opens buckets
                    and KMS.
                  type: string
                  maxLength: 253
                  pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                encryption:
                  description: The key that encrypts the data key of the Vault's file; absent = the Secret vault-NAME-data-key.
                  type: object
                  properties:
                    kms:
                      type: object
                      properties:
                        keyId:
                          type: string
                          maxLength: 300
                          pattern: ^[A-Za-z0-9:/_-]+$
                          description: Id, ARN or alias/NAME of the key.
                        region:
                          type: string
                          maxLength: 40
                          pattern: ^[a-z0-9-]{1,40}$
                          description: Region that requests are signed for.
                        endpoint:
                          type: string
                          maxLength: 253
                          pattern: ^(https:\/\/[A-Za-z0-9.-]+|http:\/\/(127\.0\.0\.1|[a-z0-9-]+\.[a-z0-9-]+\.svc))(:[0-9]{1,5})?$
                          description: "Other than Amazon's: https, or http to a Service of the cluster."
                      required:
                        - keyId
                        - region
                      description: KMS that speaks AWS KMS's protocol; its key wraps the data key and never leaves it.
                  required:
                    - kms
                journal:
                  description: Encrypted copy of the journal outside the volume, written before each step takes effect; without a claim or
                    bucket the agent makes a claim for it.
                  type: object
                  properties:
                    volumeClaim:
                      description: PersistentVolumeClaim of the copy, on storage that backups and failures of the first do not share.
                      type: string
                      minLength: 1
                      maxLength: 253
                      x-kubernetes-validations:
                        - rule: size(self) <= 253 && self.matches('^[a-z0-9]+((-+|[.])[a-z0-9]+)*$')
                          message: "this is no name of a PersistentVolumeClaim: lowercase letters, digits, - and ."
                    s3:
                      description: Bucket of the copy. The Vault refuses a store that ignores If-None-Match.
                      type: object
                      properties:
                        bucket:
                          type: string
                          maxLength: 63
                          pattern: ^[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$
                          description: Bucket.
                        prefix:
                          default: ""
                          description: The prefix of object names.
                          type: string
                          maxLength: 200
                          pattern: ^[A-Za-z0-9._/-]*$
                        region:
                          type: string
                          maxLength: 40
                          pattern: ^[a-z0-9-]{1,40}$
                          description: Region that requests are signed for.
                        endpoint:
                          type: string
                          maxLength: 253
                          pattern: ^(https:\/\/[A-Za-z0-9.-]+|http:\/\/(127\.0\.0\.1|[a-z0-9-]+\.[a-z0-9-]+\.svc))(:[0-9]{1,5})?$
                          description: "Other than Amazon's: https, or http to a Service of the cluster."
                      required:
                        - bucket
                        - region
                    azure:
                      description: Container in Azure Blob Storage, in place of `s3`.
                      type: object
                      properties:
                        account:
                          type: string
                          maxLength: 24
                          pattern: ^[a-z0-9]{3,24}$
                          description: Storage account.
                        container:
                          type: string
                          maxLength: 63
                          pattern: ^[a-z0-9][a-z0-9-]{1,61}[a-z0-9]$
                          description: Container.
                        prefix:
                          default: ""
                          description: The prefix of object names.
                          type: string
                          maxLength: 200
                          pattern: ^[A-Za-z0-9._/-]*$
                        endpoint:
                          description: URL of the account, if it is not https://ACCOUNT.blob.core.windows.net.
                          type: string
                          maxLength: 300
                          pattern: ^(https:\/\/[A-Za-z0-9.-]+|http:\/\/(127\.0\.0\.1|[a-z0-9-]+\.[a-z0-9-]+\.svc))(:[0-9]{1,5})?(\/[A-Za-z0-9._~%/-]*)?$
                      required:
                        - account
                        - container
                    size:
                      description: Size of the claim that the agent makes, as a Kubernetes quantity; that of spec.storage if absent.
                      type: string
                      maxLength: 16
                      x-kubernetes-validations:
                        - rule: isQuantity(self) && quantity(self).isGreaterThan(quantity('0'))
                          message: size is a quantity above zero, such as 10Gi
                    storageClassName:
                      description: Class of the claim that the agent makes; that of spec.storage if absent.
                      type: string
                      minLength: 1
                      maxLength: 253
                      x-kubernetes-validations:
                        - rule: size(self) <= 253 && self.matches('^[a-z0-9]+((-+|[.])[a-z0-9]+)*$')
                          message: "this is no name of a StorageClass: lowercase letters, digits, - and ."
                    rebuildAt:
                      description: Rebuilds a lost copy from the Vault's volume, which you vouch is the latest. Give the entry that
                        JournalLost names.
                      type: integer
                      minimum: 1
                      maximum: 9007199254740991
                      format: int64
                    lost:
                      default: false
                      description: "Declares the copy lost for good: budgets count as spent and consents as revoked (rule B8)."
                      type: boolean
                  x-kubernetes-validations:
                    - rule: "[has(self.volumeClaim), has(self.s3), has(self.azure)].filter(isSet, isSet).size() <= 1"
                      message: set at most one of volumeClaim, s3 and azure
                backup:
                  description: "Encrypted backups of the whole Vault; without a claim or bucket the agent makes a claim for them. Absent:
                    the same as {}."
                  type: object
                  properties:
                    enabled:
                      description: With false, no backups are made, and a lost volume loses all records.
                      type: boolean
                    volumeClaim:
                      description: PersistentVolumeClaim of the backups.
                      type: string
                      minLength: 1
                      maxLength: 253
                      x-kubernetes-validations:
                        - rule: size(self) <= 253 && self.matches('^[a-z0-9]+((-+|[.])[a-z0-9]+)*$')
                          message: "this is no name of a PersistentVolumeClaim: lowercase letters, digits, - and ."
                    s3:
                      description: Bucket of the backups.
                      type: object
                      properties:
                        bucket:
                          type: string
                          maxLength: 63
                          pattern: ^[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$
                          description: Bucket.
                        prefix:
                          default: ""
                          description: The prefix of object names.
                          type: string
                          maxLength: 200
                          pattern: ^[A-Za-z0-9._/-]*$
                        region:
                          type: string
                          maxLength: 40
                          pattern: ^[a-z0-9-]{1,40}$
                          description: Region that requests are signed for.
                        endpoint:
                          type: string
                          maxLength: 253
                          pattern: ^(https:\/\/[A-Za-z0-9.-]+|http:\/\/(127\.0\.0\.1|[a-z0-9-]+\.[a-z0-9-]+\.svc))(:[0-9]{1,5})?$
                          description: "Other than Amazon's: https, or http to a Service of the cluster."
                      required:
                        - bucket
                        - region
                    azure:
                      description: Container in Azure Blob Storage, in place of `s3`.
                      type: object
                      properties:
                        account:
                          type: string
                          maxLength: 24
                          pattern: ^[a-z0-9]{3,24}$
                          description: Storage account.
                        container:
                          type: string
                          maxLength: 63
                          pattern: ^[a-z0-9][a-z0-9-]{1,61}[a-z0-9]$
                          description: Container.
                        prefix:
                          default: ""
                          description: The prefix of object names.
                          type: string
                          maxLength: 200
                          pattern: ^[A-Za-z0-9._/-]*$
                        endpoint:
                          description: URL of the account, if it is not https://ACCOUNT.blob.core.windows.net.
                          type: string
                          maxLength: 300
                          pattern: ^(https:\/\/[A-Za-z0-9.-]+|http:\/\/(127\.0\.0\.1|[a-z0-9-]+\.[a-z0-9-]+\.svc))(:[0-9]{1,5})?(\/[A-Za-z0-9._~%/-]*)?$
                      required:
                        - account
                        - container
                    size:
                      description: Size of the claim that the agent makes, as a Kubernetes quantity; that of spec.storage for each backup
                        kept, and one more, if absent.
                      type: string
                      maxLength: 16
                      x-kubernetes-validations:
                        - rule: isQuantity(self) && quantity(self).isGreaterThan(quantity('0'))
                          message: size is a quantity above zero, such as 10Gi
                    storageClassName:
                      description: Class of the claim that the agent makes; that of spec.storage if absent.
                      type: string
                      minLength: 1
                      maxLength: 253
                      x-kubernetes-validations:
                        - rule: size(self) <= 253 && self.matches('^[a-z0-9]+((-+|[.])[a-z0-9]+)*$')
                          message: "this is no name of a StorageClass: lowercase letters, digits, - and ."
                    everyHours:
                      default: 24
                      description: Hours between two backups.
                      type: integer
                      minimum: 1
                      maximum: 168
                      format: int64
                    keep:
                      default: 7
                      description: Backups kept; older ones are removed.
                      type: integer
                      minimum: 1
                      maximum: 100
                      format: int64
                    restore:
                      description: 'Backup that a Vault with an empty volume begins with: "latest" or its id.'
                      type: string
                      maxLength: 16
                      pattern: ^(latest|[0-9]{8}T[0-9]{6}Z)$
                  x-kubernetes-validations:
                    - rule: "[has(self.volumeClaim), has(self.s3), has(self.azure)].filter(isSet, isSet).size() <= 1"
                      message: set at most one of volumeClaim, s3 and azure
                    - rule: "!has(self.restore) || !has(self.enabled) || self.enabled"
                      message: restore needs enabled backups
                predecessor:
                  description: Deleted Vault of this namespace whose consents, erasures and spent budgets a new Vault takes over.
                  type: string
                  maxLength: 40
                  pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                notReplacing:
                  description: Vaults of this namespace that share a table with this one, and that it does not replace. A new Vault waits
                    until each is here or in predecessor.
                  maxItems: 64
                  type: array
                  items:
                    type: string
                    maxLength: 40
                    pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
                segments:
                  description: Copies of the snapshots' sealed segments, which slices then read in place of the Vault's volume.
                  type: object
                  properties:
                    s3:
                      description: Bucket of the copies. It never holds a key.
                      type: object
                      properties:
                        bucket:
                          type: string
                          maxLength: 63
                          pattern: ^[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$
                          description: Bucket.
                        prefix:
                          default: ""
                          description: The prefix of object names.
                          type: string
                          maxLength: 200
                          pattern: ^[A-Za-z0-9._/-]*$
                        region:
                          type: string
                          maxLength: 40
                          pattern: ^[a-z0-9-]{1,40}$
                          description: Region that requests are signed for.
                        endpoint:
                          type: string
                          maxLength: 253
                          pattern: ^(https:\/\/[A-Za-z0-9.-]+|http:\/\/(127\.0\.0\.1|[a-z0-9-]+\.[a-z0-9-]+\.svc))(:[0-9]{1,5})?$
                          description: "Other than Amazon's: https, or http to a Service of the cluster."
                      required:
                        - bucket
                        - region
                    azure:
                      description: Container in Azure Blob Storage, in place of `s3`.
                      type: object
                      properties:
                        account:
                          type: string
                          maxLength: 24
                          pattern: ^[a-z0-9]{3,24}$
                          description: Storage account.
                        container:
                          type: string
                          maxLength: 63
                          pattern: ^[a-z0-9][a-z0-9-]{1,61}[a-z0-9]$
                          description: Container.
                        prefix:
                          default: ""
                          description: The prefix of object names.
                          type: string
                          maxLength: 200
                          pattern: ^[A-Za-z0-9._/-]*$
                        endpoint:
                          description: URL of the account, if it is not https://ACCOUNT.blob.core.windows.net.
                          type: string
                          maxLength: 300
                          pattern: ^(https:\/\/[A-Za-z0-9.-]+|http:\/\/(127\.0\.0\.1|[a-z0-9-]+\.[a-z0-9-]+\.svc))(:[0-9]{1,5})?(\/[A-Za-z0-9._~%/-]*)?$
                      required:
                        - account
                        - container
                  x-kubernetes-validations:
                    - rule: has(self.s3) != has(self.azure)
                      message: set one of s3 and azure
                subjects:
                  description: Kind of name that the subjects have, so that all its spellings are one person. Only codes may go without.
                  type: object
                  properties:
                    kind:
                      type: string
                      enum:
                        - email
                        - phone
                        - digest
                        - code
                      description: E-mail addresses or phone numbers (normalised as UID2 does), hashes in hex or Base64, or codes.
                    countryCode:
                      description: Calling code of phone numbers that are written without one, such as 65.
                      type: integer
                      minimum: 1
                      maximum: 999
                      format: int64
                  required:
                    - kind
                  x-kubernetes-validations:
                    - rule: self.kind == 'phone' || !has(self.countryCode)
                      message: "countryCode is for kind: phone"
                sources:
                  default: []
                  description: Files, tables and databases that it reads. They may change while it runs.
                  maxItems: 32
                  type: array
                  items:
                    type: object
                    properties:
                      name:
                        description: Names the source in reports, and for `mapping.replaces`; without it, its path does.
                        type: string
                        minLength: 1
                        maxLength: 63
                      domain:
                        description: Domain that the records belong to.
                        type: string
                        minLength: 1
                        maxLength: 100
                      consents:
                        description: How columns become consents, in place of `domain` and `mapping`.
                        type: object
                        properties:
                          subject:
                            default: subject
                            type: string
                            minLength: 1
                            maxLength: 200
                            description: Column of the subject's name.
                          usages:
                            minItems: 1
                            maxItems: 5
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
                                    - matching
                                  description: Usage category, or matching for being matched across Vaults.
                                purposes:
                                  description: Values of the column `purpose` that stand for this usage.
                                  maxItems: 50
                                  type: array
                                  items:
                                    type: string
                                    maxLength: 200
                                    description: A value.
                                state:
                                  type: string
                                  minLength: 1
                                  maxLength: 200
                                  description: Column of the state, if this usage has its own.
                                time:
                                  description: Columns of the time, if this usage has its own.
                                  minItems: 1
                                  maxItems: 4
                                  type: array
                                  items:
                                    type: string
                                    minLength: 1
                                    maxLength: 200
                                    description: Name of a column.
                              required:
                                - usage
                            description: Usages that the rows decide on.
                          purpose:
                            type: string
                            minLength: 1
                            maxLength: 200
                            description: Column that says what a row is about; rows of other purposes are left out.
                          state:
                            type: string
                            minLength: 1
                            maxLength: 200
                            description: Column that says whether the person consents.
                          granted:
                            description: States that grant, in any letter case.
                            maxItems: 50
                            type: array
                            items:
                              type: string
                              maxLength: 200
                              description: A value.
                          revoked:
                            description: States that revoke.
                            maxItems: 50
                            type: array
                            items:
                              type: string
                              maxLength: 200
                              description: A value.
                          ignored:
                            description: States that say nothing, beside an empty cell. Any other state does not map.
                            maxItems: 50
                            type: array
                            items:
                              type: string
                              maxLength: 200
                              description: A value.
                          defaultState:
                            description: State of all rows, in place of `state`.
                            type: string
                            enum:
                              - granted
                              - revoked
                          grantedAt:
                            description: Columns in which a time means a grant at that time, in place of `state` and `time`.
                            minItems: 1
                            maxItems: 4
                            type: array
                            items:
                              type: string
                              minLength: 1
                              maxLength: 200
                              description: Name of a column.
                          objections:
                            description: Further columns in which an objection revokes the row's usages, whatever its state.
                            maxItems: 50
                            type: array
                            items:
                              type: object
                              properties:
                                column:
                                  type: string
                                  minLength: 1
                                  maxLength: 200
                                  description: Column that may hold an objection.
                                is:
                                  description: Values that object, in any letter case. Without it, each value does, but no empty cell.
                                  maxItems: 50
                                  type: array
                                  items:
                                    type: string
                                    maxLength: 200
                                    description: A value.
                                isNot:
                                  description: Values that do not object.
                                  maxItems: 50
                                  type: array
                                  items:
                                    type: string
                                    maxLength: 200
                                    description: A value.
                              required:
                                - column
                          time:
                            description: Columns with the decision's time; the first with a value counts.
                            minItems: 1
                            maxItems: 4
                            type: array
                            items:
                              type: string
                              minLength: 1
                              maxLength: 200
                              description: Name of a column.
                          timeIsOwnAct:
                            description: The time is that of the person's own act, so a later grant brings back one whom you have erased.
                            type: boolean
                          accept:
                            description: Doubts that refuse no file, because the files are right as they are.
                            maxItems: 10
                            type: array
                            items:
                              type: string
                              minLength: 1
                              maxLength: 250
                              description: A doubt as a refusal names it, such as merged-cells.
                          exportedAt:
                            description: "Time of the decisions that have none: that of the export, such as 2026-03-01T09:00:00Z."
                            type: string
                            maxLength: 25
                            pattern: ^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}(:[0-9]{2})?(Z|[+-][0-9]{2}:[0-9]{2})$
                          validFrom:
                            description: Columns in which a time to come means that a grant does not hold yet. A file may lack them.
                            minItems: 1
                            maxItems: 4
                            type: array
                            items:
                              type: string
                              minLength: 1
                              maxLength: 200
                              description: Name of a column.
                          revokedAt:
                            description: Columns with the time at which the consent ends. A file may lack them.
                            minItems: 1
                            maxItems: 4
                            type: array
                            items:
                              type: string
                              minLength: 1
                              maxLength: 200
                              description: Name of a column.
                          timeFormat:
                            description: "In the terms of strptime, or unix-seconds or unix-millis. Without it: ISO 8601."
                            type: string
                            maxLength: 40
                            pattern: ^[^\r\n]+$
                          timeZone:
                            description: Zone of times without an offset, such as America/New_York.
                            type: string
                            maxLength: 64
                            pattern: ^[A-Za-z0-9/_:+-]+$
                          unmatched:
                            default: refuse
                            description: "The action for an invalid row: refuse the file, or skip the row and count it."
                            type: string
                            enum:
                              - refuse
                              - skip
                          csv:
                            description: Options for reading CSV files.
                            type: object
                            properties:
                              delimiter:
                                description: Between cells. Without it, the first rows show it.
                                type: string
                                maxLength: 1
                                pattern: ^[^"\r\n]$
                              encoding:
                                description: The character encoding of files without a byte order mark, such as windows-1252; absent = UTF-8.
                                type: string
                                minLength: 1
                                maxLength: 40
                              columns:
                                description: Names of the columns, for files without a header.
                                minItems: 1
                                maxItems: 500
                                type: array
                                items:
                                  type: string
                                  minLength: 1
                                  maxLength: 200
                                  description: Name of a column.
                        required:
                          - usages
                      takenBack:
                        description: Files whose import is taken back, and which are not read while they are listed.
                        maxItems: 20
                        type: array
                        items:
                          type: string
                          minLength: 1
                          maxLength: 512
                          description: A file, as "vault imports" names it.
                      format:
                        description: Format of the files, or of the table.
                        type: string
                        enum:
                          - parquet
                          - csv
                          - jsonl
                          - xlsx
                          - delta
                          - iceberg
                      path:
                        description: "File or table under the import volume, or under the prefix; a / at the end: all files of that format there
                          and below."
                        type: string
                        minLength: 1
                        maxLength: 512
                      s3:
                        description: Bucket that the file is in, instead of the import volume.
                        type: object
                        properties:
                          bucket:
                            type: string
                            maxLength: 63
                            pattern: ^[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$
                            description: Bucket.
                          prefix:
                            default: ""
                            description: The prefix of object names.
                            type: string
                            maxLength: 200
                            pattern: ^[A-Za-z0-9._/-]*$
                          region:
                            type: string
                            maxLength: 40
                            pattern: ^[a-z0-9-]{1,40}$
                            description: Region that requests are signed for.
                          endpoint:
                            type: string
                            maxLength: 253
                            pattern: ^(https:\/\/[A-Za-z0-9.-]+|http:\/\/(127\.0\.0\.1|[a-z0-9-]+\.[a-z0-9-]+\.svc))(:[0-9]{1,5})?$
                            description: "Other than Amazon's: https, or http to a Service of the cluster."
                        required:
                          - bucket
                          - region
                      azure:
                        description: Container in Azure Blob Storage, in place of `s3`.
                        type: object
                        properties:
                          account:
                            type: string
                            maxLength: 24
                            pattern: ^[a-z0-9]{3,24}$
                            description: Storage account.
                          container:
                            type: string
                            maxLength: 63
                            pattern: ^[a-z0-9][a-z0-9-]{1,61}[a-z0-9]$
                            description: Container.
                          prefix:
                            default: ""
                            description: The prefix of object names.
                            type: string
                            maxLength: 200
                            pattern: ^[A-Za-z0-9._/-]*$
                          endpoint:
                            description: URL of the account, if it is not https://ACCOUNT.blob.core.windows.net.
                            type: string
                            maxLength: 300
                            pattern: ^(https:\/\/[A-Za-z0-9.-]+|http:\/\/(127\.0\.0\.1|[a-z0-9-]+\.[a-z0-9-]+\.svc))(:[0-9]{1,5})?(\/[A-Za-z0-9._~%/-]*)?$
                        required:
                          - account
                          - container
                      catalog:
                        description: REST catalog that names the current version of an Iceberg table.
                        type: object
                        properties:
                          url:
                            type: string
                            maxLength: 300
                            pattern: ^(https:\/\/[A-Za-z0-9.-]+|http:\/\/(127\.0\.0\.1|[a-z0-9-]+\.[a-z0-9-]+\.svc))(:[0-9]{1,5})?(\/[A-Za-z0-9._~%/-]*)?$
                            description: "Address of the catalog, without /v1: https, or http to a Service of the cluster."
                          table:
                            type: string
                            maxLength: 300
                            pattern: ^[^.]+(\.[^.]+)+$
                            description: Namespace and name of the table, as shop.sales.
                          warehouse:
                            description: Warehouse. Polaris and Unity need it.
                            type: string
                            minLength: 1
                            maxLength: 300
                          secret:
                            description: Secret with a token, or an OAuth client's id and secret as username and password; and ca.crt, for an own
                              authority.
                            type: string
                            maxLength: 200
                            pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                          tokenUrl:
                            description: Where the client gets its token; the catalog's /v1/oauth/tokens if absent.
                            type: string
                            maxLength: 300
                            pattern: ^(https:\/\/[A-Za-z0-9.-]+|http:\/\/(127\.0\.0\.1|[a-z0-9-]+\.[a-z0-9-]+\.svc))(:[0-9]{1,5})?(\/[A-Za-z0-9._~%/-]*)?$
                          scope:
                            description: Scope of that token; catalog if absent.
                            type: string
                            minLength: 1
                            maxLength: 300
                          headers:
                            description: Further headers of each request. They are not secret.
                            maxItems: 8
                            type: array
                            items:
                              type: string
                              maxLength: 300
                              pattern: "^[A-Za-z0-9-]+: [ -~]+$"
                              description: 'A header, as "Polaris-Realm: sales".'
                        required:
                          - url
                          - table
                      postgres:
                        description: Query of a PostgreSQL database, in place of `format` and `path`.
                        type: object
                        properties:
                          host:
                            type: string
                            maxLength: 253
                            pattern: ^[A-Za-z0-9][A-Za-z0-9.:-]*$
                            description: Name or address of the server.
                          port:
                            default: 5432
                            description: Port of the server.
                            type: integer
                            minimum: 1
                            maximum: 65535
                            format: int64
                          database:
                            type: string
                            minLength: 1
                            maxLength: 63
                            description: Name of the database.
                          secret:
                            type: string
                            maxLength: 200
                            pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                            description: Secret with username and password of a role that only reads; and ca.crt, for an own authority.
                          sslMode:
                            default: verify-full
                            description: How the connection is protected, as libpq's sslmode.
                            type: string
                            enum:
                              - verify-full
                              - verify-ca
                              - require
                              - disable
                          channelBinding:
                            description: Logs in only by SCRAM that is bound to TLS, as libpq's channel_binding.
                            type: string
                            enum:
                              - require
                          query:
                            type: string
                            minLength: 1
                            maxLength: 10000
                            description: One SELECT.
                          cursor:
                            type: string
                            minLength: 1
                            maxLength: 200
                            description: "Column of the query that grows with each new or changed row: a time or a whole number. Without it, each
                              read takes all rows, and records whose rows are gone are deleted."
                          lookBack:
                            description: "How far behind the highest cursor each read begins: seconds of a time, or a number. 300 if absent."
                            type: integer
                            minimum: 0
                            maximum: 1000000000
                            format: int64
                          deletedRows:
                            description: What a comparison does with records whose rows are gone. Records that are read by a cursor need it.
                            type: string
                            enum:
                              - keep
                              - remove
                        required:
                          - host
                          - database
                          - secret
                          - query
                      schedule:
                        description: When it is read; without it, at each start and after each change, and for consents also daily.
                        type: object
                        properties:
                          cron:
                            type: string
                            maxLength: 100
                            description: 'Minute, hour, day, month and weekday, as in a CronJob: "30 2 * * *".'
                          timeZone:
                            description: Zone of those times, such as Europe/Berlin; UTC if absent.
                            type: string
                            maxLength: 64
                            pattern: ^[A-Za-z][A-Za-z0-9/_+-]*$
                          lateAfterHours:
                            description: Hours without anything new, after which the source is late.
                            type: integer
                            minimum: 1
                            maximum: 10000
                            format: int64
                          compareAfterHours:
                            description: Hours after which a database or table that is read in parts is compared whole; 24 if absent, 0 for never.
                            type: integer
                            minimum: 0
                            maximum: 10000
                            format: int64
                        required:
                          - cron
                      overdueAfterHours:
                        description: "For consents: hours that a due read may go without success, before the Vault takes no new Task; 24 if
                          absent."
                        type: integer
                        minimum: 1
                        maximum: 10000
                        format: int64
                      whole:
                        description: "For consents: each file, or the table, has everybody's latest decision, revocations included. A newer
                          export then replaces a refused one."
                        type: boolean
                      waived:
                        description: "For consents: refused deliveries that the Vault no longer waits for."
                        maxItems: 20
                        type: array
                        items:
                          type: string
                          minLength: 1
                          maxLength: 20
                          description: An ID from the Vault's status.
                      grant:
                        description: Usages for which the people of this source's records count while it is stated here, unless they object to
                          any usage or were erased. It needs `basis`.
                        minItems: 1
                        maxItems: 5
                        type: array
                        items:
                          type: string
                          enum:
                            - personal
                            - marketing
                            - analytics
                            - training
                            - matching
                          description: A usage, or matching.
                      basis:
                        description: The legal basis of `grant`, in one line. Each subject is shown it.
                        type: string
                        maxLength: 200
                        pattern: ^ *[^ \t\r\n][^\t\r\n]*$
                      mapping:
                        description: How columns become canonical attributes; without it they are named after them.
                        type: object
                        properties:
                          subject:
                            default: subject
                            type: string
                            minLength: 1
                            maxLength: 200
                            description: Column of the subject's name.
                          producer:
                            description: Producer of all records; without it, `producerColumn` says, or else it is the enterprise.
                            type: string
                            maxLength: 66
                            pattern: ^0x[0-9a-f]{64}$
                          producerColumn:
                            default: producer
                            type: string
                            minLength: 1
                            maxLength: 200
                            description: Column of the producer's address.
                          key:
                            type: string
                            minLength: 1
                            maxLength: 200
                            description: Column that names a record among those of its subject; a row that repeats a record is left out.
                          keyWith:
                            description: Columns that name a record together with `key`, such as the number of a receipt's line.
                            maxItems: 8
                            type: array
                            items:
                              type: string
                              minLength: 1
                              maxLength: 200
                              description: Name of a column.
                          changed:
                            description: "The action for a row with a known key and other values: refuse the file (the default), replace the record,
                              add one, or nothing."
                            type: string
                            enum:
                              - refuse
                              - replace
                              - add
                              - ignore
                          deleted:
                            description: Rows that delete the record with their subject and key.
                            type: object
                            properties:
                              column:
                                type: string
                                minLength: 1
                                maxLength: 200
                                description: Column that marks them.
                              values:
                                description: Values that mark them, in any letter case; without it, any value but false, no and 0.
                                maxItems: 50
                                type: array
                                items:
                                  type: string
                                  maxLength: 200
                                  description: A value.
                            required:
                              - column
                          replaces:
                            description: Days whose earlier records from this source give way to each delivery.
                            type: object
                            properties:
                              period:
                                description: Each day, month or year in which the delivery has a record; or all, for a whole table.
                                type: string
                                enum:
                                  - day
                                  - month
                                  - year
                                  - all
                              from:
                                description: First day that is replaced, in place of `period`.
                                type: string
                                maxLength: 10
                                pattern: ^[0-9]{4}-[0-9]{2}-[0-9]{2}$
                              to:
                                description: Last day that is replaced.
                                type: string
                                maxLength: 10
                                pattern: ^[0-9]{4}-[0-9]{2}-[0-9]{2}$
                              attribute:
                                description: Attribute with a record's day, if the delivery has several dates.
                                type: string
                                minLength: 1
                                maxLength: 100
                              delivery:
                                description: Whether each file is a delivery (the default), or the files of one folder are its parts.
                                type: string
                                enum:
                                  - file
                                  - folder
                            x-kubernetes-validations:
                              - rule: has(self.from) == has(self.to) && has(self.period) != has(self.from)
                                message: set either period, or from and to
                          cumulative:
                            description: "Files repeat what earlier files had: records that are held already, with equal values, are left out."
                            type: boolean
                          missing:
                            description: "Markers of a missing value, besides an empty cell. Without it: NULL, NaN and the like."
                            maxItems: 20
                            type: array
                            items:
                              type: string
                              maxLength: 254
                              description: A marker.
                          verbatim:
                            description: "Stores texts as a database has them: spaces stay, and neither '' nor the word NULL is missing."
                            type: boolean
                          timeZone:
                            description: Where instants (timestamps and texts in UTC, Unix times) have their day and time, such as Europe/Berlin.
                            type: string
                            maxLength: 64
                            pattern: ^[A-Za-z][A-Za-z0-9/_+-]*$
                          computed:
                            description: Columns that are computed from each row. The other settings name them like the file's own.
                            maxItems: 100
                            type: array
                            items:
                              type: object
                              properties:
                                column:
                                  type: string
                                  minLength: 1
                                  maxLength: 200
                                  description: Name of the column. It replaces the file's column of that name.
                                sql:
                                  type: string
                                  minLength: 1
                                  maxLength: 2000
                                  description: SQL expression over the file's cells of one row, such as hb / 0.6206.
                              required:
                                - column
                                - sql
                            x-kubernetes-list-type: map
                            x-kubernetes-list-map-keys:
                              - column
                          where:
                            description: Conditions that a row must all meet to be read.
                            maxItems: 8
                            type: array
                            items:
                              type: object
                              properties:
                                column:
                                  type: string
                                  minLength: 1
                                  maxLength: 200
                                  description: Column that decides.
                                is:
                                  description: Values of the rows that are read, in any letter case; "" is an empty cell.
                                  minItems: 1
                                  maxItems: 50
                                  type: array
                                  items:
                                    type: string
                                    maxLength: 200
                                    description: A value.
                                isNot:
                                  description: Values of the rows that are left out.
                                  minItems: 1
                                  maxItems: 50
                                  type: array
                                  items:
                                    type: string
                                    maxLength: 200
                                    description: A value.
                              required:
                                - column
                              x-kubernetes-validations:
                                - rule: has(self.is) != has(self.isNot)
                                  message: set one of is and isNot
                          sheet:
                            description: Sheet of a workbook; the first that has the columns if absent.
                            type: string
                            minLength: 1
                            maxLength: 100
                          csv:
                            description: Options for reading CSV files.
                            type: object
                            properties:
                              delimiter:
                                description: Between cells. Without it, the first rows show it.
                                type: string
                                maxLength: 1
                                pattern: ^[^"\r\n]$
                              encoding:
                                description: The character encoding of files without a byte order mark, such as windows-1252; absent = UTF-8.
                                type: string
                                minLength: 1
                                maxLength: 40
                              columns:
                                description: Names of the columns, for files without a header.
                                minItems: 1
                                maxItems: 500
                                type: array
                                items:
                                  type: string
                                  minLength: 1
                                  maxLength: 200
                                  description: Name of a column.
                          attributes:
                            default: []
                            description: Attributes whose column has another name, format or other values.
                            maxItems: 508
                            type: array
                            items:
                              type: object
                              properties:
                                attribute:
                                  type: string
                                  minLength: 1
                                  maxLength: 100
                                  description: Canonical attribute, or its short name in the table file.
                                column:
                                  type: string
                                  minLength: 1
                                  maxLength: 200
                                  description: Column that it is read from.
                                dateFormat:
                                  description: "The date format. For text, a strptime pattern such as %d.%m.%Y. For numbers: excel, unix-days,
                                    unix-seconds, unix-millis, unix-micros, unix-nanos. Without it: YYYY-MM-DD."
                                  type: string
                                  maxLength: 40
                                  pattern: ^[^\r\n]+$
                                latestYear:
                                  description: "Latest year that two digits (%y) stand for. Without it: 2068."
                                  type: integer
                                  minimum: 2000
                                  maximum: 2099
                                  format: int64
                                missing:
                                  description: Further markers of a missing value in this column, such as -99.
                                  maxItems: 100
                                  type: array
                                  items:
                                    type: string
                                    maxLength: 254
                                    description: A marker.
                                scale:
                                  description: "For amounts: the decimal places that become part of the whole number. With 2, $12.50 is 1250."
                                  type: integer
                                  minimum: 0
                                  maximum: 6
                                  format: int64
                                decimal:
                                  description: "For amounts: the decimal mark. The other one may group thousands."
                                  type: string
                                  enum:
                                    - point
                                    - comma
                                round:
                                  description: "For amounts: rounds the places beyond `scale`, a half away from zero. Without it they do not map."
                                  type: boolean
                                currency:
                                  description: "For amounts: the sign that they may have, such as $, EUR or %. Those with another do not map."
                                  type: string
                                  minLength: 1
                                  maxLength: 3
                                hashed:
                                  description: "For identifiers hashed with SHA-256, in hex or Base64: the normalization that was applied first, or exact
                                    for a code."
                                  type: string
                                  enum:
                                    - uid2
                                    - google
                                    - meta
                                    - exact
                                countryCode:
                                  description: "For phone numbers: the calling code of those that are written without one, such as 65."
                                  type: integer
                                  minimum: 1
                                  maximum: 999
                                  format: int64
                                values:
                                  default: []
                                  description: A mapping of values. If it has entries, any other value is invalid.
                                  maxItems: 200
                                  type: array
                                  items:
                                    type: object
                                    properties:
                                      from:
                                        type: string
                                        maxLength: 200
                                        description: Value in the file.
                                      to:
                                        type: string
                                        maxLength: 200
                                        description: Value that it stands for.
                                    required:
                                      - from
                                      - to
                                  x-kubernetes-list-type: map
                                  x-kubernetes-list-map-keys:
                                    - from
                                keepOthers:
                                  description: Reads the cells that `values` does not name as they are.
                                  type: boolean
                              required:
                                - attribute
                                - column
                            x-kubernetes-list-type: map
                            x-kubernetes-list-map-keys:
                              - attribute
                          clampOutside:
                            description: Columns whose values outside their range count as its nearer end.
                            maxItems: 500
                            type: array
                            items:
                              type: string
                              minLength: 1
                              maxLength: 200
                              description: A column of the table.
                          dropOutside:
                            description: Columns whose values outside their range or list count as missing.
                            maxItems: 500
                            type: array
                            items:
                              type: string
                              minLength: 1
                              maxLength: 200
                              description: A column of the table.
                          accept:
                            description: Doubts that refuse no file, because the files are right as they are.
                            maxItems: 500
                            type: array
                            items:
                              type: string
                              minLength: 1
                              maxLength: 250
                              description: A doubt as a refusal names it, such as missing-codes:age.
                          others:
                            description: "The action for unmapped columns: ignore them, or report their name, type and coverage band, in public
                              (S3)."
                            type: string
                            enum:
                              - ignore
                              - report
                          unmatched:
                            default: refuse
                            description: "The action for an invalid record: refuse the file, or skip it and count it by column and reason."
                            type: string
                            enum:
                              - refuse
                              - skip
                        x-kubernetes-validations:
                          - rule: has(self.key) || !(has(self.changed) || has(self.deleted))
                            message: changed and deleted need key
                    x-kubernetes-validations:
                      - rule: "!has(self.azure) || (!has(self.s3) && has(self.format) && !(self.format in ['delta', 'iceberg']))"
                        message: azure is for files, in place of s3; put a Delta Lake or Iceberg table on the import volume
                      - rule: "has(self.postgres) ? has(self.name) && !has(self.format) && !has(self.path) && !has(self.s3) : has(self.format)
                          && has(self.path)"
                        message: a source has either format and path, or postgres and a name
                      - rule: "!has(self.postgres) || !has(self.postgres.cursor) || !has(self.domain) || (has(self.mapping) &&
                          has(self.mapping.key))"
                        message: a cursor needs mapping.key, because some rows are read twice
                      - rule: "has(self.consents) ? !has(self.domain) && !has(self.mapping) && !has(self.takenBack) : has(self.domain)"
                        message: a source has either a domain, or consents without domain, mapping and takenBack
                      - rule: "!has(self.overdueAfterHours) || has(self.consents)"
                        message: overdueAfterHours is for consents
                      - rule: has(self.consents) || !(has(self.whole) || has(self.waived))
                        message: whole and waived are for consents
                      - rule: "has(self.grant) ? has(self.basis) && has(self.domain) : !has(self.basis)"
                        message: grant and basis go together, in a source with a domain
                      - rule: "!has(self.catalog) || (has(self.format) && self.format == 'iceberg')"
                        message: "catalog is for format: iceberg"
                  x-kubernetes-validations:
                    - optionalOldSelf: true
                      rule: oldSelf.hasValue() && oldSelf.value() == self || self.all(s, !has(s.schedule) || !has(s.schedule.cron) ||
                        s.schedule.cron in ['@hourly', '@daily', '@midnight', '@weekly', '@monthly', '@yearly',
                        '@annually'] ||
                        s.schedule.cron.lowerAscii().matches('^([*?]|(0*([1-5]?[0-9]))(-(0*([1-5]?[0-9])))?)(/0*[1-9][0-9]{0,8})?(,([*?]|(0*([1-5]?[0-9]))(-(0*([1-5]?[0-9])))?)(/0*[1-9][0-9]{0,8})?)*
                        +([*?]|(0*(1?[0-9]|2[0-3]))(-(0*(1?[0-9]|2[0-3])))?)(/0*[1-9][0-9]{0,8})?(,([*?]|(0*(1?[0-9]|2[0-3]))(-(0*(1?[0-9]|2[0-3])))?)(/0*[1-9][0-9]{0,8})?)*
                        +([*?]|(0*([1-9]|[12][0-9]|3[01]))(-(0*([1-9]|[12][0-9]|3[01])))?)(/0*[1-9][0-9]{0,8})?(,([*?]|(0*([1-9]|[12][0-9]|3[01]))(-(0*([1-9]|[12][0-9]|3[01])))?)(/0*[1-9][0-9]{0,8})?)*
                        +([*?]|(0*([1-9]|1[0-2])|jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)(-(0*([1-9]|1[0-2])|jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec))?)(/0*[1-9][0-9]{0,8})?(,([*?]|(0*([1-9]|1[0-2])|jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)(-(0*([1-9]|1[0-2])|jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec))?)(/0*[1-9][0-9]{0,8})?)*
                        +([*?]|(0*([0-6])|sun|mon|tue|wed|thu|fri|sat)(-(0*([0-6])|sun|mon|tue|wed|thu|fri|sat))?)(/0*[1-9][0-9]{0,8})?(,([*?]|(0*([0-6])|sun|mon|tue|wed|thu|fri|sat)(-(0*([0-6])|sun|mon|tue|wed|thu|fri|sat))?)(/0*[1-9][0-9]{0,8})?)*$')
                        && !s.schedule.cron.lowerAscii().matches('(^|[
                        ,])0*(1-0*[0-0]|2-0*[0-1]|3-0*[0-2]|4-0*[0-3]|5-0*[0-4]|6-0*[0-5]|7-0*[0-6]|8-0*[0-7]|9-0*[0-8]|1[0-9]-0*[0-0]?[0-9]|11-0*1[0-0]|12-0*1[0-1]|13-0*1[0-2]|14-0*1[0-3]|15-0*1[0-4]|16-0*1[0-5]|17-0*1[0-6]|18-0*1[0-7]|19-0*1[0-8]|2[0-9]-0*[0-1]?[0-9]|21-0*2[0-0]|22-0*2[0-1]|23-0*2[0-2]|24-0*2[0-3]|25-0*2[0-4]|26-0*2[0-5]|27-0*2[0-6]|28-0*2[0-7]|29-0*2[0-8]|3[0-9]-0*[0-2]?[0-9]|31-0*3[0-0]|32-0*3[0-1]|33-0*3[0-2]|34-0*3[0-3]|35-0*3[0-4]|36-0*3[0-5]|37-0*3[0-6]|38-0*3[0-7]|39-0*3[0-8]|4[0-9]-0*[0-3]?[0-9]|41-0*4[0-0]|42-0*4[0-1]|43-0*4[0-2]|44-0*4[0-3]|45-0*4[0-4]|46-0*4[0-5]|47-0*4[0-6]|48-0*4[0-7]|49-0*4[0-8]|5[0-9]-0*[0-4]?[0-9]|51-0*5[0-0]|52-0*5[0-1]|53-0*5[0-2]|54-0*5[0-3]|55-0*5[0-4]|56-0*5[0-5]|57-0*5[0-6]|58-0*5[0-7]|59-0*5[0-8]|(feb|2)-(jan)|feb-0*(1)|(mar|3)-(jan|feb)|mar-0*(1|2)|(apr|4)-(jan|feb|mar)|apr-0*(1|2|3)|(may|5)-(jan|feb|mar|apr)|may-0*(1|2|3|4)|(jun|6)-(jan|feb|mar|apr|may)|jun-0*(1|2|3|4|5)|(jul|7)-(jan|feb|mar|apr|may|jun)|jul-0*(1|2|3|4|5|6)|(aug|8)-(jan|feb|mar|apr|may|jun|jul)|aug-0*(1|2|3|4|5|6|7)|(sep|9)-(jan|feb|mar|apr|may|jun|jul|aug)|sep-0*(1|2|3|4|5|6|7|8)|(oct|10)-(jan|feb|mar|apr|may|jun|jul|aug|sep)|oct-0*(1|2|3|4|5|6|7|8|9)|(nov|11)-(jan|feb|mar|apr|may|jun|jul|aug|sep|oct)|nov-0*(1|2|3|4|5|6|7|8|9|10)|(dec|12)-(jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov)|dec-0*(1|2|3|4|5|6|7|8|9|10|11)|(mon|1)-(sun)|mon-0*(0)|(tue|2)-(sun|mon)|tue-0*(0|1)|(wed|3)-(sun|mon|tue)|wed-0*(0|1|2)|(thu|4)-(sun|mon|tue|wed)|thu-0*(0|1|2|3)|(fri|5)-(sun|mon|tue|wed|thu)|fri-0*(0|1|2|3|4)|(sat|6)-(sun|mon|tue|wed|thu|fri)|sat-0*(0|1|2|3|4|5))([
                        ,/]|$)|^[^ ]+ +[^ ]+ +(0*3[01](-[0-9]+)?(/[0-9]+)?(,0*3[01](-[0-9]+)?(/[0-9]+)?)*
                        +((0*2|feb)(-(0*2|feb)|(-[0-9a-z]+)?/[0-9]+)?)(,((0*2|feb)(-(0*2|feb)|(-[0-9a-z]+)?/[0-9]+)?))*|0*31(-[0-9]+)?(/[0-9]+)?(,0*31(-[0-9]+)?(/[0-9]+)?)*
                        +((0*2|feb)(-(0*2|feb)|(-[0-9a-z]+)?/[0-9]+)?|(0*4|apr)(-(0*4|apr)|(-[0-9a-z]+)?/[0-9]+)?|(0*6|jun)(-(0*6|jun)|(-[0-9a-z]+)?/[0-9]+)?|(0*9|sep)(-(0*9|sep)|(-[0-9a-z]+)?/[0-9]+)?|(0*11|nov)(-(0*11|nov)|(-[0-9a-z]+)?/[0-9]+)?)(,((0*2|feb)(-(0*2|feb)|(-[0-9a-z]+)?/[0-9]+)?|(0*4|apr)(-(0*4|apr)|(-[0-9a-z]+)?/[0-9]+)?|(0*6|jun)(-(0*6|jun)|(-[0-9a-z]+)?/[0-9]+)?|(0*9|sep)(-(0*9|sep)|(-[0-9a-z]+)?/[0-9]+)?|(0*11|nov)(-(0*11|nov)|(-[0-9a-z]+)?/[0-9]+)?))*)
                        +([^ ]*,)?[*?](/0*1)?(,[^ ]*)?$'))
                      message: in each schedule.cron, write minute, hour, day, month and weekday, as in "0 6 * * 1" for Mondays at 06:00, or
                        @hourly, @daily, @weekly or @monthly. Weekdays are 0 to 6, a range goes upward, and day 30 or 31
                        needs a listed month that has it
                    - optionalOldSelf: true
                      rule: oldSelf.hasValue() && oldSelf.value() == self || self.all(s, !has(s.schedule) || !has(s.schedule.timeZone) ||
                        !s.schedule.timeZone.matches('^(Local|Factory|localtime|posix|right/)') &&
                        timestamp(0).getHours(s.schedule.timeZone) >= 0)
                      message: in each schedule.timeZone, write a time zone such as Europe/Berlin
                quotas:
                  default: []
                  description: Limits of what actors may ask for, beside the privacy budget.
                  maxItems: 256
                  type: array
                  items:
                    type: object
                    properties:
                      actor:
                        description: "Name or address of the actor that it limits; without it: each actor that no other quota names."
                        type: string
                        maxLength: 66
                        pattern: ^(0x[0-9a-f]{64}|[A-Za-z][A-Za-z0-9_.-]{0,62})$
                      usage:
                        description: "Usage category that it limits; without it: all together."
                        type: string
                        enum:
                          - personal
                          - marketing
                          - analytics
                          - training
                      openTasks:
                        description: Tasks that hold a reservation at a time.
                        type: integer
                        minimum: 0
                        maximum: 100000
                        format: int64
                      tasksPerDay:
                        description: Reservations in 24 hours.
                        type: integer
                        minimum: 0
                        maximum: 1000000
                        format: int64
                      microRhoPerDay:
                        description: Micro-rho reserved in 24 hours.
                        type: string
                        maxLength: 21
                        pattern: ^(0|[1-9][0-9]{0,11})(\.[0-9]{1,8})?$
                    x-kubernetes-validations:
                      - rule: "!has(self.microRhoPerDay) || !self.microRhoPerDay.matches('^0[.]0*[1-9]')"
                        message: "microRhoPerDay is rounded down to a whole number, here to 0: say 0 or at least 1"
                  x-kubernetes-validations:
                    - rule: self.all(a, self.all(b, (has(a.actor) != has(b.actor) || (has(a.actor) && a.actor != b.actor) || has(a.usage) !=
                        has(b.usage) || (has(a.usage) && a.usage != b.usage)) || ((!has(a.openTasks) ||
                        !has(b.openTasks) || a.openTasks == b.openTasks) && (!has(a.tasksPerDay) || !has(b.tasksPerDay)
                        || a.tasksPerDay == b.tasksPerDay) && (!has(a.microRhoPerDay) || !has(b.microRhoPerDay) ||
                        a.microRhoPerDay == b.microRhoPerDay))))
                      message: "two quotas of the same actor and usage contradict each other: keep one"
                attributes:
                  default: []
                  description: "Local attributes promoted to query attributes of this Vault's own (S3): queries that name one ask this
                    Vault alone."
                  maxItems: 32
                  type: array
                  items:
                    type: object
                    properties:
                      name:
                        type: string
                        maxLength: 32
                        pattern: ^[a-z][a-z0-9]*(_[a-z0-9]+)*$
                        description: Queries name it NAMESPACE/VAULT/NAME.
                      domain:
                        type: string
                        minLength: 1
                        maxLength: 100
                        description: Domain of the records.
                      local:
                        type: string
                        maxLength: 64
                        pattern: ^[A-Za-z_][A-Za-z0-9_. -]{0,63}$
                        description: Column of the files. Its values are kept from the next import on.
                      type:
                        type: string
                        enum:
                          - string
                          - integer
                          - date
                        description: Type of its values.
                      state:
                        default: active
                        description: Where it is in its life (S1, S7). Only onwards; what is left out of the manifest is retired.
                        type: string
                        enum:
                          - proposed
                          - registered
                          - active
                          - deprecated
                          - retired
                          - superseded
                      kind:
                        type: string
                        enum:
                          - bucket
                          - boolean
                          - threshold
                          - hash
                          - aggregate
                        description: How values are derived (S2).
                      buckets:
                        description: "For kind bucket: the groups."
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
                              description: Name of the group.
                            values:
                              minItems: 1
                              maxItems: 100
                              type: array
                              items:
                                type: string
                                maxLength: 128
                              description: Its values.
                          required:
                            - name
                            - values
                      otherwise:
                        description: "For kind bucket: group of the values that no other lists."
                        type: string
                        minLength: 1
                        maxLength: 64
                      values:
                        description: "For kind boolean: the values that are true."
                        minItems: 1
                        maxItems: 100
                        type: array
                        items:
                          type: string
                          maxLength: 128
                      below:
                        description: "For kind threshold: band below the first bound."
                        type: string
                        minLength: 1
                        maxLength: 64
                      bands:
                        description: "For kind threshold: bands, ascending."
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
                              description: Name of the band.
                            atLeast:
                              type: integer
                              minimum: -1000000000000
                              maximum: 1000000000000
                              description: Its lower bound.
                              format: int64
                          required:
                            - name
                            - atLeast
                      groups:
                        description: "For kind hash: number of groups."
                        type: integer
                        minimum: 2
                        maximum: 100
                        format: int64
                      unit:
                        description: "For kind aggregate: ranges of days, or a number to measure."
                        type: string
                        enum:
                          - day
                          - number
                      minimumDays:
                        description: Shortest range, in days (S2).
                        type: integer
                        minimum: 1
                        maximum: 3660
                        format: int64
                      minimumBuckets:
                        description: Fewest groups that a predicate may name (S2).
                        type: integer
                        minimum: 1
                        maximum: 100
                        format: int64
                      groupable:
                        default: false
                        description: Whether results may be grouped by it (S8).
                        type: boolean
                      measure:
                        description: "For numbers: public bounds of totals (B7)."
                        type: object
                        properties:
                          low:
                            type: integer
                            minimum: -1000000000000
                            maximum: 0
                            description: Least that a subject's total counts.
                            format: int64
                          high:
                            type: integer
                            minimum: 0
                            maximum: 1000000000000
                            description: Most that a subject's total counts.
                            format: int64
                          grid:
                            description: Values that quantiles come from, ascending.
                            minItems: 2
                            maxItems: 64
                            type: array
                            items:
                              type: integer
                              minimum: -1000000000000
                              maximum: 1000000000000
                              format: int64
                        required:
                          - low
                          - high
                      successor:
                        description: Attribute of this Vault that replaces it (S7).
                        type: string
                        maxLength: 32
                        pattern: ^[a-z][a-z0-9]*(_[a-z0-9]+)*$
                      description:
                        default: ""
                        description: A readable description.
                        type: string
                        maxLength: 500
                    required:
                      - name
                      - domain
                      - local
                      - type
                      - kind
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - name
                importVolumeClaim:
                  description: PersistentVolumeClaim with the files of those `sources` that name no bucket.
                  type: string
                  maxLength: 253
                  x-kubernetes-validations:
                    - rule: size(self) <= 253 && self.matches('^[a-z0-9]+((-+|[.])[a-z0-9]+)*$')
                      message: "this is no name of a PersistentVolumeClaim: lowercase letters, digits, - and ."
                activation:
                  description: Webhook that kept audiences are activated through, by the operator (rule T1); absent = none are.
                  type: object
                  properties:
                    url:
                      type: string
                      maxLength: 500
                      pattern: ^https:[/][/][^ ]+$
                      description: HTTPS address that takes batches of subjects with a message.
                    keySecret:
                      type: string
                      minLength: 1
                      maxLength: 253
                      description: Secret with the entry `key`, at least 32 bytes, that signs each request; and `ca.crt`, if the certificate
                        is of an own authority.
                      x-kubernetes-validations:
                        - rule: size(self) <= 253 && self.matches('^[a-z0-9]+((-+|[.])[a-z0-9]+)*$')
                          message: "this is no name of a Secret: lowercase letters, digits, - and ."
                  required:
                    - url
                    - keySecret
                receipts:
                  description: Reads pictures of receipts (class parse); absent = none are read.
                  type: object
                  properties:
                    readers:
                      default: 1
                      description: Reader slices. Each reads one picture at a time, on one core.
                      type: integer
                      minimum: 1
                      maximum: 64
                      format: int64
                    perPersonPerDay:
                      default: 50
                      description: Pictures that one person may upload in 24 hours.
                      type: integer
                      minimum: 0
                      maximum: 2000
                      format: int64
                    limit:
                      description: Receipts that the Vault holds at most; a million if absent.
                      type: integer
                      minimum: 0
                      maximum: 1000000000
                      format: int64
                    pictureDays:
                      description: Days after which a receipt's picture is deleted, while its records stay. Without it, pictures stay too.
                      type: integer
                      minimum: 1
                      maximum: 36500
                      format: int64
                    digestSecret:
                      description: Secret whose entry `key` the group's Vaults share to find duplicates. Without it, receipts earn no quality
                        rewards.
                      type: string
                      minLength: 1
                      maxLength: 253
                    folders:
                      default: []
                      description: Folders of pictures and PDFs, in which the Vault looks for new files every ten minutes.
                      maxItems: 32
                      type: array
                      items:
                        type: object
                        properties:
                          path:
                            type: string
                            minLength: 1
                            maxLength: 512
                            description: Folder on the import volume or under the prefix, with one folder for each subject.
                          s3:
                            description: Bucket that the folder is in, instead of the import volume.
                            type: object
                            properties:
                              bucket:
                                type: string
                                maxLength: 63
                                pattern: ^[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$
                                description: Bucket.
                              prefix:
                                default: ""
                                description: The prefix of object names.
                                type: string
                                maxLength: 200
                                pattern: ^[A-Za-z0-9._/-]*$
                              region:
                                type: string
                                maxLength: 40
                                pattern: ^[a-z0-9-]{1,40}$
                                description: Region that requests are signed for.
                              endpoint:
                                type: string
                                maxLength: 253
                                pattern: ^(https:\/\/[A-Za-z0-9.-]+|http:\/\/(127\.0\.0\.1|[a-z0-9-]+\.[a-z0-9-]+\.svc))(:[0-9]{1,5})?$
                                description: "Other than Amazon's: https, or http to a Service of the cluster."
                            required:
                              - bucket
                              - region
                          producer:
                            description: Account that earns by these receipts; the enterprise if absent.
                            type: string
                            maxLength: 66
                            pattern: ^0x[0-9a-f]{64}$
                        required:
                          - path
                rights:
                  description: Serves data subjects over HTTPS (rule C4); absent = not served.
                  type: object
                  properties:
                    tlsSecret:
                      type: string
                      minLength: 1
                      maxLength: 253
                      description: Secret of type kubernetes.io/tls with a certificate that browsers trust. Renewals are picked up.
                      x-kubernetes-validations:
                        - rule: size(self) <= 253 && self.matches('^[a-z0-9]+((-+|[.])[a-z0-9]+)*$')
                          message: "this is no name of a Secret: lowercase letters, digits, - and ."
                    subjectKeys:
                      default: false
                      description: Accept requests that are signed by a key registered for the subject.
                      type: boolean
                    oidc:
                      description: Accept tokens of this OpenID Connect issuer.
                      type: object
                      properties:
                        issuer:
                          type: string
                          maxLength: 800
                          pattern: ^https:\/\/[A-Za-z0-9.-]{1,253}(:[0-9]{1,5})?(\/[A-Za-z0-9._~%/=?&+-]{0,512})?$
                          description: Issuer of the tokens, exactly as in their `iss`.
                        audience:
                          type: string
                          minLength: 1
                          maxLength: 256
                          description: Audience that a token must name in `aud`; with `login` the id of the client.
                        jwksUrl:
                          description: The issuer's public keys. The Vault goes out there; set `jwks` instead to stay closed.
                          type: string
                          maxLength: 800
                          pattern: ^https:\/\/[A-Za-z0-9.-]{1,253}(:[0-9]{1,5})?(\/[A-Za-z0-9._~%/=?&+-]{0,512})?$
                        jwks:
                          description: The issuer's public keys as JSON text (a JWK set), instead of `jwksUrl`.
                          type: string
                          maxLength: 16384
                          x-kubernetes-validations:
                            - rule: self.contains('"keys"')
                              message: 'jwks is a JSON Web Key Set: {"keys": [...]}'
                        subjectClaim:
                          default: sub
                          description: Claim that names the subject. The issuer must never let people choose or reuse it.
                          type: string
                          maxLength: 128
                          pattern: ^[A-Za-z0-9_.:/-]{1,128}$
                        subjectPrefix:
                          default: ""
                          description: "Put before the claim's value: the result is the `subject` of the records."
                          type: string
                          maxLength: 128
                        login:
                          description: Lets the Vault's page sign people in; without it the page takes a subject key only.
                          type: object
                          properties:
                            clientId:
                              type: string
                              minLength: 1
                              maxLength: 256
                              description: Client that the page signs in as (authorization code with PKCE).
                            clientSecret:
                              description: Secret with the client's secret under `clientSecret`, for issuers that demand one. The Vault then fetches
                                the token, and no browser sees the secret.
                              type: string
                              minLength: 1
                              maxLength: 253
                            scopes:
                              description: Scopes to ask for beside `openid`, such as `email` or `profile`, so that the token has `subjectClaim`.
                              maxItems: 16
                              type: array
                              items:
                                type: string
                                maxLength: 128
                                pattern: ^[A-Za-z0-9_.:/-]{1,128}$
                            authorizationEndpoint:
                              type: string
                              maxLength: 800
                              pattern: ^https:\/\/[A-Za-z0-9.-]{1,253}(:[0-9]{1,5})?(\/[A-Za-z0-9._~%/=?&+-]{0,512})?$
                              description: Where the page sends a person to sign in.
                            tokenEndpoint:
                              type: string
                              maxLength: 800
                              pattern: ^https:\/\/[A-Za-z0-9.-]{1,253}(:[0-9]{1,5})?(\/[A-Za-z0-9._~%/=?&+-]{0,512})?$
                              description: Where the token is fetched. Without `clientSecret` it must allow the page's origin.
                          required:
                            - clientId
                            - authorizationEndpoint
                            - tokenEndpoint
                      required:
                        - issuer
                        - audience
                      x-kubernetes-validations:
                        - rule: has(self.jwksUrl) != has(self.jwks)
                          message: set one of jwksUrl and jwks
                    auditorKeys:
                      default: []
                      description: "Ed25519 keys of auditors: they see limits, odometers and tasks, never a subject."
                      maxItems: 16
                      type: array
                      items:
                        type: string
                        maxLength: 64
                        pattern: ^[0-9a-f]{64}$
                      x-kubernetes-list-type: set
                  required:
                    - tlsSecret
                  x-kubernetes-validations:
                    - rule: has(self.oidc) || (has(self.subjectKeys) && self.subjectKeys)
                      message: "set oidc or subjectKeys: else no subject can sign in"
                retired:
                  description: Leaves its tables, takes no receipts, and pays out what it owes. People keep their page and rights.
                  type: boolean
              required:
                - enterprise
                - domains
                - sizeBand
              x-kubernetes-validations:
                - rule: "!has(self.sources) || has(self.importVolumeClaim) || self.sources.all(s, has(s.s3) || has(s.azure) ||
                    has(s.postgres))"
                  message: sources need importVolumeClaim, or each a bucket (s3 or azure)
                - rule: has(self.cloudSecret) || has(self.serviceAccountName) || !(has(self.encryption) || (has(self.journal) &&
                    (has(self.journal.s3) || has(self.journal.azure))) || (has(self.backup) && (has(self.backup.s3) ||
                    has(self.backup.azure))) || has(self.segments) || (has(self.sources) && self.sources.exists(s,
                    has(s.s3) || has(s.azure))))
                  message: azure, s3 and kms need cloudSecret, or serviceAccountName with a role of the cloud
                - rule: "!has(self.sources) || self.sources.all(s, !has(s.domain) || self.domains.exists(d, d.name == s.domain))"
                  message: each source must belong to one of spec.domains
                - rule: "!has(self.receipts) || self.domains.exists(d, d.name == 'retail.receipt' && 'parse' in d.classes)"
                  message: receipts need the domain retail.receipt with class parse in spec.domains
                - rule: "!has(self.receipts) || self.receipts.folders.all(f, has(f.s3) ? has(self.cloudSecret) ||
                    has(self.serviceAccountName) : has(self.importVolumeClaim))"
                  message: receipts.folders need importVolumeClaim, or a bucket (s3) with cloudSecret or serviceAccountName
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
                state:
                  description: Where it stands; Unknown once its agent has stopped, or keeps failing at it.
                  type: string
                  enum:
                    - Provisioning
                    - Importing
                    - Registering
                    - Ready
                    - Degraded
                    - Retiring
                    - Retired
                    - Unknown
                lastHeartbeatTime:
                  description: When the agent last looked at the Vault, RFC 3339. It is renewed every minute or two.
                  type: string
                  maxLength: 32
                owed:
                  description: SYM in its pots that wait for a payout. People get at most this of them; see `vault payouts`.
                  type: string
                  maxLength: 32
                hasProofs:
                  description: True while a payout can still be collected, with proofs that only it has.
                  type: boolean
                lastBackupTime:
                  description: When the newest backup was made, RFC 3339.
                  type: string
                  maxLength: 32
                lastRestore:
                  description: How the last request to restore ended.
                  type: object
                  properties:
                    request:
                      type: string
                      maxLength: 64
                      description: Name of the request.
                    backup:
                      type: string
                      maxLength: 64
                      description: Backup that was restored, or asked for.
                    error:
                      description: Why the Vault was left as it was, as a code and a sentence; absent if it was restored.
                      type: string
                      maxLength: 1024
                  required:
                    - request
                    - backup
                sources:
                  description: When each source was last read, and what came.
                  maxItems: 32
                  type: array
                  items:
                    type: object
                    properties:
                      name:
                        type: string
                        maxLength: 520
                        description: Name of the source, or its path.
                      state:
                        type: string
                        enum:
                          - Waiting
                          - Reading
                          - Current
                          - Failed
                        description: "Waiting: not read since it was changed, or its legal basis waits for consents."
                      late:
                        description: Why the source is late; absent if it is not.
                        type: string
                        maxLength: 200
                      differs:
                        description: Differences that the last full comparison could not repair, if any.
                        type: string
                        maxLength: 1024
                      message:
                        description: Why the last read failed, and what the source waits for.
                        type: string
                        maxLength: 1024
                      warning:
                        description: Why revocations may be lost or a legal basis misses people, and the remedy.
                        type: string
                        maxLength: 1024
                      leftOut:
                        description: What the Vault leaves out by people's wishes or for lack of a basis; never a count. `vault sources` has the
                          counts.
                        type: object
                        properties:
                          erasedRows:
                            description: Rows of erased people that the source's imports have left out so far.
                            type: string
                            enum:
                              - none
                              - some
                              - thousands
                              - millions
                          objectors:
                            description: People whom its legal basis does not cover, because they object to another usage.
                            type: string
                            enum:
                              - none
                              - some
                              - thousands
                              - millions
                          uncovered:
                            description: People whom its legal basis does not cover, because they also have records without one.
                            type: string
                            enum:
                              - none
                              - some
                              - thousands
                              - millions
                      lastReadTime:
                        type: string
                        maxLength: 32
                        description: When the last read began that succeeded, RFC 3339.
                      nextReadTime:
                        type: string
                        maxLength: 32
                        description: When the next read is due, RFC 3339.
                      overdueTime:
                        type: string
                        maxLength: 32
                        description: "For consents whose read fails or is slow: from when the Vault takes no new Task, RFC 3339."
                      lastDelivery:
                        description: The last read that brought something new.
                        type: object
                        properties:
                          time:
                            type: string
                            maxLength: 32
                            description: When it was stored, RFC 3339.
                          what:
                            type: string
                            maxLength: 600
                            description: The files, or the version of the table.
                          rows:
                            type: string
                            enum:
                              - none
                              - some
                              - thousands
                              - millions
                            description: Rows that it added, replaced or deleted; never a count.
                          hasNotes:
                            type: boolean
                            description: Whether "vault imports" has notes on it, or rows that were left out.
                        required:
                          - time
                          - what
                          - rows
                          - hasNotes
                    required:
                      - name
                      - state
                waitingRequests:
                  description: Statements that wait for approval; see `vault requests`.
                  type: integer
                  minimum: 0
                  maximum: 9007199254740991
                  format: int64
                approvals:
                  description: The effect of each entry of `spec.approvals`.
                  maxItems: 128
                  type: array
                  items:
                    type: object
                    properties:
                      name:
                        type: string
                        maxLength: 253
                        description: Name of the entry.
                      state:
                        type: string
                        enum:
                          - Pending
                          - Approved
                          - Declined
                          - Invalid
                        description: Only an approved entry allows anything.
                      request:
                        description: Its number in `vault requests`.
                        type: integer
                        minimum: 1
                        maximum: 9007199254740991
                        format: int64
                      message:
                        description: Why it allows nothing, or what else allows the same.
                        type: string
                        maxLength: 1024
                    required:
                      - name
                      - state
                publicKey:
                  description: The Vault's Ed25519 key, made by itself.
                  type: string
                  maxLength: 64
                  pattern: ^[0-9a-f]{64}$
                records:
                  description: Public size band as text, never a count.
                  type: string
                  maxLength: 32
                certified:
                  description: The masters' certified entry of this Vault.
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
                registeredAtHeight:
                  description: Height at which the masters registered its offer.
                  type: integer
                  minimum: 0
                  maximum: 9007199254740991
                  format: int64
                offer:
                  description: Digest of the registered offer.
                  type: string
                  maxLength: 64
                  pattern: ^[0-9a-f]{64}$
                localAttributes:
                  description: Columns that are not canonical, never their values (S3).
                  maxItems: 64
                  type: array
                  items:
                    type: object
                    properties:
                      domain:
                        type: string
                        maxLength: 100
                        description: Domain of the records.
                      name:
                        type: string
                        maxLength: 64
                        description: Column of the files.
                      type:
                        type: string
                        enum:
                          - string
                          - integer
                          - date
                        description: Type of its values.
                      coverage:
                        type: string
                        enum:
                          - few
                          - some
                          - most
                        description: "Records that have a value: below a tenth, below nine tenths, more."
                    required:
                      - domain
                      - name
                      - type
                      - coverage
                actors:
                  description: The actor that each name means, for as long as the manifest has it.
                  maxItems: 1428
                  type: array
                  items:
                    type: object
                    properties:
                      name:
                        type: string
                        maxLength: 63
                        description: A name in the manifest.
                      address:
                        description: Absent if it meant nobody when it entered the manifest.
                        type: string
                        maxLength: 66
                        pattern: ^0x[0-9a-f]{64}$
                    required:
                      - name
                conditions:
                  description: Ready, and while that is false either Reconciling or Stalled. Others report details.
                  maxItems: 24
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
              default:
                observedGeneration: 0
          x-kubernetes-validations:
            - rule: self.metadata.name.size() <= 40 && self.metadata.name.matches('^[a-z]([-a-z0-9]*[a-z0-9])?$')
              message: "metadata.name must be a DNS label of at most 40 characters: a Service and a StatefulSet are named after it"
