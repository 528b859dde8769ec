import { expect, test } from 'vitest';
import type { Slice } from '@scs/protocol/resources';
import { SliceIndex } from './slice-index.ts';

const aSlice = (name: string, taskUid: string) => ({ metadata: { name }, spec: { taskUid } }) as Slice;

test('a task has the Slices that name it, as they come, change and go', () => {
  const index = new SliceIndex();
  const one = aSlice('one', 'a');
  const other = aSlice('other', 'a');
  const moved = aSlice('other', 'b');
  for (const object of [one, other]) index.update({ type: 'added', object });
  index.update({ type: 'modified', object: one, old: one });
  expect(index.of('a')).toEqual(new Set(['one', 'other']));
  index.update({ type: 'modified', object: moved, old: other });
  index.update({ type: 'deleted', object: one, old: one });
  expect([index.of('a'), index.of('b')]).toEqual([new Set(), new Set(['other'])]);
});
