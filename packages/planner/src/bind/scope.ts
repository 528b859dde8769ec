/** The names that a part of a statement can use, and what they stand for. */
import type { ColumnRef, CommonTableExpr, Node, SelectStmt } from 'libpg-query';
import type { Identifier } from '@scs/protocol/catalogue';
import { nearestName, type Note, type NoteSubject } from '@scs/protocol/core';
import type { VaultChoice } from '@scs/protocol/resources';
import type { Table } from '@scs/protocol/sql';
import type { Postgres } from '../postgres/postgres.ts';
import { as, findOwn, lastName, namesOf, outputName, targetsOf } from '../postgres/syntax-tree.ts';
import type { Block, MeasureReference, OutputColumn, PreliminaryQuestion } from '../model.ts';
import { SITE_KEY, SITE_VALUE } from '../formats/site-key.ts';
import { Refusal } from '../refusal.ts';
import type { EventRoom, PersonRelation } from '../algebra/relation.ts';
import { keyOf, type Value } from '../algebra/value.ts';
import type { TableChoices } from '../parse/vault-choice.ts';
import type { Placement } from '../parse/placement.ts';
import type { Finding } from '../parse/findings.ts';

export interface Binding {
  readonly name: string;
  readonly value: Value;
  readonly table?: string | undefined;
  /** Set for each side's own column of JOIN ... USING, which only a qualified name finds. */
  readonly qualifiedOnly?: boolean;
  /** After GROUP BY, the column has no single value. */
  readonly ungrouped?: boolean;
}

/** A query whose rows belong to single people. */
export interface PrivateQuery {
  readonly kind: 'private';
  readonly relation: PersonRelation;
  readonly columns: readonly Binding[];
}

/** A query that PostgreSQL can run here, once the noised cells are known. */
export interface PublicQuery {
  readonly kind: 'public';
  readonly select: SelectStmt;
  readonly columns: readonly OutputColumn[];
}

export type Query = PrivateQuery | PublicQuery;

export interface PublicSource {
  readonly table: string | undefined;
  readonly columns: readonly OutputColumn[];
  /** Stands for all columns of a function in FROM, whose names only PostgreSQL knows. */
  readonly unnamed?: OutputColumn;
}

/** A query of WITH. It is planned on first use, so that an unused one costs nothing. */
export interface NamedQuery {
  readonly definition: CommonTableExpr;
  /** The context of its definition. */
  readonly context: Context;
  readonly plan: () => Query;
  planned?: Query;
}

export interface TableRead {
  readonly table: Table;
  readonly location: number | undefined;
}

/** Collects what a statement that matches people across Vaults reads. */
export interface Matching {
  readonly identifier: Identifier;
  readonly reads: (TableRead & { readonly choice: VaultChoice | undefined })[];
  /** The names that the column `vault` is compared with. */
  readonly namedVaults: Set<string>;
  /** Whether the statement also joins tables of one Vault on their subject. */
  readonly hasSubject: boolean;
  /** The tables whose subjects are read as people. The side of each must be one Vault, with unshared identifiers. */
  readonly subjectIsPerson?: readonly string[];
  /** Collects the names of tables that must be on one side, because the statement compares their subjects. */
  readonly tied: (readonly string[])[];
  /** The tables that are known to lie in the same Vaults, and those that are known not to. */
  readonly placement: Placement | undefined;
  /** Collects further tables that must be read from one Vault, because a slice's window stands for all of a person. */
  readonly inOneVault: Set<string>;
  readonly room?: EventRoom | undefined;
  readonly widerRoom?: number | undefined;
  /** Set if the statement may have preliminary questions, each of which is a join too. */
  readonly asksFirst?: boolean;
}

/** Collects how a statement that is no join uses the column `vault`. Places are byte offsets in the text. */
export interface SiteUse {
  /** The column may stand only here. */
  readonly places: ReadonlySet<number>;
  /** The Vaults that conditions of WHERE name, by their places. */
  readonly lists: Map<number, VaultChoice>;
  /** The places of the tables in the FROM of such a WHERE. */
  readonly listedReads: Set<number | undefined>;
  /** Whether a SELECT without such a condition aggregates across people. */
  hasUnlistedBlock: boolean;
}

/** Gives the planner answers that an earlier Task must find, such as a subquery across people. */
export interface Preliminaries {
  /** Undefined while the question is open. */
  answerTo(block: Block, purpose: PreliminaryQuestion['purpose'], share: number): Finding | undefined;
  /** The block's noised cells as JSON, or placeholders. */
  cellsOf(block: Block): string;
  readonly notes: Note[];
  mayBeBiased: boolean;
}

/** Gives a join the values of a free text, which Tasks of one side must find. */
export interface SideSearches {
  /** `texts` are ordinary statements that would find them, the best first. Undefined while the question is open. */
  keysOf(texts: readonly string[]): readonly string[] | undefined;
  readonly notes: Note[];
}

