# A Vault that follows a database and two tables. docs/guides/sources.md explains each part.
# It needs a group of your own: the demo lacks these sources, and its Vaults take all three places of retail.purchase.
# If your namespace has another Vault of that table, add the sources to that one, or see
# docs/operate/vault-operations.md#renaming-a-vault-and-successors.
apiVersion: scp.symphony.foundation/v1alpha1
kind: Vault
metadata:
  name: orders
  namespace: alder
spec:
  enterprise: "${alder}"
  domains:
    - { name: retail.purchase, usages: [analytics], classes: [query] }
  sizeBand: 1
  cloudSecret: cloud-keys
  sources:
    - name: shop
      domain: retail.purchase
      postgres:
        host: shop.db.example.org
        database: shop
        secret: shop-reader # has the label scp.symphony.foundation/source=true
        query: SELECT id, customer, sold_at, product, status, updated_at FROM sales
        cursor: updated_at
        deletedRows: remove
      schedule: { cron: "*/15 * * * *", lateAfterHours: 6 }
      mapping:
        subject: customer
        producer: "${alder}"
        key: id
        changed: replace
        deleted: { column: status, values: [voided] }
        timeZone: Asia/Singapore
        attributes:
          - { attribute: purchase.day, column: sold_at }
          - { attribute: purchase.commodity, column: product }
    - name: tills
      domain: retail.purchase
      format: delta
      s3: { bucket: alder-lake, region: eu-central-1 }
      path: gold/tills/
      schedule: { cron: "30 2 * * *", timeZone: Asia/Singapore, lateAfterHours: 26 }
      mapping:
        subject: customer
        producer: "${alder}"
        attributes:
          - { attribute: purchase.commodity, column: product }
    - name: app
      domain: retail.purchase
      format: iceberg
      s3: { bucket: alder-lake, region: eu-central-1 }
      path: warehouse/shop/app/
      schedule: { cron: "@hourly" }
      mapping:
        subject: customer
        producer: "${alder}"
        attributes:
          - { attribute: purchase.commodity, column: product }
