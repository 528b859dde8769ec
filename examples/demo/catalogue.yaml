# The tables of the demo (docs/concepts/semantics.md). Commodity names are those of The Complete Journey.
table: global
description: Root of all domains.
overlapBound: 1000
# Every table below this one has this field.
fields:
  person.email: { identifier: email, description: E-mail address. Joins match people by it. }
---
table: retail
description: Domain family of retail trade.
overlapBound: 1000
---
table: retail.purchase
description: Purchases of households at shops. At most three Vaults hold one household.
overlapBound: 3
heaviest: 8%
columns:
  purchase_day:
    type: date
    from: purchase.day
    finest: week
    description: Day of the purchase, in ranges of at least a week.
  product_group:
    groups:
      coffee: [COFFEE]
      tea: [TEAS, DRY TEA/COFFEE/COCO MIX]
      cheese: [CHEESE, CHEESES]
      soft_drinks: [SOFT DRINKS]
      beer: [BEERS/ALES]
    otherwise: other
    from: purchase.commodity
    finest: 1
    groupable: false
    description: Group of goods bought.
  age_group:
    groups: { under_45: [19-24, 25-34, 35-44], 45_and_over: [45-54, 55-64, 65+] }
    otherwise: unknown
    from: household.age
    finest: 1
    description: Age of the head of the household, in two groups.
  age_band:
    groups:
      19_to_24: [19-24]
      25_to_34: [25-34]
      35_to_44: [35-44]
      45_to_54: [45-54]
      55_to_64: [55-64]
      65_and_over: [65+]
    otherwise: unknown
    from: household.age
    finest: 1
    description: Age of the head of the household, in six bands; some are small enough to be suppressed.
  spend:
    type: integer
    from: purchase.cents
    heaviest: 8%
    unit: cents
    measure: { low: 0, high: 20000, grid: [0, 250, 500, 1000, 1500, 2000, 3000, 4000, 6000, 8000, 12000, 20000] }
    description: Price paid. In spec.query, a household's total is clipped to 200 dollars.
  total_spend:
    type: integer
    from: purchase.cents
    heaviest: 8%
    unit: cents
    measure: { low: 0, high: 1000000 }
    description: Price paid. In spec.query, a household's total is clipped to 10,000 dollars.
  coupon:
    groups: { campaign: [campaign], maker: [maker] }
    otherwise: none
    from: purchase.coupon
    finest: 1
    groupable: false
    description: The household redeemed a campaign's coupon on that day, or else a manufacturer's coupon for this product.
  basket: { type: key, from: purchase.basket, description: Tells the receipts of a household apart. }
  quantity:
    type: integer
    from: purchase.quantity
    heaviest: 20%
    measure: { low: 0, high: 1000 }
    description: Items bought. Fuel counts in small units of volume.
  income_band:
    values: [Under 15K, 15-24K, 25-34K, 35-49K, 50-74K, 75-99K, 100-124K, 125-149K, 150-174K, 175-199K, 200-249K, 250K+]
    otherwise: unknown
    from: household.income
    description: Yearly income of the household, in dollars.
  household_size:
    values: ["1", "2", "3", "4", "5+"]
    otherwise: unknown
    from: household.size
    description: Number of people in the household.
  brand:
    values: [National, Private]
    from: purchase.brand
    description: A manufacturer's brand (National) or the shop's own (Private).
  department:
    values: [
      AUTOMOTIVE, CHARITABLE CONT, CHEF SHOPPE, CNTRL/STORE SUP, COSMETICS, COUPON, DELI, DRUG GM, ELECT &PLUMBING,
      FLORAL, FROZEN GROCERY, FUEL, GARDEN CENTER, GM MERCH EXP, GROCERY, HOUSEWARES, MEAT, MEAT-PCKGD,
      MISCELLANEOUS, NUTRITION, PASTRY, PHOTO & VIDEO, POSTAL CENTER, PROD-WHS SALES, PRODUCE, RESTAURANT,
      SALAD BAR, SEAFOOD, SEAFOOD-PCKGD, SPIRITS, TOYS, TRAVEL & LEISURE,
    ]
    from: purchase.department
    description: Department of the product.
  category:
    values: [
      ADULT INCONTINENCE, AIR CARE, ANALGESICS, ANTACIDS, APPAREL, APPLES, AUDIO/VIDEO PRODUCTS,
      AUTOMOTIVE PRODUCTS, BABY FOODS, BABY HBC, BABYFOOD, BACON, BAG SNACKS, BAKED BREAD/BUNS/ROLLS,
      BAKED SWEET GOODS, BAKERY PARTY TRAYS, BAKING, BAKING MIXES, BAKING NEEDS, BATH, BATH TISSUES, BATTERIES,
      BEANS - CANNED GLASS & MW, BEEF, BEERS/ALES, BERRIES, BEVERAGE, BIRD SEED, BLEACH, BOOKSTORE,
      BOTTLE DEPOSITS, BOUQUET (NON ROSE), BREAD, BREAKFAST SAUSAGE/SANDWICHES, BREAKFAST SWEETS,
      BROCCOLI/CAULIFLOWER, BROOMS AND MOPS, BULK FOODS, BUTTER, CAKES, CANDLES/ACCESSORIES, CANDY - CHECKLANE,
      CANDY - PACKAGED, CANNED JUICES, CANNED MILK, CARROTS, CAT FOOD, CAT LITTER, CEREAL/BREAKFAST,
      CHARCOAL AND LIGHTER FLUID, CHEESE, CHEESES, CHICKEN, CHICKEN/POULTRY, CHIPS&SNACKS, CHRISTMAS  SEASONAL,
      CIGARETTES, CIGARS, CITRUS, COCOA MIXES, COFFEE, COFFEE FILTERS, COFFEE SHOP, COFFEE SHOP SWEET GOODS&RETAIL,
      COLD AND FLU, COLD CEREAL, CONDIMENTS, CONDIMENTS/SAUCES, CONTINUITIES, CONVENIENT BRKFST/WHLSM SNACKS,
      COOKIES, COOKIES/CONES, COOKWARE & BAKEWARE, CORN, COSMETIC ACCESSORIES, COUPON, COUPON/MISC ITEMS,
      COUPONS/STORE & MFG, CRACKERS/MISC BKD FD, DELI MEATS, DELI SPECIALTIES (RETAIL PK), DELI SUPPLIES,
      DEODORANTS, DIAPERS & DISPOSABLES, DIETARY AID PRODUCTS, "DINNER MXS:DRY", DINNER SAUSAGE,
      DISHWASH DETERGENTS, DISPOSIBLE FOILWARE, DOG FOODS, DOLLAR VALUE PRODUCTS, DOMESTIC GOODS, DOMESTIC WINE,
      DRIED FRUIT, DRY BN/VEG/POTATO/RICE, DRY MIX DESSERTS, DRY NOODLES/PASTA, DRY SAUCES/GRAVY,
      DRY TEA/COFFEE/COCO MIX, EASTER, EASTER LILY, EGGS, ELECTRICAL SUPPPLIES, ETHNIC PERSONAL CARE,
      EXOTIC GAME/FOWL, EYE AND EAR CARE PRODUCTS, FACIAL TISS/DNR NAPKIN, FALL AND WINTER SEASONAL,
      FAMILY PLANNING, FD WRAPS/BAGS/TRSH BG, FEMININE HYGIENE, FILM AND CAMERA PRODUCTS, FIREWORKS,
      FIRST AID PRODUCTS, FITNESS&DIET, FLORAL BALLOONS, FLORAL- HARD GOODS, FLORAL-ACCESSORIES,
      FLORAL-FLOWERING PLANTS, FLORAL-FOLIAGE PLANTS, FLORAL-FRESH CUT, FLOUR & MEALS, FLUID MILK PRODUCTS,
      FOOT CARE PRODUCTS, FRAGRANCES, FROZEN, FROZEN - BOXED(GROCERY), FROZEN BREAD/DOUGH, FROZEN CHICKEN,
      FROZEN MEAT, FROZEN PACKAGE MEAT, FROZEN PIE/DESSERTS, FROZEN PIZZA, FRUIT - SHELF STABLE,
      FRZN BREAKFAST FOODS, FRZN FRUITS, FRZN ICE, FRZN JCE CONC/DRNKS, FRZN MEAT/MEAT DINNERS,
      FRZN NOVELTIES/WTR ICE, FRZN POTATOES, FRZN SEAFOOD, FRZN VEGETABLE/VEG DSH, FUEL, GARDEN CENTER,
      GIFT & FRUIT BASKETS, GLASSES/VISION AIDS, GLASSWARE & DINNERWARE, GRAPES, GREETING CARDS/WRAP/PARTY SPLY,
      HAIR CARE ACCESSORIES, HAIR CARE PRODUCTS, HALLOWEEN, HAND/BODY/FACIAL PRODUCTS, HARDWARE SUPPLIES,
      HEAT/SERVE, HERBS, HISPANIC, HOME FREEZING & CANNING SUPPLY, HOME FURNISHINGS, HOME HEALTH CARE,
      HOSIERY/SOCKS, HOT CEREAL, HOT DOGS, HOUSEHOLD CLEANG NEEDS, ICE CREAM/MILK/SHERBTS, IMPORTED WINE,
      IN-STORE PHOTOFINISHING, INFANT CARE PRODUCTS, INFANT FORMULA, INSECTICIDES, IRONING AND CHEMICALS,
      ISOTONIC DRINKS, J-HOOKS, JUICE, KITCHEN GADGETS, LAMB, LAUNDRY ADDITIVES, LAUNDRY DETERGENTS,
      LAWN AND GARDEN SHOP, LAXATIVES, LIQUOR, LONG DISTANCE CALLING CARDS, LUNCHMEAT, MAGAZINE,
      MAKEUP AND TREATMENT, MARGARINES, MEAT - MISC, MEAT - SHELF STABLE, MEAT SUPPLIES, MELONS, MILK BY-PRODUCTS,
      MISC WINE, MISC. DAIRY, MISCELLANEOUS, MISCELLANEOUS CROUTONS, MISCELLANEOUS HBC,
      MOLASSES/SYRUP/PANCAKE MIXS, MUSHROOMS, NATURAL HBC, NATURAL VITAMINS, NDAIRY/TEAS/JUICE/SOD, NEW AGE,
      NEWSPAPER, NON EDIBLE PRODUCTS, NON-DAIRY BEVERAGES, NUTS, OLIVES, ONIONS, ORAL HYGIENE PRODUCTS,
      ORGANICS FRUIT & VEGETABLES, OVERNIGHT PHOTOFINISHING, PACKAGED NATURAL SNACKS, PAPER HOUSEWARES,
      PAPER TOWELS, PARTY TRAYS, PASTA SAUCE, PEARS, PEPPERS-ALL, PERSONAL CARE APPLIANCES, PET CARE SUPPLIES,
      PHARMACY, PICKLE/RELISH/PKLD VEG, PIES, PKG.SEAFOOD MISC, PLASTIC HOUSEWARES, PNT BTR/JELLY/JAMS, POPCORN,
      PORK, PORTABLE ELECTRIC APPLIANCES, POTATOES, PREPAID WIRELESS&ACCESSORIES, PREPARED FOOD,
      PREPARED/PKGD FOODS, PROCESSED, PROD SUPPLIES, PROPANE, PWDR/CRYSTL DRNK MX, QUICK SERVICE,
      REFRGRATD DOUGH PRODUCTS, REFRGRATD JUICES/DRNKS, REFRIGERATED, RESTRICTED DIET, RICE CAKES, ROLLS, ROSES,
      RW FRESH PROCESSED MEAT, SALAD BAR, SALAD MIX, SALADS/DIPS, SALD DRSNG/SNDWCH SPRD, SANDWICHES,
      SEAFOOD - FROZEN, SEAFOOD - MISC, SEAFOOD - SHELF STABLE, SEAFOOD-FRESH, SEASONAL, SERVICE BEVERAGE, SEWING,
      SHAVING CARE PRODUCTS, SHOE CARE, SHORTENING/OIL, SINUS AND ALLERGY, SMOKED MEATS, SMOKING CESSATIONS,
      SNACK NUTS, SNACKS, SNKS/CKYS/CRKR/CNDY, SOAP - LIQUID & BAR, SOFT DRINKS, SOUP, SPICES & EXTRACTS,
      SPORTS MEMORABLILIA, SPRING/SUMMER SEASONAL, SQUASH, STATIONERY & SCHOOL SUPPLIES, STONE FRUIT,
      SUGARS/SWEETNERS, SUNTAN, SUSHI, SWEET GOODS & SNACKS, SYRUPS/TOPPINGS, TEAS, TICKETS, TOBACCO OTHER,
      TOMATOES, TOYS, TOYS AND GAMES, TROPICAL FRUIT, TURKEY, VALENTINE, VALUE ADDED FRUIT, VALUE ADDED VEGETABLES,
      VEAL, VEGETABLES - ALL OTHERS, VEGETABLES - SHELF STABLE, VEGETABLES SALAD, VITAMINS, WAREHOUSE SNACKS,
      WATCHES/CALCULATORS/LOBBY, WATER, WATER - CARBONATED/FLVRD DRINK, YOGURT,
    ]
    from: purchase.commodity
    description: Category of the product.
# Vaults import these fields, and the columns above are read from them.
fields:
  purchase.day: { type: date, description: Day of the purchase. }
  purchase.commodity: { type: text, description: Commodity group of the product bought. }
  household.age: { type: text, description: Age band of the head of the household. }
  purchase.cents: { type: integer, description: "Price paid, in cents." }
  purchase.coupon: { type: text, description: "Kind of coupon that came with the purchase, if any." }
  purchase.basket: { type: text, description: Number of the receipt. }
  purchase.department: { type: text, description: Department of the product bought. }
  purchase.brand: { type: text, description: Kind of brand of the product bought. }
  purchase.quantity: { type: integer, description: Number of items bought. }
  household.income: { type: text, description: Band of the yearly income of the household. }