/**
 * The state of planning one statement. It holds `planQuery` and `translate`, because queries and
 * expressions contain each other.
 */
export interface Context {
  readonly postgres: Postgres;
  readonly tables: readonly Table[];
  /** Set to plan as an earlier planner did. `plansWith` reads it. */
  readonly planner?: number | undefined;
  /**
   * Collects what the statement reads: `table` is its first table, and `reads` has each mention of
   * a table. `matching` is set in a join across Vaults, where values of the type `subject` stand
   * for the identifier.
   */
  readonly report: {
    table?: Table;
    reads?: readonly TableRead[];
    readonly matching?: Matching;
    readonly sites?: SiteUse;
  };
  readonly choices: TableChoices;
  /**
   * Whether a table of the statement declares a subject column, a key or links. Only then are its joins rewritten. A
   * rewrite of other joins would change plans that stored approvals hold.
   */
  readonly hasDeclaredKeys: boolean;
  /** The SELECT whose rows are shown. */
  readonly outermost: SelectStmt;
  /** Collects the statement's aggregations across people. */
  readonly blocks: Block[];
  /** Collects the measures that choose rows, and whether chosen rows are aggregated again. */
  readonly selection: { readonly measures: MeasureReference[]; isAggregated: boolean };
  /** Collects what the submitter should know before paying. */
  readonly warnings: Note[];
  /** Absent for a fit and an audience, and for a join across Vaults that can do without. */
  readonly preliminary?: Preliminaries | undefined;
  /** Absent for a fit and an audience. */
  readonly sideSearches?: SideSearches | undefined;
  readonly named: ReadonlyMap<string, NamedQuery>;
  /** The public tables of the queries around this one. */
  readonly outer: readonly PublicSource[];
  readonly planQuery: (select: SelectStmt, context: Context) => Query;
  readonly translate: (node: Node, scope: Scope) => Value;
}

export interface Scope {
  readonly context: Context;
  /** A subquery or a window in an expression joins its result to this relation. */
  relation: PersonRelation;
  readonly bindings: readonly Binding[];
  /** After GROUP BY, gives the values of aggregates and of grouped expressions. */
  readonly computed?: (node: Node) => Value | undefined;
}

/** Names the column that a note is about. It is empty for a computed value, which has no column. */
export const aboutColumn = (source: Value['source']): NoteSubject => (source ? { columns: [source.name] } : {});

/** Whether a text or a number is declared as a key. Such a key is unique only within its Vault. */
export const isDeclaredKey = ({ source }: Value, { context }: Scope): boolean =>
  source?.attribute.key === true && !source.linked && !context.report.matching;

/** Whether no two people share the value. In a join that holds too, though two Vaults' keys can't be compared. */
export const belongsToOnePerson = ({ type, source }: Value): boolean =>
  type === 'key' || (source?.attribute.key === true && !source.linked);

/** A warning comes before payment, and a note stays with the stored answer. */
export const warnAndNote = ({ warnings, preliminary }: Context, note: Note): void => {
  warnings.push(note);
  preliminary?.notes.push(note);
};

export const translate = (node: Node, scope: Scope): Value => scope.context.translate(node, scope);

/** An expanded star refers to its columns by position, since their names may be ambiguous. */
const positionalNode = (ival: number, location: number | undefined): Node => ({
  ColumnRef: { fields: [{ Integer: { ival } }], location: location ?? -1 },
});

/** The `p` of p.spend. */
const qualifierOf = ({ fields }: ColumnRef): string | undefined => namesOf(fields).at(-2);

const visible = (bindings: readonly Binding[], table: string | undefined): Binding[] =>
  bindings.filter((binding) => (table === undefined ? !binding.qualifiedOnly : binding.table === table));

export const answersTo = ({ name, value }: Binding, wanted: string | undefined): boolean =>
  name === wanted || (wanted === 'subject' && name === value.personName);

/** After an inner join, it does not matter which table's person is meant. */
const isSamePerson = ({ value: a }: Binding, { value: b }: Binding): boolean =>
  a.type === 'subject' &&
  b.type === 'subject' &&
  !a.subjectOf === !b.subjectOf &&
  keyOf(a.expression) === keyOf(b.expression);

export const bindingsNamed = (reference: ColumnRef, bindings: readonly Binding[]): Binding[] =>
  visible(bindings, qualifierOf(reference)).filter((binding) => answersTo(binding, lastName(reference.fields)));

