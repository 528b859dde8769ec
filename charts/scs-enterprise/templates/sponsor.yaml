{{- if (.Values.sponsor).enabled }}
{{- $sponsor := .Values.sponsor }}
{{- $own := dict "app.kubernetes.io/name" "scs-sponsor" }}
{{- if not .Values.subjectRights.enabled }}{{ fail "sponsor.enabled needs subjectRights.enabled: people reach the sponsor through their Vault's page" }}{{ end }}
{{- if not (splitList "\n" .Values.genesis | first | fromJson).chain }}{{ fail "sponsor.enabled needs a group with a chain, and this genesis names none" }}{{ end }}
{{- if not $sponsor.chainUrl }}{{ fail "sponsor.chainUrl is required: an Aptos fullnode's REST API, ending in /v1" }}{{ end }}
{{- if not .Values.image.sponsor }}{{ fail "the sponsor's default values are missing: upgrade with --reset-then-reuse-values" }}{{ end }}
apiVersion: v1
kind: Service
metadata:
  name: scs-sponsor
  {{- include "scs.metadata" . | nindent 2 }}
spec:
  selector: {{ toJson $own }}
  ports: [{ name: https, port: 7447, targetPort: https }]
---
# One pod, whose volume keeps the quotas.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: scs-sponsor
  {{- include "scs.metadata" (dict "root" . "labels" $own) | nindent 2 }}
spec:
  serviceName: scs-sponsor
  replicas: 1
  # Otherwise an upgrade would wait for a pod that a wrong value keeps from starting.
  podManagementPolicy: Parallel
  selector: { matchLabels: {{ toJson $own }} }
  template:
    metadata:
      {{- include "scs.podMetadata" (dict "root" . "labels" $own) | nindent 6 }}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      {{- with include "scs.placementOf" (list . "scs-sponsor") | fromJson }}{{ toYaml . | nindent 6 }}{{ end }}
      securityContext:
        runAsNonRoot: true
        {{- if not .Values.openshift }}
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        {{- end }}
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: sponsor
          image: {{ include "scs-enterprise.image" (list . "sponsor") }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args: [sponsor]
          env:
            - { name: SCS_GENESIS, value: /etc/scs/genesis/genesis.bin }
            - { name: SCS_KEYS, value: /etc/scs/keys }
            - { name: SCS_TLS, value: /etc/scs/tls }
            - { name: SCS_VAULTS_TLS, value: /etc/scs/vaults-tls }
            - { name: SCS_DATA, value: /var/lib/scs }
            - { name: SCS_CHAIN_URL, value: {{ $sponsor.chainUrl | quote }} }
            - name: SCS_CHAIN_API_KEY
              valueFrom: { secretKeyRef: { name: scs-sponsor-keys, key: apiKey, optional: true } }
            - { name: SCS_MINIMUM_SYM, value: {{ float64 $sponsor.minimumSym | printf "%.8f" | quote }} }
            - { name: SCS_APT_PER_DAY, value: {{ float64 $sponsor.aptPerDay | printf "%.8f" | quote }} }
            - { name: SCS_TRANSACTIONS_PER_YEAR, value: {{ int64 $sponsor.transactionsPerYear | quote }} }
            {{- with $sponsor.maxGasPrice }}
            - { name: SCS_MAX_GAS_PRICE, value: {{ int64 . | quote }} }
            {{- end }}
            {{- if (.Values.proxy).url }}
            {{- include "enterprise.proxyEnv" . | nindent 12 }}
            {{- end }}
          ports: [{ name: https, containerPort: 7447 }, { name: health, containerPort: 8080 }]
          startupProbe: { httpGet: { path: /livez, port: health }, periodSeconds: 2, timeoutSeconds: 5, failureThreshold: 300 }
          livenessProbe: { httpGet: { path: /livez, port: health }, periodSeconds: 30, timeoutSeconds: 30, failureThreshold: 6 }
          readinessProbe: { httpGet: { path: /readyz, port: health }, periodSeconds: 3, timeoutSeconds: 5 }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          resources: {{- toYaml $sponsor.resources | nindent 12 }}
          volumeMounts:
            - { name: genesis, mountPath: /etc/scs/genesis, readOnly: true }
            - { name: keys, mountPath: /etc/scs/keys, readOnly: true }
            - { name: tls, mountPath: /etc/scs/tls, readOnly: true }
            - { name: vaults-tls, mountPath: /etc/scs/vaults-tls, readOnly: true }
            - { name: data, mountPath: /var/lib/scs }
      volumes:
        - name: genesis
          configMap: { name: scs-genesis }
        - name: keys
          secret: { secretName: scs-sponsor-keys, defaultMode: 288 }
        - name: tls
          secret: { secretName: scs-sponsor-tls, defaultMode: 288 }
        # The Vaults' certificate, without its key.
        - name: vaults-tls
          secret: { secretName: scs-tls, defaultMode: 288, items: [{ key: tls.crt, path: tls.crt }] }
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata: {{ include "scs.claimMetadata" (list . "scs-sponsor") }}
      spec:
        volumeMode: Filesystem
        accessModes: [ReadWriteOnce]
        {{- with $sponsor.storageClassName }}
        storageClassName: {{ . | quote }}
        {{- end }}
        resources: { requests: { storage: 1Gi } }
{{- if .Values.networkPolicy.enabled }}
{{- $url := urlParse $sponsor.chainUrl }}
---
# In from the Vaults of this namespace; out to the fullnode's port and DNS.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: scs-sponsor
  {{- include "scs.metadata" . | nindent 2 }}
spec:
  podSelector: { matchLabels: {{ toJson $own }} }
  policyTypes: [Ingress, Egress]
  ingress:
    - from: [{ podSelector: { matchLabels: { app.kubernetes.io/name: scs-vault } } }]
      ports: [{ port: 7447, protocol: TCP }]
  egress:
    - ports: [{ port: {{ regexFind ":[0-9]+$" $url.host | trimPrefix ":" | default (eq $url.scheme "http" | ternary "80" "443") }}, protocol: TCP }]
    {{- include "scs.commonEgress" . | nindent 4 }}
{{- end }}
{{- end }}
