/** Tells from its cells which kind of identifier a column holds, and how a file spells it. */
import { guessSubjectKind, type Spelling } from '@scs/ingest';
import type { IdentifierForm } from '@scs/protocol/catalogue';

const mostly = (cells: readonly string[], kind: string): boolean =>
  2 * cells.filter((cell) => guessSubjectKind(cell) === kind).length > cells.length;

/** Hashes have no kind of their own, so the column's name gives it. */
export const identifierKind = (name: string, cells: readonly string[]): IdentifierForm['kind'] => {
  const isHashed = mostly(cells, 'digest');
  if (mostly(cells, 'email') || (isHashed && name.includes('mail'))) return 'email';
  return mostly(cells, 'phone') || (isHashed && /phone|mobile/.test(name)) ? 'phone' : 'code';
};

export const identifierSpelling = (kind: IdentifierForm['kind'], cells: readonly string[]): Spelling =>
  kind !== 'code' && mostly(cells, 'digest') ? { hashed: 'uid2' } : {};
