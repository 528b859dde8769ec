/**
 * C5: rules and approvals through the plugin, a real API server, three masters and three Vaults.
 * Alder and birch have a rule for the roastery. A script stands in for kubectl exec.
 */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { symphony } from '@scs/cli/testing/cli.ts';
import { API_VERSION, type SubmitterRule } from '@scs/protocol/resources';
import { actorKey } from '@scs/protocol/testing/keys.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import { silent as log } from '@scs/runtime/testing/loggers.ts';
import { activationCommands } from '@scs/vault/internal/activation/commands.ts';
import { socketPath, startAdmin } from '@scs/vault/internal/admin/socket.ts';
import { KeyManager } from '@scs/vault/internal/keys/key-file.ts';
import { SecretSource } from '@scs/vault/internal/keys/secret-source.ts';
import { Maintenance } from '@scs/vault/internal/maintenance.ts';
import { kubectlOf } from '../../tools/cluster/kubectl.ts';
import { offerNotes, type VaultContext } from '../group/enterprise.ts';
import { startSystem, type ConsoleSystem } from './console/system.ts';
import { until } from './masters/group.ts';

const MAIN = join(import.meta.dirname, '../../vault/src/main.ts');
const OWNERS = ['alder', 'birch'];
const rule: SubmitterRule = {
  actor: actorKey('roastery').address,
  tables: [{ name: 'retail.purchase', columns: ['purchase_day', 'age_group', 'product_group', 'spend'] }],
  budgetPercent: 60,
  statements: 'approved',
};
const ending = new AsyncDisposableStack();
const contexts = new Map<string, VaultContext>();
let system: ConsoleSystem;

const serveOwner = async (name: string, context: VaultContext): Promise<void> => {
  const data = system.at(`${name}/data`);
  const common = { store: context.store, manifest: {}, log, now: Date.now };
  const keeper = new KeyManager(data, { preferred: new SecretSource(system.at('key'), name), others: [] });
  const upkeep = new Maintenance({ ...common, keeper, place: undefined });
  const activation = activationCommands({ ...common, keyFolder: undefined });
  const services = { store: context.store, approvals: context.approvals, upkeep, activation };
  ending.adopt(await startAdmin(services, socketPath(data), log), (admin) => admin.close());
  await offerNotes(system.group, context);
};

const run = (args: readonly string[], input = '') =>
  symphony([...args, '--kubeconfig', system.kubeconfig], {
    environment: {
      SCS_GENESIS: system.at('genesis.bin'),
      SCS_KEYS: system.at('roastery'),
      PATH: `${system.at('.')}:/usr/bin:/bin`,
    },
    input,
    now: new Date(),
  });
const sql = (text: string, ...more: string[]) => run(['sql', text, '-n', 'roastery', '--budget', '10%', ...more]);
const asOwner = async (name: string, verb: string, ...more: string[]): Promise<string> => {
  const { code, out, err } = await run(
    ['vault', verb, 'shoppers', ...more, '-n', name],
    weekly('2017-02-06', '2017-03-06'),
  );
  expect(code, err).toBe(0);
  return out;
};
const waitingAt = (name: string): Promise<{ number: number }> =>
  until(
    `a request waits at ${name}`,
    async () =>
      contexts
        .get(`${name}/shoppers`)
        ?.approvals.of(rule.actor)
        .find(({ state }) => state === 'waiting'),
    60_000,
  );

const weekly = (from: string, to: string): string =>
  `SELECT age_group, sum(spend) FROM purchase WHERE purchase_day >= '${from}' AND purchase_day < '${to}' GROUP BY 1`;

beforeAll(async () => {
  system = await startSystem(ending, {
    bundlesPlugin: false,
    rulesOf: (vault) => (OWNERS.some((name) => vault.startsWith(name)) ? [rule] : undefined),
    onContext: (context) => contexts.set(context.store.vault, context),
  });
  await writeFile(
    system.at('kubectl'),
    `#!/bin/sh
while [ "$1" != /app/main.mjs ]; do case "$1" in --namespace=*) name="\${1#*=}";; esac; shift; done; shift
SCS_DATA="${system.at('.')}/$name/data" '${process.execPath}' '${MAIN}' "$@" || { echo 'command terminated with exit code 1' >&2; exit 1; }`,
    { mode: 0o755 },
  );
  for (const name of OWNERS) await serveOwner(name, contexts.get(`${name}/shoppers`)!);
  const described = async () => JSON.parse(await system.command(['describe', 'purchase', '-o', 'json']));
  await until('the rules are shown', async () => (await described()).rules?.length === 2, 60_000);
});
afterAll(() => ending.disposeAsync());

test('a column outside the rule is refused before there is a Task', async () => {
  expect(await system.command(['describe', 'purchase'])).toContain('Your rule in alder/shoppers:\n  Only the columns');
  expect((await sql('SELECT sum(quantity) FROM purchase')).err).toMatch(/does not allow quantity .*\(RuleForbids\)$/);
  expect((await sql(weekly('2017-02-06', '2017-03-06'), '--explain')).out).toMatch(
    /60% is left[^]*needs the approval of birch/,
  );
  expect(await system.tasks()).toEqual([]);
});

