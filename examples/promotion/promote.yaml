# Makes the reported column CHANNEL a field of retail.sale, and lets questions ask for it (README.md).
kind: catalogue
changes:
  - kind: promote
    local: CHANNEL
    attribute:
      name: retail.sale.channel
      domain: retail.sale
      # Imports find a column of this name, in any case, without a mapping.
      field: channel
      type: string
      state: active
      directlyQueryable: false
      description: Where the order was placed.
  - kind: addQuery
    attribute:
      name: channel
      domain: retail.sale
      state: active
      derivation: { kind: values, from: retail.sale.channel, values: [shop, web] }
      granularity: {}
      groupable: true
      description: Where the order was placed.
