# Adds a domain object by object, as a group below version 5 of the protocol does.
kind: catalogue
changes:
  - kind: addDomain
    domain: { name: retail.loyalty, parent: retail, overlapBound: 3, description: Visits with a loyalty card. }

  # Canonical attributes are the columns that Vaults import.
  - kind: addCanonical
    attribute:
      {
        name: loyalty.day,
        domain: retail.loyalty,
        type: date,
        state: active,
        directlyQueryable: false,
        description: Day of the visit.,
      }
  - kind: addCanonical
    attribute:
      {
        name: loyalty.tier,
        domain: retail.loyalty,
        type: string,
        state: active,
        directlyQueryable: true,
        description: Tier of the card.,
      }
  - kind: addCanonical
    attribute:
      {
        name: loyalty.points,
        domain: retail.loyalty,
        type: integer,
        state: active,
        directlyQueryable: false,
        description: Points earned.,
      }

  # Query attributes are what a question may name.
  - kind: addQuery
    attribute:
      name: visit_day
      domain: retail.loyalty
      state: active
      derivation: { kind: aggregate, from: loyalty.day, unit: day }
      granularity: { minimumDays: 7 }
      groupable: false
      description: Day of the visit, in ranges of at least a week.
  - kind: addQuery
    attribute:
      name: card_tier
      domain: retail.loyalty
      state: active
      derivation:
        kind: bucket
        from: loyalty.tier
        buckets:
          - { name: premium, values: [GOLD, PLATINUM] }
          - { name: basic, values: [BRONZE, SILVER] }
        otherwise: unknown
      granularity: { minimumBuckets: 1 }
      groupable: true
      description: Tier of the card, in two groups.
