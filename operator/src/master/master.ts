/**
 * Assembles a master from its inputs from the cluster and the chain, the log, the log's consumers
 * and its gRPC servers.
 */
import { authoritiesOf } from '@scs/proto';
import { errorFields } from '@scs/runtime';
import type { Health } from '../kube/health.ts';
import { keepAnnounced } from './announce-version.ts';
import { connectPeer, type PeerConnection } from './api/peers.ts';
import { ChallengeReconciler } from './challenges/reconciler.ts';
import { watchForgotten } from './forgetting/watch-forgotten.ts';
import { createLogConsumers, type LogConsumers } from './log-consumers.ts';
import { successionLinksOf } from './links.ts';
import { startServers } from './listen.ts';
import { AnchoredLog, type AnchoredLogOptions } from './log/anchored-log.ts';
import { loadStateInTurns } from './log/storage/load-state.ts';
import type { MasterOptions } from './startup/master-options.ts';
import { followProposals } from './projection/proposal-reconciler.ts';
import { reconcileRegistrations } from './registrations.ts';
import { rulesOf } from './rules.ts';
import { ContractsWatch } from './settlement/contracts-watch.ts';
import { sweep } from './sweep.ts';
import { watchInputs, type MasterInputs } from './inputs.ts';
import { deletedHere } from './homes/foreign-tasks.ts';
import { vouchedCandidates } from './homes/vouched-candidates.ts';

export interface Master {
  readonly log: AnchoredLog;
  /** Registers the master's liveness and readiness checks. */
  reportTo(health: Health): void;
  /** Ends all calls and loops, then closes the disk. */
  stop(): Promise<void>;
}

const STUCK_MS = 120_000;

interface MasterParts {
  readonly inputs: MasterInputs;
  readonly log: AnchoredLog;
  readonly consumers: LogConsumers;
  readonly contractsWatch: ContractsWatch | undefined;
}

/**
 * The first homes give waiting Tasks new IDs, any change of homes may make this master a writer, and a step up admits
 * the Tasks that waited for it. The informers would deliver those only after ten minutes.
 */
const judgeTasksAgain = ({ objects, proposer }: MasterInputs, { projector }: LogConsumers): void => {
  for (const uid of objects.uids()) proposer.changed({ type: 'added', object: objects.byUid(uid)! });
  projector.enqueueAll();
};

/** The three parts call each other, so each gets the later ones through functions. */
const assemble = (
  options: MasterOptions,
  stored: AnchoredLogOptions['stored'],
  rules: AnchoredLogOptions['rules'],
  peers: readonly PeerConnection[],
): MasterParts => {
  const inputs: MasterInputs = watchInputs({
    ...options,
    rules,
    log: () => log,
    blobs: () => consumers.blobs,
    taskIndex: () => consumers.tasks,
    projector: () => consumers.projector,
  });
  const { activity, proposer, reader, witness } = inputs;
  const { contracts } = options;
  const contractsWatch =
    contracts &&
    new ContractsWatch({ ...options, contracts, isNew: () => log.height() === 0n, isIdle: () => activity.isIdle() });
  contractsWatch?.publishTo(options.registry);
  const log: AnchoredLog = new AnchoredLog({
    ...options,
    stored,
    rules,
    peers,
    witness,
    candidates: vouchedCandidates(proposer, inputs.home, (command) => log.forward(command)),
    random: Math.random,
    isIdle: () => activity.isIdle(),
    hold: () => contractsWatch?.hold(),
    onPrimary: () => consumers.projector.enqueueAll(),
    onStanding: () => consumers.projector.standingChanged(),
  });
  const consumers: LogConsumers = createLogConsumers({ ...options, log, peers, world: inputs });
  let lastVersion: number | undefined;
  log.onDecided(({ block, touched }) => {
    const { protocolVersion } = log.state().must('meta');
    if (touched.includes('homes/') || protocolVersion !== (lastVersion ?? protocolVersion))
      judgeTasksAgain(inputs, consumers);
    lastVersion = protocolVersion;
    activity.note(block.commands);
    proposer.decided(block.commands);
    if (block.commands.some((c) => c.type === 'chain.observed' || c.type === 'actor.register')) reader?.drop();
  });

  return { inputs, log, consumers, contractsWatch };
};

