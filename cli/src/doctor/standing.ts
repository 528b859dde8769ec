/**
 * Judges the health (standing) of the masters and of a Vault, for `doctor` and the console. A
 * finding's `mood` is its severity, and its `reason` is a heading of docs/troubleshooting.md.
 */
import type { HealthStatus, ShownVault } from '@scs/console/api';
import { admissionProblems } from '../masters/admission.ts';
import { clockDifferences } from '../masters/peers.ts';
import { LINK_DOWN, linkNotes, summarizeGroup, type MasterSummary } from '../masters/status-table.ts';
import type { MasterMetricValues } from '../masters/metrics.ts';
import { ONE_MAY_FAIL } from '../masters/verdict.ts';
import { currentVaultStatus } from '../vault/current-status.ts';

interface Alarm {
  readonly reason: string;
  readonly message: string;
  /** `metric` reads one of a master's series. A missing one is NaN, and fails every comparison. */
  readonly fires: (metric: (series: string) => number) => boolean;
}

const MASTER_ALARMS: readonly Alarm[] = [
  {
    reason: 'MasterVotedTwice',
    message: 'It has proof that a master voted for two blocks at one height.',
    fires: (metric) => metric('scs_offences') > 0,
  },
  {
    reason: 'ArchiveIncomplete',
    message: 'It lacks decided blocks or forgotten records, and asks the others.',
    fires: (metric) => metric('scs_archive_missing_blocks') > 0 || metric('scs_archive_missing_folds') > 0,
  },
  {
    reason: 'ArchiveNotSent',
    message: 'Files of its archive pile up, because the bucket does not take them.',
    fires: (metric) => metric('scs_archive_unsent_files') > 1_000,
  },
  {
    reason: 'ArchiveNotSent',
    message: "Its newest blocks are not backed up, and its log says why. Its Secret may lack the bucket's access keys.",
    fires: (metric) => metric('scs_backup_behind') > 0,
  },
  {
    reason: 'CertificateExpiring',
    message: 'Its TLS certificate has less than 90 days left. Replace its key (docs/operate/recovery.md).',
    fires: (metric) => metric('scs_tls_certificate_remaining_seconds') < 90 * 86_400,
  },
];
const SETTLEMENT_ALARMS: readonly Alarm[] = [
  {
    reason: 'SettlementStuck',
    message: 'Something cannot land on the chain until somebody acts.',
    fires: (metric) => metric('scs_settlement_stuck') > 0,
  },
  {
    reason: 'GasLow',
    message: 'Its gas account is nearly empty.',
    fires: (metric) => metric('scs_gas_balance') >= 0 && metric('scs_gas_balance') < metric('scs_gas_low_below'),
  },
];

const firingAlarms = (alarms: readonly Alarm[], group: readonly MasterMetricValues[]): HealthStatus[] =>
  group.flatMap((metrics, master) =>
    alarms
      .filter(({ fires }) => fires((series) => metrics?.get(series) ?? NaN))
      .map(({ reason, message }) => ({ name: `Master ${master}`, mood: 'bad', reason, message })),
  );

export const settlementAlarms = (metrics: readonly MasterMetricValues[]): HealthStatus[] =>
  firingAlarms(SETTLEMENT_ALARMS, metrics);

const progressOf = ({ remote, height, chainHeight }: MasterSummary, register: string): string => {
  if (height === undefined)
    return remote ? 'It is in another cluster, and no master here hears it.' : 'It does not answer.';
  return remote
    ? `Height ${height}, in another cluster.`
    : `Height ${height}; ${register} last showed ${chainHeight ?? 'none'}.`;
};

export const groupStanding = (metrics: readonly MasterMetricValues[]): HealthStatus[] => {
  const { masters, links, notes, chainless } = summarizeGroup(metrics);
  const register = chainless ? 'the register' : 'its chain node';
  const perMaster = masters.map((summary): HealthStatus => ({
    name: `Master ${summary.master}`,
    message: progressOf(summary, register),
    ...(summary.condition === 'fine' ? { mood: 'good' } : { mood: 'bad', reason: summary.condition }),
  }));
  const perLink = linkNotes({ masters, links }).map((message): HealthStatus => ({
    name: 'links',
    mood: 'bad',
    reason: LINK_DOWN,
    message,
  }));
  // The first note says whether enough masters take part to decide.
  const [verdict = ''] = notes;
  const isFaultless = [...perMaster, ...perLink].every((finding) => finding.mood === 'good');
  const mood = isFaultless ? (verdict === ONE_MAY_FAIL ? 'good' : 'waiting') : 'bad';
  const admission = admissionProblems(metrics).map((problem): HealthStatus => ({ ...problem, mood: 'bad' }));
  return [
    { name: 'The group', mood, message: verdict },
    ...perMaster,
    ...perLink,
    ...clockDifferences(metrics).map((message): HealthStatus => ({
      name: 'clocks',
      mood: 'bad',
      reason: 'ClockWrong',
      message,
    })),
    ...admission,
    ...firingAlarms(MASTER_ALARMS, metrics),
  ];
};

/** A healthy Vault has these conditions true. */
const HEALTH_CONDITIONS = ['Ready', 'MastersUncontested', 'ManifestApplied', 'EnclavesStart'];
/** A Vault that shows one of these conditions needs its owner. */
const OWNER_CONDITIONS = ['TablesAccepted', 'PolicyAccepted', 'ColumnsSupplied', 'VolumesSized'];
/** So does one whose EnclavesAccepted has one of these reasons. */
const OWNER_REASONS = ['StartReportOverdue', 'FirmwareUpdateDue'];

/** Sums up a Vault by its first failing condition, or else by one that needs its owner. */
export const vaultStanding = ({ metadata, status }: ShownVault, now: number): HealthStatus => {
  const { state, conditions = [] } = currentVaultStatus(status, now);
  const healthConditions = conditions.filter(({ type }) => HEALTH_CONDITIONS.includes(type));
  // EnclavesAccepted is Unknown while a guest boots, which is no fault.
  const refused = conditions.find((condition) => condition.type === 'EnclavesAccepted' && condition.status === 'False');
  const failing = healthConditions.find((condition) => condition.status !== 'True') ?? refused;
  const ownerAction = conditions.find(
    ({ type, reason }) => OWNER_CONDITIONS.includes(type) || OWNER_REASONS.some((one) => one === reason),
  );

  const name = `${metadata.namespace}/${metadata.name}`;
  const shown = failing ?? ownerAction ?? healthConditions[0];
  const reason = shown?.reason;
  const message = shown ? shown.message : 'Its agent has said nothing of it yet.';
  if ((state === 'Ready' || state === 'Retired') && !failing)
    return { name, mood: ownerAction ? 'waiting' : 'good', reason, message };
  const isStarted = state === 'Ready' || state === 'Degraded' || state === 'Unknown';
  return { name, mood: isStarted ? 'bad' : 'waiting', reason, message };
};
