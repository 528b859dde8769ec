# The genesis file as `kubectl symphony group genesis build` wrote it. Required: --set-file genesis=genesis.bin
# @schema {type: string, maxLength: 700000}
genesis: ""
# Namespaces whose Tasks the masters of this cluster serve: at least one, unless a seat is in another cluster. They must exist; masters have rights on Tasks and result ConfigMaps there, and nowhere else. An enterprise's namespace is refused.
# @schema {type: array, uniqueItems: true, maxItems: 200, items: {type: string, pattern: "^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$"}}
submitterNamespaces: []
# Who else may read the group's genesis, members, tables, proposals and settlements, as RBAC subjects such as `{kind: Group, name: analysts}`. The users in the genesis and in admission.presenters, and the service accounts of submitterNamespaces, always may.
# @schema {type: array, maxItems: 1000, items: {type: object, required: [kind, name], additionalProperties: false, properties: {kind: {enum: [User, Group, ServiceAccount]}, name: {type: string, minLength: 1}, namespace: {type: string}, apiGroup: {type: string}}, if: {properties: {kind: {const: ServiceAccount}}}, then: {required: [namespace]}}}
readers: []
# Set to true to accept a genesis with simulated enclaves. Never in production: data are then visible to whoever runs the machines.
simulation: false
# Set to false when something else installs the custom resource definitions. They are kept on uninstall.
installCrds: true

# Secrets of this namespace with which images are pulled, as in a pod: a list of `name`.
# @schema {type: array, maxItems: 16, items: {type: object, required: [name], properties: {name: {type: string}}}}
imagePullSecrets: []
# Labels of the nodes for the masters and the devnet.
# @schema {type: object, additionalProperties: {type: string}}
nodeSelector: {}
# Taints that the masters and the devnet tolerate, as in a pod.
# @schema {type: array, maxItems: 32, items: {type: object}}
tolerations: []
# PriorityClass of the masters and the devnet.
# @schema {maxLength: 253}
priorityClassName: ""
# Affinity of the masters, as in a pod. A `podAntiAffinity` replaces their preference for different nodes and zones. The other pods get only `nodeAffinity`.
# @schema {type: object, additionalProperties: false, properties: {nodeAffinity: {type: object}, podAffinity: {type: object}, podAntiAffinity: {type: object}}}
affinity: {}
# Spread of the masters, as in a pod. A constraint without `labelSelector` counts the pods of the same program.
# @schema {type: array, maxItems: 8, items: {type: object, required: [maxSkew, topologyKey, whenUnsatisfiable]}}
topologySpreadConstraints: []

# Labels of every object, also of those that the masters make. They don't replace SCS's own.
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
# Let the roles `view`, `edit` and `admin` read Vaults, Slices and the group's members. Let `edit` and `admin` also read and write Tasks and Challenges.
aggregateClusterRoles: true

# Set to true on OpenShift. Pods then take the user ids of their namespace, and DNS is reached in namespace openshift-dns on port 5353.
openshift: false

# Members reach the masters at master-0.DOMAIN to master-2.DOMAIN, and the API server at api.DOMAIN, all on port 443. Your proxy or Gateway routes by server name, and passes TLS through.
# @schema {maxLength: 240, pattern: "^([a-z0-9]+((-+|[.])[a-z0-9]+)*)?$"}
publicDomain: ""
# Gateways that serve publicDomain, as the parentRefs of a TLSRoute, such as `{name: edge, namespace: gateways}`. Empty: no TLSRoute is made.
# @schema {type: array, maxItems: 8, items: {type: object, required: [name, namespace]}}
gateways: []
# Required with `gateways`, which also expose the API server. Say `members` once a firewall lets only their addresses reach the Gateway, or `everybody` to accept the risk. The chart can't enforce or check this.
# @schema {enum: ["", members, everybody]}
gatewayAdmits: ""

proxy:
  # HTTP proxy through which masters reach chain nodes by HTTPS, and the masters of other clusters. Its port is opened in their NetworkPolicies.
  # @schema {pattern: "^(http://[A-Za-z0-9.-]+:[0-9]{1,5})?$"}
  url: ""
  # For a proxy that demands a password: a Secret whose key `url` has the same URL with credentials, as in `http://USER:PASSWORD@HOST:PORT`. Percent-encode both.
  # @schema {pattern: "^[a-z0-9.-]{0,253}$"}
  urlSecret: ""
  # Hosts that are reached without it, beside the cluster's Services: names, or endings such as `.corp.example`.
  # @schema {type: array, maxItems: 64, items: {type: string, pattern: "^[A-Za-z0-9.-]+$"}}
  except: []

trustedCa:
  # ConfigMap with further certificate authorities in PEM, which masters trust for chain nodes.
  # @schema {pattern: "^[a-z0-9.-]{0,253}$"}
  configMap: ""
  # Its key.
  # @schema {pattern: "^[A-Za-z0-9._-]+$"}
  key: ca.crt

