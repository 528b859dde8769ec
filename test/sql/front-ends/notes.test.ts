/** Every front end gives a question the same notes, and its answer keeps the lasting ones. */
import { afterAll, describe, expect, test } from 'vitest';
import type { PublishedSlot } from '@scs/client/internal/kube/objects.ts';
import { readProof } from '@scs/client/tasks';
import { answerOf } from '@scs/operator/internal/signer/masters/answer.ts';
import { send } from '@scs/operator/internal/signer/masters/group.ts';
import { sealRuleNote } from '@scs/proto';
import { noteOf, type NoteCode } from '@scs/protocol/core';
import { periodLimits, usages } from '@scs/protocol/governance';
import { vaultLimit, type RuleNote } from '@scs/protocol/rules';
import { vaultNames } from '@scs/protocol/testing/genesis.ts';
import { actorKey } from '@scs/protocol/testing/keys.ts';
import { LONG_RUN } from '@scs/protocol/testing/long-run.ts';
import { aPolicyWith } from '@scs/protocol/testing/privacy/shared-noise.ts';
import { commandOf, frontEndsOf, specOf, startPython, startServe, type Asked } from './front-ends.ts';
import { aSlot, CATALOGUE, SettlingGroup, type Published } from './settling-group.ts';
import { signerIn, signerSteps } from './signer-steps.ts';

/**
 * Most front ends print only sentences. Two codes of quotes are missing, because no question in
 * SQL has them: escrow-unchecked and program-unknown.
 */
const PHRASES = {
  'approval-lacking': /needs the approval of/,
  'attribute-deprecated': /is deprecated/,
  'bound-rounded': /the next one that approvals allow/,
  'budget-pace': /such questions?, this one included/,
  'columns-unsupplied': /are not supplied by/,
  'empty-audience-expected': /will often select nobody/,
  'noise-expected': /Noise will (probably )?drown/,
  'outside-period': /say that they cover/,
  // A manifest gets this note where the other front ends refuse.
  'rejection-expected': /of this \w+'s budget, and 0% is left/,
  'rule-refuses': /In cedar\/shoppers, /,
  'suppression-expected': /will probably fill no more/,
  'threshold-raised': /though the task's minimum/,
  'too-few-people': /the fit needs about/,
  'value-matches-nothing': /cocoa'[^)]/,
  'values-clamped': /count as the nearer end/,
  'values-dropped': /count as missing/,
  'vaults-away': /may still be away/,
  'vaults-lacking': /will lack/,
  'vaults-not-asked': /are not asked/,
} satisfies Partial<Record<NoteCode, RegExp>>;
type Code = keyof typeof PHRASES;
const LASTING: readonly Code[] = [
  'empty-audience-expected',
  'outside-period',
  'value-matches-nothing',
  'values-clamped',
  'values-dropped',
  'vaults-not-asked',
];

const codesIn = (text: string): string[] =>
  Object.entries(PHRASES).flatMap(([code, phrase]) => (phrase.test(text) ? code : []));

const yearlyLimit = { epsilon: 16_000_000n, schedule: 'atOnce', shares: { analytics: 5000, marketing: 5000 } } as const;
const policy = aPolicyWith({
  yearlyLimit,
  subjectLimitMicroRho: periodLimits(yearlyLimit, 6),
  vaultsPerPerson: 3,
  demo: true,
});
const limit = String(vaultLimit(policy, 'analytics', 3));
const queryAttributes = CATALOGUE.queryAttributes.map((one) =>
  one.name === 'left_us' ? { ...one, state: 'deprecated' as const } : one,
);

const ending = new AsyncDisposableStack();
afterAll(() => ending.disposeAsync());
const group = ending.use(await SettlingGroup.start({ policy, catalogue: { ...CATALOGUE, queryAttributes } }));
const frontEnds = {
  ...frontEndsOf(group),
  ...(LONG_RUN && { serve: await startServe(group, ending), python: await startPython(group, ending) }),
};

