/**
 * A Vault's side of a join: one row of fixed width for each eligible subject (ADR 0079). Whether a
 * group passes its conditions changes neither DuckDB's rows nor the size of the result (rule B4).
 */
import { outputSize, rowLayout, sidePlan, type ResolvedJoin } from '@scs/protocol/sql';
import { JOIN_KEY_BYTES, joinRowBytes } from '@scs/protocol/task';
import { addGroup, partialShapes, type CarriedColumn, type PartialShape } from '@scs/proto';
import type { ExecutionContext, PlanResult } from '../execution-context.ts';
import { SqlParameters } from '../statement.ts';
import { countParquetRows, forEachRange } from '../subject-ranges.ts';
import { named } from './open-text.ts';
import { chunksOf, numberAt, WORDS, type WordColumn } from './person-rows.ts';
import { peopleQuery, recordsQuery, type Input, type SubjectRange } from './records.ts';
import { Compiler } from './relations.ts';
import { boundedResult, groupBytes, pairBytes } from './report.ts';
import type { Terms } from './terms.ts';
import { choose, clamp, codesOf, literal, lookUp, widthOf, type Value, type Whole } from './values.ts';

const FIRST_FIELD = JOIN_KEY_BYTES / Float64Array.BYTES_PER_ELEMENT;
/** DuckDB flips the first bit of a UUID, so this one is 16 zeros in its memory. */
const NO_IDENTIFIER = "UUID '80000000-0000-0000-0000-000000000000'";
const IDENTIFIER_ROW_BYTES = 24;

/** The rows that are being filled, with a spare one at the end. */
interface Rows {
  readonly doubles: Float64Array;
  /** The doubles of one row. */
  readonly width: number;
  /** The row of each number that `numbered` gives a subject. */
  readonly places: Int32Array;
}

const onesBefore = (digits: Uint8Array): Int32Array => {
  const ones = new Int32Array(digits.length);
  for (let i = 1; i < ones.length; i++) ones[i] = ones[i - 1]! + (digits[i - 1]! & 1);
  return ones;
};
const placesOf = ({ mask }: Input, subjects: number): Int32Array =>
  onesBefore(mask ? Buffer.from(mask.bits, 'latin1') : Buffer.alloc(subjects, '1'));

/** A query of a number for the subject, and these columns. A join would double its time. */
const numbered = ({ columns, files }: ExecutionContext, parameters: SqlParameters, selected: string, from: string) =>
  files.mask
    ? `SELECT CAST(subject - (${files.mask.from}) AS INTEGER), ${selected} FROM ${from} AS r`
    : `SELECT place, ${selected} FROM ${from} AS r JOIN (${peopleQuery({ columns, input: files, parameters })}) USING (subject)`;

/** Compares as DuckDB compares UUIDs. All zeros are no identifier, and so above any. */
const isBelow = (digests: Int32Array, from: number, keys: Int32Array, at: number): boolean => {
  if ((digests[from]! | digests[from + 1]! | digests[from + 2]! | digests[from + 3]!) === 0) return false;
  if ((keys[at]! | keys[at + 1]! | keys[at + 2]! | keys[at + 3]!) === 0) return true;
  if (digests[from + 3] !== keys[at + 3]) return digests[from + 3]! < keys[at + 3]!;
  let word = 2;
  while (word > 0 && digests[from + word] === keys[at + word]) word--;
  return digests[from + word]! >>> 0 < keys[at + word]! >>> 0;
};

const putIdentifiers = ([subjects, digests]: readonly WordColumn[], { doubles, width, places }: Rows): void => {
  const [numbers, from, keys] = [subjects!.words, digests!.words, new Int32Array(doubles.buffer)];
  for (let record = 0; record < numbers.length; record++) {
    const at = 2 * width * places[numbers[record]!]!;
    if (isBelow(from, WORDS.UUID * record, keys, at))
      for (let word = 0; word < WORDS.UUID; word++) keys[at + word] = from[WORDS.UUID * record + word]!;
  }
};

