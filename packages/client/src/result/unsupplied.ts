/**
 * A Vault may answer although it has not imported some columns. These are "unsupplied" (rule S1),
 * and are named TABLE.COLUMN, or TABLE.* for a whole table. This file warns of them, and tells
 * whether a stored answer is outdated because they have arrived since.
 */
import { ifSettable, mention, msg, noteOf, type Message, type Note } from '@scs/protocol/core';
import { mergedUnsupplied, unsuppliedText, type Coverage } from '@scs/protocol/task';
import type { AskedVault } from '../task/vault-availability.ts';
import { aboutLacking } from './notes.ts';

type ColumnGaps = Pick<Coverage, 'unsupplied'> | undefined;

/** An outage or a restore leaves a Vault out for one of these reasons. */
const TEMPORARY_REASONS: ReadonlySet<string> = new Set(['Refused', 'NoAnswer', 'NoOutput']);

const isWholeTable = (column: string): boolean => column.endsWith('.*');

/**
 * Returns whether a Vault now supplies a column that the answer lacked. A gap of a whole table,
 * then or now, never counts, because an offer does not say exactly which columns it covers.
 */
export const isSuppliedSince = (coverage: ColumnGaps, vaults: readonly AskedVault[]): boolean =>
  (coverage?.unsupplied ?? []).some(({ vault, columns }) => {
    const lackingNow = vaults.find((one) => one.vault === vault)?.unsupplied ?? [];
    if (lackingNow.some(isWholeTable)) return false;
    return columns.some((column) => !isWholeTable(column) && !lackingNow.includes(column));
  });

/**
 * Returns the notes for a reused answer that lacked Vaults or columns. The offers don't show at
 * once that a gap has closed, so each reuse says how to ask again.
 */
export const storedWithGaps = (task: string, coverage: Coverage | undefined): Note[] => {
  const texts: Message[] = [];
  if (coverage?.missing.some(({ reason }) => TEMPORARY_REASONS.has(reason)))
    texts.push(
      msg`task/${task} was answered without those Vaults.${ifSettable(msg` If they have come back since, ${mention('fresh')} asks again.`)}`,
    );
  if (coverage?.unsupplied)
    texts.push(
      msg`task/${task} was answered without those columns.${ifSettable(msg` If they have been imported since, ${mention('fresh')} asks again.`)}`,
    );
  return texts.map((text) => noteOf('outdated-result', text));
};

/** Warns before anything is paid. `readsIn` gives the question's columns in a Vault. */
export const supplyWarnings = (
  vaults: readonly AskedVault[],
  readsIn: (vault: string) => readonly string[],
): Note[] => {
  const lacking = vaults.flatMap(({ vault, unsupplied }) => {
    const columns = unsupplied ? readsIn(vault).filter((column) => unsupplied.includes(column)) : [];
    return columns.length > 0 ? [{ vault, columns }] : [];
  });
  if (lacking.length === 0) return [];
  return [
    noteOf(
      'columns-unsupplied',
      `Some columns are not supplied by ${unsuppliedText(mergedUnsupplied(lacking))}. Wait for their import, or choose the other Vaults.`,
      aboutLacking({ unsupplied: lacking }),
    ),
  ];
};

/** A CSV file has the column `unsupplied` only if a Vault lacks something. */
export const unsuppliedCsv = (coverages: readonly ColumnGaps[]): { heads: string[]; fields: string[] } => {
  const entries = mergedUnsupplied(coverages.flatMap((coverage) => coverage?.unsupplied ?? []));
  const pairs = entries.flatMap(({ vault, columns }) => columns.map((column) => `${vault}:${column}`));
  return pairs.length > 0 ? { heads: ['unsupplied'], fields: [pairs.join(' ')] } : { heads: [], fields: [] };
};
