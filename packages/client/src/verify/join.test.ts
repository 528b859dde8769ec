import { expect, test } from 'vitest';
import { JOIN, type TaskRecord } from '@scs/protocol/task';
import { check } from './check.ts';
import type { VerifyContext } from './context.ts';
import { joinChecks } from './join.ts';

const checksOf = (joined: string | undefined, record: object) =>
  joinChecks(
    { bundle: { evidence: { aggregate: { evidence: { joined } } } } } as VerifyContext,
    record as TaskRecord,
    check('numbers', 'attestation', '', () => undefined),
  );
const outcomes = (...given: Parameters<typeof checksOf>) =>
  checksOf(...given).map(
    ({ name, basis, problem, skipped }) => `${name} ${problem ? 'fails' : skipped ? 'is skipped' : `by ${basis}`}`,
  );

test.each([
  ['a', 'a', 'by attestation'],
  ['a', 'b', 'fails'],
  [undefined, undefined, 'fails'],
])('attested %s, recorded %s: join %s', (attested, joined, outcome) =>
  expect(outcomes(attested, { joined })).toEqual([`join ${outcome}`, 'numbers by attestation']),
);

test.each([
  ['ReplayMatches', 'by attestation'],
  ['ReplayDiffers', 'fails'],
  [undefined, 'is skipped'],
])('finding %s: replay %s', (finding, outcome) =>
  expect(outcomes('a', { reviews: [{ step: 'slice' }, { step: JOIN, finding }] }).slice(2)).toEqual([
    `replay ${outcome}`,
  ]),
);

test.each([
  ['alder', 'the same enterprise'],
  ['birch', 'another enterprise'],
])("a replay of alder's join at %s says so", (host, place) =>
  expect(checksOf('a', { reviews: [{ step: JOIN, enterprise: 'alder', host }] })[2]!.proves).toContain(place),
);
