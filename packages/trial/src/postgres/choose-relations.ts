/** Chooses the tables and views of a database that a trial reads, and gives them their names. */
import { ScsError } from '@scs/client/errors';
import { formatColumnNames } from '@scs/ingest';
import type { Unread } from '../files/discovery.ts';
import { tableNameOf } from '../files/file-names.ts';
import type { Address } from './address.ts';
import type { Relation } from './relations.ts';

interface ChoiceOptions {
  readonly address: Address;
  /** Whether a view or a partition is asked for by its name. */
  readonly isWanted: (name: string) => boolean;
  /** Names a relation in messages. */
  readonly pathOf: (relation: Relation) => string;
}
interface ChosenRelations {
  /** Every relation under its name in the trial, which is empty if the URL has not chosen it. */
  readonly all: readonly Relation[];
  readonly readable: readonly Relation[];
  readonly unread: readonly Unread[];
}

/** Keeps the relations that the URL's parameter chooses, if it is set. Throws ScsError. */
const chosenBy = (
  choice: 'schema' | 'tables',
  { parameter, database }: Address,
  relations: readonly Relation[],
): readonly Relation[] => {
  const wanted = parameter(choice)?.split(',');
  if (!wanted) return relations;
  const spellingsOf = ({ schema, name }: Relation): string[] =>
    choice === 'schema' ? [schema] : [name, `${schema}.${name}`];
  const unknown = wanted.find((name) => !relations.flatMap(spellingsOf).includes(name));
  if (unknown !== undefined) {
    const known = formatColumnNames([...new Set(relations.map((relation) => spellingsOf(relation)[0]!))]);
    throw new ScsError('TableUnclear', `The URL has ${choice}=${unknown}, but database ${database} has ${known}.`);
  }
  return relations.filter((relation) => spellingsOf(relation).some((name) => wanted.includes(name)));
};

/**
 * Names a table as if it were a file. Dots and slashes are replaced first, so that they are not
 * mistaken for an extension or a folder.
 */
export const plainName = (name: string): string => tableNameOf(name.replaceAll(/[./]/g, '_'));

/**
 * Gives each relation its name in the trial. If several schemas have the same name, the relation on
 * the search path keeps it. The others get their schema as a prefix, as in archive_orders.
 */
const withTrialNames = (relations: readonly Relation[]): Relation[] => {
  const byName = Map.groupBy(relations, ({ name }) => plainName(name));
  return [...byName].flatMap(([name, namesakes]) =>
    namesakes.map((relation) => {
      const keepsName = namesakes.length === 1 || relation.isVisible;
      return { ...relation, name: keepsName ? name : plainName(`${relation.schema}_${name}`) };
    }),
  );
};

/** A parent without its children, as in `FROM ONLY orders`, is a table of its own. */
const withOnly = (relation: Relation): Relation[] => {
  const { id, name, select, selectOnly } = relation;
  if (!select || !selectOnly) return [relation];
  return [
    relation,
    { ...relation, id: `only ${id}`, name: `only_${name}`, select: selectOnly, isOnly: true, isPart: true },
  ];
};

const listsTables = ({ parameter }: Address): boolean => parameter('tables') !== undefined;

/** A part, such as a partition, repeats rows of another table. So it is read only on request. */
const isCandidate = ({ isPart, isOnly, name }: Relation, { address, isWanted }: ChoiceOptions): boolean => {
  const isListedInUrl = listsTables(address) && !isOnly;
  return !isPart || isListedInUrl || isWanted(name);
};

/** Says why one of the `candidates` is not read. */
const reasonAgainst = (
  relation: Relation,
  candidates: readonly Relation[],
  { address, isWanted }: ChoiceOptions,
): string | undefined => {
  const { select, isView, name } = relation;
  if (!select) return 'the role lacks SELECT on it, or USAGE on its schema';
  if (candidates.some((other) => other !== relation && other.name === name))
    return 'two tables have this name; choose one in the URL by ?tables=A,B';
  if (!isView || listsTables(address)) return undefined;
  const hasOnlyViews = candidates.every((other) => other.isView || !other.select);
  return hasOnlyViews || isWanted(name) ? undefined : 'it is a view; name it in the URL by ?tables=A,B';
};

const hiddenParts = ({ hasRowSecurity, forbidden }: Relation, path: string): Unread[] => {
  const reasons: string[] = [];
  if (hasRowSecurity) reasons.push('row security decides which rows the role sees');
  if (forbidden.length > 0) reasons.push(`the role lacks SELECT on ${formatColumnNames(forbidden)}`);
  return reasons.map((reason) => ({ path: `Part of ${path}`, reason }));
};

/** Throws ScsError if the URL names a schema or a table that is not `listed`. */
export const chooseRelations = (listed: readonly Relation[], options: ChoiceOptions): ChosenRelations => {
  const { address, pathOf } = options;
  const chosen = chosenBy('tables', address, chosenBy('schema', address, listed));
  const named = withTrialNames(chosen).flatMap(withOnly);
  const unnamed = listed
    .filter((relation) => !chosen.includes(relation))
    .map((relation) => ({ ...relation, name: '' }));

  const candidates = named.filter((relation) => isCandidate(relation, options));
  const readable: Relation[] = [];
  const unread: Unread[] = [];
  for (const relation of candidates) {
    const reason = reasonAgainst(relation, candidates, options);
    if (reason === undefined) {
      readable.push(relation);
      unread.push(...hiddenParts(relation, pathOf(relation)));
    } else {
      unread.push({ path: pathOf(relation), reason });
    }
  }
  return { all: [...named, ...unnamed], readable, unread };
};
