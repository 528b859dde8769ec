/** A master's Prometheus metrics. None depends on records or on who was in a result. */
import type { Registry } from 'prom-client';
import type { Genesis } from '@scs/protocol/governance';
import type { State } from '@scs/protocol/log';
import { forgottenIn } from '@scs/protocol/rules';
import type { Clock } from '@scs/runtime';
import { instrumentsOf } from '../kube/metrics.ts';
import type { AnchoredLog } from './log/anchored-log.ts';
import type { Archive } from './log/archive/archive.ts';
import type { ArchiveBatches } from './forgetting/archive-batches.ts';
import type { BucketStore } from './log/archive/bucket-store.ts';
import type { Archivist } from './log/archive/archivist.ts';
import type { PeerReport } from './log/peer-monitor.ts';

export interface SettlementMetrics {
  chainFault(code: string): void;
}
export interface MetricSources {
  readonly genesis: Pick<Genesis, 'chain'>;
  readonly log: AnchoredLog;
  readonly clock: Pick<Clock, 'now'>;
  readonly peers: readonly { readonly index: number }[];
  readonly streams: () => number;
  readonly offences: () => number;
  /** The gas balance in base units, or undefined before the first read. */
  readonly gas: () => bigint | undefined;
}
export interface SettlementSources extends Pick<MetricSources, 'gas'> {
  readonly chainReadAt: () => number;
  readonly gasLowBelow: () => bigint;
  readonly settlementStuck: () => boolean;
}

/** Each code has a series from the start, so that alerts can tell "fine" from "unknown". */
export const CONDITION_CODES = [
  'ChainAway',
  'ChainNodeBehind',
  'ChainNodeLies',
  'ChainReadsOtherwise',
  'OrderMissing',
  'ContractsUnchecked',
  'ContractsUnsafe',
  'RecoveryOpen',
  'RegisterAway',
  'RegisterUnguarded',
  'RegisterRefused',
  'RegisterBehind',
  'LogBehind',
  'PeersAway',
  'ClockWrong',
  'GasUsedUp',
  'GasPriceAboveCeiling',
  'Fork',
  'StateRootMismatch',
  'DecidedInvalid',
  'DiskFull',
  'DiskFailed',
  'DiskCorrupt',
  'VoteExists',
  'ProtocolVersionUnknown',
  'GenerationOver',
  'MasterReplaced',
] as const;

const ROUND_SECONDS = [0.05, 0.1, 0.2, 0.5, 1, 2, 5, 10, 30, 60];

const gaugesIn =
  (registry: Registry) =>
  (name: string, help: string, value: () => number): void =>
    void instrumentsOf(registry).gauge(name, help, [], (gauge) => gauge.set(value()));

export const masterMetrics = (registry: Registry, m: MetricSources): void => {
  const gauge = gaugesIn(registry);
  const { counter, histogram } = instrumentsOf(registry);
  gauge('scs_log_height', 'Height of the last decided block.', () => Number(m.log.height()));
  gauge('scs_log_primary', '1 where this master does the effects of what is decided.', () =>
    m.log.isPrimary() ? 1 : 0,
  );
  gauge('scs_log_halted', '1 where this master takes no part any more.', () => (m.log.halted() ? 1 : 0));
  gauge('scs_log_pending_commands', 'Submitted commands that wait for a block.', () => m.log.pending().length);
  gauge('scs_log_chainless', '1 where the group has no chain.', () => (m.genesis.chain ? 0 : 1));
  gauge('scs_offences', 'Proofs that a master signed twice.', m.offences);
  gauge('scs_task_streams', 'Open streams of task changes.', m.streams);
  gauge('scs_group_read_only', '1 where this master finds that the group can decide nothing.', () =>
    m.log.isReadOnly() ? 1 : 0,
  );
  const decided = counter('scs_commands_decided_total', 'Decided commands by type.', ['type']);
  const took = histogram(
    'scs_round_seconds',
    'From the making of a block until it was decided here.',
    [],
    ROUND_SECONDS,
  );
  const sizes = histogram('scs_block_commands', 'Commands a block.', [], [1, 2, 5, 10, 50, 100, 400, 1_000]);
  m.log.onDecided(({ block }) => {
    for (const { type } of block.commands) decided.inc({ type });
    if (m.log.isCurrent()) took.observe(Math.max(0, m.clock.now() - block.time) / 1_000);
    sizes.observe(block.commands.length);
  });
  agreementMetrics(registry, m);
  peerMetrics(registry, m);
};

/** Registers the metrics that only a group with a chain has. */
export const settlementMetrics = (registry: Registry, m: SettlementSources): SettlementMetrics => {
  const gauge = gaugesIn(registry);
  const { counter } = instrumentsOf(registry);
  gauge('scs_chain_read_timestamp_seconds', 'When this master last read the chain.', () => m.chainReadAt() / 1000);
  gauge('scs_gas_balance', "What this master's gas account holds, base units of gas coin; -1 before it was read.", () =>
    Number(m.gas() ?? -1n),
  );
  gauge('scs_gas_low_below', 'Balance of the gas account below which it counts as nearly empty.', () =>
    Number(m.gasLowBelow()),
  );
  gauge('scs_settlement_stuck', '1 while something cannot land on the chain until somebody acts.', () =>
    m.settlementStuck() ? 1 : 0,
  );
  const faults = counter('scs_settlement_faults_total', 'Failed settlements by code.', ['code']);
  return { chainFault: (code) => faults.inc({ code }) };
};

