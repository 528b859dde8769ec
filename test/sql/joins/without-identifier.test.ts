/** A trial compares a join with plain SQL, which makes one group of all who have no identifier. */
import { afterAll, expect, test } from 'vitest';
import { joinStarter } from '@scs/client/sql';
import { tablesOf } from '@scs/protocol/sql';
import { fileRecords, Trial } from '@scs/trial';
import { written } from '@scs/trial/internal/testing/exports.ts';

/** Every tenth of 200 customers has no address. */
const linesOf = (customer: number): string =>
  `${customer},${customer % 10 === 0 ? '' : `p${customer}@example.org`},a\n`.repeat(1 + (customer % 3));
const sales = `customer_id,email,kind\n${Array.from({ length: 200 }, (_, customer) => linesOf(customer)).join('')}`;

const ending = new AsyncDisposableStack();
afterAll(() => ending.disposeAsync());
const { data } = ending.use(written({ 'north/sales.csv': sales, 'south/sales.csv': sales }));
const records = ending.use(await fileRecords({ data, subject: 'customer_id', identifier: 'email' }));
const tables = tablesOf(records.catalogue).map((table) => ({ table, vaults: undefined }));
const reach = joinStarter('reach', records.catalogue, tables);

const differencesIn = async (text: string, over = records): Promise<string[]> => {
  const answer = await new Trial(over).ask({ text, name: 'It' }, { budget: 90, seed: '1' });
  return answer.tables[0]!.notes.flatMap((note) => (note.code === 'differs-without-noise' ? note.text : []));
};

test('the starter for a reach gives what plain SQL gives', async () => expect(await differencesIn(reach)).toEqual([]));

test('a statement that counts those people is told why it differs', async () =>
  expect(await differencesIn(reach.replace(' WHERE email IS NOT NULL', ''))).toEqual([
    expect.stringContaining('leaves out each subject without email, and sales has 40.'),
  ]));

const forPeople = (line: (person: number, email: string) => string): string =>
  Array.from({ length: 400 }, (_, i) => `${line(i, i % 10 === 0 ? '' : `p${i}@example.org`)}\n`).join('');
const files = ending.use(
  written({
    'shop/purchase.csv': `customer_id,email,day,spend\n${forPeople((i, email) => `${i},${email},2024-03-${10 + (i % 19)},${1 + (i % 7)}.25`)}`,
    'club/contact.csv': `customer_id,email,day,campaign,arm\n${forPeople((i, email) => `${i},${email},2024-03-0${1 + (i % 2)},autumn,${i % 3 ? 'sent' : 'held_out'}`)}`,
  }),
);
const campaign = ending.use(await fileRecords({ data: files.data, subject: 'customer_id', identifier: 'email' }));

test.each(['overlap', 'attribution', 'lift'] as const)(
  'the starter for %s gives what plain SQL gives',
  async (kind) => {
    const offered = tablesOf(campaign.catalogue).map((table) => ({ table, vaults: undefined }));
    expect(await differencesIn(joinStarter(kind, campaign.catalogue, offered), campaign)).toEqual([]);
  },
);
