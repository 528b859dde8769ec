/** Builds the consumers of the log: projection, settlement, archive, task streams and metrics. */
import { committeeOf, decodeBlock, isReplacement, successionOf, type Block } from '@scs/protocol/log';
import { createEventRecorder, type EventRecorder } from '../kube/events.ts';
import { queueMetrics } from '../kube/metrics.ts';
import { Blobs } from './api/blobs.ts';
import type { PeerConnection } from './api/peers.ts';
import { TaskStreams } from './api/task-streams.ts';
import { BatchArchivist } from './forgetting/batch-archivist.ts';
import { BatchProposer } from './forgetting/batch-proposer.ts';
import { ForgottenTasks } from './forgetting/forgotten-tasks.ts';
import { replacementsOf } from './links.ts';
import type { AnchoredLog } from './log/anchored-log.ts';
import { Archivist } from './log/archive/archivist.ts';
import type { MasterOptions } from './startup/master-options.ts';
import { archiveMetrics, forgettingMetrics, masterMetrics, settlementMetrics } from './metrics.ts';
import { Projector } from './projection/projector.ts';
import type { Chain } from './settlement/chain.ts';
import type { ChainReader } from './settlement/chain-reader.ts';
import { staleReadingReason } from './settlement/stale-reading.ts';
import { SettlementEffects } from './settlement/effects.ts';
import { equivocationIn } from './settlement/equivocations.ts';
import { GasWatch } from './settlement/gas-watch.ts';
import { TaskIndex } from './task-index.ts';
import { taskMetrics } from './task-metrics.ts';
import type { MasterInputs } from './inputs.ts';
import { ForeignTasks } from './homes/foreign-tasks.ts';

export interface LogConsumers {
  readonly tasks: TaskIndex;
  readonly foreignTasks: ForeignTasks;
  readonly blobs: Blobs;
  readonly streams: TaskStreams;
  readonly events: EventRecorder;
  /** Writes the decided state into Kubernetes objects, such as the statuses of Tasks. */
  readonly projector: Projector;
  /** Undefined in a group without a chain. */
  readonly settlement: Settlement | undefined;
  /** Moves old blocks into the archive. */
  readonly archivist: Archivist;
  /** The loops that move finished records from the state into the archive, and tend them there. */
  readonly forgetting: readonly { run(signal: AbortSignal): Promise<void> }[];
}
export interface LogConsumersOptions extends Omit<MasterOptions, 'peers'> {
  readonly log: AnchoredLog;
  readonly peers: readonly PeerConnection[];
  readonly world: MasterInputs;
}

interface Settlement {
  readonly reader: ChainReader;
  readonly effects: SettlementEffects;
  readonly gas: GasWatch;
}
const createSettlement = (
  o: LogConsumersOptions & { readonly chain: Chain },
  reader: ChainReader,
  events: EventRecorder,
): Settlement => {
  const { genesis, genesisDigest, index, disk, registry } = o;
  const committee = committeeOf(genesis);
  const effects = new SettlementEffects({
    ...o,
    offences: () => disk.offenceProofs(16).flatMap((stored) => equivocationIn(stored, genesisDigest, committee) ?? []),
    replacements: replacementsOf(genesis),
    isRecovered: !successionOf(genesis).links.every(isReplacement),
    onLanded: () => reader.landed(),
    onFault: (code) => metrics.chainFault(code),
  });
  const gas = new GasWatch({
    ...o,
    isIdle: () => o.world.activity.isIdle(),
    onLow: ({ reason, message }) =>
      events.record({
        regarding: {
          apiVersion: 'apps/v1',
          kind: 'StatefulSet',
          metadata: { namespace: o.namespace, name: `scs-master-${index}` },
        },
        type: 'Warning',
        reason,
        action: 'Settle',
        note: `Master ${index}: ${message}`,
      }),
  });
  const metrics = settlementMetrics(registry, {
    chainReadAt: () => reader.lastReadAt(),
    gas: () => gas.balance(),
    gasLowBelow: () => gas.lowBelow(),
    settlementStuck: () => effects.stuck() !== undefined,
  });
  return { reader, effects, gas };
};

export const createLogConsumers = (o: LogConsumersOptions): LogConsumers => {
  const { genesis, log, peers, disk, archive, registry, clock, logger } = o;
  const { home, objects, probe, proposer, reader, maxEscrowAgeMs } = o.world;
  const committee = committeeOf(genesis);
  const tasks = new TaskIndex(log);
  const foreignTasks = new ForeignTasks(() => log.state(), peers, clock);
  const blobs = new Blobs(disk, tasks, peers, logger);
  const streams = new TaskStreams(log, tasks, clock);
  const events = createEventRecorder({ ...o, controller: 'scp.symphony.foundation/master', perSecond: 50, burst: 500 });
  const blockAt = async (height: bigint): Promise<Block | undefined> => {
    const stored = await archive.block(height);
    return stored && decodeBlock(stored.bytes);
  };
  const projector = new Projector({
    ...o,
    home,
    tasks: () => objects,
    blobs,
    blockAt,
    events,
    committee,
    isCurrent: () => log.isCurrent(),
    isReadOnly: () => log.isReadOnly(),
    notAdmitting: (sender) =>
      home.whyNotServed(sender.namespace) ??
      probe.problems().get(sender.namespace) ??
      (reader && staleReadingReason(log.state(), clock.now(), maxEscrowAgeMs())) ??
      proposer.whyQueued(sender),
    observer: queueMetrics(registry, 'projection'),
  });
  const settlement = o.chain && reader && createSettlement({ ...o, chain: o.chain }, reader, events);
  const archivist = new Archivist({
    ...o,
    upTo: () => log.height() - BigInt(o.liveBlocks),
    height: () => log.height(),
  });
  masterMetrics(registry, {
    ...o,
    streams: () => streams.count(),
    offences: () => disk.offences(),
    gas: () => settlement?.gas.balance(),
  });
  taskMetrics(registry, { log, tasks, probe, proposer });
  archiveMetrics(registry, archive, archivist);
  forgettingMetrics(registry, { ...o, state: () => log.state() });
  const forgetting = [
    new BatchProposer(o),
    new BatchArchivist({ ...o, state: () => log.state() }),
    new ForgottenTasks({
      ...o,
      home,
      foreignTasks,
      blobs,
      blockAt,
      committee,
      isLevel: () => log.isCurrent() && log.condition() === undefined,
    }),
  ];
  return { tasks, foreignTasks, blobs, streams, events, projector, settlement, archivist, forgetting };
};
