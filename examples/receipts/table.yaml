# Adds people's receipts to the demo's catalogue (docs/start/receipt.md).
table: retail.receipt
description: Receipts that people upload, with one row for each line.
columns:
  receipt_day: { type: date, from: receipt.day, finest: week, description: Day on the receipt. }
  is_luckin:
    trueFor: [Luckin Coffee]
    from: receipt.merchant
    description: Whether the shop was one of Luckin's.
  item_kind:
    groups: { coffee: [americano, espresso, latte], tea: [tea] }
    otherwise: other
    from: receipt.item
    description: Kind of item.
  receipt_spend: { type: integer, from: receipt.cents, range: [0, 50000], unit: cents, description: Paid for the line. }
# A Vault stores a receipt's lines under these names.
fields:
  receipt.day: { type: date, description: Day on the receipt. }
  receipt.merchant: { type: text, description: Name of the shop. }
  receipt.item: { type: text, description: Item bought. }
  receipt.cents: { type: integer, description: "Price paid, in cents." }
