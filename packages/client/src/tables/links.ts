/** Reads the settings `subject`, `key` and `links`. Each function throws LineFault. */
import { MAX_MATCHES, SUBJECT, type Link } from '@scs/protocol/catalogue';
import { columnNameOf, entriesOf, integerOf, LineFault, nameOf, textOf, type Item } from './items.ts';

const LINKS = 'links: { order_id: shop.orders }';
const BRIDGE = 'film_id: { table: shop.film, maxMatches: 4 }';
const THROUGH = 'subject: customer_id, or subject: { through: order_id }';

export interface Person {
  /** The own name of the person's column. */
  readonly subject?: string;
  readonly through?: readonly string[];
}

/** Several columns are written `a, b` or `[a, b]`. As a map's key, YAML gives a list as text. */
const columnsIn = (text: string, item: Item, { subject }: Person): string[] =>
  text
    .replaceAll(/[[\]"]/g, '')
    .split(',')
    .map((name) => columnNameOf(name.trim(), item))
    .map((name) => (name === subject ? SUBJECT : name));

export const readKey = (item: Item, person: Person, example = 'key: order_id'): string[] =>
  (item.kind === 'list' ? item.items : [item]).flatMap((one) => columnsIn(textOf(one, example), one, person));

export const readPerson = (item: Item): Person => {
  const through = item.kind === 'map' && item.entries.size === 1 ? item.entries.get('through') : undefined;
  if (through) return { through: readKey(through, {}, THROUGH) };
  const subject = columnNameOf(textOf(item, THROUGH), item);
  return subject === SUBJECT ? {} : { subject };
};

const readTarget = (item: Item): Pick<Link, 'table' | 'maxMatches'> => {
  if (item.kind !== 'map') return { table: nameOf(textOf(item, LINKS), item) };
  const table = item.entries.get('table');
  const limit = item.entries.get('maxMatches');
  if (!table || !limit || item.entries.size > 2) throw new LineFault(item, `write it as in ${LINKS}, or ${BRIDGE}`);
  const maxMatches = integerOf(limit, BRIDGE);
  if (maxMatches < 1 || maxMatches > MAX_MATCHES)
    throw new LineFault(limit, `maxMatches is 1 to ${MAX_MATCHES}; for more, a statement names its codes in a lookup`);
  return { table: nameOf(textOf(table, BRIDGE), table), maxMatches };
};

/** Reads a table's links. If none fits `person.through`, the fault is reported at `place`. */
export const readLinks = (item: Item | undefined, person: Person, place: Item): Link[] => {
  const links = [...(item ? entriesOf(item, LINKS) : [])].map(([names, target]): Link => {
    const columns = columnsIn(names, target, person);
    return { columns, ...readTarget(target), ...(columns.join() === person.through?.join() && { owner: true }) };
  });
  if (person.through && !links.some(({ owner }) => owner))
    throw new LineFault(place, `say to which table ${person.through.join(', ')} leads, as in ${LINKS}`);
  return links;
};
