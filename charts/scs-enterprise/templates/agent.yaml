{{- include "enterprise.genesis" . }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: scs-genesis
  {{- include "scs.metadata" . | nindent 2 }}
data:
  genesis.bin: {{ .Values.genesis | toJson }}
{{- with (.Values.hardware).initdata }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: scs-initdata
  {{- include "scs.metadata" $ | nindent 2 }}
binaryData:
  initdata.toml: {{ b64enc . | quote }}
  {{- with $.Values.hardware.previousInitdata }}
  previous.toml: {{ b64enc . | quote }}
  {{- end }}
{{- end }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: scs-agent
  {{- include "scs.metadata" . | nindent 2 }}
---
# In this namespace only (N10).
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: scs-agent
  {{- include "scs.metadata" . | nindent 2 }}
rules:
  - apiGroups: [scp.symphony.foundation]
    resources: [vaults]
    verbs: [get, list, watch]
  - apiGroups: [scp.symphony.foundation]
    resources: [slices]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [scp.symphony.foundation]
    resources: [vaults/status, slices/status]
    verbs: [get, patch, update]
  # To own what it makes.
  - apiGroups: [scp.symphony.foundation]
    resources: [vaults/finalizers, slices/finalizers]
    verbs: [update]
  - apiGroups: [""]
    resources: [pods]
    verbs: [get, list, watch, create, delete]
  - apiGroups: [""]
    resources: [configmaps, services]
    verbs: [get, create, patch]
  {{- if ((.Values.hardware).collateral).renew }}
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [scs-collateral]
    verbs: [update]
  {{- end }}
  # A Service for subjects, when its Vault no longer serves them.
  - apiGroups: [""]
    resources: [services]
    verbs: [delete]
  # The data keys that it makes; it reads them to know that they exist. Of one that it finds it changes the owners alone, so that the key outlives
  # its Vault. It also copies the passwords that a Vault's sources name into one Secret of that Vault.
  - apiGroups: [""]
    resources: [secrets]
    verbs: [get, create, update]
  # For the journal's copy and the backups of a Vault. It enlarges claims, and can't delete one.
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    verbs: [get, list, create, patch]
  # A restore onto a new volume needs a new StatefulSet. The old one's claim stays.
  - apiGroups: [apps]
    resources: [statefulsets]
    verbs: [get, create, patch, delete]
  - apiGroups: [apps]
    resources: [deployments]
    resourceNames: [scs-agent]
    verbs: [get]
  # The agent's earlier revisions name the enclaves that ran before an upgrade.
  - apiGroups: [apps]
    resources: [replicasets]
    verbs: [list]
  - apiGroups: [networking.k8s.io]
    resources: [networkpolicies]
    verbs: [get, create, patch]
  - apiGroups: [events.k8s.io]
    resources: [events]
    verbs: [create, patch, update]
  {{- if include "enterprise.onHardware" . }}
  # Only a pod's events say why its confidential guest does not start.
  - apiGroups: [events.k8s.io]
    resources: [events]
    verbs: [list]
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: scs-agent
  {{- include "scs.metadata" . | nindent 2 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: scs-agent }
subjects:
  - { kind: ServiceAccount, name: scs-agent, namespace: {{ .Release.Namespace }} }
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: scs-agent
  {{- include "scs.metadata" (dict "root" . "labels" (dict "app.kubernetes.io/name" "scs-agent")) | nindent 2 }}
spec:
  replicas: 1
  strategy: { type: Recreate }
  selector: { matchLabels: { app.kubernetes.io/name: scs-agent } }
  template:
    metadata:
      {{- $digests := dict "scp.symphony.foundation/genesis-digest" (sha256sum .Values.genesis) }}
      {{- with (.Values.hardware).initdata }}{{ $_ := set $digests "scp.symphony.foundation/initdata-digest" (sha256sum .) }}{{ end }}
      {{- include "scs.podMetadata" (dict "root" . "labels" (dict "app.kubernetes.io/name" "scs-agent") "annotations" $digests) | nindent 6 }}
    spec:
      serviceAccountName: scs-agent
      enableServiceLinks: false
      {{- with include "scs.placementOf" (list . "scs-agent") | fromJson }}{{ toYaml . | nindent 6 }}{{ end }}
      securityContext:
        runAsNonRoot: true
        {{- if not .Values.openshift }}
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        {{- end }}
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: agent
          image: {{ include "scs-enterprise.image" (list . "agent") }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          env:
            - { name: SCS_NAMESPACE, value: {{ .Release.Namespace | quote }} }
            - { name: SCS_GENESIS, value: /etc/scs/genesis/genesis.bin }
            - { name: SCS_KEYS, value: /etc/scs/keys }
            - { name: SCS_TLS, value: /etc/scs/tls }
            - { name: SCS_MASTERS, value: {{ join "," .Values.masters | quote }} }
            - { name: SCS_IMAGE_VAULT, value: {{ include "scs-enterprise.image" (list . "vault") | quote }} }
            - { name: SCS_IMAGE_SIDECAR, value: {{ include "scs-enterprise.image" (list . "sidecar") | quote }} }
            - { name: SCS_IMAGE_EXECUTOR, value: {{ include "scs-enterprise.image" (list . "executor") | quote }} }
            {{- if .Values.image.reader }}
            - { name: SCS_IMAGE_READER, value: {{ include "scs-enterprise.image" (list . "reader") | quote }} }
            {{- end }}
            {{- range $ending, $measurement := .Values.image.measurements }}
            {{- if hasSuffix $ending $.Values.image.sidecar }}
            - { name: SCS_MEASUREMENT, value: {{ $measurement | quote }} }
            {{- end }}
            {{- end }}
            - { name: SCS_IMAGE_PULL_POLICY, value: {{ .Values.image.pullPolicy | quote }} }
            {{- with .Values.runtimeClassName }}
            - { name: SCS_RUNTIME_CLASS, value: {{ . | quote }} }
            {{- end }}
            {{- with (.Values.hardware).initdata }}
            - { name: SCS_INITDATA, value: /etc/scs/initdata/initdata.toml }
            {{- if $.Values.hardware.previousInitdata }}
            - { name: SCS_PREVIOUS_INITDATA, value: /etc/scs/initdata/previous.toml }
            {{- end }}
            {{- end }}
            {{- if ((.Values.hardware).collateral).renew }}
            - { name: SCS_RENEW_COLLATERAL, value: "true" }
            {{- with .Values.hardware.collateral.mirror }}
            - { name: SCS_COLLATERAL_MIRROR, value: {{ . | quote }} }
            {{- end }}
            {{- end }}
            - { name: SCS_PLACEMENT, value: {{ include "scs.placementValues" . | quote }} }
            - { name: SCS_METADATA, value: {{ include "scs.inherited" . }} }
            - { name: SCS_RESOURCES, value: {{ include "enterprise.resources" . | quote }} }
            - { name: SCS_SLICE_MEMORY, value: {{ .Values.slices.scratch | quote }} }
            - { name: SCS_SUBJECTS_PER_POD, value: {{ .Values.slices.subjectsPerPod | default 1048576 | int64 | quote }} }
            - { name: SCS_MOST_PODS, value: {{ .Values.slices.mostPods | default 8 | quote }} }
            - { name: SCS_WARM_LEAST, value: {{ (.Values.slices.warm).least | default 0 | quote }} }
            - { name: SCS_WARM_MOST, value: {{ (.Values.slices.warm).most | default 4 | quote }} }
            - { name: SCS_WARM_TASKS, value: {{ (.Values.slices.warm).tasks | default 16 | quote }} }
            - { name: SCS_FRESH_PROCESSES, value: {{ (.Values.slices.warm).freshProcesses | default false | quote }} }
            - { name: SCS_WARM_IDLE_SECONDS, value: {{ (.Values.slices.warm).idleSeconds | default 3600 | quote }} }
            {{- with (.Values.joins).buckets }}
            - { name: SCS_JOIN_BUCKETS, value: {{ join "," . | quote }} }
            {{- end }}
            - { name: SCS_VAULT_REQUEST_PERCENT, value: {{ (.Values.vaults).memoryRequestPercent | default 75 | quote }} }
            {{- if or .Values.slices.anyNode (splitList "\n" .Values.genesis | first | fromJson | dig "profile" "" | eq "pilot") }}
            - { name: SCS_ANY_NODE, value: "true" }
            {{- end }}
            - { name: SCS_SUBJECT_RIGHTS, value: {{ .Values.subjectRights.enabled | quote }} }
            - { name: SCS_RIGHTS_SERVICE, value: {{ .Values.subjectRights.serviceType | quote }} }
            {{- if (.Values.sponsor).enabled }}
            - { name: SCS_SPONSOR, value: "scs-sponsor.{{ .Release.Namespace }}.svc:7447" }
            {{- end }}
            - { name: SCS_DNS, value: {{ include "scs.dns" . | quote }} }
            {{- if .Values.openshift }}
            - { name: SCS_OPENSHIFT, value: "true" }
            {{- end }}
            {{- if (.Values.proxy).url }}
            - { name: SCS_PROXY, value: {{ .Values.proxy.url | quote }} }
            {{- with .Values.proxy.urlSecret }}
            - { name: SCS_PROXY_SECRET, value: {{ . | quote }} }
            {{- end }}
            {{- if .Values.networkPolicy.enabled }}
            - { name: SCS_PROXY_PEERS, value: {{ include "enterprise.proxyPeers" . | quote }} }
            {{- end }}
            - { name: SCS_NO_PROXY, value: {{ include "enterprise.noProxy" . | quote }} }
            {{- include "enterprise.proxyEnv" . | nindent 12 }}
            {{- end }}
            {{- with (.Values.trustedCa).configMap }}
            - { name: SCS_TRUSTED_CA, value: {{ printf "%s/%s" . ($.Values.trustedCa.key | default "ca.crt") | quote }} }
            {{- end }}
            {{- $hasCa := and ((.Values.hardware).collateral).renew (.Values.trustedCa).configMap }}
            {{- if $hasCa }}
            - { name: NODE_EXTRA_CA_CERTS, value: /etc/scs/ca/{{ .Values.trustedCa.key | default "ca.crt" }} }
            {{- end }}
            - { name: SCS_LOG_LEVEL, value: {{ .Values.agent.logLevel | quote }} }
          ports: [{ name: health, containerPort: 8080 }]
          startupProbe: { httpGet: { path: /livez, port: health }, periodSeconds: 2, timeoutSeconds: 5, failureThreshold: 300 }
          livenessProbe: { httpGet: { path: /livez, port: health }, periodSeconds: 30, timeoutSeconds: 30, failureThreshold: 6 }
          readinessProbe: { httpGet: { path: /readyz, port: health }, periodSeconds: 3, timeoutSeconds: 5 }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          resources: {{- toYaml .Values.agent.resources | nindent 12 }}
          volumeMounts:
            - { name: genesis, mountPath: /etc/scs/genesis, readOnly: true }
            - { name: keys, mountPath: /etc/scs/keys, readOnly: true }
            - { name: tls, mountPath: /etc/scs/tls, readOnly: true }
            {{- with (.Values.hardware).initdata }}
            - { name: initdata, mountPath: /etc/scs/initdata, readOnly: true }
            {{- end }}
            {{- if $hasCa }}
            - { name: ca, mountPath: /etc/scs/ca, readOnly: true }
            {{- end }}
            - { name: tmp, mountPath: /tmp }
      volumes:
        - name: genesis
          configMap: { name: scs-genesis }
        - name: keys
          secret: { secretName: scs-agent-keys, defaultMode: 288 }
        - name: tls
          secret: { secretName: scs-tls, defaultMode: 288 }
        {{- with (.Values.hardware).initdata }}
        - name: initdata
          configMap: { name: scs-initdata }
        {{- end }}
        {{- if $hasCa }}
        - name: ca
          configMap: { name: {{ .Values.trustedCa.configMap | quote }} }
        {{- end }}
        - name: tmp
          emptyDir: { medium: Memory, sizeLimit: 64Mi }
