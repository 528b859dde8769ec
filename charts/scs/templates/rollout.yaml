{{- if ne (toString .Values.masters.restartOnUpgrade) "false" }}
{{- $mark := include "scs.rollout" . }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: scs-rollout
  {{- include "scs.metadata" . | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: scs-rollout
  {{- include "scs.metadata" . | nindent 2 }}
rules:
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames: {{ include "scs.seatNames" (list . "scs-master-%s") }}
    verbs: [get]
  - apiGroups: [""]
    resources: [pods]
    resourceNames: {{ include "scs.seatNames" (list . "scs-master-%s-0") }}
    verbs: [get, delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: scs-rollout
  {{- include "scs.metadata" . | nindent 2 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: scs-rollout }
subjects:
  - { kind: ServiceAccount, name: scs-rollout, namespace: {{ .Release.Namespace }} }
---
# Restarts the masters one at a time (N1), and becomes ready once they all are. Helm's --wait needs that, because it
# waits neither for a Job nor for a StatefulSet with OnDelete. Other values give another mark, and so a new pod.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: scs-rollout
  {{- include "scs.metadata" (dict "root" . "labels" (dict "app.kubernetes.io/name" "scs-rollout")) | nindent 2 }}
spec:
  replicas: 1
  # Two pods could each restart a master.
  strategy: { type: Recreate }
  # Each of three masters has ten minutes to start.
  progressDeadlineSeconds: 2400
  selector: { matchLabels: { app.kubernetes.io/name: scs-rollout } }
  template:
    metadata:
      # Its NetworkPolicy would cut off a mesh's proxy.
      {{- include "scs.podMetadata" (dict "root" . "labels" (dict "app.kubernetes.io/name" "scs-rollout" "sidecar.istio.io/inject" "false")) | nindent 6 }}
    spec:
      serviceAccountName: scs-rollout
      enableServiceLinks: false
      terminationGracePeriodSeconds: 1
      {{- $placement := include "scs.placement" . | fromJson }}
      {{- if eq (include "scs.seats" . | splitList "," | len) 1 }}
      {{- /* A drain may evict this pod first. On a cluster's only node its successor would stay Pending, and block the master's eviction. */}}
      {{- $cordon := dict "key" "node.kubernetes.io/unschedulable" "operator" "Exists" "effect" "NoSchedule" }}
      {{- $_ := set $placement "tolerations" (append ($placement.tolerations | default list) $cordon) }}
      {{- /* It follows its master, or it would return to a drained node for ever, which is the emptiest. */}}
      {{- $master := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" (dict "matchLabels" (dict "app.kubernetes.io/name" "scs-master")) }}
      {{- $beside := dict "preferredDuringSchedulingIgnoredDuringExecution" (list (dict "weight" 100 "podAffinityTerm" $master)) }}
      {{- $_ := set $placement "affinity" (set ($placement.affinity | default dict) "podAffinity" $beside) }}
      {{- end }}
      {{- with $placement }}{{ toYaml . | nindent 6 }}{{ end }}
      securityContext: {{- include "scs.podSecurity" . | nindent 8 }}
      containers:
        - name: rollout
          image: {{ include "scs.image" (list . "master") }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args: [rollout, {{ .Release.Namespace | quote }}, {{ $mark | quote }}]
          {{- if include "scs.remoteSeats" . }}
          env: [{ name: SCS_SEATS, value: {{ include "scs.seats" . | quote }} }]
          {{- end }}
          ports: [{ name: health, containerPort: 8080 }]
          readinessProbe: { httpGet: { path: /readyz, port: health }, periodSeconds: 5, timeoutSeconds: 5, failureThreshold: 1 }
          securityContext: {{- include "scs.containerSecurity" . | nindent 12 }}
          resources: {{ include "scs.resources" (list .Values.rollout "20m" "96Mi" "256Mi") }}
{{- if .Values.networkPolicy.enabled }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: scs-rollout
  {{- include "scs.metadata" . | nindent 2 }}
spec:
  podSelector: { matchLabels: { app.kubernetes.io/name: scs-rollout } }
  policyTypes: [Ingress, Egress]
  egress:
    - to: [{ podSelector: { matchLabels: { app.kubernetes.io/name: scs-master } } }]
      ports: [{ port: 8080, protocol: TCP }]
    - ports:
        {{- range .Values.networkPolicy.apiServerPorts }}
        - { port: {{ . }}, protocol: TCP }
        {{- end }}
{{- end }}
{{- end }}
