import { expect, test } from 'vitest';
import { Entry } from './entry-schema.ts';

test.each<[object, object]>([
  [{ kind: 'bases', bases: [] }, {}],
  [{ kind: 'covered', source: 'shop', ids: '', time: 5n }, {}],
  [{ kind: 'replenish', usage: 'analytics', count: 1n, seen: 3n, isSkipped: true }, {}],
  [{ kind: 'erase', account: 1n, by: 'operator' }, {}],
  [{ kind: 'erase', account: 1n, by: 'subject' }, {}],
  [{ kind: 'erase', account: 1n }, { by: 'subject' }],
])("C4: an entry is read whole, and release 9's erasure as the person's own: %#", (entry, defaults) => {
  expect(Entry.parse(entry)).toMatchObject({ ...entry, ...defaults });
});
