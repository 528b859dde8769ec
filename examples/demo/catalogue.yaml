# The semantic catalogue of the demo: what fields mean (canonical), and what may be asked of them (query attributes).
# Its digest is the semantic_version. Commodity names are those of The Complete Journey.
domains:
  - { name: global, overlapBound: 1000, description: Root of all domains. }
  - { name: retail, parent: global, overlapBound: 1000, description: Domain family of retail trade. }
  - { name: retail.purchase, parent: retail, overlapBound: 3, description: Purchases of households at shops. At most three Vaults hold one household. }
canonicalAttributes:
  - { name: purchase.day, domain: retail.purchase, type: date, state: active, directlyQueryable: false, description: Day of the purchase. }
  - { name: purchase.commodity, domain: retail.purchase, type: string, state: active, directlyQueryable: false, description: Commodity group of the product bought. }
  - { name: household.age, domain: retail.purchase, type: string, state: active, directlyQueryable: false, description: Age band of the head of the household. }
  - { name: purchase.cents, domain: retail.purchase, type: integer, state: active, directlyQueryable: false, description: "Price paid, in cents." }
  - { name: purchase.coupon, domain: retail.purchase, type: string, state: active, directlyQueryable: false, description: "Kind of coupon that came with the purchase, if any." }
queryAttributes:
  - name: purchase_day
    domain: retail.purchase
    state: active
    derivation: { kind: aggregate, from: purchase.day, unit: day }
    granularity: { minimumDays: 7 }
    groupable: false
    description: Day of the purchase, in ranges of at least a week.
  - name: product_group
    domain: retail.purchase
    state: active
    derivation:
      kind: bucket
      from: purchase.commodity
      buckets:
        - { name: coffee, values: [COFFEE] }
        - { name: tea, values: [TEAS, DRY TEA/COFFEE/COCO MIX] }
        - { name: cheese, values: [CHEESE, CHEESES] }
        - { name: soft_drinks, values: [SOFT DRINKS] }
        - { name: beer, values: [BEERS/ALES] }
      otherwise: other
    granularity: { minimumBuckets: 1 }
    groupable: false
    description: Group of goods bought.
  - name: age_group
    domain: retail.purchase
    state: active
    derivation:
      kind: bucket
      from: household.age
      buckets:
        - { name: under_45, values: [19-24, 25-34, 35-44] }
        - { name: 45_and_over, values: [45-54, 55-64, 65+] }
      otherwise: unknown
    granularity: { minimumBuckets: 1 }
    groupable: true
    description: Age of the head of the household, in two groups.
  - name: age_band
    domain: retail.purchase
    state: active
    derivation:
      kind: bucket
      from: household.age
      buckets:
        - { name: 19_to_24, values: [19-24] }
        - { name: 25_to_34, values: [25-34] }
        - { name: 35_to_44, values: [35-44] }
        - { name: 45_to_54, values: [45-54] }
        - { name: 55_to_64, values: [55-64] }
        - { name: 65_and_over, values: [65+] }
      otherwise: unknown
    granularity: { minimumBuckets: 1 }
    groupable: true
    description: Age of the head of the household, in six bands; some are small enough to be suppressed.
  - name: spend
    domain: retail.purchase
    state: active
    derivation: { kind: aggregate, from: purchase.cents, unit: number }
    granularity: {}
    groupable: false
    measure: { low: 0, high: 20000, grid: [0, 250, 500, 1000, 1500, 2000, 3000, 4000, 6000, 8000, 12000, 20000] }
    description: Spending of a household on what matched, in cents, clipped to 200 dollars.
  - name: total_spend
    domain: retail.purchase
    state: active
    derivation: { kind: aggregate, from: purchase.cents, unit: number }
    granularity: {}
    groupable: false
    measure: { low: 0, high: 1000000 }
    description: Spending of a household over months, in cents, clipped to 10,000 dollars.
  - name: coupon
    domain: retail.purchase
    state: active
    derivation:
      kind: bucket
      from: purchase.coupon
      buckets:
        - { name: campaign, values: [campaign] }
        - { name: maker, values: [maker] }
      otherwise: none
    granularity: { minimumBuckets: 1 }
    groupable: false
    description: The household redeemed a campaign's coupon on that day, or else a manufacturer's coupon for this product.
