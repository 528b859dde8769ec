/** C5: approvals and key changes in the manifest, across commands, restarts and restores. */
import { describe, expect, test } from 'vitest';
import type { ApprovalEntry, SubmitterRule } from '@scs/protocol/resources';
import { cataloguePin } from '@scs/protocol/rules';
import { encodeSqlPlan } from '@scs/protocol/sql';
import { actorKey } from '@scs/protocol/testing/keys.ts';
import { call, column, filter, planOf, scan, text } from '@scs/protocol/testing/sql/sql.ts';
import { decisionOfEntry, packEntry } from '@scs/proto';
import { ROASTERY } from '../testing/a-group.ts';
import { CATALOGUE, DOMAIN } from '../testing/a-store.ts';
import { aRequest } from '../testing/budget/task-requests.ts';
import { asking, aVaultUnderLiars } from '../testing/under-liars.ts';
import { Approvals } from './approvals.ts';
import { DeclaredAccess } from './declared-access.ts';

const NEW = actorKey('stranger').address;
const AGES = ['old', 'young'];
const aged = (age: string): string =>
  encodeSqlPlan(planOf([scan('age'), filter(0, call('eq', column('age'), text(age)))]));
const question = (age: string) => ({ usage: 'marketing' as const, partners: [], sqlPlan: aged(age) });
const PIN = cataloguePin(CATALOGUE, [aged('old')]);
const HEADING = { name: 'ages', actor: ROASTERY, usage: 'marketing' } as const;
const ruled = (actor: string) => ({ actors: [], rules: [{ actor, statements: 'approved' as const }] });

const aStatement = (age: string, sql = 'text', catalogue = PIN) =>
  packEntry({ ...HEADING, sql }, { sqlPlan: aged(age), catalogue });
const aStudy = (age: string, study = 'text', microRho = '25') =>
  packEntry(
    { ...HEADING, study },
    { name: 'ages', microRho, page: [], catalogue: PIN, steps: [{ name: 'step', sqlPlan: aged(age) }] },
  );

const aVault = async () => {
  const vault = await aVaultUnderLiars(ruled(ROASTERY));
  const { context } = vault;
  const { manifest } = context;
  const putBack = await vault.backUp();
  let time = 0;
  let tasks = 0;
  let approvals: Approvals;
  let access: DeclaredAccess;
  const restart = async (): Promise<void> => {
    approvals = await Approvals.open(context.store, manifest, () => ++time);
    context.approvals = approvals;
    access = new DeclaredAccess({ store: context.store, masters: vault.masters, manifest, approvals });
    await access.apply();
  };
  await restart();
  return {
    ...vault,
    manifest,
    restart,
    /** The backup is older than every decision, so they all come from the journal. */
    restore: () => putBack().then(restart),
    approvals: () => approvals,
    access: () => access,
    apply: (...entries: ApprovalEntry[]): Promise<void> => {
      manifest.approvals = entries;
      return access.apply();
    },
    decline: (number: number) => approvals.decide({ kind: 'decline', number, reason: 'No.' }),
    allowed: (submitter = ROASTERY) => AGES.filter((age) => !approvals.refusalOf(submitter, question(age))),
    /** Takes 10 micro-rho. */
    spend: async (age: string, submitter = ROASTERY): Promise<string> => {
      const study = approvals.totalFor(submitter, question(age), 'ages-step');
      if (study && 'code' in study) return study.code;
      const reserved = await context.store.reserve(aRequest(`task-${++tasks}`, { study }));
      return reserved.ok ? 'reserved' : reserved.code;
    },
  };
};

