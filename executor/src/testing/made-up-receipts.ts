/**
 * Receipts of made-up purchases. The seed chooses among six countries, five ways to print an item,
 * and the rest at random.
 */
import { hash } from 'node:crypto';

export interface Truth {
  readonly merchant: string;
  readonly date: string;
  readonly currency: string;
  readonly total: number;
  readonly tax: number;
  readonly items: readonly { readonly name: string; readonly quantity: number; readonly cents: number }[];
}
/** The left and right text of a printed row. */
export type PrintedRow = readonly [left: string, right?: string];

/** Numbers from 0 to 1. */
export const randomOf = (seed: string): (() => number) => {
  let count = 0;
  return () => hash('sha256', `${seed} ${count++}`, 'buffer').readUInt32BE() / 2 ** 32;
};

/** The words are those for subtotal, tax, total, cash and change. */
const COUNTRIES = [
  ['SGD', 'en-SG', '12 Orchard Road, Singapore 238801', 'added', 9, 'Subtotal|GST 9%|TOTAL|Cash|Change'],
  [
    'USD',
    'en-US',
    '410 Pine Street, Salem, OR 97301',
    'added',
    8,
    'SUB TOTAL|Sales Tax|Balance Due|CASH TEND|CHANGE DUE',
  ],
  ['EUR', 'de-DE', 'Lindenweg 4, 50667 Köln', 'included', 19, 'Zwischensumme|MwSt 19%|SUMME EUR|Gegeben|Rückgeld'],
  [
    'MYR',
    'en-MY',
    'Lot 7, Jalan Ampang, Kuala Lumpur',
    'added',
    6,
    'Total Excl. SST|SST 6%|Total Incl. SST|CASH|CHANGE',
  ],
  ['GBP', 'en-GB', '3 Mill Road, Leeds LS1 4AP', 'included', 20, 'Sub-total|VAT 20%|To pay £|Cash|Change'],
  ['IDR', 'id-ID', 'Jl. Sudirman 21, Jakarta', 'added', 10, 'Subtotal|PPN|Grand Total|Tunai|Kembali'],
] as const;
const SHOPS = [
  'Juniper Coffee',
  'HARBOUR MART',
  'Blue Heron Bakery',
  'Marigold',
  'TWO RIVERS',
  'Pepper Tree Kitchen',
  'Northlight',
];
const GOODS =
  'Latte|Espresso|Cappuccino|Green Tea|Bubble Tea|Croissant|Chicken Rice|Oat Milk|Bananas|Rye Bread|Dish Soap|Orange Juice'.split(
    '|',
  );

export const aMadeUpReceipt = (
  seed: number,
  count?: number,
  date?: string,
): { readonly rows: readonly PrintedRow[]; readonly truth: Truth } => {
  const random = randomOf(`receipt ${seed}`);
  const upTo = (most: number): number => 1 + Math.floor(random() * most);
  const pick = <T>(all: readonly T[]): T => all[upTo(all.length) - 1]!;
  const [currency, locale, address, taxed, rate, words] = COUNTRIES[seed % COUNTRIES.length]!;
  const [subtotalWord = '', taxWord = '', totalWord = '', cashWord = '', changeWord = ''] = words.split('|');
  const coin = currency === 'IDR' ? 10_000 : 1;
  const money = (cents: number): string =>
    (cents / 100).toLocaleString(locale, { minimumFractionDigits: coin === 1 ? 2 : 0 });
  const items = Array.from({ length: count ?? 1 + upTo(6) }, () => {
    const quantity = pick([1, 1, 2, 3]);
    return { name: pick(GOODS), quantity, cents: quantity * (100 + upTo(1200)) * coin };
  });
  const printed = items.flatMap(({ name, quantity, cents }): readonly PrintedRow[] => {
    const each = money(cents / quantity);
    const all = money(cents);
    const ways: readonly (readonly PrintedRow[])[] = [
      [[`${quantity} ${name}`, all]],
      [[name], [`  ${quantity} x ${each}`, all]],
      [[name, `${quantity}   ${each}   ${all}`]],
      [[`${40_000_000 + upTo(999_999)} ${name}`, all], ...(quantity > 1 ? [[`  ${quantity} @ ${each}`] as const] : [])],
      [
        [`${quantity}x ${name}`, money(cents + 50 * coin)],
        ['  Promo', money(-50 * coin)],
      ],
    ];
    return ways[seed % ways.length]!;
  });
  const net = items.reduce((sum, { cents }) => sum + cents, 0);
  const tax = Math.round((net * rate) / (taxed === 'added' ? 100 : 100 + rate) / coin) * coin;
  const total = taxed === 'added' ? net + tax : net;
  const cash = Math.ceil(total / (1000 * coin)) * 1000 * coin;
  const merchant = pick(SHOPS);
  const anyDay = Date.UTC(2026, 0, upTo(300));
  const day = new Date(date ?? anyDay);
  const dateStyle = pick(['short', 'short', 'medium', 'long'] as const);
  const when: PrintedRow = [
    day.toLocaleDateString(locale, { dateStyle, timeZone: 'UTC' }),
    `${9 + upTo(12)}:${9 + upTo(50)}`,
  ];
  const taxRow = [taxWord, money(tax)] as const;
  const totalRow = [totalWord, money(total)] as const;
  const early = random() < 0.6;
  const rows: readonly PrintedRow[] = [
    [merchant],
    [address],
    early ? when : [`Order #${upTo(9999)}`],
    [pick(['', '-'.repeat(36)])],
    ...printed,
    [''],
    ...(taxed === 'added' ? [[subtotalWord, money(net)] as const, taxRow, totalRow] : [totalRow, taxRow]),
    ...pick<readonly PrintedRow[]>([
      [
        [cashWord, money(cash)],
        [changeWord, money(cash - total)],
      ],
      [['VISA ****4417', money(total)]],
      [],
    ]),
    [pick(['Thank you', 'Returns until 2027-01-15', `You saved ${money(upTo(900) * coin)}`])],
    early ? [''] : when,
  ];
  return { rows, truth: { merchant, date: day.toISOString().slice(0, 10), currency, total, tax, items } };
};
