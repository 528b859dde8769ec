/**
 * S1: a pilot's table gains a column, through the plugin, an API server, three masters and three
 * Vaults. A script stands in for kubectl exec, and the test does the agents' work.
 */
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { symphony } from '@scs/cli/testing/cli.ts';
import type { PlainAnswer } from '@scs/client';
import { parseTableFile } from '@scs/client/tables';
import { withoutFields, withUnsupplied } from '@scs/operator/internal/agent/vaults/offered-fields.ts';
import { scpKind } from '@scs/operator/internal/kube/kinds.ts';
import { semanticVersion } from '@scs/protocol/catalogue';
import { decodeRecord } from '@scs/protocol/log';
import { API_VERSION, type Vault } from '@scs/protocol/resources';
import { aProposal, aVote } from '@scs/protocol/testing/governance/proposals.ts';
import { registerCommand } from '@scs/protocol/testing/statements.ts';
import { silent as log } from '@scs/runtime/testing/loggers.ts';
import { activationCommands } from '@scs/vault/internal/activation/commands.ts';
import { socketPath, startAdmin } from '@scs/vault/internal/admin/socket.ts';
import { importRecords } from '@scs/vault/internal/import/import.ts';
import { Maintenance } from '@scs/vault/internal/maintenance.ts';
import { Catalogues } from '@scs/vault/internal/masters/catalogues.ts';
import { peekNextJournalHead, refreshedRollbackRefusal } from '@scs/vault/internal/masters/rollback-check.ts';
import type { WaitingPolicy } from '@scs/vault/internal/permissions/accepted-terms.ts';
import { tablesReport } from '@scs/vault/internal/tasks/supply.ts';
import { DOMAIN, parquetOf } from '@scs/vault/testing/a-store.ts';
import { keyManagerIn } from '@scs/vault/testing/releases/released-stores.ts';
import { startSystem, type ConsoleSystem } from './console/system.ts';
import { until } from './masters/group.ts';

const inRepository = (path: string): string => join(import.meta.dirname, '../..', path);
/** Each Vault has 300 households, of which 200 shop online. */
const ROWS = `SELECT 'h' || h AS subject, h % 3 > 0 AS online, 600 + h AS "purchase.cents" FROM range(300) a(h)`;
const COUNT = ['sql', '--usage=marketing', '--budget=40%', 'SELECT count(DISTINCT subject) FROM purchase WHERE online'];
const PEOPLE = `SELECT subject, bool_or(online) AS online, least(greatest(max(spend), 600), 900) AS cents
  FROM purchase GROUP BY subject`;
const FIT = ['fit', 'linear', '--label=cents', '--usage=training', '--budget=45%', PEOPLE];
const IN_TEXT = 'birch/shoppers (retail.purchase.online)';
/** Noise sometimes marks a term of so small a fit as biased, which adds the column `noise_only`. */
const IN_CSV = /,unsupplied(,noise_only)?\n.*,birch\/shoppers:retail.purchase.online(,(coef)?)?$/m;

const ending = new AsyncDisposableStack();
let system: ConsoleSystem;
let pinned: Catalogues;
const terms: { waitingPolicy: WaitingPolicy | undefined } = { waitingPolicy: undefined };
const pin = (version: string): void => {
  const { genesis, masters, store } = system.contexts.get('birch')!;
  pinned = new Catalogues(genesis, masters, store.learn.bind(store), {
    tables: version,
    knowsTables: true,
    isSettled: true,
    follow: () => Promise.resolve(),
  });
};

const serveOwner = async (): Promise<void> => {
  const context = system.contexts.get('birch')!;
  const { store, manifest } = context;
  const common = { store, manifest: {}, log, now: Date.now };
  const keeper = await keyManagerIn(system.at('birch'), store.vault);
  const services = {
    store,
    upkeep: new Maintenance({ ...common, keeper, place: undefined }),
    activation: activationCommands({ ...common, keyFolder: undefined }),
    tables: () => tablesReport(context),
    terms,
    get catalogues() {
      return pinned;
    },
  };
  const data = system.at('birch/data');
  ending.adopt(await startAdmin(services, socketPath(data), log), (admin) => admin.close());
  const script = `#!/bin/sh\nwhile [ "$1" != /app/main.mjs ]; do shift; done; shift
SCS_DATA='${data}' '${process.execPath}' '${inRepository('vault/src/main.ts')}' "$@"`;
  await writeFile(system.at('kubectl'), script, { mode: 0o755 });
  await system.group.admin.apply({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'birch' } });
  const vault = {
    apiVersion: API_VERSION,
    kind: 'Vault',
    metadata: { name: 'shoppers', namespace: 'birch' },
    spec: manifest,
  };
  await system.group.admin.apply(vault);
};

const importAll = async (site: string): Promise<void> => {
  const { store, catalogues } = system.contexts.get(site)!;
  await catalogues!.learn(system.group.masters[0]!.log.state().must('meta').semanticVersion);
  await importRecords(store, DOMAIN, { path: await parquetOf(store, ROWS), format: 'parquet' }, () => {}, {
    whole: true,
  });
};