describe.each([
  ['a statement', aStatement],
  ['a study', aStudy],
])('the entry of %s', (_, anEntry) => {
  test("holds while it is listed, and its removal leaves a command's approval", async () => {
    const { apply, allowed, approvals, access, manifest, restore, context } = await aVault();
    await apply(anEntry('young'));
    expect([allowed(), access().report]).toEqual([['young'], [{ name: 'ages', state: 'Approved', request: 1 }]]);
    manifest.approvals = [];
    expect(allowed(), 'before the journal has it').toEqual([]);
    await apply(anEntry('old'));
    await approvals().decide(decisionOfEntry(anEntry('old')));
    expect(access().report[0]?.message).toContain('request 3 approves this too');
    await apply();
    expect(allowed()).toEqual(['old']);
    await apply(anEntry('young'));
    const journal = await context.store.journal();
    await restore();
    expect([allowed(), approvals().requests.length, await context.store.journal()]).toEqual([AGES, 3, journal]);
  });

  test('stays declined through a restore, a removal, an older version and a new comment', async () => {
    const { apply, allowed, approvals, access, decline, restore } = await aVault();
    await apply(anEntry('young'));
    await apply(anEntry('old'));
    await decline(2);
    await restore();
    for (const entries of [[anEntry('old')], [], [anEntry('old')], [anEntry('young')], [anEntry('old', 'edited')]]) {
      await apply(...entries);
      expect(allowed()).toEqual([]);
    }
    expect(access().report).toMatchObject([{ state: 'Declined', message: 'No.' }]);
    await expect(approvals().decide({ kind: 'approve', number: 2, parameters: [] })).rejects.toThrow('a new name');
    await apply({ ...anEntry('old'), name: 'again' });
    expect(allowed()).toEqual(['old']);
  });

  test("ends with a command's approval of the same, and holds again with another plan", async () => {
    const { apply, allowed, approvals, decline } = await aVault();
    await approvals().decide(decisionOfEntry(anEntry('old')));
    await apply(anEntry('old'));
    await decline(1);
    expect(allowed()).toEqual([]);
    await apply(anEntry('young'));
    expect(allowed()).toEqual(['young']);
  });
});

test('an entry answers a waiting request, and declining its former text leaves the new one', async () => {
  const { apply, allowed, approvals, decline } = await aVault();
  const asked = { ...question('old'), submitter: ROASTERY, class: 'query' as const, tables: [], reads: [] };
  await approvals().ask(asked, { actor: ROASTERY });
  await apply(aStatement('old'));
  expect(approvals().waiting).toBe(0);
  await apply(aStatement('young'));
  await approvals().ask(asked, { actor: ROASTERY });
  await decline(4);
  expect(allowed()).toEqual(['young']);
});

test('only a larger total gives a study more budget', async () => {
  const { apply, spend, restore, approvals } = await aVault();
  await apply(aStudy('old'));
  expect(await spend('old')).toBe('reserved');
  await apply({ ...aStudy('young'), name: 'renamed' });
  expect([await spend('young'), await spend('young')]).toEqual(['reserved', 'StudyExhausted']);
  await apply();
  await restore();
  await apply(aStudy('old'));
  expect(await spend('old')).toBe('StudyExhausted');
  await approvals().decide(decisionOfEntry(aStudy('old')));
  expect(await spend('old')).toBe('StudyExhausted');
  await apply(aStudy('old', 'larger', '30'));
  expect([await spend('old'), await spend('old')]).toEqual(['reserved', 'StudyExhausted']);
  expect(new Set((await approvals().listed()).map(({ study }) => study?.taken))).toEqual(new Set(['30']));
});

test('an invalid entry allows nothing, says why, and leaves the others alone', async () => {
  const { apply, allowed, access } = await aVault();
  const good = aStatement('old');
  const invalid: [ApprovalEntry, string][] = [
    [{ ...good, sql: 'edited' }, 'does not match its digest'],
    [{ ...good, plan: aStatement('young').plan }, 'does not match its digest'],
    [{ ...aStudy('old'), usage: 'analytics' }, 'does not match its digest'],
    [{ ...good, plan: good.plan.slice(0, 40) }, 'damaged'],
    [packEntry({ ...HEADING, sql: '' }, { sqlPlan: ' '.repeat(2 ** 21), catalogue: PIN }), 'too large'],
    [packEntry({ ...HEADING, sql: '' }, { sqlPlan: '{}', catalogue: PIN }), 'not a plan'],
    [packEntry({ ...HEADING, study: '' }, { sqlPlan: aged('old'), catalogue: PIN }), 'either sql or study'],
    [{ ...good, actor: NEW }, 'add to spec.rules'],
    [{ ...good, parameters: [{ column: 'day' }] }, 'with no constant'],
    [aStatement('old', 'text', {}), `another definition of ${DOMAIN}`],
  ];
  for (const [entry, why] of invalid) {
    await apply(good);
    expect(access().problem).toBeUndefined();
    await apply(entry, { ...aStatement('young'), name: 'other' });
    expect(allowed()).toEqual(['young']);
    expect(access().problem).toEqual({ reason: 'ApprovalEntryInvalid', message: expect.stringContaining(why) });
  }
});

