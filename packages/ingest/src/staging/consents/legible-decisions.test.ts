/** A refused file's decisions are made out as an import would make them (rule C4). */
import { mkdtempDisposable, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { ConsentMapping } from '@scs/protocol/resources';
import { ImportError } from '../../import-error.ts';
import type { TableHost } from '../table.ts';
import { legibleDecisions } from './legible-decisions.ts';

const refuse = (): Promise<never> => Promise.reject(new ImportError('FormatInvalid', 'it is damaged'));
/** This host refuses every file, so that each line is read by itself. */
const HOST: TableHost = { database: { read: refuse }, writeCopy: refuse, hasFreeSpace: () => Promise.resolve(true) };
const TIME = '2026-03-01T10:00:00';

const decisionsIn = async (lines: readonly string[], settings: object) => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'scs-consents-'));
  const path = join(folder.path, 'consents.csv');
  await writeFile(path, lines.join('\n'));
  const mapping = ConsentMapping.parse({ subject: 'who', usages: [{ usage: 'marketing' }], ...settings });
  const decisions = await legibleDecisions(HOST, { path, format: 'csv' }, mapping);
  return decisions?.map(({ subject, state, time }) => `${subject} ${state} ${time}`.trim());
};
const OBJECTING = {
  state: 'said',
  objections: [
    { column: 'stop', isNot: ['False'] },
    { column: 'tag', is: ['DNC'] },
  ],
};

test.each([
  ['ann,granted,,', ['ann granted']],
  ['ann,Granted,FALSE,vip', ['ann granted']],
  ['ann,granted,NULL,', ['ann granted']],
  ['ann,granted,by phone,', ['ann revoked']],
  ['ann,granted,,dnc', ['ann revoked']],
  ['ann,,true,', ['ann revoked']],
  ['ann,maybe,,', ['ann unknown']],
  ['ann,,,', []],
  // The cells of a short row may have slipped, so only a known state makes it legible.
  ['ann,granted,true', ['ann revoked']],
  ['ann,maybe,true', undefined],
  ['ann,,true', undefined],
])('the row %s says %j', async (row, decisions) => {
  expect(await decisionsIn(['who,said,stop,tag', row], OBJECTING)).toEqual(decisions);
});

test.each(['who,said,stop', 'who,stop,tag', 'said,stop,tag'])('a file with only %s is illegible', async (header) => {
  expect(await decisionsIn([header, 'a,b,c'], OBJECTING)).toBeUndefined();
});

test('without a state, a time under grantedAt grants, and a row without one says nothing', async () => {
  const lines = ['who,confirmed,joined,left', `ann,NULL,${TIME}Z,`, 'bob,,,', `cem,,,${TIME}Z`];
  expect(await decisionsIn(lines, { grantedAt: ['confirmed', 'joined'], revokedAt: ['left'] })).toEqual([
    `ann granted ${TIME}`,
    `cem ends ${TIME}`,
  ]);
});

test('a list of suppressions revokes for each row', async () => {
  expect(await decisionsIn(['who,city', 'ann,Rome'], { defaultState: 'revoked' })).toEqual(['ann revoked']);
});