const hearsNoPeer = (log: AnchoredLog): boolean => log.condition()?.code === 'PeersAway';

/** Runs the master's background work until the signal aborts. */
const runLoops = (
  options: MasterOptions,
  { inputs, log, consumers, contractsWatch }: MasterParts,
  signal: AbortSignal,
): Promise<unknown> => {
  const { home, probe } = inputs;
  const { tasks, streams, projector, settlement, archivist, forgetting } = consumers;
  const settling = settlement ? [settlement.reader, settlement.effects, settlement.gas] : [];
  return Promise.all([
    sweep({ ...options, ...consumers, ...inputs, log }, signal),
    ...[probe, archivist, ...settling, ...forgetting].map((part) => part.run(signal)),
    ...options.namespaces.map((namespace) => watchForgotten({ ...options, home }, namespace, signal)),
    ...options.namespaces.map((namespace) => projector.watchResults(namespace, signal)),
    ...options.buckets.map((bucket) => bucket.run(options, signal)),
    tasks
      .countFinished(signal)
      .catch((error: unknown) => options.logger.error(errorFields(error), 'tasks are not counted')),
    streams.endWhile(() => hearsNoPeer(log), signal),
    contractsWatch?.run(signal),
    followProposals({ ...options, home, log }, signal),
    reconcileRegistrations({ ...options, home, log }, signal),
    keepAnnounced({ ...options, state: () => log.state(), propose: log.propose.bind(log) }, signal),
  ]);
};

const addHealthChecks = (health: Health, { inputs, log, consumers, contractsWatch }: MasterParts): void => {
  const { projector, settlement } = consumers;
  const watch = (name: string, loop: { lastProgressAt(): number }): void => {
    health.watchLoop({ name, lastProgressAt: () => loop.lastProgressAt(), maxAgeMs: STUCK_MS });
  };
  watch('log', log);
  watch('projection', projector);
  if (settlement) {
    watch('chain-reader', settlement.reader);
    watch('settlement', settlement.effects);
  }
  health.require({ name: 'caught-up', ready: () => log.isCurrent() });
  health.require({ name: 'log-going-on', ready: () => log.halted() === undefined });
  health.require({ name: 'agreement', ready: () => log.isReady() });
  if (contractsWatch) health.require({ name: 'contracts-safe', ready: () => contractsWatch.mayStart() });
  health.require({ name: 'admission-policy', ready: () => inputs.probe.hasStarted() });
};

/** Starts a master. Rejects if a port is in use or the disk belongs to another master. */
export const startMaster = async (options: MasterOptions): Promise<Master> => {
  const { genesis, genesisDigest, index, tls, disk } = options;
  const stored = await loadStateInTurns(disk);
  const rules = rulesOf(genesis, genesisDigest);
  const others = [0, 1, 2].filter((i) => i !== index);
  const peers = others.map((i) => connectPeer(i, options.peers[i]!, tls, authoritiesOf(genesis)));

  const parts = assemble(options, stored, rules, peers);
  const { inputs, log, consumers, contractsWatch } = parts;
  const { tasks, blobs, projector, events } = consumers;

  const isAlone = (): boolean => hearsNoPeer(log);
  const servers = await startServers(options, {
    peers: {
      ...options,
      log,
      blobs,
      deletedTasks: (asked) => deletedHere({ ...options, ...inputs }, asked),
      about: { register: options.register.address, genesis: genesisDigest },
    },
    masters: {
      ...options,
      ...consumers,
      log,
      isAlone,
      recoveryRipensAt: () => contractsWatch?.recoveryRipensAt() ?? 0,
      genesis: genesisDigest,
      links: () => successionLinksOf(genesis, log),
    },
  });
  log.start();
  projector.start();
  const challenges = new ChallengeReconciler({ ...options, home: inputs.home, log, rules, tasks, blobs });
  const stopping = new AbortController();
  const loops = runLoops(options, parts, stopping.signal);

  return {
    log,
    reportTo: (health) => addHealthChecks(health, parts),
    stop: async () => {
      stopping.abort();
      await log.stop();
      await Promise.all([servers.peers.stop(), servers.public.stop()]);
      await Promise.all([projector.stop(), challenges.stop(), inputs.objects.stop(), loops]);
      await events.stop(); // This is last, because all other parts record events.
      for (const peer of peers) peer.close();
      disk.close();
    },
  };
};
