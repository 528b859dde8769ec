# A Vault that gets sales every night, and its consents from Klaviyo.
# docs/guides/corrections.md and consents.md explain it. Give your own two addresses.
# It needs a group of your own: the demo lacks these sources, and its Vaults take all three places of retail.purchase.
# If your namespace has another Vault of that table, add the sources to that one, or see
# docs/operate/vault-operations.md#renaming-a-vault-and-successors.
apiVersion: scp.symphony.foundation/v1alpha1
kind: Vault
metadata:
  name: nightly
  namespace: alder
spec:
  enterprise: "0x7777777777777777777777777777777777777777777777777777777777777777"
  domains:
    - { name: retail.purchase, usages: [marketing], classes: [query] }
  sizeBand: 1
  subjects: { kind: email }
  importVolumeClaim: exports
  sources:
    # The tills send new, corrected and voided sales.
    - name: tills
      domain: retail.purchase
      format: csv
      path: tills/
      mapping:
        subject: customer
        producer: "0x7777777777777777777777777777777777777777777777777777777777777777"
        key: receipt
        changed: replace
        deleted: { column: status, values: [voided] }
        attributes:
          - { attribute: purchase.day, column: day }
          - { attribute: purchase.commodity, column: product }
    # The web shop sends the whole month so far, without keys.
    - name: web
      domain: retail.purchase
      format: csv
      path: web/
      mapping:
        subject: customer
        producer: "0x7777777777777777777777777777777777777777777777777777777777777777"
        replaces: { period: month }
        attributes:
          - { attribute: purchase.day, column: day }
          - { attribute: purchase.commodity, column: product }
    - name: klaviyo
      format: csv
      path: klaviyo/
      consents:
        subject: Email
        usages: [{ usage: marketing }]
        state: Email Marketing Consent
        granted: [SUBSCRIBED]
        revoked: [UNSUBSCRIBED]
        ignored: [NEVER_SUBSCRIBED]
        time: [Email Marketing Consent Timestamp]
