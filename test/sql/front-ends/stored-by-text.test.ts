/** An earlier planner's answer stays free though its text has another plan today. */
import { brotliCompressSync, brotliDecompressSync } from 'node:zlib';
import { afterAll, beforeEach, expect, test } from 'vitest';
import { readSeed } from '@scs/client/core';
import { PRESENTATION } from '@scs/client/internal/task/annotation.ts';
import { encodeCanonical, sign, utf8 } from '@scs/protocol/core';
import { termsOf } from '@scs/protocol/task';
import { SettlingGroup } from './settling-group.ts';

const group = await SettlingGroup.start();
afterAll(() => group[Symbol.asyncDispose]());

/** These two mean the same, and have different plans. */
const [PLANNED, TEXT] = ['age > 30', 'NOT age / 31 = 0'].map(
  (where) => `SELECT count(*) FROM person WHERE ${where}`,
) as [string, string];
const ask = (text: string, ...flags: string[]) => group.run(['sql', text, '-o', 'json', ...flags]);
const rowsIn = (json: string): unknown => JSON.parse(json).statements[0].rows;

/** Signs the first Task's presentation again, as if this planner had given its plan to `TEXT`. */
const asAskedBy = async (planner: number): Promise<void> => {
  const { metadata, spec } = group.created[0]!;
  const { format, content: packed } = JSON.parse(metadata.annotations![PRESENTATION]!);
  const json = brotliDecompressSync(Buffer.from(packed, 'base64')).toString().replace(PLANNED, TEXT);
  const signed = { format, planner, content: brotliCompressSync(json).toString('base64') };
  const fields = encodeCanonical({ terms: termsOf(spec), nonce: spec.authorization!.nonce, ...signed });
  const seed = await readSeed(group.files.keys, 'actor.key');
  const signature = sign(seed, Buffer.concat([utf8('SCS::presentation::v1'), fields]));
  Object.assign(metadata.annotations!, { [PRESENTATION]: JSON.stringify({ ...signed, signature }) });
};

let stored: string;
beforeEach(async () => {
  group.reset();
  stored = (await ask(PLANNED, '--budget', '5%')).out;
});

test.each([[[]], [['--budget', '5%']]])('it is shown as it was, with a note, under %j', async (flags) => {
  await asAskedBy(7);
  const { out, err } = await ask(`-- Another title\n${TEXT.replace(' FROM', '\nFROM')};`, ...flags);
  expect(group.created, err).toHaveLength(1);
  expect(rowsIn(out)).toEqual(rowsIn(stored));
  expect(JSON.parse(out).allNotes).toContainEqual(expect.objectContaining({ code: 'older-plan' }));
  const explained = await group.run(['sql', TEXT, '--explain', ...flags]);
  expect(explained.out).toContain(group.created[0]!.metadata.name);
});

test.each([
  ['--fresh', TEXT, ['--fresh']],
  ['a larger budget', TEXT, ['--budget', '8%']],
  ['an accuracy', TEXT, ['--within', '100']],
  ['another constant', TEXT.replace('31', '41'), []],
  ['a further statement', `${TEXT}; SELECT count(*) FROM person`, []],
])('%s asks again', async (_, text, flags) => {
  await asAskedBy(7);
  await ask(text, ...flags);
  expect(group.created.length).toBeGreaterThan(1);
});
