/** A revocation without a time counts once, and a second one is not taken for it (rule C4). */
import { expect, test } from 'vitest';
import { ConsentMapping } from '@scs/protocol/resources';
import { CONSENTING } from '../../store/subjects/consents.ts';
import { storeForFiles } from '../../testing/files-for-test.ts';
import { importConsents, type ConsentOptions } from '../import.ts';

const { store, put } = await storeForFiles();
const mapping = ConsentMapping.parse({
  subject: 'who',
  usages: [{ usage: 'marketing' }],
  state: 'said',
  granted: ['yes'],
  revoked: ['no'],
  time: ['when'],
  timeZone: 'UTC',
});

/** The subject's rows in one day's delivery. A grant and `today` have that day as their time. */
type Step = readonly [said: string, delivery?: ConsentOptions];
const elsewhere: Step = ['yes', { origin: { name: 'other' } }];
const file = (name: string, said = 'no'): Step => [said, { name }];
const rows = (said: string, more: ConsentOptions = {}): Step => [said, { isUnordered: true, ...more }];
const whole = { isComplete: true };
let subjects = 0;

const CASES: [string, Step[], boolean][] = [
  ['a changed export repeats it', [file('a'), elsewhere, file('a'), file('b')], true],
  ['one of two files repeats it', [file('a'), file('b', ''), elsewhere, file('a')], true],
  [
    'a comparison comes between two reads that overlap',
    [rows('no'), elsewhere, rows('no', { ...whole, isRepeated: true }), rows('no')],
    true,
  ],
  ['a table is read whole again', [rows('no'), rows(''), elsewhere, rows('no', whole)], true],
  ['the export has granted in between', [file('a'), file('a', 'yes'), file('a')], false],
  ['a later list of new revocations has it', [file('a'), file('b', ''), elsewhere, file('c')], false],
  ['the export has it once more', [file('a'), elsewhere, file('a', 'no no')], false],
  ['another source has it', [file('a'), elsewhere, ['no', { name: 'a', origin: { name: 'third' } }]], false],
  ['a table gets it as a new row', [rows('no'), elsewhere, rows('no', { isAppended: true })], false],
  ["a table's row has granted in between", [rows('no'), rows('yes'), rows('no', whole)], false],
  ['both are dated the day of their import', [file('a', 'today'), elsewhere, file('a', 'today')], false],
];

test.each(CASES)('C4: %s', async (_, steps, stillConsents) => {
  const subject = `c${++subjects}`;
  let notes: readonly string[] = [];
  for (const [i, [said, delivery]] of steps.entries()) {
    const day = `2026-06-0${i + 1}`;
    const cells: Record<string, string> = { '': ';', no: 'no;', yes: `yes;${day}`, today: `no;${day}` };
    const lines = ['who;said;when', ...said.split(' ').map((word) => `${subject};${cells[word]}`), `other${i};;`];
    const path = await put('c.csv', lines.join('\n'));
    const options = { mapping, name: day, origin: { name: subject }, ...delivery };
    ({ notes } = await importConsents(
      store,
      { path, format: 'csv' },
      Date.parse(`${day}T12:00Z`),
      () => undefined,
      options,
    ));
  }
  const found = await store.database.read((sql) =>
    sql.rows(`FROM subjects JOIN ${CONSENTING} USING (id) WHERE subject = $subject`, { usage: 'marketing', subject }),
  );
  expect(found.length > 0).toBe(stillConsents);
  expect(notes.some((note) => note.includes('it has no time and came before'))).toBe(stillConsents);
});