const CEDAR = 'cedar/shoppers';
const everyVault = (more: Partial<PublishedSlot>): Published => ({
  slots: () => vaultNames.map((vault) => aSlot(vault, { sizeBand: 3, ...more })),
});
const inCedar = (more: Partial<PublishedSlot>, onlyTable?: string): Published => ({
  slots: (table) =>
    vaultNames.map((vault) =>
      aSlot(vault, { sizeBand: 3, ...(vault === CEDAR && table === (onlyTable ?? table) && more) }),
    ),
});
const underRule = async (rule: RuleNote['rule']): Promise<Published> => {
  const { address, publicKey } = actorKey('roastery');
  const sealed = await sealRuleNote(publicKey, CEDAR, { rule, statements: [] });
  return inCedar({ rules: [{ actor: address, sealed: sealed! }] });
};
const LARGE = everyVault({});
const SMALL = everyVault({ sizeBand: 0 });
const FIRST_QUARTER = everyVault({ period: { first: '2017-01-01', last: '2017-03-31' } });
const APPROVING = await underRule({ statements: 'approved' });
const SPENT_IN_CEDAR: Published = {
  ...LARGE,
  odometers: usages.map((usage) => ({
    vault: CEDAR,
    usage,
    limit,
    actorShare: limit,
    reserved: '0',
    spent: limit,
    actors: [],
  })),
};

const ALL_KINDS = ['report', 'fit', 'audience'] as const;
const STATEMENTS = {
  report: (where: string) => `SELECT count(*) FROM person WHERE ${where}`,
  fit: (where: string) => `SELECT subject, age, since IS NULL AS is_new FROM person WHERE ${where}`,
  audience: (where: string) => `SELECT subject FROM person WHERE ${where} ORDER BY age`,
};

interface Case extends Partial<Omit<Asked, 'budget'>> {
  /** The condition on people, for each kind of question unless `kind` names one. */
  readonly where?: string;
}
const CASES: readonly (readonly [readonly Code[], Published, Case])[] = [
  [[], LARGE, {}],
  [['outside-period'], FIRST_QUARTER, { where: "since BETWEEN '2017-01-01' AND '2017-12-31'" }],
  [['value-matches-nothing'], LARGE, { where: "subject IN (SELECT subject FROM sale WHERE kind IN ('tea', 'cocoa'))" }],
  [['vaults-not-asked'], inCedar({ sizeBand: undefined }, 'person'), {}],
  [['vaults-lacking'], inCedar({ usages: ['personal'] }), {}],
  [['vaults-lacking'], SPENT_IN_CEDAR, { quorum: 2 }],
  [['rejection-expected'], SPENT_IN_CEDAR, {}],
  [['vaults-away'], inCedar({ state: 'Away' }), {}],
  [['columns-unsupplied'], inCedar({ unsupplied: ['person.age'] }), {}],
  [['values-clamped'], inCedar({ outside: { clamped: ['age'], dropped: [] } }), { where: 'age < 100 OR age * 2 > 17' }],
  [['values-dropped'], inCedar({ outside: { clamped: [], dropped: ['age'] } }), {}],
  [['approval-lacking'], APPROVING, {}],
  [['rule-refuses'], await underRule({ usages: ['personal'] }), { quorum: 2 }],
  [['attribute-deprecated'], LARGE, { where: 'left_us' }],
  [['threshold-raised'], LARGE, { kind: 'report', minimum: 20 }],
  [['budget-pace'], LARGE, { kind: 'report', epsilon: '0.3' }],
  [
    ['approval-lacking', 'bound-rounded'],
    APPROVING,
    { kind: 'report', sql: 'SELECT sum(cents) FROM sale', bound: 901 },
  ],
  [
    ['noise-expected', 'suppression-expected'],
    SMALL,
    { kind: 'report', sql: 'SELECT age, since IS NULL, count(*) FROM person GROUP BY 1, 2' },
  ],
  [['too-few-people'], SMALL, { kind: 'fit' }],
  [['empty-audience-expected', 'noise-expected'], SMALL, { kind: 'audience' }],
];

const QUESTIONS = CASES.flatMap(([codes, published, { where = 'age > 17', epsilon = '0.08', ...given }]) => {
  const kinds = LONG_RUN || codes.includes('outside-period') ? ALL_KINDS : ALL_KINDS.slice(0, 1);
  const budget = `${((1e8 * Number(epsilon) ** 2) / 2 / Number(limit)).toFixed(2)}%`;
  return (given.kind ? [given.kind] : kinds).map((kind) => {
    const asked = { kind, sql: STATEMENTS[kind](where), epsilon, budget, ...given };
    return { name: `${kind}, ${codes.join(' and ') || 'no note'}`, codes, published, asked };
  });
});

