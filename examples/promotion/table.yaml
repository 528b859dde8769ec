# The table before the promotion. It has no column for an order's channel.
table: retail.sale
description: Each customer's first order.
rows: one-per-subject
columns:
  cents: { type: integer, range: [0, 1000], description: Price paid. }
