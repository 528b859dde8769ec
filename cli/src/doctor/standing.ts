/** Judges the masters and a Vault, for `doctor` and the console. Each reason names a runbook. */
import type { HealthStatus, ShownVault } from '@scs/console/api';
import { admissionProblems } from '../masters/admission.ts';
import { summarizeGroup } from '../masters/status-table.ts';
import type { MasterMetricValues } from '../masters/metrics.ts';
import { currentVaultStatus } from '../vault/current-status.ts';

type Alarm = readonly [reason: string, message: string, rings: (figure: (series: string) => number) => boolean];
const OF_MASTERS: readonly Alarm[] = [
  [
    'MasterVotedTwice',
    'It has proof that a master voted for two blocks at one height.',
    (of) => of('scs_offences') > 0,
  ],
  [
    'ArchiveIncomplete',
    'It lacks decided blocks or forgotten records, and asks the others.',
    (of) => of('scs_archive_missing_blocks') > 0 || of('scs_archive_missing_folds') > 0,
  ],
  [
    'ArchiveNotSent',
    'Files of its archive pile up, because the bucket does not take them.',
    (of) => of('scs_archive_unsent_files') > 1_000,
  ],
];
const OF_SETTLEMENT: readonly Alarm[] = [
  [
    'SettlementStuck',
    'Something cannot land on the chain until somebody acts.',
    (of) => of('scs_settlement_stuck') > 0,
  ],
  [
    'GasLow',
    'Its gas account is nearly empty.',
    (of) => of('scs_gas_balance') >= 0 && of('scs_gas_balance') < of('scs_gas_low_below'),
  ],
];
const ringing = (alarms: readonly Alarm[], group: readonly MasterMetricValues[]): HealthStatus[] =>
  group.flatMap((figures, master) =>
    alarms
      .filter(([, , rings]) => rings((series) => figures?.get(series) ?? NaN))
      .map(([reason, message]) => ({ name: `Master ${master}`, mood: 'bad', reason, message })),
  );

export const settlementAlarms = (figures: readonly MasterMetricValues[]): HealthStatus[] =>
  ringing(OF_SETTLEMENT, figures);

export const groupStanding = (figures: readonly MasterMetricValues[]): HealthStatus[] => {
  const { masters, notes, chainless } = summarizeGroup(figures);
  const register = chainless ? 'the register' : 'its chain node';
  const each = masters.map(({ master, condition, height, chainHeight }): HealthStatus => ({
    name: `Master ${master}`,
    message:
      height === undefined
        ? 'It does not answer.'
        : `Height ${height}; ${register} last showed ${chainHeight ?? 'none'}.`,
    ...(condition === 'fine' ? { mood: 'good' } : { mood: 'bad', reason: condition }),
  }));
  const mood = each.every((master) => master.mood === 'good') ? 'good' : 'bad';
  const admission = admissionProblems(figures).map((problem): HealthStatus => ({ ...problem, mood: 'bad' }));
  return [{ name: 'The group', mood, message: notes[0] ?? '' }, ...each, ...admission, ...ringing(OF_MASTERS, figures)];
};

export const vaultStanding = ({ metadata, status }: ShownVault, now: number): HealthStatus => {
  const { state, conditions = [] } = currentVaultStatus(status, now);
  const told = conditions.filter(({ type }) => ['Ready', 'ManifestApplied', 'EnclavesStart'].includes(type));
  const wrong = told.find((condition) => condition.status !== 'True');
  const asked = conditions.find(({ type }) => ['TablesAccepted', 'ColumnsSupplied', 'VolumesSized'].includes(type));
  const { reason, message } = wrong ?? asked ?? told[0] ?? { message: 'Its agent has said nothing of it yet.' };
  const isStarted = state === 'Ready' || state === 'Degraded' || state === 'Unknown';
  const ifServing = asked ? 'waiting' : 'good';
  const mood = state === 'Ready' && !wrong ? ifServing : isStarted ? 'bad' : 'waiting';
  return { name: `${metadata.namespace}/${metadata.name}`, mood, reason, message };
};