test.each(QUESTIONS.map((one) => [one.name, one] as const))(
  'every front end quotes alike: %s',
  async (_, { codes, published, asked }) => {
    // `submit` explains the threshold once its Task exists.
    group.settles = ({ metadata }) => metadata.name === 'asked' && asked.minimum !== undefined;
    const differing: Record<string, string> = {};
    const isThorough = LONG_RUN || codes.includes('outside-period');
    for (const [name, frontEnd] of Object.entries(frontEnds)) {
      if (!isThorough && name !== 'command' && name !== 'submit') continue;
      group.reset(published);
      const said = await frontEnd(asked);
      const isWarningsOnly = name === 'signer' || name === 'python';
      const expected = codes.filter((code) => !isWarningsOnly || noteOf(code, '').severity !== 'info');
      if (said !== undefined && codesIn(said).join() !== expected.join()) differing[name] = said;
    }
    expect(differing).toEqual({});
  },
);

const opened = async (task: string): Promise<string[]> => {
  const { code, out, err } = await group.run(['result', task, '-o', 'json']);
  expect(code, err).toBe(0);
  return codesIn(JSON.stringify(JSON.parse(out).warnings ?? []));
};

const ANSWERED = QUESTIONS.filter(({ codes: [code], asked }) =>
  LONG_RUN ? LASTING.includes(code!) || (code === 'approval-lacking' && !asked.bound) : code === 'outside-period',
);

describe.each(ANSWERED.map((one) => [one.name, one] as const))(
  'the answer keeps only lasting notes: %s',
  (_, { codes, published, asked }) => {
    const lasting = codes.filter((code) => LASTING.includes(code));

    test('from a command', async () => {
      group.settles = () => true;
      group.reset(published);
      const { out, err } = await group.run([...commandOf(asked), '--name', 'asked']);
      expect(codesIn(out), err).toEqual(lasting);
      expect(codesIn(JSON.stringify(group.created.map(({ metadata }) => metadata)))).toEqual(lasting);
      group.published = LARGE;
      expect(await opened('asked')).toEqual(lasting);
    });

    test('from a manifest', async () => {
      group.settles = () => true;
      group.reset(published);
      const signer = await signerIn(group);
      const step = (await signerSteps(group, specOf(asked))).at(-1)!;
      await send(signer, step, step.unsent!);
      group.published = LARGE;
      const { warnings } = await answerOf(
        signer,
        step,
        await readProof(signer.kube, step.name, signer.settings.signal),
      );
      expect(warnings.map(({ code }) => code).filter((code) => code in PHRASES)).toEqual(lasting);
      expect(await opened(step.name)).toEqual(lasting);
    });
  },
);

test('a reused answer keeps the period of its Task after the Vaults have added earlier days', async () => {
  const ask = ['sql', "SELECT count(*) FROM person WHERE since >= '2016-01-01'", '--epsilon', '0.08'];
  group.settles = () => true;
  group.reset(FIRST_QUARTER);
  await group.run(ask);
  group.published = everyVault({ period: { first: '2016-01-01', last: '2017-03-31' } });
  const { out, err } = await group.run(ask);
  expect([codesIn(out), group.created.length], err).toEqual([['outside-period'], 1]);
});

test.each([
  ['sale', true],
  ['contact', false],
])('in a join, a short period of the Vault of %s gives a warning: %s', async (short, warns) => {
  const matching = { identifiers: ['person.email'], partners: ['alder/shoppers', 'birch/shoppers'], hosts: ['alder'] };
  const periodOf = (table: string) => ({ first: '2017-01-01', last: table === short ? '2017-03-31' : '2017-12-31' });
  group.reset({
    slots: (table) => [
      aSlot(table === 'sale' ? 'alder/shoppers' : 'birch/shoppers', { matching, period: periodOf(table) }),
    ],
  });
  const sql =
    "SELECT count(DISTINCT email) FROM sale WHERE day <= '2017-12-31' AND email IN (SELECT email FROM contact)";
  const { code, out, err } = await group.run(['sql', sql, '--explain']);
  expect([code, codesIn(out).includes('outside-period')], out + err).toEqual([0, warns]);
});
