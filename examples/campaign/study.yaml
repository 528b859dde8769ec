# What a coupon campaign's client wants to know, on the demo's three retailers:
#   kubectl symphony study -f study.yaml --explain
#   kubectl symphony study -f study.yaml --out results
name: coupons
title: Coffee purchases after the coupon campaigns
purpose: >
  Did households that redeemed a campaign's coupon from April to September 2017 buy more coffee
  in the last quarter? Households chose whether to redeem, so the study adjusts for their earlier
  purchases. That does not prove that the coupons caused a difference.
budget: 80%

cohort:
  sql: |
    WITH line AS (
      SELECT subject, spend, age_group, product_group = 'coffee' AS is_coffee,
        purchase_day < '2017-04-03' AS is_early, purchase_day >= '2017-10-02' AS is_late,
        coupon = 'campaign' AS has_coupon
      FROM retail.purchase
    )
    SELECT subject,
      bool_or(has_coupon AND NOT is_early AND NOT is_late) AS redeemed,
      bool_or(age_group = 'under_45') AS young,
      least(count(*) FILTER (WHERE is_early), 600) AS items_before,
      bool_or(is_coffee AND is_early) AS coffee_before,
      bool_or(is_coffee AND is_late) AS coffee_after,
      least(greatest(coalesce(sum(spend) FILTER (WHERE is_coffee AND is_late), 0), 0), 5000) AS cents_after
    FROM line GROUP BY subject
  criteria:
    Bought at least ten items in the first quarter: items_before >= 10
  people: 1700

labels:
  redeemed: Redeemed a coupon
  young: Known to be under 45
  items_before: Items in the first quarter
  coffee_before: Bought coffee in the first quarter
  coffee_after: Bought coffee in the last quarter
  cents_after: Cents spent on coffee, up to 5,000

steps:
  flow: { kind: flow }
  households: { kind: baseline, by: redeemed, variables: [young, items_before, coffee_before] }
  buyers: { kind: comparison, title: Buyers of coffee, by: redeemed, outcome: coffee_after }
  spend: { kind: comparison, title: Spending on coffee, by: redeemed, outcome: cents_after }
  adjusted:
    kind: logistic
    title: Buyers of coffee, adjusted for earlier purchases
    formula: coffee_after ~ redeemed + coffee_before + items_before
    risks: redeemed
    expect: { redeemed: 15%, coffee_after: 40% }
