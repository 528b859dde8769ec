# Adds a brand's campaigns to the demo's catalogue, and lets joins match its members with shoppers.
#   kubectl symphony group propose campaigns --reason "Measure campaigns" -f catalogue-change.yaml
# The demo's catalogue has the identifier person.email already, in the domain global.
kind: catalogue
changes:
  - kind: addDomain
    domain:
      name: brand.contact
      parent: global
      overlapBound: 1
      # A member has at most one row for each campaign, so nobody holds much of the table.
      maxRows: 4
      heaviest: 5
      description: A brand's members, and the campaigns that they were sent or held out from.

  - kind: addCanonical
    attribute: { name: contact.campaign, domain: brand.contact, type: string, state: active, directlyQueryable: false, description: Name of the campaign. }
  - kind: addCanonical
    attribute: { name: contact.arm, domain: brand.contact, type: string, state: active, directlyQueryable: false, description: Sent or held out. }
  - kind: addCanonical
    attribute: { name: contact.day, domain: brand.contact, type: date, state: active, directlyQueryable: false, description: Day of the campaign. }

  - kind: addQuery
    attribute:
      name: campaign
      domain: brand.contact
      state: active
      derivation: { kind: values, from: contact.campaign, values: [spring, summer, harvest, autumn] }
      granularity: {}
      groupable: true
      description: The campaign.
  - kind: addQuery
    attribute:
      name: arm
      domain: brand.contact
      state: active
      derivation: { kind: values, from: contact.arm, values: [sent, held_out] }
      granularity: {}
      groupable: true
      description: Whether the member was sent the campaign, or held out from it.
  - kind: addQuery
    attribute:
      name: contact_day
      domain: brand.contact
      state: active
      derivation: { kind: aggregate, from: contact.day, unit: day }
      granularity: { minimumDays: 7 }
      groupable: false
      description: Day on which the campaign went out.

  # A join of two domains needs this approval. Each Vault and each person must still agree.
  - kind: approveJoin
    name: person.email
    domains: [brand.contact, retail.purchase]
    why: Brands measure what their campaigns change in the shops.
