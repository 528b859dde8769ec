import { expect, test } from 'vitest';
import { sortStates } from './consent-states.ts';
import { bare } from './consent-words.ts';

const statesUnder = (name: string) => sortStates({ name, bare: bare(name), cells: ['y', 'n'] }, true);

test.each(['Marketing Privacy Flag', 'marketing_privacy', 'Privacy Flag'])(
  'C4: a yes under %s is asked about',
  (name) => {
    expect(statesUnder(name)).toMatchObject({ granted: [], undecided: ['y', 'n'] });
  },
);

test('a yes under a consent to privacy terms grants', () => {
  expect(statesUnder('PrivacyConsentStatus').granted).toEqual(['y']);
});
