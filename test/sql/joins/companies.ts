/** Made-up files of three companies, as they would export them. Each has its own numbers for its people. */
import { formatDay, parseDay } from '@scs/protocol/sql';
import type { Files } from '@scs/trial/internal/testing/exports.ts';
import { seededRandom } from '../purchases.ts';

const PEOPLE = 800;
const csv = (header: string, rows: readonly (readonly unknown[])[]): string =>
  [header, ...rows.map((row) => row.join()), ''].join('\n');
const upTo = (count: number, first = 0): number[] => Array.from({ length: count }, (_, i) => first + i);

/** With the chance `shared`, a subject has the address of the one before. No two events have the same time. */
export const companyFiles = (shared: number): Files => {
  const { int, pick, chance } = seededRandom(1);
  const email = (person: number): string => `p${chance(shared) ? person - 1 : person}@example.org`;
  let events = 0;
  const event = (): readonly [id: number, day: string, time: string] => {
    const day = formatDay(parseDay('2026-03-01')! + int(0, 29));
    return [100_000 + events, day, `${day} ${new Date(10_000 * events++).toISOString().slice(11, 19)}`];
  };
  const amount = (): string => (int(100, 9000) / 100).toFixed(2);
  const regions = ['north', 'south', 'west'];

  const users = upTo(PEOPLE, 1).map((id) => [id, email(id), pick(['a', 'b', 'c', 'd']), pick(regions), int(0, 9)]);
  const ads = users.flatMap(([id, address]) =>
    upTo(int(0, 3)).map(() => [...event(), id, address, int(1, 3), pick(['tv', 'web']), amount()]),
  );
  const clicks = ads.flatMap(([ad, day, , user]) => upTo(pick([0, 0, 1, 2])).map(() => [event()[0], ad, user, day]));
  const customers = upTo(PEOPLE, 60).map((id) => [
    9000 + id,
    email(id),
    pick(['gold', 'basic']),
    pick(regions),
    int(0, 9),
  ]);
  const sales = customers.flatMap(([id, address]) => upTo(int(0, 2)).map(() => [...event(), id, address, amount()]));
  const orders = customers.flatMap(([id]) => upTo(int(0, 2)).map(() => [...event().slice(0, 2), id, amount()]));
  const items = orders.flatMap(([order]) => upTo(int(1, 2)).map(() => [order, pick(['x', 'y']), int(1, 3)]));
  const views = users.flatMap(([id]) =>
    upTo(int(0, 3)).map(() => [...event().toSpliced(1, 1), id, pick(['news', 'shop']), amount()]),
  );
  const payments = customers.flatMap(([id]) => upTo(int(0, 2)).map(() => [...event().toSpliced(1, 1), id, amount()]));
  return {
    'media/views.csv': csv('view_id,seen_at,user_id,site,fee', views),
    'brand/payments.csv': csv('receipt_id,paid_at,customer_id,price', payments),
    'media/users.csv': csv('user_id,email,tier,region,score', users),
    'media/ads.csv': csv('ad_id,shown,shown_at,user_id,email,campaign_id,channel,cost', ads),
    'media/clicks.csv': csv('click_id,ad_id,user_id,clicked', clicks),
    'media/campaigns.csv': 'campaign_id,title\n1,spring\n2,summer\n3,autumn\n',
    'brand/customers.csv': csv('customer_id,email,segment,area,grade', customers),
    'brand/sales.csv': csv('sale_id,sold,sold_at,customer_id,email,revenue', sales),
    'brand/orders.csv': csv('order_id,ordered,customer_id,amount', orders),
    'brand/items.csv': csv('order_id,sku,quantity', items),
    'panel/panelists.csv': csv(
      'email,pet',
      upTo(PEOPLE, 30).map((id) => [`p${id}@example.org`, pick(['cat', 'dog'])]),
    ),
    'panel/optouts.csv': csv(
      'email,reason',
      upTo(40, 50).map((id) => [`p${2 * id}@example.org`, 'asked']),
    ),
  };
};
