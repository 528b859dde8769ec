import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { basename, join, resolve } from 'node:path';
import { expect, test } from 'vitest';
import { ownMatchesIn } from './own-sentences.ts';

const WRITER = "throw new Error('There is no column x.');";

test.each([
  ["error.message.startsWith('There is no')", ['There is no']],
  ['const MISSING = /no column (\\w+)|timed out/;', ['no column']],
  ["message === 'There is no column x.'", ['There is no column x']],
  ['MISSING = re.compile(r"no column")', ['no column']],
  ['/mapping/.test(note.text)', ['.test(note.text)']],
  ["error.message.includes('No space left')", []],
  ["// error.message.includes('no column')", []],
])('%s matches %j of ours', (reader, phrases) => {
  const sources = new Map(Object.entries({ 'writer.ts': WRITER, 'reader.ts': reader }));
  expect(ownMatchesIn(sources).map(({ phrase }) => phrase)).toEqual(phrases);
});

const ROOT = resolve(import.meta.dirname, '../..');
const NO_PRODUCT = /^(test|tools|contracts|examples)\/|\.test\.|\/(testing|tests|gen|scripts|bundler)\//;

/** These match the words of other programs or of users' files, which SCS happens to use too. */
const FOREIGN: Readonly<Record<string, readonly string[]>> = {
  'chain-fault.ts': ['of gas'],
  'command.ts': ['Unknown option'],
  'consent-proposal.ts': ['match and combine'],
  'database.ts': ['does not exist'],
  'engine.ts': ['Out of'],
  'entries.ts': ['to pay'],
  'exec.ts': ['exit code'],
  'guest-diagnosis.ts': ['timed out'],
  'lake-errors.ts': ['not found', 'not supported'],
  'link-fault.ts': ['unknown ca'],
  'pdf.ts': ['timed out'],
  'placeholders.ts': ['not set'],
  'postgres-errors.ts': [
    'could not',
    'does not exist',
    'no connection',
    'not open',
    'only transaction',
    'or near',
    'root certificate',
    'too many',
  ],
  'run-plan.ts': ['Out of'],
  'sources.ts': ['certificate has expired'],
  'table.ts': ['Out of'],
  'text-casts.ts': ['invalid input syntax'],
};

/** These words belong to released formats: signed SQL, a signer's records, the masters' log, and an upload's reply. */
const FROZEN: Readonly<Record<string, readonly string[]>> = {
  'findings.ts': ['found first'],
  'outside-window.ts': ['none of those days'],
  'plain-words.ts': ['has no bucket', 'The predicate', 'the quorum is', 'The spec is not valid', 'Vaults refused'],
  'rejection.ts': ['use one predicate'],
  'upload.ts': ['resume at'],
};

test('no program outside legacy/ decides by a sentence of ours: use a code or a field', () => {
  const files = execFileSync('git', ['ls-files', '*.ts', '*.tsx', '*.py'], { cwd: ROOT, encoding: 'utf8' })
    .trim()
    .split('\n')
    .filter((file) => !NO_PRODUCT.test(file) && existsSync(join(ROOT, file)));
  const matches = ownMatchesIn(new Map(files.map((file) => [file, readFileSync(join(ROOT, file), 'utf8')])));
  const unknown = matches.filter(
    ({ file, phrase }) =>
      !file.includes('/legacy/') && ![FOREIGN, FROZEN].some((list) => list[basename(file)]?.includes(phrase)),
  );
  expect(unknown.map(({ file, phrase }) => `${file}: ${phrase}`)).toEqual([]);
});
