/**
 * Pins what manifests and flags are signed as. Release 8 wrote signed-plans.json, except for
 * `sql by default` and `--questions`, which follow the newest planner. A signer that plans otherwise after an
 * upgrade loses the Tasks that a question has paid for.
 */
import { hash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { afterAll, expect, test } from 'vitest';
import { plannedForApproval } from '@scs/client/internal/permissions/whole-plan.ts';
import { loadPostgres } from '@scs/client/postgres';
import { plannedParts, PRESENTATION, unverifiedPresentation } from '@scs/client/internal/task/annotation.ts';
import { sealRuleNote } from '@scs/proto';
import { encodeCanonical } from '@scs/protocol/core';
import type { Task } from '@scs/protocol/resources';
import { vaultNames } from '@scs/protocol/testing/genesis.ts';
import { actorKey } from '@scs/protocol/testing/keys.ts';
import { LONG_RUN } from '@scs/protocol/testing/long-run.ts';
import { partsOf, type RuleNote, withoutLosses } from '@scs/protocol/rules';
import { aManifest, aSlot, CATALOGUE, SettlingGroup, TWO_SIDES, type Published } from './settling-group.ts';
import { signerSteps } from './signer-steps.ts';

const PINNED = JSON.parse(readFileSync(new URL('signed-plans.json', import.meta.url), 'utf8')) as Record<
  string,
  unknown
>;

const group = await SettlingGroup.start();
afterAll(() => group[Symbol.asyncDispose]());
group.settles = ({ metadata }) => /-(bounds|\d)$/.test(metadata.name);

/** The digest covers all that is signed, except for nonce, expiry, sealed histograms and later flags for printing. */
const summaryOf = ({ metadata, spec: signed }: Task): string => {
  const { authorization: _, ...spec } = signed;
  const parts = plannedParts(unverifiedPresentation(metadata.annotations![PRESENTATION]!)!);
  const presentation = JSON.stringify(parts, (key, value: unknown) => (key === 'showsFaintCells' ? undefined : value));
  const digest = hash('sha256', encodeCanonical({ spec, presentation })).slice(0, 24);
  return `epsilon ${spec.privacy.epsilon}, ${spec.maxFee} SYM, quorum ${spec.coordination.quorum}, ${digest}`;
};

const COUNT = 'SELECT count(DISTINCT subject) FROM sale WHERE day > current_date - 30';
const SUM = 'SELECT kind, sum(cents) FROM sale GROUP BY 1';
const JOIN = 'SELECT count(DISTINCT email) FROM sale WHERE email IN (SELECT email FROM contact)';
const ROWS = 'SELECT subject, age, left_us FROM person';
const BUYERS = "SELECT subject FROM sale WHERE kind = 'tea'";
const OLDEST = 'SELECT subject FROM person ORDER BY age DESC';

const { address, publicKey } = actorKey('roastery');
const underRule = async (rule: RuleNote['rule'], statements: RuleNote['statements'] = []): Promise<Published> => {
  const slots = await Promise.all(
    vaultNames.map(async (vault) => {
      const sealed = await sealRuleNote(publicKey, vault, { rule, statements });
      return aSlot(vault, { rules: [{ actor: address, sealed: sealed! }] });
    }),
  );
  const unspent = { limit: '500000', actorShare: '500000', reserved: '0', spent: '0', actors: [] };
  return { slots: () => slots, odometers: vaultNames.map((vault) => ({ vault, usage: 'analytics', ...unspent })) };
};
// Release 8's approvals had no losses.
const { sqlPlan } = withoutLosses(plannedForApproval({ text: SUM, name: 'it' }, {}, CATALOGUE, await loadPostgres())!);
const approval = { sqlPlan, usage: 'analytics' as const, partners: [], parameters: [] };
const UNDER_APPROVAL = await underRule({ statements: 'approved' }, [
  { ...approval, state: 'approved', parts: partsOf(approval) },
]);
const aFit = (fit: object, usage = 'analytics') => ({ class: 'train', usage, sql: ROWS, fit });
const anAudience = (sql: string, more: object = {}) => ({
  class: 'compute',
  usage: 'marketing',
  sql,
  audience: { expiresSeconds: 3600, ...more },
});

test.each<[string, object, Published?]>([
  ['a count', { sql: COUNT }],
  ['chosen Vaults', { sql: COUNT, coordination: { quorum: 'all', vaults: vaultNames.slice(1).join() } }],
  ['a sum', { sql: SUM }],
  ['a sum under approval', { sql: SUM }, UNDER_APPROVAL],
  ['a mean within a range', { sql: 'SELECT avg(age) FROM person' }],
  ['a join', { sql: JOIN, coordination: undefined }, TWO_SIDES],
  ['a linear fit', aFit({ kind: 'linear', label: 'age' })],
  ['survival curves', aFit({ kind: 'survival', time: 'age', event: 'left_us' })],
  ['an audience', anAudience(BUYERS)],
  ['the best tenth', anAudience(OLDEST, { best: '0.1' })],
])('the signer and submit sign %s as release 8 did', async (name, spec, published) => {
  group.reset(published);
  const steps = await signerSteps(group, spec);
  const signed = steps.map(({ unsent }) => summaryOf(JSON.parse(unsent!) as Task));
  expect({ task: steps.at(-1)!.name, signed }).toEqual(PINNED[name]);
  if (!LONG_RUN) return;
  group.reset(published);
  const { err } = await group.run(['submit', '-f', '-'], { input: JSON.stringify(aManifest(spec)) });
  expect(group.created.map(summaryOf), err).toEqual(signed);
});

test("release 8's default quorum is signed as then, once it is written", async () => {
  group.reset();
  const steps = await signerSteps(group, { sql: COUNT, coordination: { quorum: 2 } });
  const signed = steps.map(({ unsent }) => summaryOf(JSON.parse(unsent!) as Task));
  expect(PINNED['the default quorum']).toEqual({ task: expect.any(String), signed });
});

test.each([
  ['sql by default', ['sql', COUNT]],
  ['sql with terms', ['sql', COUNT, '--budget', '3%', '--quorum', '2', '--minimum', '50', '--usage', 'marketing']],
  ['sql with a sum', ['sql', SUM, '--epsilon', '0.3']],
  ['submit with a bound', ['submit', '-f', '-', '--bound', 'sum(cents)=900']],
  ['submit with a number of questions', ['submit', '-f', '-', '--questions', '20']],
  ['fit by default', ['fit', 'linear', ROWS, '--label', 'age']],
  ['audience by default', ['audience', BUYERS]],
  ['audience with terms', ['audience', OLDEST, '--best', '10%', '--budget', '7%', '--quorum', '2', '--max-fee', '80']],
])('%s is signed as in release 8', async (name, args) => {
  group.reset();
  const { err } = await group.run(args, { input: JSON.stringify(aManifest({ sql: SUM })) });
  expect(err).toContain('The test needs no result');
  expect(group.created.map(summaryOf)).toEqual(PINNED[name]);
});

test("a rule's budget does not change the limit of a manifest", async () => {
  group.reset(await underRule({ budgetPercent: 10 }));
  await group.run(['submit', '-f', '-', '--questions', '20'], { input: JSON.stringify(aManifest({ sql: SUM })) });
  expect(group.created.map(summaryOf)).toEqual(PINNED['submit with a number of questions']);
});
