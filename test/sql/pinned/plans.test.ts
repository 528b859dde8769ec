/**
 * Approvals and stored answers hold plans, so the last release's planner must give the same plans, unless they had a
 * known fault. If a case fails, put the change behind the new planner, and run pin.ts.
 */
import { hash } from 'node:crypto';
import { afterAll, describe, expect, test } from 'vitest';
import { PLANNER_VERSION } from '@scs/planner';
import { SettlingGroup } from '../front-ends/settling-group.ts';
import { CATALOGUES, digestsUnder, pinnedFor, presentationDigest, readPins } from './digests.ts';

/** If a presentation changes, add a planner and a line. Never change the line of a released planner. */
const PRESENTATIONS: Readonly<Record<number, string>> = {
  8: 'c8e82f2819b150b9',
  9: '00a73cadc0b94d05',
};

const pins = readPins();
const group = await SettlingGroup.start();
afterAll(() => group[Symbol.asyncDispose]());

describe.each(Object.entries(pins))('each planner gives its pinned plans: %s', (section, cases) => {
  test.each(Object.entries(cases))('%s', async (text, pinned) => {
    const digests = await digestsUnder(section, text, group);
    expect(digests).toEqual(digests.map(([planner]) => [planner, pinnedFor(pinned, planner)]));
  });
});

test('the newest planner gives the pinned presentations', () => {
  const digests = Object.entries(CATALOGUES).flatMap(([section, catalogue]) =>
    Object.keys(pins[section]!).map((text) => presentationDigest(catalogue, text)),
  );
  expect(hash('sha256', digests.join()).slice(0, 16)).toBe(pinnedFor(PRESENTATIONS, PLANNER_VERSION));
});
