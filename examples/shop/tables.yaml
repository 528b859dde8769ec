# A shop's database as it is: a line has no customer, and products and suppliers have no person.
table: shop.customer
rows: one-per-subject
subject: customer_id
columns:
  segment: [home, business]
---
table: shop.orders
heaviest: 4%
subject: customer_id
key: order_id
links:
  customer_id: shop.customer
columns:
  order_id: key
  ordered: { type: date, finest: month }
---
table: shop.line
heaviest: 5%
subject: { through: order_id }
key: [order_id, line_number]
links:
  order_id: shop.orders
  product_id: shop.product
columns:
  order_id: key
  line_number: integer
  product_id: integer
  quantity: { type: integer, range: [1, 10], heaviest: 5% }
---
table: shop.product
rows: without-people
key: product_id
links:
  supplier_id: shop.supplier
columns:
  product_id: integer
  supplier_id: integer
  category: [coffee, tea, cocoa]
  price: { type: decimal, places: 2, range: [0, 30] }
---
table: shop.supplier
rows: without-people
key: supplier_id
columns:
  supplier_id: integer
  country: [Brazil, India, Kenya]
