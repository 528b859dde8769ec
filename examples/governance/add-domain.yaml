# Adds a table to the demo's catalogue.
#   kubectl symphony group propose loyalty --reason "Ask about loyalty cards" -f add-domain.yaml --dry-run
# lists every fault of this file. Without --dry-run, and with --keys, it opens the vote.
table: retail.loyalty
description: Visits with a loyalty card.
# One statement may read both tables of a Vault.
joins: [retail.purchase]
columns:
  day: { type: date, finest: week, description: Day of the visit. }
  card_tier:
    groups: { premium: [GOLD, PLATINUM], basic: [BRONZE, SILVER] }
    otherwise: unknown
    from: tier
    description: Tier of the card, in two groups.
  points: { type: integer, range: [0, 500], description: Points earned. }
  spend: { type: decimal, places: 2, range: [0, 200], unit: dollars, description: Price paid at the visit. }
