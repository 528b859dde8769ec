{{- $root := . }}
{{- range include "scs.seats" $ | splitList "," }}
{{- $i := atoi . }}
{{- $name := printf "scs-master-%d" $i }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
  {{- include "scs.metadata" $root | nindent 2 }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  {{- $wayIn := include "scs.nonEmpty" (dict "scp.symphony.foundation/public-domain" $root.Values.publicDomain "scp.symphony.foundation/masters" (include "scs.addresses" $root)) | fromJson }}
  {{- include "scs.metadata" (dict "root" $root "labels" (dict "app.kubernetes.io/name" "scs-master") "annotations" $wayIn) | nindent 2 }}
spec:
  selector: { app.kubernetes.io/name: scs-master, app.kubernetes.io/instance: {{ $name }} }
  # Masters must find each other before they are ready.
  publishNotReadyAddresses: true
  ports:
    - { name: peers, port: 7443, targetPort: peers, appProtocol: tls }
    - { name: public, port: 7444, targetPort: public, appProtocol: tls }
{{- $balancers := $root.Values.masters.loadBalancers | default dict }}
{{- if $balancers.enabled }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-public
  {{- include "scs.metadata" (dict "root" $root "annotations" $balancers.annotations) | nindent 2 }}
spec:
  type: LoadBalancer
  {{- if not $balancers.sourceRanges }}
  {{- fail "masters.loadBalancers.sourceRanges is required, because a stranger who reaches a master can fill its memory with connections. List the networks of the enterprises and of any other operators, such as [203.0.113.0/28]. To admit everybody, give [0.0.0.0/0] (docs/operate/clusters.md)" }}
  {{- end }}
  loadBalancerSourceRanges: {{ toJson $balancers.sourceRanges }}
  selector: { app.kubernetes.io/name: scs-master, app.kubernetes.io/instance: {{ $name }} }
  # A master that decides nothing still serves its log, which a replacement needs.
  publishNotReadyAddresses: true
  ports:
    - { name: public, port: {{ index ($balancers.ports | default (list 7444 7444 7444)) $i }}, targetPort: public }
{{- end }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  {{- $rollout := dict "scp.symphony.foundation/rollout" (include "scs.rollout" $root) }}
  {{- include "scs.metadata" (dict "root" $root "labels" (dict "app.kubernetes.io/name" "scs-master") "annotations" $rollout) | nindent 2 }}
spec:
  serviceName: {{ $name }}
  replicas: 1
  # An upgrade must not take two at once (N1): the pod of rollout.yaml deletes the pods in turn.
  updateStrategy: { type: OnDelete }
  selector:
    matchLabels: { app.kubernetes.io/name: scs-master, app.kubernetes.io/instance: {{ $name }} }
  template:
    metadata:
      {{- $labels := dict "app.kubernetes.io/name" "scs-master" "app.kubernetes.io/instance" $name }}
      {{- $digest := dict "scp.symphony.foundation/genesis-digest" (sha256sum $root.Values.genesis) }}
      {{- include "scs.podMetadata" (dict "root" $root "labels" $labels "annotations" $digest) | nindent 6 }}
    spec:
      serviceAccountName: {{ $name }}
      enableServiceLinks: false
      {{- with omit (include "scs.placementOf" (list $root "scs-master") | fromJson) "affinity" }}{{ toYaml . | nindent 6 }}{{ end }}
      terminationGracePeriodSeconds: 20
      securityContext: {{- include "scs.podSecurity" $root | nindent 8 }}
      affinity:
        {{- with $root.Values.affinity }}{{ toYaml . | nindent 8 }}{{ end }}
        {{- if not (hasKey ($root.Values.affinity | default dict) "podAntiAffinity") }}
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector: { matchLabels: { app.kubernetes.io/name: scs-master } }
            # A zonal volume keeps its master in the zone where it first ran.
            - weight: 100
              podAffinityTerm:
                topologyKey: topology.kubernetes.io/zone
                labelSelector: { matchLabels: { app.kubernetes.io/name: scs-master } }
        {{- end }}
      containers:
        - name: master
          image: {{ include "scs.image" (list $root "master") }}
          imagePullPolicy: {{ $root.Values.image.pullPolicy }}
          env:
            - { name: SCS_MASTER_INDEX, value: {{ $i | quote }} }
            - { name: SCS_GENESIS, value: /etc/scs/genesis/genesis.bin }
            - { name: SCS_KEYS, value: /etc/scs/keys }
            - { name: SCS_TLS, value: /etc/scs/keys }
            - { name: SCS_DATA, value: /var/lib/scs }
            - { name: SCS_PEERS, value: {{ include "scs.peers" $root | quote }} }
            {{- if include "scs.remoteSeats" $root }}
            - { name: SCS_SEATS, value: {{ include "scs.seats" $root | quote }} }
            {{- end }}
            {{- with $root.Values.chain.urlsSecret }}
            - name: SCS_CHAIN_URL
              valueFrom: { secretKeyRef: { name: {{ . }}, key: url-{{ $i }} } }
            {{- end }}
            {{- with include "scs.chain" (dict "root" $root "master" $i) }}
            - { name: SCS_CHAIN_URL, value: {{ . | quote }} }
            {{- end }}
            {{- with and (include "scs.hasChain" $root) $root.Values.chain.maxGasPrice }}
            - { name: SCS_MAX_GAS_PRICE, value: {{ int64 . | quote }} }
            {{- end }}
            {{- with $root.Values.chain.register }}
            - { name: SCS_REGISTER, value: {{ . | quote }} }
            {{- end }}
            {{- with $root.Values.chain.apiKeySecret }}
            - name: SCS_CHAIN_API_KEY
              valueFrom: { secretKeyRef: { name: {{ . }}, key: {{ or $root.Values.chain.urls $root.Values.chain.urlsSecret | empty | ternary "apiKey" (printf "apiKey-%d" $i) }} } }
            {{- end }}
            - { name: SCS_NAMESPACES, value: {{ join "," $root.Values.submitterNamespaces | quote }} }
            - { name: SCS_NAMESPACE, value: {{ $root.Release.Namespace | quote }} }
            - { name: SCS_LIVE_BLOCKS, value: {{ $root.Values.masters.liveBlocks | int | quote }} }
            {{- with $root.Values.masters.archive }}
            {{- if .bucket }}
            - { name: SCS_ARCHIVE, value: {{ .endpoint | empty | ternary (omit . "endpoint") . | toJson | quote }} }
            {{- end }}
            {{- end }}
            {{- if $root.Values.masters.restore }}
            - { name: SCS_RESTORE, value: "true" }
            {{- end }}
            - { name: SCS_METADATA, value: {{ include "scs.inherited" $root }} }
            - { name: SCS_LOG_LEVEL, value: {{ $root.Values.masters.logLevel | quote }} }
            {{- if ($root.Values.proxy).url }}{{ include "scs.proxyEnv" $root | nindent 12 }}{{ end }}
            {{- if ($root.Values.trustedCa).configMap }}
            - { name: NODE_EXTRA_CA_CERTS, value: /etc/scs/ca/{{ $root.Values.trustedCa.key | default "ca.crt" }} }
            {{- end }}
          ports:
            - { name: peers, containerPort: 7443 }
            - { name: public, containerPort: 7444 }
            - { name: health, containerPort: 8080 }
          startupProbe: { httpGet: { path: /livez, port: health }, periodSeconds: 2, timeoutSeconds: 5, failureThreshold: 300 }
          livenessProbe: { httpGet: { path: /livez, port: health }, periodSeconds: 30, timeoutSeconds: 30, failureThreshold: 6 }
          readinessProbe: { httpGet: { path: /readyz, port: health }, periodSeconds: 3, timeoutSeconds: 5 }
          securityContext: {{- include "scs.containerSecurity" $root | nindent 12 }}
          resources: {{- toYaml $root.Values.masters.resources | nindent 12 }}
          volumeMounts:
            - { name: genesis, mountPath: /etc/scs/genesis, readOnly: true }
            - { name: keys, mountPath: /etc/scs/keys, readOnly: true }
            - { name: data, mountPath: /var/lib/scs }
            - { name: tmp, mountPath: /tmp }
            {{- if ($root.Values.trustedCa).configMap }}
            - { name: ca, mountPath: /etc/scs/ca, readOnly: true }
            {{- end }}
      volumes:
        {{- with ($root.Values.trustedCa).configMap }}
        - name: ca
          configMap: { name: {{ . | quote }} }
        {{- end }}
        - name: genesis
          configMap: { name: scs-genesis }
        - name: keys
          secret: { secretName: {{ $name }}-keys, defaultMode: 288 }
        - name: tmp
          emptyDir: { medium: Memory, sizeLimit: 64Mi }
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata: {{ include "scs.claimMetadata" (list $root $name) }}
      spec:
        volumeMode: Filesystem
        accessModes: [ReadWriteOnce]
        {{- with $root.Values.masters.storageClassName }}
        storageClassName: {{ . }}
        {{- end }}
        resources: { requests: { storage: {{ $root.Values.masters.storage }} } }
{{- end }}
---
# One master at a time may be taken down on purpose (N1). It is ready again when it takes part, so the next one waits for that.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: scs-masters
  {{- include "scs.metadata" . | nindent 2 }}
spec:
  {{- $seats := include "scs.seats" . | splitList "," | len }}
  # The pod of scs-rollout counts for the links, and for the seats in other clusters. It is ready only while the group
  # would go on without any one master of this cluster.
  minAvailable: {{ eq (toString .Values.masters.restartOnUpgrade) "false" | ternary (sub $seats 1) $seats }}
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector: { matchExpressions: [{ key: app.kubernetes.io/name, operator: In, values: [scs-master, scs-rollout] }] }
