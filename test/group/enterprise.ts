/**
 * An enterprise with a real Vault, real sidecars and the real executor, in any test group. It
 * starts enclaves as its agent would.
 */
import { decodeRecord, taskOfLeaf, type VaultOffer } from '@scs/protocol/log';
import type { SubmitterRule } from '@scs/protocol/resources';
import { isSliceDue } from '@scs/protocol/rules';
import { reviewAt } from '@scs/protocol/task';
import { actorKey } from '@scs/protocol/testing/keys.ts';
import { anOffer, registerCommand } from '@scs/protocol/testing/statements.ts';
import { PolicyCache } from '@scs/proto';
import type { Group } from '@scs/proto/testing/group.ts';
import { enterpriseOf } from '@scs/proto/testing/parties.ts';
import { silent as log } from '@scs/runtime/testing/loggers.ts';
import type { EnclaveSession } from '@scs/enclave-sidecar';
import { startEnclave, type AggregatorOptions, type SliceOptions } from '@scs/enclave-sidecar/testing/enclave.ts';
import { realExecutor } from '@scs/executor/testing/real-executor.ts';
import { Approvals } from '@scs/vault/internal/permissions/approvals.ts';
import { RuleNotes } from '@scs/vault/internal/permissions/rule-notes.ts';
import type { VaultStore } from '@scs/vault/internal/store/vault-store.ts';
import { Catalogues } from '@scs/vault/internal/masters/catalogues.ts';
import { peekNextJournalHead, refreshedRollbackRefusal } from '@scs/vault/internal/masters/rollback-check.ts';
import { TaskFollower, type TaskFollowerOptions } from '@scs/vault/internal/tasks/follower.ts';
import { UseLog } from '@scs/vault/internal/uses/use-log.ts';
import { manifestOf } from '@scs/vault/testing/a-group.ts';
import { serveVault } from '@scs/vault/testing/a-server.ts';

export type VaultContext = TaskFollowerOptions & { readonly approvals: Approvals; readonly uses: UseLog };

/** Registers the Vault's notes as its agent would, and returns the first one. */
export const offerNotes = async (group: Group, context: VaultContext): Promise<string> => {
  const { masters, store } = context;
  const notes = new RuleNotes(context);
  await notes.refresh();
  await refreshedRollbackRefusal(context, 60_000);
  const leaf = await masters.getLeaf(`vault/${store.vault}`);
  const { registeredAt: _, ...offer } = decodeRecord('vault', leaf!.value);
  const { rules } = notes.report!;
  const next = { ...offer, rules, revision: offer.revision + 1, journal: await peekNextJournalHead(store) };
  const reply = await masters.submit(registerCommand(group, next));
  if (!reply.ok) throw new Error(`the masters refused the notes: ${reply.code}`);
  return rules[0]!.sealed;
};

export interface ServingOptions
  extends
    Pick<VaultOffer, 'period' | 'matching' | 'labels' | 'sharedNoise' | 'attributes'>,
    Partial<Pick<VaultOffer, 'sizeBand'>>,
    Pick<SliceOptions, 'measurement'> {
  /** For the second Vault of an enterprise, whose first one starts the aggregators. */
  readonly onlySlices?: boolean;
  /** For a group whose catalogue changes. Otherwise the Vault knows only that of the genesis. */
  readonly learnsCatalogues?: boolean;
  readonly rulesOf?: (vault: string) => readonly SubmitterRule[] | undefined;
  readonly onContext?: (context: VaultContext) => void;
  /** Runs in place of the sidecar's `runSlice`. */
  readonly slice?: SliceOptions['run'];
  /** May change what an enclave works with. `crash` ends it, and a new one takes its place. */
  readonly tamper?: (session: EnclaveSession, crash: () => void) => EnclaveSession;
}

/**
 * Registers the Vault and serves. Gives the function that stops it all; `failed` hears of an
 * enclave's fault.
 */
export const serveEnterprise = async (
  group: Group,
  store: VaultStore,
  domains: VaultOffer['domains'],
  failed: (fault: unknown) => void,
  {
    onlySlices = false,
    learnsCatalogues = false,
    slice,
    measurement,
    tamper = (session) => session,
    rulesOf,
    onContext,
    ...stated
  }: ServingOptions = {},
): Promise<() => Promise<void>> => {
  const { genesis, genesisDigest } = group;
  const enterprise = enterpriseOf(store.vault);
  const { address } = actorKey(enterprise);
  const masters = group.mastersFor(enterprise);
  const { publicKey, noiseKeyCommitment } = store.keys;
  const offer = anOffer(store.vault, { publicKey, noiseKeyCommitment, domains, ...stated });
  await masters.submit(registerCommand(group, offer));
  const manifest = manifestOf({
    enterprise: address,
    domains,
    programs: { allow: 'all' },
    rules: rulesOf?.(store.vault),
    ...stated,
  });
  const checks = {
    store,
    masters,
    genesis,
    genesisDigest,
    log,
    manifest,
    policies: new PolicyCache(genesis, masters),
    ...(learnsCatalogues && {
      catalogues: new Catalogues(genesis, masters, (catalogue, isInForce) => store.learn(catalogue, isInForce)),
    }),
    approvals: await Approvals.open(store, manifest, Date.now),
  };
  const context = { ...checks, uses: new UseLog(checks) };
  onContext?.(context);
  const vault = await serveVault(group, context);
  const stop = new AbortController();
  const stopped = new Promise((resolve) => stop.signal.addEventListener('abort', resolve));

  const keepRunning = async (options: SliceOptions | AggregatorOptions): Promise<void> => {
    for (let hasCrashed = true; hasCrashed && !stop.signal.aborted;) {
      const crash = new AbortController();
      const signal = AbortSignal.any([crash.signal, stop.signal]);
      await using enclave = await startEnclave(group, {
        ...options,
        masters,
        measurement,
        tamper: (session) =>
          tamper({ ...session, signal: AbortSignal.any([session.signal, signal]) }, () => crash.abort()),
      });
      await Promise.race([enclave.ended.catch((fault: unknown) => signal.aborted || failed(fault)), stopped]);
      hasCrashed = crash.signal.aborted;
    }
  };
  const enclaves = new Map<string, Promise<void>>();
  const start = (options: SliceOptions | AggregatorOptions): void => {
    const key = [options.task, options.role, 'vault' in options].join();
    if (!enclaves.has(key)) enclaves.set(key, keepRunning(options));
  };
  const agent = async (): Promise<void> => {
    for await (const leaf of masters.watchTasks({ signal: stop.signal })) {
      const record = taskOfLeaf(leaf);
      const { uid: task, parts, aggregators, aggregator = 0 } = record;
      const pod = { task, vault, executor: realExecutor() };
      if (reviewAt(record, store.vault)) start({ ...pod, role: 'review' });
      if (reviewAt(record, address) && !onlySlices) start({ task, enterprise, role: 'review' });
      if (record.state !== 'dispatched') continue;
      if (parts.some((part) => part.vault === store.vault) && isSliceDue(record, store.vault))
        start({ ...pod, role: 'slice', run: slice });
      if (aggregators?.[aggregator] === address && !onlySlices) start({ task, enterprise, role: 'aggregator' });
    }
  };
  const running = [new TaskFollower(context).run(stop.signal), agent()];
  return async () => {
    stop.abort();
    await Promise.all([...running, ...enclaves.values()]);
    await vault.close();
    masters.close();
  };
};
