/**
 * Lowers the joiner's part of a plan to a circuit. The circuit follows from the plan and the Vaults alone, and has no
 * branch. So the joiner's accesses and its time tell nothing of a row.
 *
 * A relation becomes a fixed list of slots. A slot has the gates of one possible row's columns, and
 * a gate that tells whether the person has that row.
 *
 * A gate is named by its index in the builder `g`. `g.apply` combines two gates, `g.by` combines a
 * gate with a fixed number, and `g.spend` counts work toward the builder's limit.
 */
import { hex, utf8 } from '../../core/encoding/bytes.ts';
import { sha3 } from '../../core/encoding/hash.ts';
import { RecentCache } from '../../core/recent-cache.ts';
import { compareTexts } from '../constants.ts';
import { outputVectors } from '../layout.ts';
import type { Statement } from '../plan.ts';
import { Gates, MAX_GATES, type Gate } from './gates.ts';
import { constantWires, flagWires, lowerExpression, type Lowering, type Wires } from './lower-expression.ts';
import { lowerAggregate, type Slot } from './lower-groups.ts';
import { lowerPair } from './lower-pair.ts';
import { lowerVectors } from './lower-statement.ts';
import { unrevised, type JoinerRelation, type JoinMember, type ResolvedJoin } from './plan.ts';
import { rowLayout, textsOf, type RowField } from './row.ts';

/** One person's entries before they are scaled, as indices of gates. */
export interface CircuitStatement {
  /** For each sum or histogram of norms, the entry of each cell and bin, as in the output. */
  readonly vectors: readonly (readonly number[])[];
  /** 1 for a person whom the statement's `clipped` counts. */
  readonly clipped?: number;
}

/** Where all rows are zeros, all entries are 0. */
export interface Circuit {
  readonly gates: readonly Gate[];
  readonly statements: readonly CircuitStatement[];
}

/** A Vault, with its place among the members, its side, and the fields of the row that it sends. */
interface Sender extends JoinMember {
  readonly index: number;
  readonly side: number;
  readonly fields: readonly RowField[];
}

interface Inputs extends Lowering {
  readonly senders: readonly Sender[];
}

/** Numbers the texts in their order. Rows hold the plan's texts by index, so Vaults' names take fractions between. */
const textCodes = (plan: ResolvedJoin, members: readonly JoinMember[]): ReadonlyMap<string, number> => {
  const texts = textsOf(plan);
  const codes = new Map(texts.map((text, code) => [text, code]));
  const unnamed = [...new Set(members.map(({ vault }) => vault))].filter((vault) => !codes.has(vault));
  for (const vault of unnamed) {
    const placeIn = (list: readonly string[]): number => list.filter((text) => compareTexts(text, vault) < 0).length;
    codes.set(vault, plan.revised ? placeIn(texts) - 1 + (placeIn(unnamed) + 1) / (unnamed.length + 1) : codes.size);
  }
  return codes;
};

const inputsFor = (plan: ResolvedJoin, members: readonly JoinMember[]): Inputs => {
  const codes = textCodes(plan, members);
  const layouts = plan.sides.map((_, side) => rowLayout(plan, side));
  const senders = members.map((member, index) => {
    const side = plan.sides.findIndex(({ domain }) => domain === member.domain);
    return { ...member, index, side, fields: layouts[side]! };
  });
  return { g: new Gates(plan.revised === true), codeOf: (text) => codes.get(text) ?? codes.size, senders };
};

/** Reads the field at `place` of the sender's row. NULL is a number below its range. */
const fieldWires = (g: Gates, sender: Sender, place: number, field: Extract<RowField, { kind: 'value' }>): Wires => {
  const { type, low, high, ifNull } = field;
  const raw = g.input(sender.index, place, { low: ifNull ?? low, high });
  const known = ifNull === undefined ? g.one : g.apply('less', g.constant(ifNull), raw);
  return { type, number: type === 'boolean' ? g.by('max', raw, 0) : raw, known };
};

/** Returns a slot for each group that the Vault can send, wired to the row's fields. */
const carriedSlots = (
  lowering: Lowering,
  { carry, vault, clipped }: Extract<JoinerRelation, { op: 'carried' }>,
  sender: Sender,
): readonly Slot[] => {
  const { g } = lowering;
  // A partial aggregate's first field counts its groups, up to its limit plus one.
  const countPlace = sender.fields.findIndex((field) => field.carry === carry);
  const countField = sender.fields[countPlace]!;
  const groupCount = g.input(sender.index, countPlace, countField);
  const limit = countField.high - 1;
  g.spend(sender.fields.length);
  const slots = Array.from({ length: limit }, (_, slot) => {
    const columns = new Map<string, Wires>();
    if (vault) columns.set(vault, constantWires(lowering, 'text', sender.vault));
    if (clipped) columns.set(clipped, flagWires(g, g.apply('less', g.constant(limit), groupCount)));
    return { present: g.apply('less', g.constant(slot), groupCount), columns };
  });
  for (const [place, field] of sender.fields.entries())
    if (field.kind === 'value' && field.carry === carry)
      slots[field.slot]!.columns.set(field.column, fieldWires(g, sender, place, field));
  return slots;
};

/** Returns a slot without columns, which is present if any Vault sends any group. */
const anybodySlot = ({ g, senders }: Inputs): Slot => {
  const groupCounts: number[] = [];
  for (const { index, fields } of senders)
    for (const [place, field] of fields.entries())
      if (field.kind === 'groups') groupCounts.push(g.input(index, place, field));
  return { present: g.apply('less', g.zero, g.total(groupCounts)), columns: new Map() };
};

