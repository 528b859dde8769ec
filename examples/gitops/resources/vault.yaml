apiVersion: scp.symphony.foundation/v1alpha1
kind: Vault
metadata:
  name: hospital
  namespace: alder
spec:
  enterprise: alder
  domains:
    - { name: study.patient, usages: [analytics], classes: [query] }
  sizeBand: 2
  # The hospital's own systems write their exports to this claim.
  importVolumeClaim: exports
  sources:
    - domain: study.patient
      format: csv
      path: study.patient.csv
      mapping: { subject: id }
    - format: csv
      path: consents.csv
      whole: true # each export has all decisions; files of changes belong into a folder
      schedule: { cron: "@hourly" }
      consents:
        subject: id
        usages: [{ usage: analytics }]
        state: consent
        granted: [given]
        revoked: [withdrawn]
        time: [decided]
  rules:
    - { actor: institute, statements: any }
