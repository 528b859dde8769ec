/**
 * Lowers the joiner's part of a plan to a circuit (ADR 0077). The circuit follows from the plan and
 * the Vaults alone, and has no branch. So the joiner's accesses and its time tell nothing of a row.
 */
import { hex, utf8 } from '../../core/encoding/bytes.ts';
import { sha3 } from '../../core/encoding/hash.ts';
import { RecentCache } from '../../core/recent-cache.ts';
import { DECIMAL_ONE, parseDecimal } from '../constants.ts';
import type { Contribution, Statement } from '../plan.ts';
import { Gates, type Gate } from './gates.ts';
import {
  areSame,
  constantWires,
  flagWires,
  lowerExpression,
  onlyWhere,
  saturated,
  type Lowering,
  type Wires,
} from './lower-expression.ts';
import { bundlesOf, folded, lowerAggregate, termsOf, type Slot } from './lower-groups.ts';
import { lowerPair } from './lower-pair.ts';
import type { JoinerRelation, JoinMember, ResolvedJoin } from './plan.ts';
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

interface Inputs extends Lowering {
  readonly members: readonly (JoinMember & { readonly side: number; readonly fields: readonly RowField[] })[];
}

/** Returns a slot for each group that a Vault of the side can send, wired to the row's fields. */
const carriedSlots = (
  inputs: Inputs,
  { side, carry, vault, clipped }: Extract<JoinerRelation, { op: 'carried' }>,
): readonly Slot[] =>
  inputs.members.flatMap((member, index) => {
    if (member.side !== side) return [];
    const { g } = inputs;
    const groupsField = member.fields.findIndex((field) => field.carry === carry);
    const groups = g.input(index, groupsField, member.fields[groupsField]!);
    const limit = member.fields[groupsField]!.high - 1;
    g.spend(member.fields.length);
    const slots = Array.from({ length: limit }, (_, slot) => {
      const columns = new Map<string, Wires>();
      if (vault) columns.set(vault, constantWires(inputs, 'text', member.vault));
      if (clipped) columns.set(clipped, flagWires(g, g.apply('less', g.constant(limit), groups)));
      return { present: g.apply('less', g.constant(slot), groups), columns };
    });
    for (const [place, field] of member.fields.entries()) {
      if (field.kind !== 'value' || field.carry !== carry) continue;
      const { type, low, high, ifNull } = field;
      const raw = g.input(index, place, { low: ifNull ?? low, high });
      const known = ifNull === undefined ? g.one : g.apply('less', g.constant(ifNull), raw);
      slots[field.slot]!.columns.set(field.column, {
        type,
        number: type === 'boolean' ? g.by('max', raw, 0) : raw,
        known,
      });
    }
    return slots;
  });

const lowerRelation = (
  inputs: Inputs,
  relation: JoinerRelation,
  earlier: readonly (readonly Slot[])[],
): readonly Slot[] => {
  const { g, members } = inputs;
  if (relation.op === 'carried') return carriedSlots(inputs, relation);
  if (relation.op === 'pair') return lowerPair(inputs, relation, earlier[relation.left]!, earlier[relation.right]!);
  if (relation.op === 'anybody') {
    const counts = members.flatMap(({ fields }, member) =>
      fields.flatMap((field, place) => (field.kind === 'groups' ? [g.input(member, place, field)] : [])),
    );
    return [{ present: g.apply('less', g.zero, g.total(counts)), columns: new Map() }];
  }
  const slots = earlier[relation.input]!;
  if (relation.op === 'aggregate') return lowerAggregate(inputs, relation, slots);
  return slots.map(({ present, columns }) =>
    relation.op === 'filter'
      ? { present: g.and(present, lowerExpression(inputs, relation.where, columns).number), columns }
      : {
          present,
          columns: new Map(relation.columns.map(({ name, value }) => [name, lowerExpression(inputs, value, columns)])),
        },
  );
};

/** Drops the slots that no row can fill. One stays, since it tells the types of the columns. */
const fillable = (g: Gates, slots: readonly Slot[]): readonly Slot[] => {
  g.spend(slots.length);
  const kept = slots.filter(({ present }) => present !== g.zero);
  return kept.length > 0 ? kept : slots.slice(0, 1);
};

/** For each bin of the contribution, the terms that fall into it. */
const binned = (g: Gates, of: Contribution, terms: readonly Wires[]): readonly (readonly Wires[])[] => {
  if (of.fn !== 'histogram') return [terms];
  const edgesRoundedUp = of.edges.map((text) => {
    const edge = parseDecimal(text)!;
    return g.constant(Number(edge / DECIMAL_ONE + BigInt(edge % DECIMAL_ONE > 0n)));
  });
  const below = (term: Wires, edge: number): number =>
    edge < 0 ? g.zero : edge === edgesRoundedUp.length ? g.one : g.apply('less', term.number, edgesRoundedUp[edge]!);
  return Array.from({ length: edgesRoundedUp.length + 1 }, (_, bin) =>
    terms.map((term) => onlyWhere(g, g.apply('less', below(term, bin - 1), below(term, bin)), term)),
  );
};

