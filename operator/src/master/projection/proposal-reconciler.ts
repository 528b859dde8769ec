/**
 * Submits the votes in Proposal objects to the log and writes back the outcome (rules G5, G7). The
 * primary does this at once. Followers do it a little later, in case the primary did not.
 */
import { once } from 'node:events';
import { committeeOf } from '@scs/protocol/log';
import type { ProposalSpec, ProposalStatus } from '@scs/protocol/resources';
import { isPending, proposalNames } from '@scs/protocol/rules';
import { withTransitionTimes } from '../../kube/conditions.ts';
import { startInformer } from '../../kube/informer.ts';
import { scpKind } from '../../kube/kinds.ts';
import type { KubeObject } from '../../kube/objects.ts';
import { createWorkQueue, type Requeue } from '../../kube/work-queue.ts';
import type { AnchoredLog } from '../log/anchored-log.ts';
import type { MasterOptions } from '../startup/master-options.ts';
import { decideProposalStep, proposalConditions } from './proposal-status.ts';
import { sameJson, sameStatus } from './compare-status.ts';
import { writeSpec, writeStatus } from './write-object.ts';
import type { OwnHome } from '../homes/own-home.ts';

interface ProposalObject extends KubeObject {
  spec: ProposalSpec;
  status?: ProposalStatus;
}
interface Options extends Pick<
  MasterOptions,
  'cluster' | 'genesis' | 'genesisDigest' | 'clock' | 'logger' | 'followMs'
> {
  readonly log: AnchoredLog;
  readonly home: Pick<OwnHome, 'writesFirst'>;
}

const FOLLOW_MS = 4_000;
const RETRY = { requeueAfterMs: 1_000 };
/** Matches the records that affect whether a proposal can be enacted. */
const RELEVANT_KEYS = /^(proposal|governance|version|upgrade|semantics|replacement|bond|actor|vault|homes)\//;

const reconcile = async (
  name: string,
  found: ProposalObject | undefined,
  options: Options,
): Promise<Requeue | void> => {
  const { log, cluster, genesis, genesisDigest, clock } = options;
  // A master that is behind would write an outdated status.
  if (!log.isCurrent() || log.condition() !== undefined) return RETRY;
  const state = log.state();
  const record = state.get('proposal', name);
  if (record && isPending(record)) {
    const { reason, change } = record.proposal;
    // A pending proposal's object is restored if somebody has deleted or edited it.
    if (found?.spec.reason !== reason || !sameJson(found.spec.change, change)) {
      await writeSpec(cluster, 'Proposal', name, { reason, change });
      return;
    }
  }
  if (!found) return;
  const now = { time: clock.now(), height: log.height() + 1n };
  const sources = { genesis, genesisDigest, state, leaf: (key: string) => log.leaf(key) };
  const next = decideProposalStep(name, found.spec, { ...sources, ...now });
  if ('vote' in next) {
    const outcome = await log.propose(next.vote);
    return outcome.ok ? { requeueAfterMs: 0 } : RETRY;
  }
  const fields = { ...next.status, observedGeneration: found.metadata.generation ?? 1 };
  const conditions = withTransitionTimes(proposalConditions(fields), found.status?.conditions, now.time);
  const status = { ...fields, conditions };
  if (!sameStatus(found.status, status, genesisDigest, committeeOf(genesis)))
    await writeStatus(cluster, 'Proposal', found, status);
};

/** Reconciles Proposal objects until the signal aborts. */
export const followProposals = async (options: Options, signal: AbortSignal): Promise<void> => {
  const { log, cluster, clock, logger, followMs = FOLLOW_MS } = options;
  const enqueue = (name: string): void => {
    const delayMs = options.home.writesFirst() ? 0 : followMs * (1 + Math.random());
    queue.addAfter(name, delayMs);
  };
  const kind = scpKind('Proposal');
  const objects = startInformer<ProposalObject>({
    cluster,
    kind,
    clock,
    logger,
    onChange: ({ object }) => enqueue(object.metadata.name),
  });
  const queue = createWorkQueue<string>({
    reconcile: (name) => objects.hasSynced().then(() => reconcile(name, objects.get(undefined, name), options)),
    concurrency: 2,
    clock,
    logger,
  });
  const enqueueUndecided = (): void => {
    const pending = [...proposalNames(log.state(), 'open'), ...proposalNames(log.state(), 'accepted')];
    for (const name of pending) enqueue(name);
    for (const { metadata } of objects.list()) {
      const isInLog = log.state().get('proposal', metadata.name) !== undefined;
      if (!isInLog) enqueue(metadata.name);
    }
  };
  const unsubscribe = log.onDecided(({ touched }) => {
    for (const key of touched) if (key.startsWith('proposal/')) enqueue(key.slice('proposal/'.length));
    if (touched.some((key) => RELEVANT_KEYS.test(key))) enqueueUndecided();
  });
  enqueueUndecided();
  await once(signal, 'abort');
  unsubscribe();
  await objects.stop();
  await queue.stop(2_000);
};
