table: global
description: Root of all domains.
overlapBound: 1000
fields:
  person.email:
    identifier: email
    description: E-mail address.
---
table: retail
overlapBound: 1000
---
table: retail.purchase
overlapBound: 2
columns:
  product_group: { values: [coffee, tea] }
  age_group: { values: [under_45, 45_and_over] }
  spend: integer
---
table: retail.ads
columns:
  campaign: { values: [spring, summer] }
---
table: retail.clicks
joins: [retail.ads]
columns:
  page: { values: [home, offer] }
---
table: retail.sale
columns:
  bill: key
  paid: boolean
---
table: brand.contact
columns:
  arm: { values: [sent, held_out] }
