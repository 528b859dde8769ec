import { expect, test } from 'vitest';
import { noteOf, type Note } from '@scs/protocol/core';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import { actorKey } from '@scs/protocol/testing/keys.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import { carriedNotes, NOTES, notesAnnotation } from './carried-notes.ts';

const specOf = (name: string) => aTask().named(name).signed(aGenesis()).spec;
const spec = specOf('buyers');
const NOTE = noteOf('outside-period', 'The Vaults cover March.', { table: 'sale', columns: ['day'] });
const written = (notes: readonly Note[], of = spec, by = 'roastery') => notesAnnotation(of, notes, actorKey(by).seed);
const read = (text: string) => carriedNotes({ spec, metadata: { name: 'buyers', annotations: { [NOTES]: text } } });

test('a note keeps its code, severity and subject', () => expect(read(written([NOTE]))).toEqual([NOTE]));

test.each([
  ['edited', written([NOTE]).replace('March', 'the year')],
  ['of another Task', written([NOTE], specOf('other'))],
  ['signed by another key', written([NOTE], spec, 'alder')],
  ['empty', ''],
])('notes that are %s give a warning in their place', (_, text) => {
  expect(read(text)).toMatchObject([{ severity: 'warning', text: expect.stringContaining('were changed') }]);
});

test('a note that has no room displaces no other, and its loss is said', () => {
  const text = written([noteOf('vaults-not-asked', 'é'.repeat(2100)), NOTE]);
  expect(read(text)).toMatchObject([NOTE, { text: expect.stringContaining('no room') }]);
});

test('a note can neither begin a line nor steer a terminal', () => {
  expect(read(written([noteOf('outside-period', 'a\n\u001B[2Jb')]))[0]!.text).not.toMatch(/\p{C}/u);
});
