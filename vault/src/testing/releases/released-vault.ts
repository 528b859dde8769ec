/** For tests: puts a release's store under its masters, and reads what it shows and allows. */
import { hash } from 'node:crypto';
import type { VaultSpec } from '@scs/protocol/resources';
import { isRemovedTraining, partsOf, policyInForce, questionOf, standingOf, useChecker } from '@scs/protocol/rules';
import { isHeld, type TaskRecord } from '@scs/protocol/task';
import { testKey } from '@scs/protocol/testing/keys.ts';
import { roundCommand } from '@scs/protocol/testing/rounds.ts';
import type { AdmitCommand } from '@scs/protocol/testing/task.ts';
import type { World } from '@scs/protocol/testing/world.ts';
import { PolicyCache } from '@scs/proto';
import { silent as log } from '@scs/runtime/testing/loggers.ts';
import { Dividends } from '../../dividends/dividends.ts';
import { importReports } from '../../import/report.ts';
import { Approvals, NOT_APPROVED } from '../../permissions/approvals.ts';
import { Receipts } from '../../receipts/receipts.ts';
import { readAuditView } from '../../store/budget/audit-view.ts';
import { readSubjectRecords } from '../../store/subjects/subject-view.ts';
import type { VaultStore } from '../../store/vault-store.ts';
import { Catalogues } from '../../masters/catalogues.ts';
import type { TaskFollowerOptions } from '../../tasks/follower.ts';
import { heldTaskRefusal, ownResolution, taskRefusal } from '../../permissions/task-checks.ts';
import { UseLog } from '../../uses/use-log.ts';
import { mastersOf, OURS } from '../a-group.ts';
import type { ReleasedStore } from './released-stores.ts';
import { asJson } from '../store-contents.ts';

export const storeIn = (
  path: string,
  { genesis, genesisDigest }: World,
  { enterprise, domains }: VaultSpec,
): ReleasedStore => ({
  path,
  options: {
    vault: OURS,
    enterprise,
    genesisDigest,
    catalogue: genesis.catalogue,
    domains: domains.map(({ name }) => name),
    disclosed: domains.filter(({ disclosed }) => disclosed).map(({ name }) => name),
  },
});

export interface ReleasedVault extends TaskFollowerOptions {
  readonly world: World;
  readonly approvals: Approvals;
  readonly catalogues: Catalogues;
  readonly uses: UseLog;
}

/** Puts the store under its manifest and its masters, as the Vault's process does. */
export const vaultOf = async (store: VaultStore, world: World, manifest: VaultSpec): Promise<ReleasedVault> => {
  const { genesis, genesisDigest } = world;
  const masters = mastersOf(world);
  const catalogues = new Catalogues(genesis, masters, (catalogue, isInForce) => store.learn(catalogue, isInForce));
  await catalogues.learnInForce();
  const context = {
    world,
    store,
    masters,
    genesis,
    genesisDigest,
    log,
    catalogues,
    manifest,
    policies: new PolicyCache(genesis, masters),
    approvals: await Approvals.open(store, manifest, Date.now),
  };
  return { ...context, uses: new UseLog(context) };
};

/** The fixtures' summaries list the last five imports of records in this form. */
const recordedImports = async (store: VaultStore): Promise<object[]> =>
  (await importReports(store))
    .filter(({ kind, takenBack }) => kind === 'records' && takenBack === null)
    .slice(-5)
    .toSorted((a, b) => Date.parse(b.time) - Date.parse(a.time))
    .map(({ time, domain, file, rows, stored }) => ({
      time: Date.parse(time),
      table: domain,
      file,
      rows: Number(rows),
      stored: Number(stored),
    }));

/** Returns as JSON what the Vault shows its owners and auditors. A proof stands as its digest. */
export const shownToOwners = async ({ world, store, manifest, approvals, uses }: ReleasedVault): Promise<object> => {
  const check = useChecker(OURS, world.genesis, [policyInForce(world)]);
  const { lines } = await uses.read({ verify: 'journal' });
  const scopes = manifest.domains.flatMap(({ name, usages }) =>
    usages.map((usage) => ({ domain: name, usage, limit: 0n })),
  );
  return asJson({
    requests: approvals.requests,
    log: lines.map(({ proof, ...line }) => ({
      ...line,
      proof: proof === undefined ? null : hash('sha256', proof),
      problem: line.journalProblem ?? (proof && check(line, proof)) ?? null,
    })),
    summary: { ...(await uses.summary([])), imports: await recordedImports(store) },
    audit: await readAuditView(store, scopes, undefined),
    ledger: await store.database.read((sql) =>
      sql.rows('SELECT subject, usage, reserved, spent FROM ledger JOIN subjects USING (id) ORDER BY 1, 2'),
    ),
  });
};

export interface Producers {
  /** `testKey` gives each account's key from its name. */
  readonly accounts: readonly string[];
  readonly subjects: readonly string[];
  readonly digestKeyFile: string;
}

/** Publishes what is due. Returns as JSON each account's proofs, and what each person sees. */
export const shownToProducers = async (
  vault: ReleasedVault,
  { accounts, subjects, digestKeyFile }: Producers,
): Promise<Record<string, unknown>> => {
  const dividends = new Dividends(vault);
  await dividends.runOnce();
  const earnings: Record<string, unknown> = {};
  for (const name of accounts) earnings[name] = await dividends.earnedBy(testKey(name).address);
  const balances: Record<string, unknown> = {};
  const receipts: Record<string, unknown> = {};
  const records: Record<string, unknown> = {};
  for (const subject of subjects) {
    balances[subject] = await dividends.ofPerson(subject);
    receipts[subject] = await new Receipts({ ...vault, digestKeyFile, now: Date.now }).list(subject);
    records[subject] = await readSubjectRecords(vault.store, subject, 100);
  }
  return asJson({ earnings, balances, receipts, records });
};

/** A reward's state and amount must stay, while its sentence may be reworded. */
export const withoutSentences = (shown: object): object =>
  JSON.parse(
    JSON.stringify(shown, (key, part: object) => (key === 'reward' ? { ...part, message: undefined } : part)),
  ) as object;

/**
 * Returns the record that the masters make of a signed Task, or of a training's first round. Their
 * state stays as it was.
 */
export const admitted = (world: World, task: AdmitCommand): TaskRecord => {
  const { state } = world;
  const uid = world.submit(task);
  const record = world.task(world.task(uid).training ? world.submit(roundCommand(world, uid)) : uid);
  world.state = state;
  return record;
};

/**
 * Returns `allowed`, or the Vault's refusal. Throws if the masters reject the Task. No Vault runs a removed training, so
 * its verdict is that of the stored approvals alone.
 */
export const verdictOn = (vault: ReleasedVault, task: AdmitCommand): string => {
  if (isRemovedTraining(task.spec)) {
    const patterns = vault.approvals.requests.map((request) => ({ ...request, parts: partsOf(request) }));
    const { state } = standingOf(questionOf(task.spec, OURS), patterns, vault.world.time);
    return state === 'approved' ? 'allowed' : NOT_APPROVED.code;
  }
  const record = admitted(vault.world, task);
  const own = ownResolution(record, vault);
  if (record.rejection || !own?.ok) throw new Error(`${task.name}: ${JSON.stringify(record.rejection ?? own)}`);
  const refusal = isHeld(record) ? heldTaskRefusal(record, own.value.plan, vault) : taskRefusal(record, vault);
  return refusal?.code ?? 'allowed';
};
