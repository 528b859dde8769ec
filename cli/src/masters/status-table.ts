/**
 * Formats the masters' metrics as a table: each one's height, the next proposer, and any problems
 * (rules N1, N7).
 *
 * A height is the number of a block in the masters' log. The register holds the last decided block.
 * It is a contract on the chain, or a ConfigMap in a `chainless` group.
 */
import { alignColumns, brokenLinks, describeLink, linkTableOf, type MasterLink } from '@scs/runtime';
import { admissionProblems } from './admission.ts';
import { contractProblems, contractsOf, rotationNotes } from './contracts.ts';
import { type MasterMetricValues, labelOf, figure } from './metrics.ts';
import { clockDifferences, isRemote, reportOf } from './peers.ts';
import { AWAY, verdictOn } from './verdict.ts';

/** One master's status. A field is absent if the master doesn't report it. */
export interface MasterSummary {
  readonly master: number;
  /** `fine`, or a heading of docs/troubleshooting.md. */
  readonly condition: string;
  /** Whether this master carries out the group's decisions. The table shows that as "writes". */
  readonly primary?: boolean;
  /** It runs in another cluster, so only its height and condition are known. */
  readonly remote?: true;
  readonly height?: number;
  /** How many blocks it lags behind another master or its chain node, if more than a few. */
  readonly behind?: number;
  /** The lowest height whose block is still in its live log. */
  readonly liveFrom?: number;
  readonly archiveBytes?: number;
  /** The height that it has last read in the register. */
  readonly chainHeight?: number;
  /** The register has not shown its last block lately, as after a restore. */
  readonly outOfStep?: true;
  /** Whether it reports that it is the next proposer. */
  readonly proposes?: boolean;
}
/** The output of `-o json`. */
export interface GroupSummary {
  readonly masters: readonly MasterSummary[];
  /** Whether each master hears each other one. A link is absent if nobody here knows of it. */
  readonly links: readonly MasterLink[];
  /** Notes on the whole group's state, and on problems to investigate. */
  readonly notes: readonly string[];
  readonly chainless?: true;
}

const conditionOf = (metrics: NonNullable<MasterMetricValues>): string => {
  const reported = labelOf(metrics, 'scs_agreement_condition', 'code');
  if (reported !== undefined) return reported;
  if (metrics.get('scs_log_halted') === 1) return 'MasterHalted';
  // A master that has not read its state yet serves only the metrics of its process.
  return metrics.has('scs_log_height') ? 'fine' : 'Starting';
};

const summarizeMaster = (
  metrics: MasterMetricValues,
  master: number,
  group: readonly MasterMetricValues[],
): MasterSummary => {
  if (isRemote(group, master)) return { master, remote: true, condition: AWAY, ...reportOf(group, master) };
  if (!metrics) return { master, condition: AWAY, primary: false };
  return {
    master,
    condition: conditionOf(metrics),
    primary: metrics.get('scs_log_primary') === 1,
    ...figure(metrics, 'height', 'scs_log_height'),
    ...figure(metrics, 'liveFrom', 'scs_log_live_from'),
    ...figure(metrics, 'archiveBytes', 'scs_archive_bytes'),
    ...figure(metrics, 'chainHeight', 'scs_register_height'),
    ...(metrics.get('scs_log_in_step') === 0 && { outOfStep: true }),
    ...(metrics.has('scs_agreement_turn') && { proposes: metrics.get('scs_agreement_turn') === master }),
  };
};

/** The three are read at slightly different moments, so a few blocks of difference mean nothing. */
const MAX_LAG_BLOCKS = 20;
const withLag = (summary: MasterSummary, summaries: readonly MasterSummary[]): MasterSummary => {
  const newest = Math.max(summary.chainHeight ?? 0, ...summaries.map(({ height = 0 }) => height));
  const behind = newest - (summary.height ?? newest);
  if (behind > MAX_LAG_BLOCKS) {
    const condition = summary.condition === 'fine' ? 'MasterBehind' : summary.condition;
    return { ...summary, behind, condition };
  }
  return summary;
};
const lagNote = ({ master, behind }: MasterSummary): readonly string[] =>
  behind ? [`Master ${master} is ${behind} blocks behind.`] : [];

