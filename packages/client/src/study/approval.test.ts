import { expect, test } from 'vitest';
import { partsOf } from '@scs/protocol/rules';
import { ScsError } from '../errors.ts';
import type { OwnRule } from '../permissions/own-rules.ts';
import { approvalObstacles } from './approval.ts';
import { aQuote } from './testing/a-quote.ts';
import { aRun, aStudy, MODEL } from './testing/a-study.ts';

// The two steps need 45,000 micro-rho each.
const study = aStudy({ first: MODEL, second: { ...MODEL, formula: 'died ~ age' } });
const quote = await aQuote(study);
const TERMS = { usage: 'analytics' as const, parameters: [], partners: [] };
const [first, second] = study.steps.map(({ question }) => ({
  ...TERMS,
  state: 'approved',
  parts: partsOf({ ...question, ...TERMS }),
}));
const ofStudy = (microRho: number, patterns: unknown[] = [first, second], name = 'deaths') =>
  patterns.map((pattern) => ({ ...(pattern as object), study: { name, microRho: String(microRho) } }));
const obstaclesOf = (statements: unknown[], change: object = {}, asked = quote) =>
  approvalObstacles(
    asked,
    [{ vault: 'alder/main', rule: { statements: 'approved' }, statements, ...change } as OwnRule],
    new Date(0),
  )
    .map(({ code, message }) => `${code} ${message}`)
    .join();

test.each<[string, unknown[], RegExp]>([
  ['nothing', [], /^StatementNotApproved .* name: alder\/main has not approved this study\..* approve main -n alder /],
  ['each statement alone', [first, second], /^$/],
  ['the whole total', ofStudy(90_000), /^$/],
  ['a smaller total', ofStudy(85_000), /^StudyExhausted .* budget: .* of 17%, and the study needs 18%/],
  ['one alone, and a total for the other', [first, ...ofStudy(45_000, [second])], /^$/],
  [
    'only the first step',
    ofStudy(90_000, [first]),
    /^StatementNotApproved .* steps\.second: .* approved second in this form/,
  ],
  ['other steps', ofStudy(90_000, [{ ...first, parts: [] }]), /approved first, second in/],
  ['another study', ofStudy(90_000, undefined, 'other'), /this study/],
  [
    'what they withdrew',
    ofStudy(90_000, [{ ...first, state: 'declined', reason: 'Too wide.' }]),
    /^ApprovalDeclined .* name: .*: Too wide\.$/,
  ],
])('owners who have approved %s', (_, statements, obstacle) => expect(obstaclesOf(statements)).toMatch(obstacle));

test('no approval is needed of a Vault that asks for none or is not asked, or for a step that fails anyway', async () => {
  const failing = await aQuote(study, {}, { obstacle: new ScsError('TooFewPeople', '') });
  expect([
    obstaclesOf([], { rule: {} }),
    obstaclesOf([], { vault: 'cedar/main' }),
    obstaclesOf([], {}, failing),
  ]).toEqual(['', '', '']);
});

test.each([
  [undefined, /needs 20%/],
  ['alder/main', /needs 20%/],
  ['birch/main', /^$/],
])("an earlier run at the site %s counts against alder's total: %s", (site, obstacle) => {
  expect(obstaclesOf(ofStudy(90_000), {}, { ...quote, runs: [aRun(study.steps[0]!, { site })] })).toMatch(obstacle);
});
