/** A corrected file is told from the next night's by its content (rule C4). */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { ConsentMapping } from '@scs/protocol/resources';
import { soak } from '@scs/protocol/testing/long-run.ts';
import { CHANGES } from '../../testing/a-loading-vault.ts';
import { storeForFiles } from '../../testing/files-for-test.ts';
import { corrects, fingerprintOf } from './fingerprint.ts';

const { store, put } = await storeForFiles();
const mapping = ConsentMapping.parse(CHANGES.consents);
const fingerprint = async (text: string) => {
  const file = { path: await put('c', text), format: text.startsWith('{') ? 'jsonl' : 'csv' } as const;
  return fingerprintOf(store, { file, mapping, isTable: false });
};
const isCorrection = async (refused: string, next: string): Promise<boolean> =>
  corrects(await fingerprint(next), await fingerprint(refused));

const T = '2025-02-28T10:00:00Z';
const csv = (...rows: string[]): string => ['who,state,time,note', ...rows, ''].join('\n');
const ANN = `ann,revoked,${T},`;
const BOB = `bob,granted,${T},`;
const JSON_ANN = `{"who":"ann","state":"revoked","time":"${T}","note":"a"}\n`;

test.each([
  ['a closed quote', csv(ANN, `${BOB}"a, b`), csv(ANN, `${BOB}"a, b"`), true],
  ['a cell less, among new rows', csv(`${ANN},x`), csv(BOB, ANN), true],
  ['a known state', csv(`ann,stop,${T},`), csv(ANN), true],
  ['a readable time', csv('bob,granted,28 Feb,'), csv(BOB), true],
  ['the right header', csv(ANN).replace('who', 'mrn'), csv(ANN), true],
  ['a header at all', `${ANN}\n`, csv(ANN), true],
  ['another delimiter', csv(`${ANN}"`).replaceAll(',', ';'), csv(ANN), true],
  ['valid JSON', JSON_ANN.replace('"a"', '"a'), JSON_ANN, true],
  ['a row less', csv(ANN, `${BOB}"`), csv(BOB), false],
  ['a grant in place of the revocation', csv('ann,revoked,,"'), csv(`ann,granted,${T},`), false],
  ['an older revocation', csv(`${ANN}"`), csv(ANN.replace('2025', '2024')), false],
  ['other rows below the right header', csv(ANN).replace('who', 'mrn'), csv(BOB), false],
  ['only the rows before the cut', csv(BOB, 'ann,rev'), csv(BOB), false],
  ['no rows, after an error page', '<html>Bad gateway</html>\n', csv(), false],
  ['one of two rows that ran together', csv(BOB + ANN), csv(BOB), false],
])('a file with %s', async (_, refused, next, expected) => {
  expect(await isCorrection(refused, next)).toBe(expected);
});

test('no stray characters hide a revocation from the debt', () => {
  const good = csv(BOB, ANN);
  const stray = fc.string({
    unit: fc.constantFrom('"', ',', ';', '\n', '\r', '\0', 'é', '\t'),
    minLength: 1,
    maxLength: 3,
  });
  const hides = (at: number, text: string) => isCorrection(good.slice(0, at) + text + good.slice(at), csv(BOB));
  return fc.assert(
    fc.property(fc.nat(good.length), stray, async (at, text) => !(await hides(at, text))),
    { numRuns: soak({ short: 20, long: 300 }) },
  );
});
