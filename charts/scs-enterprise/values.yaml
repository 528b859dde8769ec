# The genesis file of the group to join. Required: --set-file genesis=genesis.bin
# @schema {type: string, maxLength: 700000}
genesis: ""
# Set to true to accept a genesis with simulated enclaves. Never in production: data are then visible to whoever runs the machines.
simulation: false
# host:port of the three masters, in the order of the genesis; from another cluster, what their operator exposes.
# @schema {type: array, minItems: 3, maxItems: 3, uniqueItems: true, items: {type: string, pattern: "^([^:, ]+|\\[[0-9a-fA-F:]+\\]):[0-9]{1,5}$"}}
masters:
  - scs-master-0.scs.svc:7444
  - scs-master-1.scs.svc:7444
  - scs-master-2.scs.svc:7444
# Kata runtime class of slices, for example kata-qemu-snp or kata-qemu-tdx. Required unless simulation.
# @schema {maxLength: 253}
runtimeClassName: ""

hardware:
  # What confidential guests may run: the file whose digest the group's policy lists. On hardware: --set-file hardware.initdata=initdata.toml
  # @schema {type: string, maxLength: 700000}
  initdata: ""
  # During an upgrade: the initdata that ran before. Its enclaves go on until the group's policy allows the new file.
  # @schema {type: string, maxLength: 300000}
  previousInitdata: ""
  collateral:
    # Let the agent keep ConfigMap scs-collateral: it fetches each machine's certificates from AMD or Intel, and renews Intel's files daily. Otherwise you supply the files.
    renew: false
    # A server to ask in place of AMD's and Intel's, with their paths. Its port is opened in the agent's NetworkPolicy.
    # @schema {pattern: "^(https?://[A-Za-z0-9.-]+(:[0-9]{1,5})?(/[A-Za-z0-9._/-]*)?)?$"}
    mirror: ""

# Secrets of this namespace with which images are pulled, as in a pod: a list of `name`.
# @schema {type: array, maxItems: 16, items: {type: object, required: [name], properties: {name: {type: string}}}}
imagePullSecrets: []
# Labels of the nodes for the agent, Vaults and slices.
# @schema {type: object, additionalProperties: {type: string}}
nodeSelector: {}
# Taints that the agent, Vaults and slices tolerate, as in a pod.
# @schema {type: array, maxItems: 32, items: {type: object}}
tolerations: []
# PriorityClass of the agent, Vaults and slices.
# @schema {maxLength: 253}
priorityClassName: ""
# Affinity of the agent, Vaults and slices, as in a pod. Slices keep their need for confidential nodes.
# @schema {type: object, additionalProperties: false, properties: {nodeAffinity: {type: object}, podAffinity: {type: object}, podAntiAffinity: {type: object}}}
affinity: {}
# Spread of the agent, Vaults and slices, as in a pod. A constraint without `labelSelector` counts the pods of the same program.
# @schema {type: array, maxItems: 8, items: {type: object, required: [maxSkew, topologyKey, whenUnsatisfiable]}}
topologySpreadConstraints: []

# Labels of every object, also of those that the agent makes. They don't replace SCS's own.
# @schema {type: object, additionalProperties: {type: string}}
commonLabels: {}
# Annotations of the same objects.
# @schema {type: object, additionalProperties: {type: string}}
commonAnnotations: {}
# Further labels of every pod.
# @schema {type: object, additionalProperties: {type: string}}
podLabels: {}
# Further annotations of every pod.
# @schema {type: object, additionalProperties: {type: string}}
podAnnotations: {}
# Let the roles `view`, `edit` and `admin` read Vaults and Slices. This makes a ClusterRole, unless `masters` names Services of this cluster, whose chart has one.
aggregateClusterRoles: true
# Refuse to delete a Vault that owes people, or its namespace. This makes admission policies, unless the group is a pilot or `masters` names Services of this cluster. Set false only if you may not make them.
deletionGuard: true
# Holders of the Role `scs-vault-owner`, who may change this namespace's Vaults: RBAC subjects such as `{kind: Group, name: data-owners}`.
# @schema {type: array, maxItems: 200, items: {type: object, required: [kind, name], additionalProperties: false, properties: {kind: {enum: [User, Group, ServiceAccount]}, name: {type: string, minLength: 1}, namespace: {type: string}, apiGroup: {type: string}}}}
owners: []
# Whether that Role has `pods/exec`, for the commands under `vault`. The installer then needs that right too. `auto` grants it if `owners` names somebody, or if the installed Role has it.
# @schema {type: [string, boolean], enum: [auto, true, false]}
ownersExec: auto

