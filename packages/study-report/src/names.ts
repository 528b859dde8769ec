/** The report's names for columns, groups and sites. */
import type { StudyResult } from '@scs/client/study';
import { capitalizeFirst, humanize } from '@scs/console/figures';

export interface Names {
  readonly labelOf: (column: string) => string;
  /** The label for use within a sentence. */
  readonly quoted: (column: string) => string;
  /** The label with the column's unit, unless it names that already. */
  readonly withUnit: (column: string, unit?: string) => string;
  readonly levelOf: (column: string, value: string) => string;
  /** A boolean or a number says nothing without its column's label. */
  readonly groupOf: (column: string, value: string) => string;
  /** Follows "higher" in a sentence, as in "for Male than for Female". */
  readonly versus: (column: string, value: string, reference: string) => string;
}

const ownerOf = (vault: string): string => vault.split('/')[0]!;

/** A site goes by its owner's name, unless that owner has several Vaults in the study. */
export const siteName = (vault: string, vaults: readonly string[]): string =>
  vaults.filter((one) => ownerOf(one) === ownerOf(vault)).length === 1 ? ownerOf(vault) : vault;

export const namesOf = ({ labels, units, vaults }: Pick<StudyResult, 'labels' | 'units' | 'vaults'>): Names => {
  const given = new Map(Object.entries({ vault: 'Site', ...labels }));
  // A fit may spell a column's name with capitals.
  const nameOf = (column: string): string => (units.has(column) || given.has(column) ? column : column.toLowerCase());
  const labelOf = (column: string): string => given.get(nameOf(column)) ?? capitalizeFirst(humanize(column));
  const levelOf = (column: string, value: string): string => (column === 'vault' ? siteName(value, vaults) : value);
  return {
    labelOf,
    levelOf,
    quoted: (column) => `“${labelOf(column)}”`,
    withUnit: (column, unit = units.get(nameOf(column))) => {
      const label = labelOf(column);
      const words = label.toLowerCase().split(/[\s(),]/);
      return unit === undefined || words.includes(unit.toLowerCase()) ? label : `${label}, ${unit}`;
    },
    versus: (column, value, reference) => {
      if (value === 'true') return `with “${labelOf(column)}” than without`;
      if (value === 'false') return `without “${labelOf(column)}” than with it`;
      const ofNumber = Number.isFinite(Number(value)) ? `“${labelOf(column)}” ` : '';
      return `for ${ofNumber}${levelOf(column, value)} than for ${levelOf(column, reference)}`;
    },
    groupOf: (column, value) => {
      if (value === 'true') return `${labelOf(column)}: yes`;
      if (value === 'false') return `${labelOf(column)}: no`;
      return Number.isFinite(Number(value)) ? `${labelOf(column)}: ${value}` : levelOf(column, value);
    },
  };
};
