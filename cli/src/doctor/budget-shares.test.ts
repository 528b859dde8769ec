import { expect, test } from 'vitest';
import { shareFindings } from './budget-shares.ts';

const halves = ['ann', 'ben'].map((actor) => ({ actor, budgetPercent: 50 }));
const many = Array.from({ length: 33 }, (_, i) => `team-${i}`);

test.each([
  ['one submitter', { actors: ['ann'] }, 10_000, []],
  ['two submitters', { actors: ['ann', 'ben'] }, 10_000, [/^waiting .* 50 % .*ann, ben.*budgetPercent/]],
  ['a share for each', { actors: [], rules: halves }, 10_000, []],
  ["the policy's share", { actors: ['ann', 'ben'] }, 5000, []],
  ['more submitters than rules', { actors: many }, 10_000, [/^bad .*the last 1 of spec.actors/]],
])('B4: what a Vault with %s is told of its shares', (_, spec, share, said) => {
  const findings = shareFindings({ metadata: { namespace: 'alder', name: 'shop' }, spec }, share, true);
  expect(findings.map(({ mood, message }) => `${mood} ${message}`)).toEqual(
    said.map((pattern) => expect.stringMatching(pattern) as unknown),
  );
});

test('B4: after the upgrade, only submitters who are left out are named', () => {
  const moodsOf = (actors: string[]) =>
    shareFindings({ metadata: { namespace: 'alder', name: 'shop' }, spec: { actors } }, 10_000, false).map(
      ({ mood }) => mood,
    );
  expect([moodsOf(['ann', 'ben']), moodsOf(many)]).toEqual([[], ['bad']]);
});
