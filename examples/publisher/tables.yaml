# A publisher has the first two tables, and a brand the third. Each company has its own numbers for its people.
table: publisher.viewer
rows: one-per-subject
subject: viewer_id
unshared: [email]
columns:
  email: { identifier: email, joins: [brand.sale] }
  plan: [free, paid]
---
table: publisher.ad
subject: viewer_id
unshared: [email]
joins: [publisher.viewer]
maxRows: 3
heaviest: 4%
columns:
  email: { identifier: email, joins: [brand.sale] }
  shown: date
---
table: brand.sale
subject: customer_id
maxRows: 2
heaviest: 4%
columns:
  email: { identifier: email }
  sold: date
