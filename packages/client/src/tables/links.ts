/**
 * Reads a table file's settings `subject`, `key` and `links`, which say to whom a row belongs and
 * how it refers to other tables. Each function throws LineFault.
 */
import { MAX_MATCHES, SUBJECT, type Link } from '@scs/protocol/catalogue';
import { columnNameOf, entriesOf, integerOf, LineFault, nameOf, textOf, type Item } from './items.ts';

const LINKS_EXAMPLE = 'links: { order_id: shop.orders }';
const MAX_MATCHES_EXAMPLE = 'film_id: { table: shop.film, maxMatches: 4 }';
const SUBJECT_EXAMPLE = 'subject: customer_id, or subject: { through: order_id }';

/** Says how to find the person to whom a row belongs. */
export interface Person {
  /** The column that identifies the person, unless it is named `subject`. */
  readonly subject?: string;
  /** The columns of a link. The row belongs to the same person as the row that it links to. */
  readonly through?: readonly string[];
}

const BRACKETS_AND_QUOTES = /[[\]"]/g;

/** Several columns are written `a, b` or `[a, b]`. As a map's key, YAML gives a list as text. */
const columnsIn = (text: string, item: Item, { subject }: Person): string[] =>
  text
    .replaceAll(BRACKETS_AND_QUOTES, '')
    .split(',')
    .map((name) => columnNameOf(name.trim(), item))
    .map((name) => (name === subject ? SUBJECT : name));

export const readKey = (item: Item, person: Person, example = 'key: order_id'): string[] =>
  (item.kind === 'list' ? item.items : [item]).flatMap((one) => columnsIn(textOf(one, example), one, person));

export const readPerson = (item: Item): Person => {
  const through = item.kind === 'map' && item.entries.size === 1 ? item.entries.get('through') : undefined;
  if (through) return { through: readKey(through, {}, SUBJECT_EXAMPLE) };
  const subject = columnNameOf(textOf(item, SUBJECT_EXAMPLE), item);
  return subject === SUBJECT ? {} : { subject };
};

const readTarget = (item: Item): Pick<Link, 'table' | 'maxMatches'> => {
  if (item.kind !== 'map') return { table: nameOf(textOf(item, LINKS_EXAMPLE), item) };
  const table = item.entries.get('table');
  const limit = item.entries.get('maxMatches');
  if (!table || !limit || item.entries.size > 2)
    throw new LineFault(item, `write it as in ${LINKS_EXAMPLE}, or ${MAX_MATCHES_EXAMPLE}`);
  const maxMatches = integerOf(limit, MAX_MATCHES_EXAMPLE);
  if (maxMatches < 1 || maxMatches > MAX_MATCHES)
    throw new LineFault(limit, `maxMatches is 1 to ${MAX_MATCHES}; for more, a statement names its codes in a lookup`);
  return { table: nameOf(textOf(table, MAX_MATCHES_EXAMPLE), table), maxMatches };
};

/** Reads a table's links. If none fits `person.through`, the fault is reported at `place`. */
export const readLinks = (item: Item | undefined, person: Person, place: Item): Link[] => {
  const entries = item ? [...entriesOf(item, LINKS_EXAMPLE)] : [];
  const links = entries.map(([names, target]): Link => {
    const columns = columnsIn(names, target, person);
    const link = { columns, ...readTarget(target) };
    const leadsToPerson = columns.join() === person.through?.join();
    return leadsToPerson ? { ...link, owner: true } : link;
  });
  if (person.through && !links.some(({ owner }) => owner))
    throw new LineFault(place, `say to which table ${person.through.join(', ')} leads, as in ${LINKS_EXAMPLE}`);
  return links;
};