image:
  # Registry and path, such as registry.example/scs. It is put before each image below that has no slash.
  registry: ""
  # Image of the masters, by digest in production.
  # @schema {minLength: 1}
  master: scs-master:0.11.0
  # Image of the embedded devnet; development only.
  # @schema {minLength: 1}
  devnet: scs-devnet:0.11.0
  # Image of the plugin, which only `helm test` runs.
  # @schema {minLength: 1}
  plugin: scs-plugin:0.11.0
  # When the kubelet fetches an image.
  # @schema {enum: [Always, IfNotPresent, Never]}
  pullPolicy: IfNotPresent

chain:
  # URLs of three Aptos fullnode REST APIs, ending in /v1, for masters 0, 1 and 2: nodes of different providers, so that none of them can mislead two masters. An entry may have two URLs with a comma between them, which must agree. Required unless chain.urlsSecret, chain.url or devnet.enabled, or the genesis names no chain.
  # @schema {type: array, maxItems: 3, items: {type: string, pattern: "^https?://[^ ,]+/v1(,https?://[^ ,]+/v1)?$"}}
  urls: []
  # Name of a Secret with those URLs under `url-0`, `url-1` and `url-2`, in place of chain.urls: for providers that put the key into the URL.
  # @schema {maxLength: 253}
  urlsSecret: ""
  # Ports of the nodes in that Secret, which the chart can't read: masters may go out to these.
  # @schema {type: array, minItems: 1, maxItems: 8, items: {type: integer, minimum: 1, maximum: 65535}}
  urlsSecretPorts: [443]
  # URL of one fullnode for the masters of this cluster. On mainnet, two masters may share one only in a pilot.
  # @schema {pattern: "^(https?://[^ ]+/v1)?$"}
  url: ""
  # Address of the Move module `order`, which orders the masters' log; empty: that of the contracts.
  # @schema {pattern: "^(0x[0-9a-f]{64})?$"}
  register: ""
  # Name of a Secret with the fullnode's API key under `apiKey`, or with chain.urls or chain.urlsSecret under `apiKey-0`, `apiKey-1` and `apiKey-2`; empty: none is sent. A master with two nodes takes two keys with a comma between them. A single key goes to the first node's host alone.
  # @schema {maxLength: 253}
  apiKeySecret: ""
  # The highest gas price that a master offers, in octas for a gas unit. Aptos usually asks 100.
  # @schema {type: integer, minimum: 100, maximum: 10000000000}
  maxGasPrice: 1000

devnet:
  # Run the embedded Aptos-compatible devnet, in simulation and without chain.urls and chain.url only. Not Aptos, and not for production: its compiler and VM libraries are licensed for development and tests.
  enabled: false
  # Size of its volume.
  # @schema {pattern: "^[0-9]+(\\.[0-9]+)?([KMGT]i?)?$"}
  storage: 1Gi
  # Let anyone who reaches it move its clock forward (POST /v1/devnet/advance_time {"seconds": N}): to try what waits for hours on chain.
  timeTravel: false
  # Compute resources of the devnet.
  # @schema {type: object}
  resources:
    requests: { cpu: 50m, memory: 128Mi }
    limits: { memory: 1Gi }

