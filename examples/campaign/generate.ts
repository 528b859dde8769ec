/**
 * Makes up an ad campaign: a publisher shows a brand's ads, and a retailer sells the brand.
 *
 *   node generate.ts FOLDER [MATCHED PEOPLE]
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

const HEADINGS = {
  'publisher/users': 'user_id,email,segment,arm',
  'publisher/impressions': 'impression_id,user_id,shown_at,placement,creative,cost_millis',
  'retailer/customers': 'customer_id,email,tier,satisfaction,has_app',
  'retailer/sales': 'order_id,customer_id,sold_at,brand,amount',
  'brand/members': 'member_id,email,status',
};
type Table = keyof typeof HEADINGS;
export const COMPANIES = ['publisher', 'retailer', 'brand'];

/** For each matched person, so many are known to one company only. */
const STRANGERS = { retailer: 1.5, publisher: 0.5 };
const HOLDOUT = 0.1;
/** The share of the other readers who see an ad. */
const REACHED = 0.8;
const MOST_IMPRESSIONS = 300;

/** Each value with its share. */
const SEGMENTS = { news: 0.28, sport: 0.2, food: 0.15, family: 0.12, travel: 0.1, finance: 0.07, tech: 0.08 };
const PLACEMENTS = { home: 0.3, article: 0.3, video: 0.15, app: 0.15, newsletter: 0.06, ctv: 0.04 };
const CREATIVES = { hero: 0.35, recipe: 0.25, price: 0.2, family: 0.12, bumper: 0.08 };
const STATUSES = { active: 0.5, lapsed: 0.3, prospect: 0.2 };
const COST_MILLIS = { home: 6, article: 4, video: 14, app: 5, newsletter: 9, ctv: 28 };
/** The chance that one impression causes a purchase. */
const EFFECTS = { hero: 0.005, recipe: 0.018, price: 0.01, family: 0.005, bumper: 0.001 };

/** Days count from the campaign's start. Sales begin before it, and end after it. */
const START = Date.UTC(2026, 9, 5);
const DAYS = { campaign: 56, firstSale: -182, lastSale: 70, untilPurchase: 6 };
const timeOf = (day: number): string =>
  new Date(START + day * 86_400_000).toISOString().slice(0, 19).replace('T', ' ');

/** Draws by Lehmer's generator, so each run makes the same people. */
class Random {
  #state = 17;

  between(low = 0, high = 1): number {
    this.#state = (this.#state * 48_271) % 2_147_483_647;
    return low + ((high - low) * this.#state) / 2_147_483_647;
  }

  happens(chance: number): boolean {
    return this.between() < chance;
  }

  normal(): number {
    return Math.sqrt(-2 * Math.log(this.between())) * Math.cos(this.between(0, 2 * Math.PI));
  }

  lognormal(median: number, spread: number): number {
    return median * Math.exp(spread * this.normal());
  }

  poisson(mean: number): number {
    let count = 0;
    for (let wait = -Math.log(this.between()); wait < mean; wait -= Math.log(this.between())) count++;
    return count;
  }

  oneOf<Value extends string>(shares: Record<Value, number>): Value {
    let left = this.between();
    for (const value in shares) if ((left -= shares[value]) < 0) return value;
    return this.oneOf(shares);
  }
}

const tierOf = (activity: number): string => {
  if (activity > 3.2) return 'gold';
  return activity > 1.4 ? 'silver' : 'basic';
};

class Campaign {
  readonly rows = new Map<Table, string[]>();
  readonly #random = new Random();

  /** Adds a row, whose first column is its number. Returns that number. */
  #add(table: Table, firstId: number, ...values: (string | number | boolean)[]): number {
    const rows = this.rows.getOrInsert(table, []);
    const id = firstId + rows.length;
    rows.push([id, ...values].join());
    return id;
  }

  /** Returns the days of the purchases that the reader's ads would cause. */
  addReader(email: string): number[] {
    const random = this.#random;
    const isHeldOut = random.happens(HOLDOUT);
    const user = this.#add('publisher/users', 1, email, random.oneOf(SEGMENTS), isHeldOut ? 'holdout' : 'test');
    if (isHeldOut || !random.happens(REACHED)) return [];
    return Array.from({ length: Math.min(MOST_IMPRESSIONS, Math.ceil(random.lognormal(3, 1))) }).flatMap(() => {
      const day = random.between(0, DAYS.campaign);
      const placement = random.oneOf(PLACEMENTS);
      const creative = random.oneOf(CREATIVES);
      this.#add('publisher/impressions', 1, user, timeOf(day), placement, creative, COST_MILLIS[placement]);
      return random.happens(EFFECTS[creative]) ? [day + random.between(0.01, DAYS.untilPurchase)] : [];
    });
  }

  /** Exactly the readers have the app, so that one Vault can ask about the same people as a join. */
  addCustomer(email: string, causedDays: readonly number[] | undefined): void {
    const random = this.#random;
    const activity = random.lognormal(1, 0.9);
    const liking = Math.min(0.9, random.lognormal(0.22, 1));
    const usualAmount = random.lognormal(10, 0.5);
    const satisfaction = Math.min(10, Math.max(0, 7 + random.normal())).toFixed(1);
    const isReader = causedDays !== undefined;
    const customer = this.#add('retailer/customers', 5_000_001, email, tierOf(activity), satisfaction, isReader);
    const sell = (day: number, brand: string): number =>
      this.#add('retailer/sales', 1, customer, timeOf(day), brand, random.lognormal(usualAmount, 0.6).toFixed(2));
    for (let left = random.poisson(1.5 * activity); left > 0; left--)
      sell(random.between(DAYS.firstSale, DAYS.lastSale), random.happens(liking) ? 'acme' : 'rival');
    for (const day of causedDays ?? []) sell(day, 'acme');
    if (random.happens(0.3 * liking)) this.#add('brand/members', 9_000_001, email, random.oneOf(STATUSES));
  }
}

/** Writes a folder for each company, with a CSV file for each table. */
export const writeCampaign = (folder: string, matched = 20_000): void => {
  const campaign = new Campaign();
  let people = 0;
  const repeat = (times: number, add: (email: string) => unknown): void => {
    for (let i = 0; i < times; i++) add(`p${++people}@example.org`);
  };
  repeat(matched, (email) => campaign.addCustomer(email, campaign.addReader(email)));
  repeat(STRANGERS.retailer * matched, (email) => campaign.addCustomer(email, undefined));
  repeat(STRANGERS.publisher * matched, (email) => campaign.addReader(email));
  for (const [table, rows] of campaign.rows) {
    const file = join(folder, `${table}.csv`);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, `${HEADINGS[table]}\n${rows.join('\n')}\n`);
  }
};

if (import.meta.main) {
  const [folder, matched] = process.argv.slice(2);
  if (folder === undefined || (matched !== undefined && !/^[1-9]\d*$/.test(matched))) {
    console.error('Usage: node generate.ts FOLDER [MATCHED PEOPLE]');
    process.exitCode = 2;
  } else writeCampaign(folder, matched === undefined ? undefined : Number(matched));
}
