/** The replies to an erasure and to the removal of a key (rule C4). */
import { expect, test } from 'vitest';
import { actorKey } from '@scs/protocol/testing/keys.ts';
import type { OperationName } from '../rights-api/operations.ts';
import { genesisFor, manifestOf } from '../testing/a-group.ts';
import { committedTables, RECORDS } from '../testing/subject-tables.ts';
import { answer, type ParsedRequest } from './answers.ts';

const { store, insert, lines, addSubjects, addRecords } = await committedTables([
  RECORDS,
  'subject_keys',
  'nameless',
  'erasures',
]);
const context = { store, genesis: genesisFor(4), manifest: manifestOf({}), now: () => 100 };
const ask = (subject: string, name: OperationName, request: Partial<ParsedRequest> = {}) =>
  answer(name, context, { kind: 'subject', subject }, { parameter: '', query: {}, body: {}, ...request });

test.each([
  ['42', { erased: true }],
  ['0042', { erased: true, withoutRecords: true }],
  ['042', { erased: false, withoutRecords: true }],
  ['7', { erased: false, withoutRecords: true }],
])('only 42 has records, and the erasure of %s tells of no near spelling: %j', async (subject, reply) => {
  await addSubjects(['42', '0042']);
  await addRecords([1]);
  expect(await ask(subject, 'erase')).toEqual(reply);
});

const PHONE = actorKey('phone');
const [ONE, TWO] = [PHONE.publicKey, actorKey('laptop').publicKey];
test.each<[string, string, string[], string | undefined, string, string[]]>([
  ['her last key by that key', 'ann', [ONE], ONE, 'LastKey', [ONE]],
  ["her last key by the issuer's token", 'ann', [ONE], undefined, 'removed', []],
  ['her last listed key by the key that is her name', PHONE.address, [ONE], ONE, 'removed', []],
  ['one of two keys', 'ann', [ONE, TWO], ONE, 'removed', [TWO]],
  ['a key that is not hers', 'ann', [TWO], TWO, 'NotFound', [TWO]],
  ['a key when she has none', 'ann', [], TWO, 'NotFound', []],
])('the removal of %s', async (_, subject, keys, callerKey, outcome, left) => {
  await addSubjects([subject]);
  for (const [time, key] of keys.entries()) await insert({ subject_keys: `(1, '${key}', ${time})` });
  const removal = ask(subject, 'removeKey', { parameter: ONE, callerKey });
  if (outcome === 'removed') expect(await removal).toMatchObject({ keys: left.map((publicKey) => ({ publicKey })) });
  else await expect(removal).rejects.toMatchObject({ code: outcome });
  expect(await lines('SELECT count(*) FROM subject_keys')).toEqual([String(left.length)]);
});