/** Registers the metrics that compare this master with the register and its peers. */
const agreementMetrics = (
  registry: Registry,
  { log, peers, gas }: Pick<MetricSources, 'log' | 'peers' | 'gas'>,
): void => {
  const gauge = gaugesIn(registry);
  const { gauge: labelled } = instrumentsOf(registry);
  gauge(
    'scs_register_height',
    'Height that this master has last read in the register; -1 before the first reading.',
    () => Number(log.registerHeight() ?? -1n),
  );
  gauge('scs_log_in_step', "1 where the register has just shown this master's last block.", () =>
    log.isInStep() ? 1 : 0,
  );
  gauge('scs_agreement_turn', 'Index of the master whose turn it is to propose.', () => log.nextProposer());
  labelled('scs_agreement_condition', '1 for why this master does not take part as it should.', ['code'], (series) => {
    // An empty gas account takes priority, because it causes other warnings and may never produce
    // a failed transaction.
    const now = log.condition()?.code ?? (gas() === 0n ? 'GasUsedUp' : log.warning()?.code);
    for (const code of CONDITION_CODES) series.set({ code }, code === now ? 1 : 0);
  });
  labelled(
    'scs_agreement_peer_lag',
    'Blocks that a peer is behind this master, by its last word.',
    ['peer'],
    (series) => {
      for (const { index } of peers) series.set({ peer: String(index) }, log.lagOf(index));
    },
  );
};

const PEER_CODES: ReadonlySet<string> = new Set([...CONDITION_CODES, 'MasterBehind']);

/** Another operator chooses a peer's text, so only known codes become labels. */
const peerCodeOf = (report: PeerReport | undefined): string => {
  if (!report) return 'MasterAway';
  if (report.condition === '') return 'fine';
  return PEER_CODES.has(report.condition) ? report.condition : 'ConditionUnknown';
};

/** Registers the peers' reports. An operator sees a master in another cluster only by these. */
const peerMetrics = (registry: Registry, { log, peers }: Pick<MetricSources, 'log' | 'peers'>): void => {
  const { gauge } = instrumentsOf(registry);
  gauge('scs_peer_condition', "1 for a peer's own code, for fine, or for MasterAway.", ['peer', 'code'], (series) => {
    series.reset();
    for (const { index } of peers) series.set({ peer: index, code: peerCodeOf(log.reportOf(index)) }, 1);
  });
  gauge('scs_master_link', '1 for whether one master hears another, or why not.', ['from', 'to', 'state'], (series) => {
    series.reset();
    for (const { from, to, state } of log.links()) series.set({ from, to, state }, 1);
  });
  const ofAnsweringPeers = (name: string, help: string, value: (report: PeerReport) => number): void => {
    gauge(name, help, ['peer'], (series) => {
      series.reset();
      for (const { index } of peers) {
        const report = log.reportOf(index);
        if (report) series.set({ peer: index }, value(report));
      }
    });
  };
  ofAnsweringPeers('scs_peer_height', "Height that a peer's certificate proves.", ({ height }) => Number(height));
  ofAnsweringPeers(
    'scs_peer_clock_skew_seconds',
    "The least by which a peer's clock leads this master's; 0 within the policy's bound.",
    ({ clockSkewMs }) => clockSkewMs / 1000,
  );
};

/** Lets the plugin tell a seat in another cluster from a missing pod. */
export const seatMetrics = (registry: Registry, localSeats: readonly number[]): void => {
  const series = instrumentsOf(registry).gauge('scs_seat_remote', '1 for a seat in another cluster.', ['seat']);
  for (const seat of [0, 1, 2]) series.set({ seat }, localSeats.includes(seat) ? 0 : 1);
};

/** Registers the metrics for live, archived and missing blocks. */
export const archiveMetrics = (
  registry: Registry,
  archive: Pick<Archive, 'figures' | 'live'>,
  archivist: Pick<Archivist, 'missing'>,
): void => {
  const gauge = gaugesIn(registry);
  gauge('scs_log_live_from', 'Lowest height of which the block is in the live log.', () =>
    Number(archive.live() ?? 0n),
  );
  gauge('scs_archive_height', 'Highest height in the archive.', () => Number(archive.figures().last));
  gauge('scs_archive_files', 'Files of the archive.', () => archive.figures().files);
  gauge('scs_archive_bytes', 'Bytes of the archive.', () => archive.figures().bytes);
  gauge('scs_archive_missing_blocks', 'Decided blocks that are neither in the live log nor in the archive here.', () =>
    archivist.missing(),
  );
};

/** Registers the metrics for forgotten tasks and for the archive's bucket. */
export const forgettingMetrics = (
  registry: Registry,
  o: {
    state(): State;
    readonly archiveBatches: Pick<ArchiveBatches, 'missing'>;
    readonly buckets: readonly Pick<BucketStore, 'unsent'>[];
    readonly backup?: Pick<BucketStore, 'unsent'> | undefined;
  },
): void => {
  const gauge = gaugesIn(registry);
  gauge(
    'scs_tasks_forgotten',
    'Tasks that have moved from the state into the archive.',
    () => forgottenIn(o.state()).tasks,
  );
  gauge('scs_archive_missing_folds', 'Files of forgotten records that this master lacks.', () =>
    o.archiveBatches.missing(o.state()),
  );
  gauge('scs_backup_behind', '1 while decided blocks do not reach the backup.', () => o.backup?.unsent() ?? 0);
  gauge('scs_archive_unsent_files', 'Files of the archive and the backup that wait for the bucket.', () =>
    o.buckets.reduce((sum, bucket) => sum + bucket.unsent(), 0),
  );
};