const registerBirch = async (isLacking: boolean): Promise<void> => {
  const context = system.contexts.get('birch')!;
  const { masters, store, manifest } = context;
  await refreshedRollbackRefusal(context, 60_000);
  const { registeredAt: _, ...offer } = decodeRecord('vault', (await masters.getLeaf(`vault/${store.vault}`))!.value);
  const domains = withUnsupplied(withoutFields(manifest), (await tablesReport(context)).unsupplied);
  const next = { ...offer, domains, revision: offer.revision + 1, journal: await peekNextJournalHead(store) };
  expect(await masters.submit(registerCommand(system.group, next))).toMatchObject({ ok: true });
  const named = /birch\/shoppers does not supply .*retail.purchase.online/;
  await until('describe follows', async () => named.test(await system.command(['describe', 'purchase'])) === isLacking);
};

const counted = async (truth: number, name: string): Promise<PlainAnswer> => {
  const answer = JSON.parse(await system.command([...COUNT, '--name', name, '-o', 'json'])) as PlainAnswer;
  expect(answer.statements[0]?.rows).toMatchObject([{ count: { value: expect.closeTo(truth, -2) } }]);
  return answer;
};

beforeAll(async () => {
  system = await startSystem(ending, { bundlesPlugin: false, isPilot: true, learnsCatalogues: true });
  const { genesis, genesisDigest, masters } = system.group;
  pin(semanticVersion(genesis.catalogue));
  await serveOwner();
  const demo = await readFile(inRepository('examples/demo/catalogue.yaml'), 'utf8');
  const changes = parseTableFile(demo.replace('  quantity:\n', '  online: boolean\n$&')).changes;
  const proposal = aProposal({ kind: 'catalogue', changes: [...changes], closeEpoch: true });
  for (const seat of [0, 1])
    await masters[0]!.log.propose(aVote({ genesisDigest, time: Date.now() - 60_000 }, proposal, seat));
  await until('the change is in force', () => pinned.waitingCatalogue());
});
afterAll(() => ending.disposeAsync());

test('C5: an owner reads the change, and accepts just what was shown', async () => {
  const accept = (...more: string[]) =>
    symphony(['vault', 'accept', 'shoppers', '-n', 'birch', '--kubeconfig', system.kubeconfig, ...more], {
      environment: { PATH: `${system.at('.')}:/usr/bin:/bin` },
    });
  const spec = async () =>
    (await system.group.admin.get<Vault>({ kind: scpKind('Vault'), namespace: 'birch', name: 'shoppers' }))?.spec;
  const accepted = async () => (await spec())?.semanticVersion;
  const { out, err } = await accept();
  expect(out).toContain('retail.purchase gains columns: online');
  expect((await accept('--digest', '0'.repeat(64))).err).toContain('nothing was accepted');
  const line = `  semanticVersion: '${/--digest (\w+)/.exec(err)![1]}'`;
  const print = () => accept('--print', '--genesis', system.at('genesis.bin'));
  await until('the cluster shows the change', async () => (await print()).out === line);
  expect(await accepted()).toBeUndefined();
  const accepting = accept('--digest', /--digest (\w+)/.exec(err)![1]!);
  pin(await until('the manifest is changed', accepted));
  expect((await accepting).out).toContain('It does not supply retail.purchase.online yet');

  const acceptedPolicy = `2-${'ab'.repeat(32)}`;
  terms.waitingPolicy = { pin: acceptedPolicy, changes: ['ends the yearly limit'] };
  const shown = await accept();
  expect(shown.out).toContain("The group's policy ends the yearly limit.");
  const acceptingPolicy = accept('--digest', /--digest (\w+)/.exec(shown.err)![1]!);
  await until('the manifest names the policy', async () => (await spec())?.acceptedPolicy === acceptedPolicy);
  terms.waitingPolicy = undefined;
  expect((await acceptingPolicy).out).toContain(`  acceptedPolicy: '${acceptedPolicy}'`);
});

test('S1: quotes and answers name the site that has not imported the column', async () => {
  const { command } = system;
  for (const site of ['alder', 'cedar']) await importAll(site);
  await registerBirch(true);
  expect(await command([...COUNT, '--explain'])).toContain(IN_TEXT);
  const [task] = (await counted(400, 'early')).tasks;
  expect(task?.coverage?.unsupplied).toEqual([{ vault: 'birch/shoppers', columns: ['retail.purchase.online'] }]);
  expect(await command(COUNT)).toMatch(/^Incomplete: .*birch\/shoppers[^]*--fresh/);
  expect(await command([...COUNT, '-o', 'csv'])).toMatch(IN_CSV);
  expect(await command(['status', 'early'])).toContain(IN_TEXT);
  expect(await command([...FIT, '--name=early-fit'])).toContain(IN_TEXT);
  expect(await command([...FIT, '-o', 'csv'])).toMatch(IN_CSV);
  for (const name of ['early', 'early-fit']) await command(['verify', name]);
});

test('S1: after a full import, the stored answers give way to complete ones', async () => {
  await importAll('birch');
  await registerBirch(false);
  const complete = { tasks: [{ stored: false, coverage: { complete: true } }] };
  expect(await counted(600, 'late')).toMatchObject(complete);
  expect(JSON.parse(await system.command([...FIT, '-o', 'json']))).toMatchObject(complete);
});