# Set to true on OpenShift. Pods then take the user ids of their namespace, and DNS is reached in namespace openshift-dns on port 5353.
openshift: false

proxy:
  # HTTP proxy through which the agent, Vaults and slices reach the masters, and whatever they call by HTTPS. With a DNS name, it needs networkPolicy.proxy.
  # @schema {pattern: "^(http://[A-Za-z0-9.-]+:[0-9]{1,5})?$"}
  url: ""
  # For a proxy that demands a password: a Secret whose key `url` has the same URL with credentials, as in `http://USER:PASSWORD@HOST:PORT`. Percent-encode both.
  # @schema {pattern: "^[a-z0-9.-]{0,253}$"}
  urlSecret: ""
  # Hosts that are reached without it, beside the cluster's Services: names, or endings such as `.corp.example`.
  # @schema {type: array, maxItems: 64, items: {type: string, pattern: "^[A-Za-z0-9.-]+$"}}
  except: []

trustedCa:
  # ConfigMap with further certificate authorities in PEM, which Vaults trust for buckets, the KMS, webhooks and the issuer of tokens. The agent trusts them for collateral.
  # @schema {pattern: "^[a-z0-9.-]{0,253}$"}
  configMap: ""
  # Its key.
  # @schema {pattern: "^[A-Za-z0-9._-]+$"}
  key: ca.crt

image:
  # Registry and path, such as registry.example/scs. It is put before each image below that has no slash.
  registry: ""
  # Image of the agent, by digest in production.
  # @schema {minLength: 1}
  agent: scs-agent:0.11.0
  # Image of Vaults, by digest in production.
  # @schema {minLength: 1}
  vault: scs-vault:0.11.0
  # Image of the enclave sidecar, by digest in production: the genesis pins its measurement.
  # @schema {minLength: 1}
  sidecar: scs-enclave-sidecar:0.11.0
  # Image of what a slice runs, by digest in production.
  # @schema {minLength: 1}
  executor: scs-executor:0.11.0
  # Image that reads receipts, by digest in production. Only a Vault with spec.receipts needs it.
  # @schema {minLength: 1}
  reader: scs-reader:0.11.0
  # Image of the gas sponsor, which is the signer's. Only `sponsor.enabled` needs it.
  # @schema {minLength: 1}
  sponsor: scs-signer:0.11.0
  # The measurement of each simulated sidecar, by the end of its image's name. A release's chart has its own. While the group's policy lacks it, the enclaves of the release before go on.
  # @schema {type: object, additionalProperties: {type: string, pattern: "^[0-9a-f]{96}$"}}
  measurements: {}
  # Image of the plugin, which only `helm test` runs.
  # @schema {minLength: 1}
  plugin: scs-plugin:0.11.0
  # When the kubelet fetches an image.
  # @schema {enum: [Always, IfNotPresent, Never]}
  pullPolicy: IfNotPresent

agent:
  # How much the agent logs.
  # @schema {enum: [debug, info, warn, error]}
  logLevel: info
  # Compute resources of the agent.
  # @schema {type: object}
  resources:
    requests: { cpu: 50m, memory: 96Mi }
    limits: { memory: 512Mi }

vaults:
  # Deprecated. Each Vault without `spec.journal` gets a claim for its journal's copy, so only true is accepted.
  # @schema {enum: [true]}
  journalClaims: true
  # The part of its `spec.resources.memoryMiB` that each Vault requests of its node. A Vault that uses more than it requests is evicted early, so lower this only for small data.
  # @schema {type: integer, minimum: 1, maximum: 100}
  memoryRequestPercent: 75
  # Requests and limits of each Vault, for `cpu` and `ephemeral-storage`. Its memory follows from `spec.resources`.
  # @schema {type: object, propertyNames: {enum: [requests, limits]}, additionalProperties: {type: object, propertyNames: {enum: [cpu, ephemeral-storage]}, additionalProperties: {type: [string, number], pattern: "^[0-9]*[.]?[0-9]+(m|k|[KMGT]i|[MGT])?$"}}}
  resources: {}

