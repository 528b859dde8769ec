# Last week's sales as a CSV file, every Monday. docs/guides/serve.md has the steps.
apiVersion: v1
kind: ConfigMap
metadata: { name: weekly-report, namespace: roastery }
data:
  report.sql: |
    -- Last week's sales by age
    SELECT age_group, sum(spend) AS cents FROM retail.purchase
    WHERE purchase_day >= current_date - 7 AND purchase_day < current_date
    GROUP BY 1 ORDER BY 1;
---
apiVersion: batch/v1
kind: CronJob
metadata: { name: weekly-report, namespace: roastery }
spec:
  schedule: "0 6 * * 1"
  timeZone: Etc/UTC
  concurrencyPolicy: Forbid
  # A run that is up to five days late still reports on the right week.
  startingDeadlineSeconds: 432000
  jobTemplate:
    spec:
      backoffLimit: 3
      activeDeadlineSeconds: 7200
      template:
        spec:
          serviceAccountName: weekly-report
          restartPolicy: Never
          securityContext:
            runAsNonRoot: true
            runAsUser: 65532
            fsGroup: 65532
            seccompProfile: { type: RuntimeDefault }
          containers:
            - name: report
              image: registry.example/scs/scs-plugin:0.11.0
              args:
                - sql
                - --file=/sql/report.sql
                - --today=monday
                - --budget=10%
                - --max-fee=20
                - --keys=/keys
                - --genesis=/keys/genesis.bin
                - --output=csv
                - --out=/reports/sales-{today}.csv
              resources:
                requests: { cpu: 100m, memory: 512Mi }
                limits: { memory: 1Gi }
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities: { drop: [ALL] }
              volumeMounts:
                - { name: sql, mountPath: /sql, readOnly: true }
                - { name: keys, mountPath: /keys, readOnly: true }
                - { name: reports, mountPath: /reports }
          volumes:
            - { name: sql, configMap: { name: weekly-report } }
            - { name: keys, secret: { secretName: weekly-report, defaultMode: 288 } } # 0440
            - { name: reports, persistentVolumeClaim: { claimName: weekly-report } }
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: weekly-report, namespace: roastery }
spec:
  accessModes: [ReadWriteOnce]
  resources: { requests: { storage: 1Gi } }
---
# The submitter must list system:serviceaccount:roastery:weekly-report among its Kubernetes users.
apiVersion: v1
kind: ServiceAccount
metadata: { name: weekly-report, namespace: roastery }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: weekly-report, namespace: roastery }
rules:
  # The list of Tasks is where a second run finds the first one's answer.
  - { apiGroups: [scp.symphony.foundation], resources: [tasks], verbs: [create, get, list] }
  # A Task's sealed result is a ConfigMap.
  - { apiGroups: [""], resources: [configmaps], verbs: [get] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: weekly-report, namespace: roastery }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: weekly-report }
subjects: [{ kind: ServiceAccount, name: weekly-report, namespace: roastery }]