const ARCHIVE_GAPS = [
  { metric: 'scs_archive_missing_blocks', items: 'decided blocks' },
  { metric: 'scs_archive_missing_folds', items: 'files of forgotten records' },
];
/** Describes a master that lacks blocks. It fetches them itself if another master has them (X1). */
const missingBlocksNotes = (metrics: MasterMetricValues, index: number): readonly string[] => {
  const notes: string[] = [];
  for (const { metric, items } of ARCHIVE_GAPS) {
    const missing = metrics?.get(metric) ?? 0;
    if (missing > 0)
      notes.push(
        `Master ${index} lacks ${missing} ${items} and asks the others. See ArchiveIncomplete in docs/troubleshooting.md.`,
      );
  }
  return notes;
};

const VOTED_TWICE_NOTE =
  'There is proof that a master voted for two blocks at one height. See MasterVotedTwice in docs/troubleshooting.md.';

export const LINK_DOWN = 'MasterLinkDown';

/** Describes the broken links. A local master that is down explains those that lead to it. */
export const linkNotes = ({ masters, links }: Pick<GroupSummary, 'masters' | 'links'>): string[] =>
  brokenLinks(links)
    .filter(({ to }) => masters[to]?.remote || masters[to]?.condition !== AWAY)
    .map(describeLink);

/** Takes the metrics of masters 0, 1 and 2. */
export const summarizeGroup = (metrics: readonly MasterMetricValues[]): GroupSummary => {
  const summaries = metrics.map(summarizeMaster);
  const masters = summaries.map((summary) => withLag(summary, summaries));
  const links = linkTableOf(metrics.map((masterMetrics) => masterMetrics?.keys() ?? []));
  const unheard = linkNotes({ masters, links });
  const conditions = new Set(masters.map(({ condition }) => condition));
  conditions.delete('fine');
  if (unheard.length > 0) conditions.add(LINK_DOWN);
  const runbooks = [...conditions].map((code) => `${code}: see docs/troubleshooting.md#${code.toLowerCase()}`);
  const hasOffence = metrics.some((masterMetrics) => (masterMetrics?.get('scs_offences') ?? 0) > 0);
  const isChainless = metrics.some((masterMetrics) => masterMetrics?.get('scs_log_chainless') === 1);
  return {
    masters,
    links,
    ...(isChainless && { chainless: true }),
    notes: [
      verdictOn(masters, links),
      ...unheard,
      ...runbooks,
      ...clockDifferences(metrics),
      ...[...contractProblems(contractsOf(metrics)), ...admissionProblems(metrics)].map(
        ({ reason, message }) => `${reason}: ${message}`,
      ),
      ...rotationNotes(contractsOf(metrics)),
      ...masters.flatMap(lagNote),
      ...metrics.flatMap(missingBlocksNotes),
      ...(hasOffence ? [VOTED_TWICE_NOTE] : []),
    ],
  };
};

const COLUMNS = ['master', 'height', 'chain', 'live from', 'archive', 'role', 'condition'] as const;
const mebibytes = (bytes: number | undefined): string =>
  bytes === undefined ? '-' : `${(bytes / 1024 / 1024).toFixed(1)} MiB`;
const cellsOf = (summary: MasterSummary): readonly string[] => {
  const {
    master,
    height = '-',
    chainHeight = '-',
    liveFrom = '-',
    archiveBytes,
    proposes,
    primary,
    condition,
  } = summary;
  if (condition === AWAY) return [String(master), 'does not answer', ''];
  const roles: string[] = [];
  if (summary.remote) roles.push('remote');
  if (proposes) roles.push('proposes');
  if (primary) roles.push('writes');
  return [master, height, chainHeight, liveFrom, mebibytes(archiveBytes), roles.join(', '), condition].map(String);
};

/** A table of the masters, and the notes below it. */
export const groupLines = ({ masters, notes, chainless }: GroupSummary): readonly string[] => {
  const head = COLUMNS.map((name) => (chainless && name === 'chain' ? 'register' : name));
  return [...alignColumns([head, ...masters.map(cellsOf)]), '', ...notes];
};