/** A union adds no gate, but a chain of them doubles the slots at each step. So it pays for the columns that it copies. */
const unitedSlots = (g: Gates, names: readonly string[], slots: readonly Slot[]): readonly Slot[] => {
  g.spend(slots.length * names.length);
  return slots.map(({ present, columns }) => ({
    present,
    columns: new Map(names.map((name) => [name, columns.get(name)!])),
  }));
};

const lowerRelation = (
  inputs: Inputs,
  relation: JoinerRelation,
  earlier: readonly (readonly Slot[])[],
): readonly Slot[] => {
  const { g, senders } = inputs;
  if (relation.op === 'carried')
    return senders
      .filter(({ side }) => side === relation.side)
      .flatMap((sender) => carriedSlots(inputs, relation, sender));
  if (relation.op === 'pair') return lowerPair(inputs, relation, earlier[relation.left]!, earlier[relation.right]!);
  if (relation.op === 'union')
    return unitedSlots(g, relation.columns, [...earlier[relation.left]!, ...earlier[relation.right]!]);
  if (relation.op === 'anybody') return [anybodySlot(inputs)];
  const slots = earlier[relation.input]!;
  if (relation.op === 'aggregate') return lowerAggregate(inputs, relation, slots);
  if (relation.op === 'filter')
    return slots.map(({ present, columns }) => ({
      present: g.and(present, lowerExpression(inputs, relation.where, columns).number),
      columns,
    }));
  return slots.map(({ present, columns }) => ({
    present,
    columns: new Map(relation.columns.map(({ name, value }) => [name, lowerExpression(inputs, value, columns)])),
  }));
};

/** Drops the slots that no row can fill. One stays, since it tells the types of the columns. */
const fillable = (g: Gates, slots: readonly Slot[]): readonly Slot[] => {
  g.spend(slots.length);
  const kept = slots.filter(({ present }) => present !== g.zero);
  return kept.length > 0 ? kept : slots.slice(0, 1);
};

const lowerStatement = (
  lowering: Lowering,
  statement: Statement,
  relations: readonly (readonly Slot[])[],
): CircuitStatement => {
  const vectors = lowerVectors(lowering, statement, relations[statement.input]!);
  if (statement.kind !== 'sums' || !statement.clipped) return { vectors };
  const clippedSlots = relations[statement.clipped.input]!;
  return { vectors, clipped: lowering.g.or(clippedSlots.map(({ present }) => present)) };
};

/** Keeps only the gates that the statements need, and gives the statements their new indices. */
const pruned = (g: Gates, statements: readonly CircuitStatement[]): Circuit => {
  const outputs = statements.flatMap(({ vectors, clipped }) => [...vectors.flat(), clipped ?? g.zero]);
  const { gates, indexOf } = g.needed(outputs);
  const renumbered = statements.map((statement): CircuitStatement => {
    const vectors = statement.vectors.map((entries) => entries.map(indexOf));
    return statement.clipped === undefined ? { vectors } : { vectors, clipped: indexOf(statement.clipped) };
  });
  return { gates, statements: renumbered };
};

/**
 * Builds the joiner's circuit. An input gate names a member by its index in `members`, which has a
 * Vault or more for each side. Throws a PlanError if the circuit would be too large.
 */
export const circuitOf = (plan: ResolvedJoin, members: readonly JoinMember[]): Circuit => {
  const inputs = inputsFor(plan, members);
  const relations: (readonly Slot[])[] = [];
  for (const relation of plan.relations) relations.push(fillable(inputs.g, lowerRelation(inputs, relation, relations)));
  const statements = plan.statements.map((statement) => lowerStatement(inputs, statement, relations));
  return pruned(inputs.g, statements);
};

/** Throws a PlanError unless the circuit fits under every protocol version that a group may run. */
export const checkCircuitSize = (plan: ResolvedJoin, members: readonly JoinMember[]): void => {
  const { gates } = circuitOf(unrevised(plan), members);
  // The revised circuit has about as many gates, so only a large one is worth building twice.
  if (gates.length > MAX_GATES / 2) circuitOf(plan, members);
};

/**
 * Caches `joinWork`. A master tries a task several times, and a large circuit takes a tenth of a
 * second to build.
 */
const knownWork = /* @__PURE__ */ new RecentCache<number>(256);

/** Limiting an entry takes twice the steps of scaling and adding it. */
const furtherEntries = (plan: ResolvedJoin): number =>
  outputVectors(plan).reduce((sum, { kind, size, limitedBy }) => {
    if (kind === 'loss') return sum + size;
    return limitedBy === undefined ? sum : sum + 2 * size;
  }, 0);

/**
 * The joiner's steps for each identifier: its gates, and the entries that it scales and adds.
 * Throws as `circuitOf` does.
 */
export const joinWork = (plan: ResolvedJoin, members: readonly JoinMember[]): number => {
  const key = hex(sha3(utf8(JSON.stringify([plan, members]))));
  const known = knownWork.get(key);
  if (known !== undefined) return known;
  const { gates, statements } = circuitOf(plan, members);
  const work = statements.reduce(
    (sum, { vectors }) => sum + vectors.flat().length,
    gates.length + furtherEntries(plan),
  );
  return knownWork.keep(key, work);
};
