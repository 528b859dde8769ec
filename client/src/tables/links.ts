/** Reads the settings `subject`, `key` and `links`. Each function throws LineFault. */
import { SUBJECT, type Link } from '@scs/protocol/catalogue';
import { columnNameOf, entriesOf, LineFault, nameOf, textOf, type Item } from './items.ts';

const LINKS = 'links: { order_id: shop.orders }';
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

/** `place` has the fault if there is no link to go through. */
export const readLinks = (item: Item | undefined, person: Person, place: Item): Link[] => {
  const links = [...(item ? entriesOf(item, LINKS) : [])].map(([names, target]): Link => {
    const columns = columnsIn(names, target, person);
    const table = nameOf(textOf(target, LINKS), target);
    return { columns, table, ...(columns.join() === person.through?.join() && { owner: true }) };
  });
  if (person.through && !links.some(({ owner }) => owner))
    throw new LineFault(place, `say to which table ${person.through.join(', ')} leads, as in ${LINKS}`);
  return links;
};
