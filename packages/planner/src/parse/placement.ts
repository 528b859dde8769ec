/**
 * Says which tables of a join lie in the same Vaults, and how much room these have. The catalogue does not know that,
 * so the client reads it from the Vaults' offers and writes it among the text's findings. The signed
 * text then still decides the plan.
 */
import { MAX_CARRIED_GROUPS } from '@scs/protocol/sql';
import * as z from 'zod';
import { findingsIn, textWithFinding } from './findings.ts';

export interface Placement {
  /** The names of the tables that lie in the same Vaults, for each set of Vaults. */
  readonly sides: readonly (readonly string[])[];
  /** The tables that are read from several Vaults, in each of which a person is another subject. */
  readonly pooled: readonly string[];
  /** Set if the Vaults have room for more events of a person than usual: for so many. */
  readonly events?: number | undefined;
}

const Events = z.coerce.number().int().min(1).max(MAX_CARRIED_GROUPS);

export const placementIn = (text: string): Placement | undefined => {
  const { sides, pooled, events } = findingsIn(text);
  const names = (row: readonly (string | null)[] = []): string[] => row.filter((name) => name !== null);
  const room = Events.safeParse(events?.rows[0]?.[0]).data;
  return sides && { sides: sides.rows.map(names), pooled: names(pooled?.rows[0]), events: room };
};

export const textWithPlacement = (text: string, { sides, pooled, events }: Placement): string => {
  const withSides = textWithFinding(text, 'sides', { rows: sides.map((side) => [...side]) });
  const placed = pooled.length > 0 ? textWithFinding(withSides, 'pooled', { rows: [[...pooled]] }) : withSides;
  return events ? textWithFinding(placed, 'events', { rows: [[String(events)]] }) : placed;
};
