import { expect, test } from 'vitest';
import { dataFiles } from './folder.ts';

const chosen = async (names: readonly string[], texts: Readonly<Record<string, object>> = {}) => {
  const said: string[] = [];
  const read = (name: string) => Promise.resolve(JSON.stringify(texts[name]));
  return { data: await dataFiles([...names, ...Object.keys(texts)], 'csv', read, (line) => said.push(line)), said };
};

test.each([
  '20260301_101500_00012_abcde_0f1e2d3c',
  'day=1/venue_0001_part_00',
  '0000_part_00.gz',
  'sales.csv000',
  'sales.csv0000_part_00.gz',
])('%s is a part', async (name) => {
  const beside = ['README', 'venue_manifest', '_SUCCESS', '1_$folder$', 'a1.csv.metadata', 'a1.csv.crc', '2026.txt'];
  expect((await chosen([name, ...beside])).data).toEqual([name]);
});

test("beside files with an ending, only a warehouse's parts count without one", async () => {
  const data = ['000000_0', '0001_part_00.gz', '20260301_101500_00012_abcde_0f1e2d3c', 'sales.csv'];
  const { data: read, said } = await chosen([...data, 'SHA256SUMS', 'notes-2026', 'sales.csv.1']);
  expect([read, said]).toEqual([data, [expect.stringContaining('SHA256SUMS')]]);
});

test('Databricks: only the parts count that a job has committed and no later job replaced', async () => {
  const part = (job: number, attempt = 1): string => `part-00000-tid-${job}-aaaa-${attempt}-c000.csv`;
  const { data, said } = await chosen(
    [part(1), part(2), part(2, 2), part(3), '_started_2', '_started_3', part(4)].map((name) => `a/${name}`),
    { 'a/_committed_1': { added: [part(1)] }, 'a/_committed_2': { added: [part(2)], removed: [part(1)] } },
  );
  // The marks of job 4 were cleaned up.
  expect(data).toEqual([`a/${part(2)}`, `a/${part(4)}`]);
  expect(said).toEqual([expect.stringContaining('Databricks did not commit them')]);
});

test('each file that may hold records is read or named, and leftovers are neither', async () => {
  const unread = ['_old/a.csv', '.b.csv', '.hidden/', ...Array.from({ length: 25 }, (_, i) => `more/f${i}.sav`)];
  const { said } = await chosen([
    'a.csv',
    ...unread,
    '.a.csv.crc',
    '._a.csv',
    '.DS_Store',
    '_SUCCESS',
    '..data',
    'more/',
  ]);
  expect(said.flatMap((line) => line.split(': ').at(-1)!.split(', ')).toSorted()).toEqual(unread.toSorted());
});
