import { expect, test } from 'vitest';
import type { Task } from '@scs/protocol/resources';
import { lockedBy } from './locked-fees.ts';

test("only the submitter's own open locks count", () => {
  const statuses = [
    { fee: { locked: '9' } },
    { fee: { locked: '1.5' } },
    { fee: { locked: '2' } },
    { fee: { locked: '0' } },
    {},
    undefined,
  ];
  const tasks = statuses.map((status, i) => ({ spec: { submitter: i === 0 ? 'you' : 'me' }, status }) as Task);
  expect(lockedBy(tasks, 'me', 'n')).toEqual({ amount: '3.5', namespace: 'n', tasks: 2 });
});