/** Returns a statement's `CircuitStatement.vectors`. */
const lowerVectors = (
  lowering: Lowering,
  statement: Statement,
  slots: readonly Slot[],
): readonly (readonly number[])[] => {
  const { g } = lowering;
  const { dimensions } = statement;
  const keysOfSlots = slots.map(({ columns }) =>
    dimensions.map(({ value }) => lowerExpression(lowering, value, columns)),
  );
  const bundles = bundlesOf(g, keysOfSlots);
  // For each cell, whether each bundle lies in it.
  const cells = dimensions.reduce<readonly (readonly number[])[]>(
    (outer, dimension, d) => {
      const inner = dimension.cells.map((cell) =>
        bundles.map(({ keys }) => areSame(g, constantWires(lowering, keys[d]!.type, cell), keys[d]!)),
      );
      return outer.flatMap((flags) => inner.map((more) => flags.map((flag, b) => g.and(flag, more[b]!))));
    },
    [bundles.map(() => g.one)],
  );
  return (statement.kind === 'sums' ? statement.sums : statement.histograms).map(({ of }) => {
    const partials = binned(g, of, termsOf(lowering, of, slots, keysOfSlots)).map((terms) =>
      bundles.map(({ members }) => {
        const bundleTerms = members.map((slot) => terms[slot]!);
        return of.fn === 'people'
          ? g.or(bundleTerms.map(({ known }) => known))
          : folded(g, of.fn === 'sum' ? 'sum' : 'count', bundleTerms).number;
      }),
    );
    return cells.flatMap((flags) =>
      partials.map((numbers) => {
        const parts = numbers.map((number, b) => g.select(flags[b]!, number, g.zero));
        return of.fn === 'people' ? g.or(parts) : saturated(g, 'integer', g.total(parts));
      }),
    );
  });
};

/**
 * Builds the joiner's circuit. An input gate names a member by its index in `members`, which has a
 * Vault or more for each side. Throws a PlanError if the circuit would be too large.
 */
export const circuitOf = (plan: ResolvedJoin, members: readonly JoinMember[]): Circuit => {
  const g = new Gates();
  const codes = new Map(
    [...new Set([...textsOf(plan), ...members.map(({ vault }) => vault)])].map((text, code) => [text, code]),
  );
  const layouts = plan.sides.map((_, side) => rowLayout(plan, side));
  const inputs: Inputs = {
    g,
    codeOf: (text) => codes.get(text) ?? codes.size,
    members: members.map((member) => {
      const side = plan.sides.findIndex(({ domain }) => domain === member.domain);
      return { ...member, side, fields: layouts[side]! };
    }),
  };
  const relations: (readonly Slot[])[] = [];
  for (const relation of plan.relations) relations.push(fillable(g, lowerRelation(inputs, relation, relations)));
  const statements = plan.statements.map((statement) => {
    const clipped = statement.kind === 'sums' && statement.clipped && relations[statement.clipped.input]!;
    return {
      vectors: lowerVectors(inputs, statement, relations[statement.input]!),
      clipped: clipped ? g.or(clipped.map(({ present }) => present)) : undefined,
    };
  });
  const { gates, indexOf } = g.needed(
    statements.flatMap(({ vectors, clipped }) => [...vectors.flat(), clipped ?? g.zero]),
  );
  return {
    gates,
    statements: statements.map(({ vectors, clipped }) => ({
      vectors: vectors.map((entries) => entries.map(indexOf)),
      ...(clipped !== undefined && { clipped: indexOf(clipped) }),
    })),
  };
};

/**
 * Caches `joinWork`. A master tries a task several times, and a large circuit takes a tenth of a
 * second to build.
 */
const knownWork = /* @__PURE__ */ new RecentCache<number>(256);

/**
 * The joiner's steps for each identifier: its gates, and the entries that it scales and adds.
 * Throws as `circuitOf` does.
 */
export const joinWork = (plan: ResolvedJoin, members: readonly JoinMember[]): number => {
  const key = hex(sha3(utf8(JSON.stringify([plan, members]))));
  const known = knownWork.get(key);
  if (known !== undefined) return known;
  const { gates, statements } = circuitOf(plan, members);
  const work = statements.reduce((sum, { vectors }) => sum + vectors.flat().length, gates.length);
  return knownWork.keep(key, work);
};