test('an entry waits for its tables, and a change of tables voids none that holds', async () => {
  const { apply, allowed, access, context, restart } = await aVault();
  const later = { ...CATALOGUE, domains: CATALOGUE.domains.map((domain) => ({ ...domain, subject: 'person' })) };
  await apply(aStatement('old'), { ...aStatement('young', 'text', cataloguePin(later, [aged('young')])), name: 'b' });
  expect(allowed()).toEqual(['old']);
  await context.store.learn(later, true);
  await access().retry();
  expect(allowed()).toEqual(AGES);
  await restart();
  expect(allowed()).toEqual(AGES);
});

test('an old manifest revives no replaced key, and the new key keeps the total', async () => {
  const { apply, spend, manifest, restart, restore, access, approvals, show, world } = await aVault();
  await apply(aStudy('old'));
  await spend('old');
  const before = { ...manifest, keyChanges: undefined };
  const renewed = { ...ruled(NEW), approvals: [{ ...aStudy('old'), actor: NEW }] };
  Object.assign(manifest, renewed, { keyChanges: [{ from: ROASTERY, to: NEW }] });
  await restart();
  Object.assign(manifest, before);
  await restore();
  expect(await show(world.task(world.submit(asking())))).toBe('ActorNotPermitted');
  expect(access().problem).toEqual({ reason: 'KeyReplaced', message: expect.stringContaining(`to: '${NEW}'`) });
  expect(approvals().unruled).toEqual([]);
  Object.assign(manifest, renewed);
  await restart();
  expect(access().problem).toBeUndefined();
  expect([await spend('old', NEW), await spend('old', NEW)]).toEqual(['reserved', 'StudyExhausted']);
});

test.each([1, 2])('declining request %i ends all approvals of its statement, and no other', async (number) => {
  const { apply, allowed, approvals, decline, restore } = await aVault();
  await apply(aStatement('old'));
  const anyAge = { ...aStatement('middle'), parameters: [{ column: 'age' }] };
  for (const entry of [aStatement('old'), aStatement('old', 'other text'), aStudy('old'), anyAge, aStatement('young')])
    await approvals().decide(decisionOfEntry(entry));
  await decline(number);
  await restore();
  expect(allowed()).toEqual(['young']);
});

test('a declined entry says so if a command approves its statement again', async () => {
  const { apply, allowed, approvals, access, decline } = await aVault();
  await apply(aStatement('old'));
  await decline(1);
  await approvals().decide({ ...decisionOfEntry(aStatement('old')), seen: approvals().requests });
  expect(allowed()).toEqual(['old']);
  expect(access().report).toMatchObject([{ state: 'Declined', message: expect.stringContaining('request 2') }]);
});

test("a command's approval ends with its rule, before the manifest counts as applied", async () => {
  const { apply, allowed, approvals, manifest } = await aVault();
  await approvals().decide(decisionOfEntry(aStatement('old')));
  manifest.rules = [];
  await apply();
  Object.assign(manifest, ruled(ROASTERY));
  await apply();
  expect(allowed()).toEqual([]);
});

test('a submitter with two rules, as under its name and its address, must keep both', async () => {
  const { manifest, show, world } = await aVault();
  const lax = { actor: ROASTERY, until: '2999-01-01', tables: [{ name: DOMAIN }] };
  const strict: [Partial<SubmitterRule>, string][] = [
    [{ until: '2020-01-01' }, 'RuleEnded'],
    [{ usages: ['personal'] }, 'RuleForbids'],
    [{ tables: [{ name: 'other.table' }] }, 'RuleForbids'],
    [{ statements: 'approved', waitDays: 0 }, 'StatementNotApproved'],
  ];
  for (const [terms, code] of strict) {
    manifest.rules = [lax, { actor: ROASTERY, ...terms }];
    expect(await show(world.task(world.submit(asking())))).toBe(code);
  }
});
