import { expect, test } from 'vitest';
import { readSource } from './mapping.ts';

const read = (postgres: object, mapping: object = {}) =>
  readSource(
    JSON.stringify({
      domain: 'sale',
      postgres: { query: 'SELECT * FROM sales', ...postgres },
      mapping: { key: 'id', ...mapping },
    }),
    false,
  );

test('a cursor needs a rule for deleted rows, and each line of the refusal is one', async () => {
  const cursor = { cursor: 'changed_at' };
  await expect(read(cursor)).rejects.toThrow(/deletedRows: remove;.*deletedRows: keep/);
  for (const deletedRows of ['remove', 'keep'])
    expect(await read({ ...cursor, deletedRows })).toMatchObject({ domain: 'sale' });
});

test('a whole read and a history need none', async () => {
  expect(await read({})).toMatchObject({ domain: 'sale' });
  expect(await read({ cursor: 'changed_at' }, { changed: 'add' })).toMatchObject({ domain: 'sale' });
});