/** Undefined if no column has the name. Throws Refusal if the name is ambiguous. */
export const findBinding = (reference: ColumnRef, bindings: readonly Binding[]): Binding | undefined => {
  const position = as('Integer', reference.fields?.[0]);
  if (position) return bindings[position.ival!];
  const names = namesOf(reference.fields);
  const found = bindingsNamed(reference, bindings);
  // All tables of a row lie in one Vault, unless the statement joins across Vaults.
  const site = found.find(({ value }) => value.isVault && keyOf(value.expression).includes(SITE_KEY));
  if (site && found.length > 1 && found.every(({ value }) => value.isVault))
    return { ...site, value: { ...site.value, expression: SITE_VALUE } };
  // The column that USING (subject) has merged belongs to no table, and hides those of its sides.
  const isMerged = found.some(({ name, table }) => name === 'subject' && table === undefined);
  const [first, ...others] = found.filter(({ name }) => !isMerged || name === 'subject');
  const second = others.find((other) => !isSamePerson(first!, other));
  if (second)
    throw new Refusal(
      'SqlInvalid',
      `Several tables have a column ${names.at(-1)}. Write ${second.table}.${second.name}.`,
      reference,
    );
  return first;
};

/** Whether the bindings have every column that the node names outside of its subqueries. */
export const bindsAll = (node: Node, bindings: readonly Binding[]): boolean =>
  findOwn('ColumnRef', node).every((reference) => findBinding(reference, bindings));

export const bindsAny = (node: Node, bindings: readonly Binding[]): boolean =>
  findOwn('ColumnRef', node).some((reference) => findBinding(reference, bindings));

export const ungroupedColumn = (name: string, at: object): Refusal =>
  new Refusal(
    'SqlInvalid',
    `${name} has several values in a group. Add it to GROUP BY, or put it into an aggregate.`,
    at,
  );

const unknownColumn = (reference: ColumnRef, bindings: readonly Binding[]): Refusal => {
  const table = qualifierOf(reference);
  const name = lastName(reference.fields);
  const known = [...new Set(visible(bindings, table).map((candidate) => candidate.name))];
  if (known.length === 0)
    return new Refusal('SqlUnknownName', `FROM has no table ${table}. Add it, or use its alias.`, reference);
  const isValue = bindings.some(({ value }) => value.source?.values?.includes(name));
  const nearest = isValue ? `'${name}', in single quotes` : nearestName(name, known);
  const person = known.includes('subject') ? ' The column that names the person is called subject.' : '';
  const hint = nearest === undefined ? `The columns are ${known.join(', ')}.${person}` : `Did you mean ${nearest}?`;
  return new Refusal('SqlUnknownName', `There is no column ${name}. ${hint}`, reference, {
    kind: 'unknownColumn',
    column: name,
  });
};

/** Like `findBinding`, but throws Refusal for an unknown or ungrouped column. */
export const resolveColumn = (reference: ColumnRef, bindings: readonly Binding[]): Binding => {
  const binding = findBinding(reference, bindings);
  if (!binding) throw unknownColumn(reference, bindings);
  if (binding.ungrouped) throw ungroupedColumn(binding.name, reference);
  return binding;
};

export interface GroupKey {
  readonly node: Node;
  readonly value: Value;
}

export interface Target {
  readonly name: string;
  readonly node: Node;
}

/** The select list, with stars expanded. */
export const selectList = (select: SelectStmt, bindings: readonly Binding[]): Target[] =>
  targetsOf(select).flatMap((target) => {
    const reference = as('ColumnRef', target.val);
    if (!as('A_Star', reference?.fields?.at(-1))) return [{ name: outputName(target), node: target.val! }];
    const columns = visible(bindings, qualifierOf(reference!));
    if (columns.length === 0) throw unknownColumn(reference!, bindings);
    return columns.map((binding) => ({
      name: binding.name,
      node: positionalNode(bindings.indexOf(binding), target.location),
    }));
  });

/** The fields of a syntax tree that hold places in the text. */
const POSITIONS = /^(location|(rexpr_)?list_(start|end))$/;

const withoutPositions = (key: string, content: unknown): unknown => (POSITIONS.test(key) ? undefined : content);

/**
 * Two expressions have the same fingerprint if they differ only in how they spell their columns.
 */
export const fingerprint = (node: object, bindings: readonly Binding[]): string =>
  JSON.stringify(node, (key, content: unknown) => {
    if (POSITIONS.test(key)) return undefined;
    // A subquery has names of its own, so its columns are not looked up.
    if (key === 'subselect') return JSON.stringify(content, withoutPositions);
    const value = key === 'ColumnRef' ? findBinding(content as ColumnRef, bindings)?.value : undefined;
    return value ? `${value.type} ${keyOf(value.expression)}` : content;
  });

/** The target that an item of ORDER BY names by its number or its name. */
export const namedTarget = (node: Node, targets: readonly Target[]): Target | undefined => {
  const position = as('A_Const', node)?.ival;
  if (position) {
    // The parser leaves out a number that is zero.
    const target = targets[(position.ival ?? 0) - 1];
    if (target) return target;
    throw new Refusal('SqlInvalid', `The select list has ${targets.length} columns. Name one of them.`, node);
  }
  const fields = as('ColumnRef', node)?.fields;
  return fields?.length === 1 ? targets.find(({ name }) => name === lastName(fields)) : undefined;
};