slices:
  # Let simulated enclaves run on nodes that are not labelled as confidential. In a pilot they always may.
  anyNode: false
  # Memory-backed scratch of a slice. Two ranges of a Vault's snapshot must fit, and a snapshot of release 3 must fit whole.
  # @schema {pattern: "^[0-9]+([KMGT]i?)?$"}
  scratch: 512Mi
  # A slice gets at least one pod for so many subjects of its Vault's size band, and more if its Task is long. The pods share the ranges of the snapshot, and the result is the same for any number of them.
  # @schema {type: integer, minimum: 1}
  subjectsPerPod: 1048576
  # The most pods of one slice. 1: no helpers. A Vault refuses a Task that is too long for so many. A change restarts the Vaults.
  # @schema {type: integer, minimum: 1, maximum: 16}
  mostPods: 8
  executor:
    # Requests and limits of executors and receipt readers, for `cpu` and `ephemeral-storage`. A CPU limit below 2 would break the timing padding, and is refused.
    # @schema {type: object, propertyNames: {enum: [requests, limits]}, additionalProperties: {type: object, propertyNames: {enum: [cpu, ephemeral-storage]}, additionalProperties: {type: [string, number], pattern: "^[0-9]*[.]?[0-9]+(m|k|[KMGT]i|[MGT])?$"}}}
    resources: {}
  sidecar:
    # The same for the sidecars of slices and aggregators, which take any CPU limit. A slice's memory follows from its Vault's size band.
    # @schema {type: object, propertyNames: {enum: [requests, limits]}, additionalProperties: {type: object, propertyNames: {enum: [cpu, ephemeral-storage]}, additionalProperties: {type: [string, number], pattern: "^[0-9]*[.]?[0-9]+(m|k|[KMGT]i|[MGT])?$"}}}
    resources: {}
  warm:
    # Pods that wait for tasks, for each Vault, and for aggregators if the enterprise contributes compute. A warm pod saves a task the start of its own. Each task has new keys and a new attestation. 0: each task gets pods of its own.
    # @schema {type: integer, minimum: 0, maximum: 100}
    least: 1
    # How many there may be of each when several tasks come at once. Further tasks stand in line. A line that does not move in time gets more pods, which go when it has ended.
    # @schema {type: integer, minimum: 1, maximum: 100}
    most: 4
    # How many tasks a warm pod serves at once. It holds the records of one of them at a time.
    # @schema {type: integer, minimum: 1, maximum: 64}
    tasks: 16
    # Start new processes for every task, and not only a new executor for a module or another submitter, so that nothing of a task stays in memory. A pod then serves one task at a time, and each costs about a second more of its CPU time.
    freshProcesses: false
    # After so many seconds without a task, none is kept until the next one.
    # @schema {type: integer, minimum: 60, maximum: 604800}
    idleSeconds: 3600

joins:
  # Origins of other enterprises' buckets, such as `https://birch-segments.s3.eu-west-1.amazonaws.com`, from which a joiner of yours may fetch sealed rows. Rows of up to 16 MiB a Vault come through the masters and need none.
  # @schema {type: array, maxItems: 32, items: {type: string, pattern: "^https?://[A-Za-z0-9.-]+(:[0-9]+)?$"}}
  buckets: []

subjectRights:
  # Let Vaults whose manifest has `spec.rights` serve their data subjects over HTTPS, to anybody who reaches their Service.
  enabled: false
  # Type of those Services. TLS must end in the Vault: a load balancer or gateway in front passes TCP through.
  # @schema {enum: [ClusterIP, NodePort, LoadBalancer]}
  serviceType: ClusterIP

doctor:
  # Compute resources of the pod of `helm test`.
  # @schema {type: object}
  resources:
    requests: { cpu: 20m, memory: 128Mi }
    limits: { memory: 512Mi }

