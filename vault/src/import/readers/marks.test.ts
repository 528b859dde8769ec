/** A source's position is forgotten when its older rows must be read again (rule C4). */
import { expect, test } from 'vitest';
import { ConsentMapping } from '@scs/protocol/resources';
import { storeForFiles } from '../../testing/files-for-test.ts';
import { positionAt, writeMarks } from './marks.ts';

const { store } = await storeForFiles();

test.each([
  [['until'], undefined],
  [undefined, 1],
])('C4: on the next day, a table of consents with revokedAt %j has the position %j', async (revokedAt, expected) => {
  const consents = ConsentMapping.parse({ subject: 'who', usages: [{ usage: 'marketing' }], revokedAt });
  const readAt = (time: string) =>
    positionAt<number>(store, `crm ${expected}`, { format: 'delta', consents }, Date.parse(`2026-03-${time}Z`));
  await writeMarks(store, (await readAt('01T00:10')).moveTo(1));
  expect([(await readAt('01T23:50')).position, (await readAt('02T00:10')).position]).toEqual([1, expected]);
});
