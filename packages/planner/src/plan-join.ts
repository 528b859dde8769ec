/**
 * The physical planning of a join across Vaults. It tries the readings of the statement in turn. Each begins with the
 * events that its tables declare, if the Vaults have room, and gets fewer until the joiner's work fits.
 */
import type { Identifier } from '@scs/protocol/catalogue';
import { noteOf, type Note } from '@scs/protocol/core';
import type { Table } from '@scs/protocol/sql';
import type { EventRoom } from './algebra/relation.ts';
import { hasOneSubjectEach, isUnshared, matchingBy, tablesWithNamedSubject } from './bind/join-identifier.ts';
import { tablesNamedIn } from './bind/links.ts';
import type { Context, Matching } from './bind/scope.ts';
import type { PlannedStatement } from './model.ts';
import type { ParsedStatement } from './parse/parse.ts';
import { placementIn } from './parse/placement.ts';
import { findAll, lastName } from './postgres/syntax-tree.ts';
import { Refusal, withSubjectAs } from './refusal.ts';
import { MORE_EVENTS } from './split/federated/partial-aggregate.ts';
import { plansWith } from './version.ts';

type Base = Pick<Context, 'tables' | 'planner'>;
/** Plans a fresh copy of the statement. Throws Refusal. */
type Attempt = (matching: Matching) => PlannedStatement;
/** How a statement's subjects are read. */
type Reading = Partial<Pick<Matching, 'hasSubject' | 'subjectIsPerson'>>;

export interface PlannedJoin {
  readonly matching: Matching;
  readonly statement: PlannedStatement;
}

/** The identifier takes the subject's place in a join, and so it does in all advice. */
export const refusalInJoin = (refusal: Refusal, { name }: Identifier): Refusal => {
  const { code, wording, location, detail } = refusal;
  if (detail?.kind === 'unknownColumn' && detail.column === 'subject')
    return new Refusal(
      code,
      `This statement matches people by ${name}, so write ${name} in place of subject.`,
      location,
    );
  return new Refusal(code, withSubjectAs(name, wording), location, detail);
};

/** Few subjects share an address, so the tables with one row for each subject give way first. */
const SMALLER_ROOMS: readonly EventRoom[] = [
  { ofSingleRows: 2 },
  { ofSingleRows: 1 },
  ...[16, 8, 4].map((ofOthers) => ({ ofSingleRows: 1, ofOthers })),
];

const roomWarning = ({ ofSingleRows, ofOthers }: EventRoom, { name }: Identifier): Note =>
  noteOf(
    'join-limit',
    ofOthers
      ? `So that the joiner's work fits, it reads only the latest ${ofOthers} events of a person in each table. The answer says how many people had more. Fewer groups or a narrower WHERE leave more room.`
      : `So that the joiner's work fits, it reads only ${ofSingleRows} of the subjects who share one ${name} and differ in their groups. The answer says how many people had more.`,
  );

type Room = Pick<Matching, 'room' | 'widerRoom'>;

/** A room is worth trying only if it gives fewer events than a refused plan has. */
const eventsOf = ({ room, widerRoom }: Room): number => widerRoom ?? room?.ofOthers ?? room?.ofSingleRows ?? 0;

/** Takes the most events for which the joiner has room. If none fits, it gives the first attempt's refusal. */
const withFittingRoom = (start: () => Matching, attempt: Attempt, rooms: readonly Room[]): PlannedJoin | Refusal => {
  let first: Refusal | undefined;
  let widest = Infinity;
  for (const tried of rooms) {
    if (eventsOf(tried) >= widest) continue;
    const { room } = tried;
    const matching = { ...start(), ...tried };
    try {
      const statement = attempt(matching);
      const warnings = room ? [...statement.warnings, roomWarning(room, matching.identifier)] : statement.warnings;
      return { matching, statement: { ...statement, warnings } };
    } catch (error) {
      if (!(error instanceof Refusal)) throw error;
      if (error.detail?.kind !== 'tooMuchWork') return error;
      first ??= error;
      widest = error.detail.events;
    }
  }
  return first!;
};

/** The rooms to try, the widest first. */
const roomsFor = (
  { choices, text }: ParsedStatement,
  base: Base,
  tables: readonly Table[],
  identifier: Identifier,
): Room[] => {
  if (choices.values().some(({ events }) => events !== undefined)) return [{}];
  const events = plansWith(base, 'declaredEvents') ? placementIn(text)?.events : undefined;
  const wider = events === undefined ? [] : [events, Math.min(events, MORE_EVENTS)];
  const mayShare = tables.some((table) => table.onePerSubject && !isUnshared(table, identifier));
  const smaller = SMALLER_ROOMS.filter(({ ofOthers }) => ofOthers ?? mayShare);
  return [...wider.map((widerRoom) => ({ widerRoom })), {}, ...smaller.map((room) => ({ room }))];
};

/**
 * A statement that names a table's subject, such as user_id, has two more readings. If no two subjects share an
 * address, the subject is the person. Otherwise it is a key, which can be counted and joined on in its Vault.
 */
const readingsOf = (parsed: ParsedStatement, tables: readonly Table[], identifier: Identifier): Reading[] => {
  const named = tablesWithNamedSubject(parsed.select, tables);
  if (named.length === 0) return [{}];
  const isPerson = named.every((table) => hasOneSubjectEach(table, identifier, placementIn(parsed.text)));
  return [
    {},
    ...(isPerson ? [{ hasSubject: false, subjectIsPerson: named.map(({ name }) => name) }] : []),
    { hasSubject: true },
  ];
};

/** Whether a preliminary Task could find the cells, or the result across people, that the statement lacks. */
const needsAnswer = ({ code, detail }: Refusal): boolean =>
  code === 'SqlCellsUnknown' || detail?.kind === 'needsAnswer';

/** Points at the last mention of a key that can't leave its Vault, since no part of the plan has its place. */
const atItsColumn = (refusal: Refusal, { select }: ParsedStatement): Refusal => {
  const { code, wording, detail } = refusal;
  if (detail?.kind !== 'carriedKey') return refusal;
  const mention = findAll('ColumnRef', select).findLast(({ fields }) => lastName(fields) === detail.column);
  return new Refusal(code, wording, mention, detail);
};

/** Throws Refusal. */
export const planJoin = (
  parsed: ParsedStatement,
  base: Base,
  identifier: Identifier,
  attempt: Attempt,
): PlannedJoin => {
  const tables = tablesNamedIn(parsed.select, base.tables);
  const rooms = roomsFor(parsed, base, tables, identifier);
  const refusals: Refusal[] = [];
  for (const reading of readingsOf(parsed, tables, identifier)) {
    const plan = (asksFirst: boolean): PlannedJoin | Refusal =>
      withFittingRoom(
        () => ({ ...matchingBy(identifier, parsed, base.tables), ...reading, asksFirst }),
        attempt,
        rooms,
      );
    const direct = plan(false);
    const result = direct instanceof Refusal && needsAnswer(direct) ? plan(true) : direct;
    if (!(result instanceof Refusal)) return result;
    // The first refusal says how to bound the key, which needs no search.
    refusals.push(direct instanceof Refusal && direct.code === 'SqlCellsUnknown' ? direct : result);
  }
  // The first reading may not know the subject's column, so its refusal could deny a column that exists.
  throw refusalInJoin(atItsColumn(refusals[1] ?? refusals[0]!, parsed), identifier);
};