sponsor:
  # Run a pod that pays the gas when people collect, send or stake SYM on a Vault's page. It needs the Secret scs-sponsor-keys, with its own account's key under `actor.key`, and the Secret scs-sponsor-tls.
  enabled: false
  # The sponsor has the certificate of the Secret scs-sponsor-tls. Only true is accepted: with the key of scs-tls, it could pass for any pod of the enterprise.
  # @schema {enum: [true]}
  ownCertificate: true
  # URL of an Aptos fullnode's REST API, ending in /v1. An API key goes under `apiKey` in that Secret.
  # @schema {pattern: "^(https?://[^ ,]+)?$"}
  chainUrl: ""
  # The least SYM that it collects or sends for a person. Keep it below what a typical person earns in a year.
  # @schema {type: [number, string], minimum: 0, pattern: "^[0-9]{1,7}([.][0-9]{1,8})?$"}
  minimumSym: "0.00001"
  # The most transactions that it pays for one person within 365 days.
  # @schema {type: integer, minimum: 1, maximum: 10000}
  transactionsPerYear: 12
  # The most APT that it spends within 24 hours, for everybody together.
  # @schema {type: [number, string], minimum: 0, pattern: "^[0-9]{1,7}([.][0-9]{1,8})?$"}
  aptPerDay: "5"
  # The highest gas price that it offers, in octas for a gas unit. Aptos usually asks 100.
  # @schema {type: integer, minimum: 100, maximum: 10000000000}
  maxGasPrice: 1000
  # StorageClass of the volume that keeps the quotas. Empty: the cluster's default.
  # @schema {maxLength: 253}
  storageClassName: ""
  # Compute resources of the sponsor.
  # @schema {type: object}
  resources:
    requests: { cpu: 10m, memory: 128Mi }
    limits: { memory: 512Mi }

alerts:
  # Make a PrometheusRule with alerts on the agent, the Vaults and the sponsor, and the PodMonitor that has their figures read. Needs the Prometheus operator's custom resources, and networkPolicy.metricsFrom.
  enabled: false
  # Labels by which your Prometheus chooses rules and monitors, such as `release: NAME` of kube-prometheus-stack.
  # @schema {type: object, additionalProperties: {type: string}}
  labels: {}
  # Where your people read docs/troubleshooting.md. Each alert's `runbook_url` is this and the alert's heading.
  # @schema {pattern: '^[^ "#]+$'}
  runbookUrl: docs/troubleshooting.md

dashboard:
  # Make a ConfigMap with a dashboard, for the sidecar of Grafana's chart.
  enabled: false
  # Labels by which that sidecar finds it.
  # @schema {type: object, additionalProperties: {type: string}}
  labels: { grafana_dashboard: "1" }

networkPolicy:
  # Make NetworkPolicies for agent and slices. The agent makes those of its Vaults. The cluster's CNI has to enforce them.
  enabled: true
  # Ports of the API server as pods reach it, behind its Service too: the agent may go out to these.
  # @schema {type: array, minItems: 1, maxItems: 8, items: {type: integer, minimum: 1, maximum: 65535}}
  apiServerPorts: [443, 6443]
  # Where slices may reach the masters, as a list of NetworkPolicy peers. Empty: the masters' pods, and the IP addresses in `masters`. It is required if that has other DNS names than the chart's Services, unless a proxy carries them.
  # @schema {type: array, maxItems: 16, items: {type: object}}
  masters: []
  # Where pods may reach the proxy, as a list of NetworkPolicy peers. Empty: the IP address in proxy.url. It is required if that has a DNS name. For a proxy in this cluster, select its pods.
  # @schema {type: array, maxItems: 16, items: {type: object}}
  proxy: []
  # Who may read the metrics of the agent and Vaults on port 8080: a list of NetworkPolicy peers. Empty: nobody.
  # @schema {type: array, maxItems: 16, items: {type: object}}
  metricsFrom: []
  # How slices reach the registry, as a list of NetworkPolicy egress rules. A confidential guest pulls its images itself, over the pod's network.
  # @schema {type: array, maxItems: 16, items: {type: object}}
  registry: []
  # How slices reach the buckets of Vaults with `spec.segments`, as a list of NetworkPolicy egress rules. A slice that can't reach one reads from its Vault, and can't send the rows of a large join.
  # @schema {type: array, maxItems: 16, items: {type: object}}
  segments: []
  # How joiners reach `joins.buckets`, as a list of NetworkPolicy egress rules. Slices don't get them.
  # @schema {type: array, maxItems: 16, items: {type: object}}
  joins: []
  # Who answers DNS queries, as a list of NetworkPolicy peers: port 53 is open to them alone. Empty: pods labelled `k8s-app: kube-dns` in namespace kube-system. With a DNS cache on each node, add its address as an ipBlock.
  # @schema {type: array, maxItems: 16, items: {type: object}}
  dns: []
