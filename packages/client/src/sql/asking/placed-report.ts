/**
 * Tells the planner which tables lie in the same Vaults, wherever its plan has assumed otherwise, and whether they have
 * room for the events that it leaves out. A report whose plan suits the Vaults' offers stays as it is.
 */
import type { Catalogue } from '@scs/protocol/catalogue';
import type { Policy } from '@scs/protocol/governance';
import { matchingVaults, type VaultChoice } from '@scs/protocol/resources';
import type { JoinMember, Table } from '@scs/protocol/sql';
import { planReport, textWithPlacement, type Placement, type Report } from '@scs/planner';
import { loadPostgres } from '@scs/planner/postgres';
import { eventRoomOf } from './event-room.ts';
import { slotsOf, type PublishedOffers } from './quote-context.ts';

/** Tables that the plan reads in each of the same Vaults. */
interface PlannedSide {
  readonly tables: readonly Table[];
  readonly choice?: VaultChoice | undefined;
  readonly needsOneVault?: boolean | undefined;
}
/** Tables, and the sorted names of the Vaults that serve them all. */
interface ServedSide extends PlannedSide {
  readonly vaults: readonly string[];
  /** The largest size band among them. */
  readonly sizeBand: number;
}

const plannedSides = ({ join, tables, vaults }: Report): PlannedSide[] =>
  join?.sides.map((side) => ({ ...side, tables: [side.table, ...side.further], choice: side.vaults })) ?? [
    { tables, choice: vaults },
  ];

/** The side itself if any Vault serves all its tables, and otherwise a side for each table. */
const servedSides = async (side: PlannedSide, offers: PublishedOffers): Promise<ServedSide[]> => {
  const served = await Promise.all(
    side.tables.map(async (table): Promise<ServedSide> => {
      const [slots = []] = await slotsOf([{ ...table, columns: [] }], offers);
      const serving = matchingVaults(side.choice, slots).filter(({ sizeBand }) => sizeBand !== undefined);
      const sizeBand = Math.max(...serving.map((slot) => slot.sizeBand!));
      return { tables: [table], vaults: serving.map(({ vault }) => vault).toSorted(), sizeBand };
    }),
  );
  const vaults = served[0]!.vaults.filter((vault) => served.every((one) => one.vaults.includes(vault)));
  return vaults.length > 0 ? [{ ...side, vaults, sizeBand: served[0]!.sizeBand }] : served;
};

export const mayBeJoin = ({ join, tables }: Report): boolean =>
  join !== undefined || (tables.length > 1 && tables.some(({ identifiers }) => identifiers));

/** Undefined if the plan suits the offers, or if a table has no Vault. */
export const placementOf = async (
  report: Report,
  offers: PublishedOffers | undefined,
  policy: Policy,
): Promise<Placement | undefined> => {
  if (!offers || !mayBeJoin(report)) return undefined;
  const planned = plannedSides(report);
  const served = (await Promise.all(planned.map((side) => servedSides(side, offers)))).flat();
  if (served.some(({ vaults }) => vaults.length === 0)) return undefined;
  const namesOf = (sides: readonly ServedSide[]): string[] =>
    sides.flatMap(({ tables }) => tables.map(({ name }) => name));
  const together = [...Map.groupBy(served, ({ vaults }) => vaults.join()).values()];
  const sides = together.map(namesOf);
  const pooled = namesOf(served.filter(({ vaults, needsOneVault }) => needsOneVault && vaults.length > 1));
  const isSuited = served.length === planned.length && sides.length === served.length && pooled.length === 0;
  // Each further Vault of a side multiplies the joiner's work, which the planner counts for one.
  const hasSoleVaults = report.join !== undefined && served.every(({ vaults }) => vaults.length === 1);
  const sole = together.map((one) => ({ tables: namesOf(one), sizeBand: one[0]!.sizeBand }));
  const events = hasSoleVaults ? eventRoomOf(report, sole, policy) : undefined;
  return isSuited && !events ? undefined : { sides, pooled, events };
};

/** As `placementOf`, for a manifest that names the Vaults of its join, and is signed without offers. */
export const placementAmong = ({ join }: Report, members: readonly JoinMember[] = []): Placement | undefined => {
  const sides = (join?.sides ?? []).map(({ table, further, needsOneVault }) => ({
    names: [table, ...further].map(({ name }) => name),
    isPooled: needsOneVault && members.filter(({ domain }) => domain === table.name).length > 1,
  }));
  const pooled = sides.flatMap(({ names, isPooled }) => (isPooled ? names : []));
  return pooled.length > 0 ? { sides: sides.map(({ names }) => names), pooled } : undefined;
};

/** Plans the report again, for the tables that lie together. Throws SqlError. */
export const placedReport = async (
  report: Report,
  placement: Placement | undefined,
  catalogue: Catalogue,
): Promise<Report> => {
  if (!placement) return report;
  const text = report.statements.map((statement) => textWithPlacement(statement.text, placement)).join(';\n');
  const placed = planReport({ ...report.source, text }, catalogue, await loadPostgres());
  // Statements that fit alone with more events may not fit together, and an older planner would then take over.
  const isTooWide = placement.events !== undefined && placed.planner < report.planner;
  return isTooWide
    ? placedReport(report, { ...placement, events: undefined }, catalogue)
    : { ...placed, today: report.today };
};
