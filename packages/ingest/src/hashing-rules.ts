/**
 * The ways in which companies spell an identifier before they hash it: the vendors' published rules, and the usual
 * mistakes. A trial tries them on the side that has plain values, and `table hashing` on made-up ones.
 */
import { hash } from 'node:crypto';
import type { IdentifierForm } from '@scs/protocol/catalogue';
import type { Spelling } from './guess/settings.ts';
import { normalFormOf, type IdentifierReading } from './identifiers.ts';

export interface HashingRule {
  /** Continues the words "hashed ...". */
  readonly how: string;
  /** The mapping's word for the rule. A mistake has none, since no table can follow it. */
  readonly hashed?: NonNullable<Spelling['hashed']>;
  /** Returns what is hashed for a tidy cell. */
  readonly spell: (cell: string) => string | Uint8Array | undefined;
}

const VENDORS = {
  email: {
    uid2: "without Gmail's dots, by the rules of UID2",
    google: "without the dots at googlemail.com too, by Google's rules",
    meta: "with Gmail's dots, by Meta's rules",
  },
  phone: { uid2: 'with the plus, by the rules of UID2 and Google', meta: "without the plus, by Meta's rules" },
} as const;

const vendorRules = ({ identifier: { kind }, countryCode }: IdentifierReading): HashingRule[] => {
  if (kind !== 'email' && kind !== 'phone') return [];
  return (Object.entries(VENDORS[kind]) as [NonNullable<IdentifierForm['normalization']>, string][]).map(
    ([normalization, how]) => ({
      how,
      hashed: normalization,
      spell: (cell) => normalFormOf(cell, { identifier: { kind, normalization }, countryCode }),
    }),
  );
};

const AS_WRITTEN: HashingRule = { how: 'as written, in any letter case', hashed: 'exact', spell: (cell) => cell };

/** Each spoils a spelling that is right otherwise. */
const MISTAKES: readonly (readonly [string, (text: string) => string | Uint8Array])[] = [
  ['twice', (text) => hash('sha256', text)],
  ['in upper case', (text) => text.toUpperCase()],
  ['with a line end after them, as echo writes it', (text) => `${text}\n`],
  ["as UTF-16, as SQL Server's NVARCHAR is", (text) => Buffer.from(text, 'utf16le')],
];

/** Lists the rules for a kind of identifier. Those that a table can follow come first. */
export const hashingRules = (reading: IdentifierReading): HashingRule[] => {
  const { kind } = reading.identifier;
  const vendors = vendorRules(reading);
  const spellings =
    vendors.length > 0 ? vendors.map(({ spell }) => spell) : [(cell: string) => normalFormOf(cell, reading)];
  const mistakes = MISTAKES.flatMap(([how, spoil]) =>
    spellings.map((spell): HashingRule => ({
      how,
      spell: (cell) => {
        const text = spell(cell);
        return typeof text === 'string' ? spoil(text) : undefined;
      },
    })),
  );
  if (kind === 'phone')
    mistakes.push({ how: 'as the digits that were written', spell: (cell) => cell.replaceAll(/\D/g, '') });
  if (kind === 'code') mistakes.push({ how: 'in lower case', spell: (cell) => cell.toLowerCase() });
  return [...vendors, AS_WRITTEN, ...mistakes];
};
