/**
 * Says which tables of a join lie in the same Vaults. The catalogue does not know that, so the client reads it from
 * the Vaults' offers and writes it among the text's findings. The signed text then still decides the plan.
 */
import { findingsIn, textWithFinding } from './findings.ts';

export interface Placement {
  /** The names of the tables that lie in the same Vaults, for each set of Vaults. */
  readonly sides: readonly (readonly string[])[];
  /** The tables that are read from several Vaults, in each of which a person is another subject. */
  readonly pooled: readonly string[];
}

export const placementIn = (text: string): Placement | undefined => {
  const { sides, pooled } = findingsIn(text);
  const names = (row: readonly (string | null)[] = []): string[] => row.filter((name) => name !== null);
  return sides && { sides: sides.rows.map(names), pooled: names(pooled?.rows[0]) };
};

export const textWithPlacement = (text: string, { sides, pooled }: Placement): string => {
  const withSides = textWithFinding(text, 'sides', { rows: sides.map((side) => [...side]) });
  return pooled.length > 0 ? textWithFinding(withSides, 'pooled', { rows: [[...pooled]] }) : withSides;
};
