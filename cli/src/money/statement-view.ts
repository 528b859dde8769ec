/** Prints an escrow's statement for people. */
import { formatSym, parseSym } from '@scs/protocol/core';
import { alignColumns } from '@scs/runtime';
import {
  ENTRY_KINDS,
  type Entry,
  type EntryKind,
  type NamedAmount,
  type Standing,
  type Statement,
} from './statement.ts';

const LABELS: Readonly<Record<EntryKind, { entry: string; total: string }>> = {
  deposit: { entry: 'deposit', total: 'deposits' },
  withdrawal: { entry: 'withdrawal', total: 'withdrawals' },
  fee: { entry: '', total: 'fees of Tasks' },
  cancelled: { entry: 'cancelled', total: 'fees of cancelled Tasks' },
  bond: { entry: 'forfeited bond', total: 'forfeited bonds' },
  unnamed: { entry: 'unnamed', total: 'unnamed charges' },
  uncharged: { entry: 'not charged', total: 'fees not charged' },
  'write-off': { entry: 'debt written off', total: 'debts written off' },
  unexplained: { entry: 'UNEXPLAINED', total: 'UNEXPLAINED' },
};

const purposeOf = ({ kind, objects = [], reason, quoted }: Entry): string => {
  const names = objects.join(', ');
  if (kind === 'unnamed' && names) return `unnamed; its batch has the cancelled ${names}`;
  const remarks = [reason, quoted && `quoted ${quoted}`].filter(Boolean).join(', ');
  return [LABELS[kind].entry, names, remarks && `(${remarks})`].filter(Boolean).join(' ');
};

const standingRow = (label: string, { time, escrow, debt }: Standing): string[] => [
  `${label} ${time}`,
  formatSym(parseSym(escrow) - parseSym(debt)),
  debt === '0' ? '' : `${escrow} in escrow, and a debt of ${debt}`,
];

const section = (heading: string, amounts: readonly NamedAmount[]): string[] => {
  if (amounts.length === 0) return [];
  const rows = amounts.map(({ object, amount }) => [`  ${object}`, amount]);
  return ['', heading, ...alignColumns(rows, [false, true])];
};

const notesOf = ({ namespace, isPruned, totals }: Statement): string[] =>
  [
    isPruned && 'The node has pruned all earlier history. For more, give an archive node as --chain-url.',
    namespace === undefined &&
      'No cluster was asked. With -n NAMESPACE, this names the Tasks and shows unsettled fees.',
    namespace !== undefined &&
      totals.unnamed &&
      `Unnamed charges are for Tasks or bonds that namespace ${namespace} does not show: cancelled, deleted, or of another namespace. kubectl symphony group settlement BATCH lists the IDs of a recent batch.`,
    totals.uncharged && "The chain took less than some Tasks' fees, as it does when contribution credits pay a part.",
    totals.unexplained && "The node's events don't explain its balances. Compare with another --chain-url.",
  ].filter((note) => typeof note === 'string');

export const statementLines = (statement: Statement): string[] => {
  const { account, opening, entries, totals, closing, unsettled, refunded } = statement;
  const rows = entries.map((entry) => [entry.time, entry.batch ?? '-', entry.amount, purposeOf(entry)]);
  const sums = ENTRY_KINDS.flatMap((kind) => (totals[kind] === undefined ? [] : [[LABELS[kind].total, totals[kind]]]));
  const notes = notesOf(statement);
  return [
    `Escrow of ${account}, in SYM`,
    ...(rows.length > 0
      ? ['', ...alignColumns([['TIME', 'BATCH', 'AMOUNT', 'FOR'], ...rows], [false, true, true])]
      : []),
    '',
    ...alignColumns([standingRow('opening at', opening), ...sums, standingRow('closing at', closing)], [false, true]),
    ...section('Not settled yet, at most:', unsettled),
    ...section('Refunded after a challenge, and never taken:', refunded),
    ...(notes.length > 0 ? ['', ...notes] : []),
  ];
};
