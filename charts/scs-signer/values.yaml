# The group's genesis file, against which results are verified. Required: --set-file genesis=genesis.bin
# @schema {type: string, maxLength: 700000}
genesis: ""
# The Secret in the release's namespace that holds the submitter's key folder.
# @schema {pattern: "^[a-z0-9.-]{1,253}$"}
keySecret: scs-signer-keys
# The namespace in which Tasks are applied and answers appear. Required. It must exist, and differ from the release's, which has the key.
# @schema {pattern: "^[a-z0-9-]{0,63}$"}
taskNamespace: ""
# The users who may spend the submitter's money and budget, as `kubectl auth whoami` names them. This or `groups` is required.
# @schema {type: array, maxItems: 200, uniqueItems: true, items: {type: string, minLength: 1, maxLength: 400}}
users: []
# The Kubernetes groups whose members may do the same.
# @schema {type: array, maxItems: 200, uniqueItems: true, items: {type: string, minLength: 1, maxLength: 400}}
groups: []

limits:
  # The largest `spec.maxFee` of a Task, in SYM. A Task without one counts with its quote.
  # @schema {type: [string, number], pattern: "^[0-9]{1,11}([.][0-9]{1,8})?$", minimum: 0, maximum: 99999999999}
  feePerTask: 30
  # The largest sum of `spec.maxFee` in any 24 hours, in SYM.
  # @schema {type: [string, number], pattern: "^[0-9]{1,11}([.][0-9]{1,8})?$", minimum: 0, maximum: 99999999999}
  feePerDay: 100
  # The largest `spec.privacy.epsilon` of a Task. A default budget is lowered to it.
  # @schema {type: [string, number], pattern: "^[0-9]{1,6}([.][0-9]{1,6})?$", minimum: 0, maximum: 999999}
  epsilonPerTask: 0.5
  # The largest epsilon of all Tasks in any 24 hours. Epsilons add in squares, so 1 allows four Tasks of 0.5. Without it, further Tasks without a schedule wait once a quarter of the submitter's budget is taken.
  # @schema {type: [string, number], pattern: "^([0-9]{1,6}([.][0-9]{1,6})?)?$", minimum: 0, maximum: 999999}
  epsilonPerDay: ""
  # The most that all schedules together take, in percent of the budget that was left when the period's first schedule got its share.
  # @schema {type: integer, minimum: 0, maximum: 100}
  scheduledPercent: 50

group:
  # If the masters run in another cluster: the Secret in the release's namespace whose key `kubeconfig` leads there.
  # @schema {pattern: "^[a-z0-9.-]{0,253}$"}
  kubeconfigSecret: ""
  # The submitter's namespace in the masters' cluster, which gets the signed Tasks. By default it has the name of `taskNamespace`.
  # @schema {pattern: "^[a-z0-9-]{0,63}$"}
  namespace: ""

# With `group.kubeconfigSecret`, the chart installs the Task's definition. Set to false if this cluster has it already.
installCrds: true

image:
  # Registry and path, such as registry.example/scs. It is put before an image that has no slash.
  registry: ""
  # Image of the signer, by digest in production.
  # @schema {minLength: 1}
  signer: scs-signer:0.11.0
  # When the kubelet fetches the image.
  # @schema {enum: [Always, IfNotPresent, Never]}
  pullPolicy: IfNotPresent

# Secrets with which the image is pulled, as in a pod: a list of `name`.
# @schema {type: array, maxItems: 16, items: {type: object, required: [name], properties: {name: {type: string}}}}
imagePullSecrets: []
# Labels of the nodes for the signer.
# @schema {type: object, additionalProperties: {type: string}}
nodeSelector: {}
# Taints that the signer tolerates, as in a pod.
# @schema {type: array, maxItems: 32, items: {type: object}}
tolerations: []
# PriorityClass of the signer.
# @schema {maxLength: 253}
priorityClassName: ""
# Affinity of the signer, as in a pod.
# @schema {type: object, additionalProperties: false, properties: {nodeAffinity: {type: object}, podAffinity: {type: object}, podAntiAffinity: {type: object}}}
affinity: {}
# Spread of the signer, as in a pod. A constraint without `labelSelector` counts the pods of the same program.
# @schema {type: array, maxItems: 8, items: {type: object, required: [maxSkew, topologyKey, whenUnsatisfiable]}}
topologySpreadConstraints: []

# Labels of every object, also of those that the signer makes. They don't replace SCS's own.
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
# Let the roles `edit` and `admin` read Tasks, where this chart installs their definition.
aggregateClusterRoles: true

# Set to true on OpenShift. The pod then takes the user id of its namespace.
openshift: false
# Requests and limits of the signer. It plans SQL with an embedded PostgreSQL.
# @schema {type: object}
resources:
  requests: { cpu: 100m, memory: 512Mi }
  limits: { memory: 2Gi }
# How much the signer logs.
# @schema {enum: [debug, info, warn, error]}
logLevel: info

alerts:
  # Make a PrometheusRule with alerts on Tasks that are stalled, queued or late, and the PodMonitor that has the signer's figures read. Needs the Prometheus operator's custom resources, and networkPolicy.metricsFrom.
  enabled: false
  # Labels by which your Prometheus chooses rules and monitors, such as `release: NAME` of kube-prometheus-stack.
  # @schema {type: object, additionalProperties: {type: string}}
  labels: {}
  # Where your people read docs/troubleshooting.md. The alert's `runbook_url` is this and the alert's heading.
  # @schema {pattern: '^[^ "#]+$'}
  runbookUrl: docs/troubleshooting.md

networkPolicy:
  # Make a NetworkPolicy that lets in only `metricsFrom`, and lets the signer reach only API servers and DNS. The cluster's CNI has to enforce it.
  enabled: true
  # Ports of this cluster's API server, behind its Service too, and of the server or proxy in `group.kubeconfigSecret`.
  # @schema {type: array, minItems: 1, maxItems: 8, items: {type: integer, minimum: 1, maximum: 65535}}
  apiServerPorts: [443, 6443]
  # The DNS servers, as a list of NetworkPolicy peers. Empty: pods labelled `k8s-app: kube-dns` in namespace kube-system.
  # @schema {type: array, maxItems: 16, items: {type: object}}
  dns: []
  # Who may read the signer's metrics on port 8081: a list of NetworkPolicy peers. Empty: nobody.
  # @schema {type: array, maxItems: 16, items: {type: object}}
  metricsFrom: []
