/** Reads the choice of Vaults in `FROM retail.purchase(vaults => 'region=north')` (ADR 0081). */
import type { Node, RangeVar } from 'libpg-query';
import { parseVaultChoice, VAULT_CHOICE_FORM, vaultChoiceText, type VaultChoice } from '@scs/protocol/resources';
import { MAX_CARRIED_GROUPS } from '@scs/protocol/sql';
import { as, integerNode, nameNodes, namesOf, rewrite } from '../postgres/syntax-tree.ts';
import { Refusal } from '../refusal.ts';

/** `events` is the most groups that a person's row carries, or the most rows that a row meets. */
export type TableChoice = VaultChoice & { readonly events?: number };

/** Trees are copied as they are rewritten, so a table is found by its `location`. */
export type TableChoices = ReadonlyMap<number, TableChoice>;

const choiceIn = (argument: Node): TableChoice | undefined => {
  const { name, arg } = as('NamedArgExpr', argument) ?? {};
  const { sval, ival: { ival: events = 0 } = {} } = as('A_Const', arg) ?? {};
  if (name === 'events') {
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

/** Turns each call of a table into the table itself. Throws Refusal. */
export const takeChoices = <T>(tree: T): { readonly tree: T; readonly choices: TableChoices } => {
  const choices = new Map<number, TableChoice>();
  const plain = rewrite(tree, (node) => {
    const { functions = [], alias } = as('RangeFunction', node) ?? {};
    const call = as('FuncCall', as('List', functions[0])?.items?.[0]);
    const names = call?.args?.map((argument) => as('NamedArgExpr', argument)?.name) ?? [];
    if (functions.length !== 1 || !call || (names[0] !== 'vaults' && names[0] !== 'events')) return undefined;
    const twice = names.findIndex((name, i) => names.indexOf(name) < i);
    if (twice >= 0) throw new Refusal('SqlInvalid', `Give ${names[twice]} once.`, call.args![twice]);
    const { location = 0 } = call;
    const given = call.args!.flatMap((argument) => choiceIn(argument) ?? []);
    if (given.length > 0) choices.set(location, { ...given[0], ...given[1] });
    const [relname, schemaname, catalogname] = namesOf(call.funcname).toReversed();
    const place = { ...(schemaname && { schemaname }), ...(catalogname && { catalogname }), relname: relname! };
    return { RangeVar: { ...place, inh: true, relpersistence: 'p', location, ...(alias && { alias }) } };
  });
  return { tree: plain, choices };
};

export const choiceOf = ({ location = 0 }: RangeVar, choices: TableChoices): TableChoice | undefined =>
  choices.get(location);

/** The chosen Vaults, if their names alone choose them. */
export const onlyNames = ({ names, labels, largest }: VaultChoice = {}): readonly string[] | undefined =>
  (labels ?? largest) ? undefined : names;

const named = (name: string, arg: Node): Node => ({ NamedArgExpr: { name, argnumber: -1, arg } });

/** Undoes `takeChoices`. */
export const withChoices = <T>(tree: T, choices: TableChoices): T =>
  rewrite(tree, (node) => {
    const range = as('RangeVar', node);
    const choice = range && choiceOf(range, choices);
    if (!range || !choice) return undefined;
    const sval = vaultChoiceText(choice);
    const call: Node = {
      FuncCall: {
        funcname: nameNodes(...[range.catalogname ?? [], range.schemaname ?? [], range.relname!].flat()),
        args: [
          ...(sval === '' ? [] : [named('vaults', { A_Const: { sval: { sval } } })]),
          ...(choice.events === undefined ? [] : [named('events', integerNode(choice.events))]),
        ],
        funcformat: 'COERCE_EXPLICIT_CALL',
      },
    };
    const functions = [{ List: { items: [call, {} as Node] } }];
    return { RangeFunction: { functions, ...(range.alias && { alias: range.alias }) } };
  });

/**
 * Returns the choice of Vaults that all statements share. A Task asks one set of Vaults. A choice
 * holds for its whole statement, and each statement that reads the table must make the same, so
 * that none gets a choice that its text doesn't show. Throws Refusal.
 */
export const commonChoice = (
  statements: readonly { readonly choices: TableChoices; readonly start: number }[],
): VaultChoice | undefined => {
  const made = statements.flatMap(({ choices, start }): [number, VaultChoice | undefined][] => {
    const chosen = [...choices].flatMap(([at, given]): [number, VaultChoice][] => {
      const { events: _, ...choice } = given;
      return vaultChoiceText(choice) === '' ? [] : [[at, choice]];
    });
    return chosen.length > 0 ? chosen : [[start, undefined]];
  });
  const first = made[0]?.[1];
  const other = made.find(([, choice]) => vaultChoiceText(choice) !== vaultChoiceText(first));
  if (!other) return first;
  const message = `A Task asks one set of Vaults, and this one asks ${first ? `'${vaultChoiceText(first)}'` : 'all'} already. Choose the same here, or ask this in a report of its own.`;
  throw new Refusal('SqlUnsupported', message, other[0]);
};