masters:
  # The seats whose masters run in this cluster. Other operators install the rest, which needs a group with a chain (docs/operate/seats.md).
  # @schema {type: array, uniqueItems: true, minItems: 1, maxItems: 3, items: {type: integer, minimum: 0, maximum: 2}}
  seats: [0, 1, 2]
  # Where other clusters reach the public ports of masters 0, 1 and 2, as HOST:PORT. Required if a seat is in another cluster.
  # @schema {type: array, uniqueItems: true, maxItems: 3, items: {type: string, pattern: '^([A-Za-z0-9.-]+|\[[0-9A-Fa-f:.]+\]):[0-9]{1,5}$'}}
  addresses: []
  # Size of each master's volume: log, votes, blobs, and the archive unless it has a bucket. The archive grows for good.
  # @schema {pattern: "^[0-9]+(\\.[0-9]+)?([KMGT]i?)?$"}
  storage: 4Gi
  # Storage class of the volumes, the devnet's too; empty takes the cluster's default.
  storageClassName: ""
  # Decided blocks that each master keeps in its live log, at least. Older ones go into files of the archive.
  # @schema {type: integer, minimum: 1024, maximum: 1000000}
  liveBlocks: 8192
  # After an upgrade the Deployment scs-rollout restarts the masters that have changed, one at a time. With false, you delete their pods yourself, Helm's --wait does not wait for them, and a drain does not check the links between the masters.
  restartOnUpgrade: true
  loadBalancers:
    # Expose each master's port 7444 to other clusters, by a Service scs-master-N-public of type LoadBalancer. It must pass TCP through.
    enabled: false
    # The ports of these Services, for masters 0, 1 and 2. They must differ where load balancers share the nodes' addresses, as on k3s.
    # @schema {type: array, minItems: 3, maxItems: 3, items: {type: integer, minimum: 1, maximum: 65535}}
    ports: [7444, 7444, 7444]
    # Annotations of these Services, for your cloud's controller.
    # @schema {type: object, additionalProperties: {type: string}}
    annotations: {}
    # Who may connect, as a list of CIDRs: the enterprises, and any other operators. Required with `enabled`. `0.0.0.0/0` admits everybody.
    # @schema {type: array, maxItems: 256, items: {type: string}}
    sourceRanges: []
  # Refuse to install without `masters.archive.bucket`, into which each master backs up every block. With false and no bucket, the group is lost with its masters' volumes. A simulation or a devnet needs no bucket.
  requireBackup: true
  # Each master first applies the blocks of its backup that its volume lacks (docs/operate/backups.md).
  restore: false
  archive:
    # Bucket for the backup, and for old blocks, forgotten tasks and their results; empty keeps the latter on the volume. Each master's Secret scs-master-N-keys then needs access-key-id and secret-access-key, which may get, put, list and delete under master-N/ after the prefix.
    # @schema {pattern: "^([a-z0-9][a-z0-9.-]{1,61}[a-z0-9])?$"}
    bucket: ""
    # What the names of its objects begin with.
    # @schema {pattern: "^[A-Za-z0-9._/-]{0,200}$"}
    prefix: ""
    # Region of the bucket.
    # @schema {pattern: "^[a-z0-9-]{1,32}$"}
    region: us-east-1
    # URL of a store other than Amazon's: https, or http to a Service of the cluster.
    # @schema {pattern: '^((https://[A-Za-z0-9.-]+|http://[a-z0-9-]+\.[a-z0-9-]+\.svc)(:[0-9]{1,5})?)?$'}
    endpoint: ""
  # How much the masters log.
  # @schema {enum: [debug, info, warn, error]}
  logLevel: info
  # Compute resources of one master. A finished task takes a few KiB of memory until it is forgotten.
  # @schema {type: object}
  resources:
    requests: { cpu: 100m, memory: 192Mi }
    limits: { memory: 1Gi }

rollout:
  # Compute resources of the pod that restarts masters.
  # @schema {type: object}
  resources:
    requests: { cpu: 20m, memory: 96Mi }
    limits: { memory: 256Mi }

doctor:
  # Compute resources of the pod of `helm test`.
  # @schema {type: object}
  resources:
    requests: { cpu: 20m, memory: 128Mi }
    limits: { memory: 512Mi }

alerts:
  # Make a PrometheusRule with alerts on masters, and the PodMonitor that has their figures read. Needs the Prometheus operator's custom resources; for a Prometheus in another namespace set networkPolicy.metricsFrom, too.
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
  # Make NetworkPolicies. The cluster's CNI has to enforce them.
  enabled: true
  # Ports of the API server as pods reach it, behind its Service too: masters may go out to these.
  # @schema {type: array, minItems: 1, maxItems: 8, items: {type: integer, minimum: 1, maximum: 65535}}
  apiServerPorts: [443, 6443]
  # Who may read the masters' metrics on port 8080: a list of NetworkPolicy peers. Empty: pods of the release's namespace.
  # @schema {type: array, maxItems: 16, items: {type: object}}
  metricsFrom: []
  # Where the API server's calls to pods come from, as a list of NetworkPolicy peers. `kubectl symphony masters` reads port 8080 that way. Konnectivity's agents, as on AKS and GKE, are always let in. Elsewhere give the control plane's addresses as an ipBlock.
  # @schema {type: array, maxItems: 16, items: {type: object}}
  apiServerFrom: []
  # Who answers DNS queries, as a list of NetworkPolicy peers: port 53 is open to them alone. Empty: pods labelled `k8s-app: kube-dns` in namespace kube-system. With a DNS cache on each node, add its address as an ipBlock.
  # @schema {type: array, maxItems: 16, items: {type: object}}
  dns: []

admission:
  # Stamp and check who presents a Task. Masters admit nothing without it; false only where the same policies are installed otherwise.
  enabled: true
  # Version of MutatingAdmissionPolicy by which the API server writes into each Task who submits it. `auto` takes what the server offers; with `helm template`, which asks no server, give --kube-version or the version here. With `none` submitters write it themselves, as `kubectl symphony submit` does; it is checked all the same.
  # @schema {enum: [auto, v1, v1beta1, none]}
  stamp: auto
  # Actors, each as {address, kubernetesUsers}. A genesis before protocol version 6 lists its actors too, and an entry here replaces theirs. The masters check their users in any case. Listed here, the API server refuses other users at once, and an actor's users may delete each other's Tasks.
  # @schema {items: {type: object, required: [address, kubernetesUsers], additionalProperties: false, properties: {address: {type: string, pattern: "^0x[0-9a-f]{64}$"}, kubernetesUsers: {type: array, minItems: 1, maxItems: 16, items: {type: string}}}}}
  presenters: []
