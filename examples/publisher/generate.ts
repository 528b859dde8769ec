/** Makes up 9,000 viewers and 9,000 customers, 6,000 of whom are both. `node generate.ts` writes their CSV files. */
import { mkdirSync, writeFileSync } from 'node:fs';

const PEOPLE = 9000;
const STRANGERS = 3000;

const upTo = (count: number): number[] => Array.from({ length: count }, (_, i) => i + 1);
const write = (table: string, headings: string, rows: readonly (readonly unknown[])[]): void => {
  const [company] = table.split('.');
  mkdirSync(company!, { recursive: true });
  writeFileSync(`${company}/${table}.csv`, `${headings}\n${rows.map((row) => row.join()).join('\n')}\n`);
};

/** Draws from 1 to `last` by Lehmer's generator, so each run makes the same people. */
let state = 17;
const draw = (last: number): number => {
  state = (state * 48_271) % 2_147_483_647;
  return 1 + (state % last);
};
const email = (person: number): string => `p${person}@example.org`;
const aDay = (): string => new Date(Date.UTC(2026, 2, draw(21))).toISOString().slice(0, 10);

const viewers = upTo(PEOPLE).map((id) => [`v${id}`, email(id), draw(3) === 1 ? 'paid' : 'free']);
const ads = viewers.flatMap(([id, address]) => upTo(draw(3)).map(() => [id, address, aDay()]));
const sales = upTo(PEOPLE).flatMap((id) => upTo(draw(2)).map(() => [`c${id}`, email(id + STRANGERS), aDay()]));

write('publisher.viewer', 'viewer_id,email,plan', viewers);
write('publisher.ad', 'viewer_id,email,shown', ads);
write('brand.sale', 'customer_id,email,sold', sales);
