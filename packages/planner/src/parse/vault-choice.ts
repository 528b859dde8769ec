/**
 * Reads the choice of Vaults in `FROM retail.purchase(vaults => 'region=north')`
 * (docs/design/budgets.md, "Many Vaults").
 */
import type { Alias, FuncCall, Node, RangeVar } from 'libpg-query';
import { parseVaultChoice, VAULT_CHOICE_FORM, vaultChoiceText, type VaultChoice } from '@scs/protocol/resources';
import { MAX_CARRIED_GROUPS } from '@scs/protocol/sql';
import { as, integerNode, nameNodes, namesOf, rewrite } from '../postgres/syntax-tree.ts';
import { Refusal } from '../refusal.ts';

/**
 * The arguments of a table in FROM. `events` limits a join: across Vaults, the groups of rows that
 * are sent for one person, and within a Vault, the matches of one row.
 */
export type TableChoice = VaultChoice & { readonly events?: number };

/** Trees are copied as they are rewritten, so a table is found by its `location`. */
export type TableChoices = ReadonlyMap<number, TableChoice>;

const choiceIn = (argument: Node): TableChoice | undefined => {
  const { name, arg } = as('NamedArgExpr', argument) ?? {};
  const { sval, ival } = as('A_Const', arg) ?? {};
  if (name === 'events') {
    const events = ival?.ival ?? 0;
    if (events >= 1 && events <= MAX_CARRIED_GROUPS) return { events };
    throw new Refusal('SqlInvalid', `events takes a whole number from 1 to ${MAX_CARRIED_GROUPS}.`, argument);
  }
  if (name !== 'vaults')
    throw new Refusal('SqlInvalid', "A table takes only vaults => '...', and in a join events => 32.", argument);
  if (sval?.sval === undefined) throw new Refusal('SqlInvalid', `vaults takes a text: ${VAULT_CHOICE_FORM}.`, argument);
  try {
    return parseVaultChoice(sval.sval);
  } catch (error) {
    throw error instanceof RangeError ? new Refusal('SqlInvalid', error.message, arg) : error;
  }
};

const argumentName = (argument: Node | undefined): string | undefined => as('NamedArgExpr', argument)?.name;

/** The call in an item of FROM, if its first argument is `vaults` or `events`. */
const tableCall = (item: Node): FuncCall | undefined => {
  const functions = as('RangeFunction', item)?.functions ?? [];
  if (functions.length !== 1) return undefined;
  const call = as('FuncCall', as('List', functions[0])?.items?.[0]);
  const firstName = argumentName(call?.args?.[0]);
  return firstName === 'vaults' || firstName === 'events' ? call : undefined;
};

const choiceInCall = ({ args = [] }: FuncCall): TableChoice | undefined => {
  const names = args.map(argumentName);
  const repeated = names.findIndex((name, i) => names.indexOf(name) < i);
  if (repeated >= 0) throw new Refusal('SqlInvalid', `Give ${names[repeated]} once.`, args[repeated]);
  const [first, second] = args.flatMap((argument) => choiceIn(argument) ?? []);
  return first ? { ...first, ...second } : undefined;
};

/** The node that the parser gives for the table's name without arguments. */
const calledTable = ({ funcname, location = 0 }: FuncCall, alias: Alias | undefined): Node => {
  const [relname, schemaname, catalogname] = namesOf(funcname).toReversed();
  const qualifiers: RangeVar = {};
  if (schemaname) qualifiers.schemaname = schemaname;
  if (catalogname) qualifiers.catalogname = catalogname;
  const table: RangeVar = { ...qualifiers, relname: relname!, inh: true, relpersistence: 'p', location };
  if (alias) table.alias = alias;
  return { RangeVar: table };
};

/** Turns each call of a table into the table itself. Throws Refusal. */
export const takeChoices = <T>(tree: T): { readonly tree: T; readonly choices: TableChoices } => {
  const choices = new Map<number, TableChoice>();
  const plain = rewrite(tree, (node) => {
    const call = tableCall(node);
    if (!call) return undefined;
    const choice = choiceInCall(call);
    if (choice) choices.set(call.location ?? 0, choice);
    return calledTable(call, as('RangeFunction', node)?.alias);
  });
  return { tree: plain, choices };
};

export const choiceOf = ({ location = 0 }: RangeVar, choices: TableChoices): TableChoice | undefined =>
  choices.get(location);

/** The chosen Vaults, if their names alone choose them. */
export const onlyNames = ({ names, labels, largest }: VaultChoice = {}): readonly string[] | undefined =>
  (labels ?? largest) ? undefined : names;

const named = (name: string, arg: Node): Node => ({ NamedArgExpr: { name, argnumber: -1, arg } });

const callWithChoice = ({ catalogname, schemaname, relname }: RangeVar, choice: TableChoice): Node => {
  const names = [catalogname, schemaname, relname].filter((name) => name !== undefined);
  const vaults = vaultChoiceText(choice);
  const args: Node[] = [];
  if (vaults !== '') args.push(named('vaults', { A_Const: { sval: { sval: vaults } } }));
  if (choice.events !== undefined) args.push(named('events', integerNode(choice.events)));
  return { FuncCall: { funcname: nameNodes(...names), args, funcformat: 'COERCE_EXPLICIT_CALL' } };
};

/** Undoes `takeChoices`. */
export const withChoices = <T>(tree: T, choices: TableChoices): T =>
  rewrite(tree, (node) => {
    const range = as('RangeVar', node);
    const choice = range && choiceOf(range, choices);
    if (!range || !choice) return undefined;
    // The parser pairs each function with its column definitions, of which a table has none.
    const functions = [{ List: { items: [callWithChoice(range, choice), {} as Node] } }];
    return { RangeFunction: { functions, ...(range.alias && { alias: range.alias }) } };
  });

interface LocatedChoice {
  readonly location: number;
  /** Undefined stands for all Vaults. */
  readonly vaults: VaultChoice | undefined;
}

/** A statement's choices of Vaults. Without any, it chooses all Vaults at its `start`. */
const locatedChoices = (choices: TableChoices, start: number): LocatedChoice[] => {
  const located: LocatedChoice[] = [];
  for (const [location, choice] of choices) {
    const { events: _, ...vaults } = choice;
    if (vaultChoiceText(vaults) !== '') located.push({ location, vaults });
  }
  return located.length > 0 ? located : [{ location: start, vaults: undefined }];
};

/**
 * Returns the choice of Vaults that all statements share. A Task asks one set of Vaults. A choice
 * holds for its whole statement, and each statement that reads the table must make the same, so
 * that none gets a choice that its text doesn't show. Throws Refusal.
 */
export const commonChoice = (
  statements: readonly { readonly choices: TableChoices; readonly start: number }[],
): VaultChoice | undefined => {
  const made = statements.flatMap(({ choices, start }) => locatedChoices(choices, start));
  const first = made[0]?.vaults;
  const other = made.find(({ vaults }) => vaultChoiceText(vaults) !== vaultChoiceText(first));
  if (!other) return first;
  const asked = first ? `'${vaultChoiceText(first)}'` : 'all';
  const message = `A Task asks one set of Vaults, and this one asks ${asked} already. Choose the same here, or ask this in a report of its own.`;
  throw new Refusal('SqlUnsupported', message, other.location);
};
