/**
 * Assembles a master from its inputs from the cluster and the chain, the log, the log's consumers
 * and its gRPC servers.
 */
import { authoritiesOf } from '@scs/proto';
import { errorFields } from '@scs/runtime';
import type { Health } from '../kube/health.ts';
import { keepAnnounced } from './announce-version.ts';
import { connectPeer } from './api/peers.ts';
import { ChallengeReconciler } from './challenges/reconciler.ts';
import { watchForgotten } from './forgetting/watch-forgotten.ts';
import { createLogConsumers, type LogConsumers } from './log-consumers.ts';
import { successionLinksOf } from './links.ts';
import { startServers } from './listen.ts';
import { AnchoredLog } from './log/anchored-log.ts';
import { loadStateInTurns } from './log/storage/load-state.ts';
import type { MasterOptions } from './startup/master-options.ts';
import { followProposals } from './projection/proposal-reconciler.ts';
import { reconcileRegistrations } from './registrations.ts';
import { rulesOf } from './rules.ts';
import { sweep } from './sweep.ts';
import { watchInputs, type MasterInputs } from './inputs.ts';

export interface Master {
  readonly log: AnchoredLog;
  /** Registers the master's liveness and readiness checks. */
  reportTo(health: Health): void;
  /** Ends all calls and loops, then closes the disk. */
  stop(): Promise<void>;
}

const STUCK_MS = 120_000;

/** Starts a master. Rejects if a port is in use or the disk belongs to another master. */
export const startMaster = async (o: MasterOptions): Promise<Master> => {
  const { genesis, genesisDigest, index, tls, disk } = o;
  const stored = await loadStateInTurns(disk);
  const rules = rulesOf(genesis, genesisDigest);
  const others = [0, 1, 2].filter((i) => i !== index);
  const peers = others.map((i) => connectPeer(i, o.peers[i]!, tls, authoritiesOf(genesis)));

  const inputs: MasterInputs = watchInputs({
    ...o,
    rules,
    log: () => log,
    blobs: () => consumers.blobs,
    taskIndex: () => consumers.tasks,
    projector: () => consumers.projector,
  });
  const { activity, objects, proposer, reader, probe, witness } = inputs;
  const log: AnchoredLog = new AnchoredLog({
    ...o,
    stored,
    rules,
    peers,
    witness,
    candidates: proposer,
    random: Math.random,
    isIdle: () => activity.isIdle(),
    onPrimary: () => consumers.projector.enqueueAll(),
    onStanding: () => consumers.projector.standingChanged(),
  });
  const consumers: LogConsumers = createLogConsumers({ ...o, log, peers, world: inputs });
  const { tasks, blobs, streams, projector, settlement, archivist, forgetting, events } = consumers;
  log.onDecided(({ block }) => {
    activity.note(block.commands);
    inputs.proposer.decided(block.commands);
    if (block.commands.some((c) => c.type === 'chain.observed' || c.type === 'actor.register')) reader?.drop();
  });

  const isAlone = (): boolean => log.condition()?.code === 'PeersAway';
  const servers = await startServers(o, {
    peers: { ...o, log, blobs, about: { register: o.register.address, genesis: genesisDigest } },
    masters: { ...o, ...consumers, log, isAlone, genesis: genesisDigest, links: () => successionLinksOf(genesis, log) },
  });
  log.start();
  projector.start();
  const challenges = new ChallengeReconciler({ ...o, log, rules, tasks, blobs });
  const stopping = new AbortController();
  const { signal } = stopping;
  const settling = settlement ? [settlement.reader, settlement.effects, settlement.gas] : [];
  const isServed = (namespace: string): boolean =>
    objects.isSynced(namespace) && probe.problems().get(namespace)?.reason !== 'NamespaceUnavailable';
  const loops = Promise.all([
    sweep({ ...o, ...consumers, objects, proposer, log, isServed }, signal),
    ...[probe, archivist, ...settling, ...forgetting].map((part) => part.run(signal)),
    ...o.namespaces.map((namespace) => watchForgotten(o, namespace, signal)),
    ...o.namespaces.map((namespace) => projector.watchResults(namespace, signal)),
    ...o.buckets.map((bucket) => bucket.run(o, signal)),
    tasks.countFinished(signal).catch((error: unknown) => o.logger.error(errorFields(error), 'tasks are not counted')),
    streams.endWhile(isAlone, signal),
    followProposals({ ...o, log }, signal),
    reconcileRegistrations({ ...o, log }, signal),
    keepAnnounced({ ...o, state: () => log.state(), propose: log.propose.bind(log) }, signal),
  ]);

  return {
    log,
    reportTo: (health) => {
      const watched = {
        log,
        projection: projector,
        ...(settlement && { 'chain-reader': settlement.reader, settlement: settlement.effects }),
      };
      for (const [name, loop] of Object.entries(watched))
        health.watchLoop({ name, lastProgressAt: () => loop.lastProgressAt(), maxAgeMs: STUCK_MS });
      health.require({ name: 'caught-up', ready: () => log.isCurrent() });
      health.require({ name: 'log-going-on', ready: () => log.halted() === undefined });
      health.require({ name: 'agreement', ready: () => log.isReady() });
      health.require({ name: 'admission-policy', ready: () => probe.hasStarted() });
    },
    stop: async () => {
      stopping.abort();
      await log.stop();
      await Promise.all([servers.peers.stop(), servers.public.stop()]);
      await Promise.all([projector.stop(), challenges.stop(), objects.stop(), loops]);
      await events.stop(); // This is last, because all other parts record events.
      for (const peer of peers) peer.close();
      disk.close();
    },
  };
};