/** A subject's identifier is the least of all their records, whatever the plan's conditions. */
const addIdentifiers = (execution: ExecutionContext, identifier: string, rows: Rows): Promise<void> => {
  const { database, columns, files, memoryBytes } = execution;
  const addRange = async (subjects: SubjectRange): Promise<void> => {
    const parameters = new SqlParameters();
    const scan = { columns, input: { ...files, subjects }, parameters, readers: '' };
    const records = recordsQuery([{ name: identifier, derivation: { kind: 'key', from: identifier } }], scan);
    const sql = numbered(execution, parameters, `coalesce(c0, ${NO_IDENTIFIER})`, `(${records})`);
    const most = Math.floor(memoryBytes / 2 / IDENTIFIER_ROW_BYTES);
    for (const chunk of chunksOf(await boundedResult(database, { sql, parameters: parameters.list }, most)))
      putIdentifiers(chunk, rows);
  };
  return forEachRange(execution, addRange, { subject: 0, record: IDENTIFIER_ROW_BYTES });
};

const fieldOf = (terms: Terms, value: Value, { low, high, ifNull, texts }: CarriedColumn): Whole => {
  const none = BigInt(ifNull ?? low);
  if (!texts) return choose(terms, value.known, clamp(terms, value, BigInt(low), BigInt(high)), literal(none));
  const codes = codesOf(texts);
  const listed = named(terms, value, texts);
  return lookUp(terms, listed.sql, [none, ...(listed.texts ?? []).map((text) => BigInt((codes.get(text) ?? 0) - 1))]);
};

/** Groups that are not live take the same way, into the spare row. */
const putGroups = ([subjects, live, ...fields]: readonly WordColumn[], shape: PartialShape, rows: Rows): void => {
  const { doubles, width, places } = rows;
  const [numbers, isLive, group] = [subjects!.words, live!.words, new Float64Array(fields.length)];
  const spare = doubles.length - width + FIRST_FIELD;
  for (let row = 0; row < numbers.length; row++) {
    const own = places[numbers[row]!]! * width + FIRST_FIELD;
    doubles[spare + shape.first] = doubles[own + shape.first]!;
    for (let i = 0; i < group.length; i++) group[i] = numberAt(fields[i]!, row);
    addGroup(shape, doubles, spare + (own - spare) * isLive[row]!, group, 0);
  }
};

/** `input` is the index of the carried aggregate. */
const addPartialAggregate = (
  execution: ExecutionContext,
  compiler: Compiler,
  input: number,
  shape: PartialShape,
  rows: Rows,
) => {
  const { database, columns, files, memoryBytes } = execution;
  const { terms } = compiler;
  const frame = compiler.relation(input);
  const fields = shape.columns.map((column) => fieldOf(terms, frame.columns.get(column.column)!, column));
  const selected = [
    `CAST(${frame.live} AS INTEGER)`,
    ...fields.map((field) => `CAST(${field.sql} AS ${widthOf(field)})`),
  ];
  const query = numbered(execution, terms.parameters, selected.join(', '), terms.providing(frame, selected).from);
  const rowBytes = Int32Array.BYTES_PER_ELEMENT * fields.reduce((words, field) => words + WORDS[widthOf(field)], 3);
  const addRange = async (subjects: SubjectRange): Promise<void> => {
    const statement = compiler.statement(query, columns, { ...files, subjects });
    for (const chunk of chunksOf(await boundedResult(database, statement, Math.floor(memoryBytes / 2 / rowBytes))))
      putGroups(chunk, shape, rows);
  };
  const groups = (people: number, records: number): number => groupBytes({ compiler, rowBytes }, people, records);
  const pairs = (records: number): number => pairBytes({ compiler, rowBytes }, records);
  return forEachRange(execution, addRange, { subject: 0, record: 0, groups, pairs });
};

/** The rows are the result's `features`. Its numbers are zeros, to which the sidecar adds noise. */
export const runJoinSide = async (execution: ExecutionContext, plan: ResolvedJoin): Promise<PlanResult> => {
  const side = plan.sides.findIndex(({ domain }) => domain === execution.plan.domain);
  const rowBytes = joinRowBytes(rowLayout(plan, side).length);
  const subjects = await countParquetRows(execution.database, execution.files.eligible);
  const width = rowBytes / Float64Array.BYTES_PER_ELEMENT;
  const rows = {
    doubles: new Float64Array((subjects + 1) * width),
    width,
    places: placesOf(execution.files, subjects),
  };
  await addIdentifiers(execution, plan.identifier, rows);
  for (const [carry, shape] of partialShapes(plan, side).entries())
    await addPartialAggregate(
      execution,
      new Compiler(sidePlan(plan, side)),
      plan.sides[side]!.carries[carry]!.input,
      shape,
      rows,
    );
  return {
    cells: Array.from({ length: outputSize(plan) }, () => 0n),
    audience: new Uint8Array(),
    features: new Uint8Array(rows.doubles.buffer, 0, subjects * rowBytes),
  };
};
