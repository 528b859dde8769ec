/** The imports that a source's legal basis covers (rule C4). `source-bases.test.ts` follows their people. */
import { expect, test } from 'vitest';
import { SourceBases } from './source-bases.ts';

const SHOP = { domain: 'sales', name: 'shop', path: 'new/', grant: ['marketing'], basis: ' contract ' };
const stored = (source: string, more = {}) => ({
  source,
  usage: 'marketing',
  basis: 'contract',
  since: 5n,
  named: 'shop',
  ...more,
});

const follow = async (sources: readonly object[], before: readonly object[]) => {
  const written: unknown[] = [];
  const store = { database: { read: async () => before }, stateBases: async (all: unknown) => void written.push(all) };
  const bases = new SourceBases(store as never, () => sources as never);
  await bases.follow();
  return { bases: await bases.follow(), written };
};

const FIRST = [stored('sales old/')];

test.each<[string, object[], object[], string[]]>([
  ['its name and its path', [], [], ['shop', 'new/']],
  ['its first path', [], [...FIRST, stored('sales later/')], ['old/', 'shop', 'new/']],
  ["no other source's first path", [], [stored('sales old/', { named: 'web' })], ['shop', 'new/']],
  ['no first path in another table', [], [stored('visits old/')], ['shop', 'new/']],
  [
    'a first path that another table uses',
    [{ ...SHOP, domain: 'visits', name: 'web', path: 'old/' }],
    FIRST,
    ['old/', 'shop', 'new/'],
  ],
  ['no first path that another source has', [{ domain: 'sales', name: 'web', path: 'old/' }], FIRST, ['shop', 'new/']],
  ['no path that a source with other terms has', [{ domain: 'sales', path: 'new/' }], [], ['shop']],
  ["a path that another table's source has", [{ domain: 'visits', path: 'new/' }], [], ['shop', 'new/']],
])('a basis covers %s', async (_, others, before, names) => {
  const { bases } = await follow([SHOP, ...others], before);
  const ofSales = bases.map(({ source }) => source).filter((source) => source.startsWith('sales'));
  expect(ofSales.toSorted()).toEqual(names.map((name) => `sales ${name}`).toSorted());
});

test('a first path stays with the source that has it now, even under the same terms', async () => {
  const { bases } = await follow([SHOP, { ...SHOP, name: 'web', path: 'old/' }], FIRST);
  expect(bases.filter(({ source }) => source === 'sales old/')).toEqual([stored('sales old/', { named: 'web' })]);
});

test.each(['domain', 'grant', 'basis'])('a source without its %s ends its basis', async (field) => {
  expect(await follow([{ ...SHOP, [field]: undefined }], FIRST)).toEqual({ bases: [], written: [[]] });
});

test('a usage keeps its time, a new one waits, and only a change is written', async () => {
  const before = [stored('sales shop', { named: null })];
  const source = { ...SHOP, path: undefined };
  expect(await follow([source], before)).toEqual({ bases: before, written: [] });
  const bases = [...before, stored('sales shop', { usage: 'training', since: null, named: null })];
  expect(await follow([{ ...source, grant: ['marketing', 'training'] }], before)).toEqual({ bases, written: [bases] });
});
