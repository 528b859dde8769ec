/** For tests: a catalogue with the table of the recipes, and a second table. */
import type { Catalogue, QueryAttribute } from '@scs/protocol/catalogue';

export const LISTS = {
  department: ['GROCERY', 'PRODUCE', 'DRUG GM'],
  category: [
    'COFFEE',
    'TEAS',
    'DRY TEA/COFFEE/COCO MIX',
    'COCOA MIXES',
    'FLUID MILK PRODUCTS',
    'SOFT DRINKS',
    "BAKER'S YEAST",
  ],
  brand: ['National', 'Private'],
  age_band: ['19_to_24', '25_to_34', '65_and_over'],
  income_band: ['Under 15K', '50-74K'],
  household_size: ['1', '2', '3', '5+'],
};
const WITH_UNKNOWN = new Set(['age_band', 'income_band', 'household_size']);

/** The `heaviest` of the purchases' rows and amounts. */
type Heaviest = Readonly<Record<'rows' | 'spend' | 'quantity', number>>;

export const aSqlCatalogue = ({
  minimumDays = 7,
  lists = LISTS,
  heaviest,
}: { minimumDays?: number; lists?: Readonly<Record<string, string[]>>; heaviest?: Heaviest } = {}): Catalogue => {
  const attribute = (
    name: string,
    derivation: QueryAttribute['derivation'],
    more: Partial<QueryAttribute> = {},
  ): QueryAttribute => ({
    name,
    domain: 'retail.purchase',
    state: 'active',
    derivation,
    granularity: {},
    groupable: true,
    description: `The ${name.replaceAll('_', ' ')}.`,
    ...more,
  });
  const queryAttributes = [
    attribute(
      'purchase_day',
      { kind: 'aggregate', from: 'raw.purchase_day', unit: 'day' },
      { granularity: { minimumDays }, groupable: false },
    ),
    attribute('basket', { kind: 'key', from: 'raw.basket' }, { groupable: false }),
    ...Object.entries(lists).map(([name, values]) =>
      attribute(name, {
        kind: 'values',
        from: `raw.${name}`,
        values,
        ...(WITH_UNKNOWN.has(name) && { otherwise: 'unknown' }),
      }),
    ),
    attribute(
      'quantity',
      { kind: 'aggregate', from: 'raw.quantity', unit: 'number' },
      { groupable: false, measure: { low: 0, high: 1000 }, ...(heaviest && { heaviest: heaviest.quantity }) },
    ),
    attribute(
      'spend',
      { kind: 'aggregate', from: 'raw.spend', unit: 'number' },
      {
        groupable: false,
        unit: 'cents',
        measure: { low: 0, high: 20_000 },
        ...(heaviest && { heaviest: heaviest.spend }),
      },
    ),
    attribute(
      'channel',
      { kind: 'values', from: 'raw.channel', values: ['mail', 'app'] },
      { domain: 'retail.campaign' },
    ),
  ];
  return {
    domains: [
      { name: 'global', overlapBound: 1000, description: 'Root of all domains.' },
      {
        name: 'retail.purchase',
        parent: 'global',
        overlapBound: 3,
        ...(heaviest && { heaviest: heaviest.rows }),
        description: 'Purchases of households.',
      },
      { name: 'retail.campaign', parent: 'global', overlapBound: 3, description: 'Campaigns sent to households.' },
    ],
    canonicalAttributes: queryAttributes.map(({ domain, derivation }) => ({
      name: derivation.from,
      domain,
      type: derivation.kind === 'aggregate' ? (derivation.unit === 'day' ? 'date' : 'integer') : 'string',
      state: 'active',
      directlyQueryable: false,
      description: 'As the Vault holds it.',
    })),
    queryAttributes,
  };
};
