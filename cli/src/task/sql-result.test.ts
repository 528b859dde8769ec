/** A saved answer prints the numbers that it stores. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { parse } from 'yaml';
import { noteOf } from '@scs/protocol/core';
import { printedOf, sealPrinted } from '@scs/client/internal/sql/printed.ts';
import { readResult, resultFileOf } from '@scs/client/results';
import { withPrinted } from '@scs/client/sql';
import { decodeSavedResult, saveResult } from '@scs/client/tasks';
import { settledTask, submitterFolder } from '@scs/client/testing/settled-task.ts';
import { generateSealKey } from '@scs/proto';
import { encodeGenesis } from '@scs/protocol/governance';
import { API_VERSION, type Task } from '@scs/protocol/resources';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import { NOW, symphony } from '../testing/cli.ts';

const folder = mkdtempSync(join(tmpdir(), 'scs-printed-'));
const at = (name: string): string => join(folder, name);
afterAll(() => rmSync(folder, { recursive: true }));

const { publicKey, privateKey: seed } = await generateSealKey();

const aProof = async () => {
  const genesis = aGenesis();
  await submitterFolder(at('keys'), 'roastery', { publicKey, seed });
  writeFileSync(at('genesis.bin'), encodeGenesis(genesis));
  const identity = { name: 'households', namespace: 'roastery' };
  const sql = 'SELECT count(DISTINCT subject) FROM purchase';
  const privacy = { epsilon: '0.5', minimumResultCardinality: 10 };
  const terms = { class: 'query', usage: 'marketing', sql, privacy, maxFee: '20' };
  writeFileSync(at('task'), JSON.stringify({ apiVersion: API_VERSION, kind: 'Task', metadata: identity, spec: terms }));
  const signed = await symphony(['sign', '-f', at('task'), '--genesis', at('genesis.bin'), '--keys', at('keys')]);
  const { metadata, spec } = parse(signed.out) as Task;
  const admit = { type: 'task.admit', uid: 'ab'.repeat(16), ...identity, spec, user: 'roastery' } as const;
  const { task, files } = await settledTask({ genesis, resultKey: { publicKey, seed }, at: NOW.getTime(), admit });
  return decodeSavedResult({ task: { ...task, metadata: { ...task.metadata, ...metadata } }, files });
};
const proof = await withPrinted(await aProof(), at('keys'));
const { sealed } = proof.bundle;
const earlier = [{ rows: [[{ text: '58', interval: { low: 4, high: Infinity } }]], suppressed: [], notes: ['Old.'] }];

const opened = async (printed: typeof proof.printed) => {
  await saveResult(at('saved'), { ...proof, printed });
  return symphony(['result', '-f', at('saved'), '--keys', at('keys'), '--notes']);
};

test('only a file without printed numbers says that its intervals are recomputed', async () => {
  const warning = /.*Its intervals are recomputed.*\n/;
  const { out } = await opened(undefined);
  expect(out).toMatch(warning);
  expect((await opened(proof.printed)).out).toBe(out.replace(warning, ''));
});

test('the numbers of another estimator stay, with a warning', async () => {
  const { out } = await opened(sealPrinted(earlier, seed, sealed));
  expect(out).toMatch(/These are the numbers that were saved.* 58 +at least 4.*- Old\./s);
});

const notesOf = async (printed: typeof proof.printed, format: 'text' | 'csv' | 'json') => {
  const options = { format, keys: at('keys'), findGenesis: () => Promise.resolve(aGenesis()) };
  return resultFileOf(await readResult({ ...proof, printed }, options), options, NOW).notes;
};

test.each(['text', 'csv', 'json'] as const)(
  'a program gets the notes of a file of %s with their codes',
  async (format) => {
    const codes = (await notesOf(proof.printed, format)).map(({ code }) => code);
    expect(codes).toEqual(['people-capped', 'interval-meaning', 'task-cost']);
  },
);

test('a file keeps the kind of each note', async () => {
  const note = noteOf('join-clipped', 'Reworded.', { table: 'retail.purchase' });
  const result = { ...earlier[0]!, columns: [], cells: 1, scaledDown: undefined, clipped: undefined };
  const table = { title: undefined, sql: '', result, groupBy: [], bounds: [], notes: [note], tasks: [] };
  const printed = printedOf({ warnings: [], tables: [table], tasks: [] });
  expect(await notesOf(sealPrinted(printed, seed, sealed), 'csv')).toContainEqual(note);
});

test.each([
  ['May be biased: some people were clipped.', undefined, 'clipping-uncorrected', 'critical'],
  ['2 of 6 cells are suppressed.', undefined, 'cells-suppressed', 'warning'],
  ['New.', [{ code: 'of-a-later-release', about: {} }], 'stored-note', 'warning'],
])('the saved note "%s" with the kinds %j is %s', async (text, noteKinds, code, severity) => {
  const printed = sealPrinted([{ ...earlier[0]!, notes: [text], noteKinds }], seed, sealed);
  expect(await notesOf(printed, 'csv')).toContainEqual({ code, severity, about: {}, text });
});

test.each([
  ['of another result', sealPrinted(earlier, seed, sealed.subarray(1))],
  ['written with the public key', sealPrinted(earlier, publicKey, sealed)],
  ['cut short', 'AAAA'],
])('numbers that are %s are refused', async (_, printed) => {
  expect(await opened(printed)).toMatchObject({ code: 1, out: '', err: expect.stringContaining('SavedResultInvalid') });
});
