import { expect, test } from 'vitest';
import { textsOf } from '@scs/protocol/core';
import { ConsentMapping } from '@scs/protocol/resources';
import { consentFieldsOf, consentNotes } from './consent-mapping.ts';

/** Lists the columns that a mapping reads. A question mark follows each that a file may lack. */
const columnsOf = (settings: object): string =>
  consentFieldsOf(ConsentMapping.parse({ subject: 'who', usages: [{ usage: 'marketing' }], ...settings }))
    .map(({ from, optional }) => (optional ? `${from}?` : from))
    .join(' ');

test.each([
  [{ state: 'said' }, 'who said'],
  [{ defaultState: 'revoked' }, 'who'],
  [{ revokedAt: ['until'] }, 'who until?'],
  [{ objections: [{ column: 'stop' }, { column: 'tags', is: ['dnc'] }] }, 'who stop tags'],
  [{ grantedAt: ['joined'] }, 'who joined'],
  [{ grantedAt: ['confirmed', 'joined'] }, 'who confirmed? joined?'],
  [{ grantedAt: ['joined'], time: ['when'], validFrom: ['from'] }, 'who when joined? from?'],
])('C4: the mapping %j reads the columns %s', (settings, columns) => {
  expect(columnsOf(settings)).toBe(columns);
});

test.each([
  [{ time: ['when'] }, 'name the column of the state, or set defaultState'],
  [{ state: 'said', defaultState: 'revoked' }, 'set state or defaultState, not both'],
  [{ grantedAt: ['joined'], state: 'said' }, 'grantedAt takes the place of state and defaultState'],
  [{ grantedAt: ['joined'], defaultState: 'revoked' }, 'grantedAt takes the place of state and defaultState'],
])('the mapping %j is refused: %s', (settings, problem) => {
  expect(() => columnsOf(settings)).toThrow(`usage marketing: ${problem}`);
});

test('a note counts the ends to come, if there are any', () => {
  const notesOn = (ending: number) => consentNotes([], { silent: 0, early: 0, ending });
  expect([notesOn(0), notesOn(2)]).toMatchObject([[], [{ code: 'consent-ends-later' }]]);
  expect(textsOf(notesOn(2))).toEqual(['2 rows end a consent at a time to come']);
});