test('a statement waits for both owners, is approved, and completes; so does one for other days', async () => {
  const asking = sql(`-- Nothing but a count.\n${weekly('2017-02-06', '2017-03-06')}`, '--name', 'weekly');
  for (const name of OWNERS) await waitingAt(name);
  const shown = await asOwner('alder', 'requests');
  expect(shown).toMatch(/^Request 1 of roastery[^]*statement +SELECT age_group, sum\(spend\)[^]*earnings +[\d.]+ SYM/);
  expect(shown).not.toContain('Nothing but');
  await asOwner('alder', 'approve', '1', '--parameter', 'purchase_day');
  await asOwner('birch', 'approve', '-f', '-', '--for', 'roastery', '--parameter', 'purchase_day');
  const { code, out, err } = await asking;
  expect(code, err).toBe(0);
  expect(err).toMatch(/Waiting for the owners of .*alder\/shoppers/);
  expect(out).toContain('answered by 3 of 3 Vaults');
  expect(await sql(weekly('2017-02-13', '2017-03-13'))).toMatchObject({ code: 0 });
  const bounded = await sql(weekly('2017-02-13', '2017-03-20'), '--bound', 'sum(spend)=1234');
  expect(bounded).toMatchObject({ code: 0, err: expect.stringContaining('The bound of sum(spend) is 1448.154688') });
  expect(await asOwner('alder', 'approve', '--renew')).toContain('Request 1 holds as it is');
});

test('a Task from kubectl apply shows whom it awaits, goes on by itself, and verifies', async () => {
  const kubectl = await kubectlOf(system.kubeconfig);
  const { resultKey: _, ...spec } = aTask().asking().epsilon('0.1').quorum(3).spec();
  const manifest = JSON.stringify({ apiVersion: API_VERSION, kind: 'Task', metadata: { name: 'applied' }, spec });
  await writeFile(system.at('applied.yaml'), await system.command(['sign', '-f', '-'], manifest));
  await kubectl('apply', '-f', system.at('applied.yaml'));
  const shown = (...more: string[]) =>
    expect.poll(() => kubectl('get', 'task/applied', '-n', 'roastery', ...more), { interval: 1000, timeout: 120_000 });
  await shown().toMatch(/accepted +WaitingForOwners/);
  await asOwner('alder', 'approve', String((await waitingAt('alder')).number));
  await shown('-o', 'jsonpath={.status.fee.locked} {.status.message}').toMatch(
    /^0 Waiting for the owners of birch\/shoppers to/,
  );
  await asOwner('birch', 'approve', String((await waitingAt('birch')).number));
  await shown().toContain('completed');
  expect(await system.command(['verify', 'applied'])).toContain('history');
});

test('a fit waits for one approval, which covers all its rounds', async () => {
  const rows = `SELECT subject, bool_or(age_group = 'under_45') AS young, least(count(*), 20) AS lines
    FROM purchase GROUP BY subject`;
  const fitting = run(['fit', 'linear', '--label', 'lines', rows, '-n', 'roastery', '--budget', '20%']);
  await waitingAt('alder');
  expect(await asOwner('alder', 'requests')).toMatch(/statement +SELECT subject[^]*linear/);
  for (const name of OWNERS) await asOwner(name, 'approve', String((await waitingAt(name)).number));
  const { out, err } = await fitting;
  expect(out, err).toMatch(/^young [^]*answered by 3 of 3 Vaults/m);
});

test('another is declined and costs nothing', async () => {
  const before = (await system.tasks()).map(({ metadata }) => metadata.name);
  const asking = sql('SELECT sum(spend) FROM purchase', '--vaults', 'alder/shoppers');
  await asOwner(
    'alder',
    'decline',
    String((await waitingAt('alder')).number),
    '--reason',
    'It is not in our contract.',
  );
  expect((await asking).err).toMatch(/alder\/shoppers: .*It is not in our contract\..*\(ApprovalDeclined\)$/);
  const made = (await system.tasks()).filter(({ metadata }) => !before.includes(metadata.name));
  expect(new Set(made.map(({ status }) => `${status?.state} ${status?.fee?.charged}`))).toEqual(
    new Set(['rejected 0']),
  );
});

test('a withdrawn approval stops the next Task, and the Vault refuses a hand-made Task by itself', async () => {
  await asOwner('alder', 'decline', '1', '--reason', 'The contract has ended.');
  expect((await sql(weekly('2017-02-20', '2017-03-20'))).err).toMatch(/has ended.*\(ApprovalDeclined\)$/);
  await system.submit('by-hand', aTask().asking({ groupBy: 'income_band' }).quorum(1).choosing('alder/shoppers'));
  const refusal = async () =>
    (await system.tasks()).find(({ metadata }) => metadata.name === 'by-hand')?.status?.vaults?.[0]?.reason;
  expect(await until('it is refused', refusal, 60_000)).toBe('RuleForbids');
});
