# A hospital's whole Vault, to be kept in Git. docs/guides/gitops.md explains it.
apiVersion: scp.symphony.foundation/v1alpha1
kind: Vault
metadata:
  name: hospital
  namespace: alder
spec:
  enterprise: alder
  domains:
    - { name: study.patient, usages: [analytics], classes: [query, train] }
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
    - { actor: institute, statements: approved }
  # This list comes last, so that the output of `vault approve --print` can be appended.
  approvals:
    - name: institute-ages
      actor: institute
      usage: analytics
      parameters:
        - column: age
          from: "18"
      sql: |
        SELECT sex, count(*) AS patients
        FROM study.patient
        WHERE age >= 65
        GROUP BY 1
      digest: 0e0b051fb2ef119b195cedb1753d65507ff4e3ec22cc287a84e93b66b98b4ea4
      plan: H4sIAAAAAAACA22ST2+DMAzFv4vPaArt+JfztNuk3eseDBgaLQRGwroK8d2nJrCxacfYeb/37GQG+65fNRmQMCPUfUfKIEgE66b69jCQU2wcQoQwsianemMR5GlGqHo9deGEQC37S5Y/Ec4RQj8ETEUGYYlmBGWGySFI8dNtlHY8euH1wiMjyBmBxnbzMNSxv7nxV2HwXsHfNWMdrWHdbQhCZRy3q8cH6SlU0wRh2cW80xdfsI4cd2zcFqFWHRu7n5u1Xqd+9tgXhMhMWp93Fvvsfif/ZPd+21biCOFNmToops6GdVakuX7qr2Y1Dx15EnftlVV78eIQfe3NCJpN6y6eFQfvJoRqwusO3A/6PvMfynJeIIKKHOm+nRjk/PsjgAQuaj6kVU11nuVlFsfZ4SjSPGsEp0eR5ccmF6JMyvIgkrxIKCnK8pjEhRAUx1nxCMvyBcAcv2Z2AgAA
