/**
 * Tells by which rules an export hashes identifiers, from its hashes of made-up values. Owners can share the outcome,
 * and the hashes too, because these are nobody's.
 */
import { hash } from 'node:crypto';
import { hashingRules, type HashingRule } from './hashing-rules.ts';
import { isSha256, hexOf } from './identifiers.ts';

/**
 * Any two rules differ on one of these. Gmail's mailboxes have at most 30 characters, so these can't exist, and the
 * phone numbers are reserved for fiction.
 */
export const TEST_VALUES = {
  email: [
    'plain@example.org',
    'Upper.Case@Example.org',
    'with+suffix@example.org',
    'made.up.address.for.a.test.of.hashing.one@gmail.com',
    'madeupaddressforatestofhashingtwo+suffix@gmail.com',
    'made.up.address.for.a.test.of.hashing.three@googlemail.com',
  ],
  phone: [
    '+14155550132',
    '+1 (415) 555-0133',
    '+44 7700 900123',
    '+44 (0)7700 900124',
    '0044 7700 900125',
    '1-415-555-0134',
  ],
} as const;
export type TestedKind = keyof typeof TEST_VALUES;

export interface Hashing {
  /** The rule that explains most of the export's hashes. */
  readonly rule: Pick<HashingRule, 'how' | 'hashed'>;
  /** The values whose hash by that rule the export lacks. */
  readonly unexplained: readonly string[];
}

/** The words of any text format, without the quotes and delimiters around them. */
const WORD = /[\w+/\\-]{22,}={0,2}/g;

/** Returns undefined if the text has no hash of a test value by any known rule. */
export const hashingOf = (text: string, kind: TestedKind): Hashing | undefined => {
  const found = new Set(text.match(WORD)?.map(hexOf));
  const rules = hashingRules({ identifier: { kind } });
  const triedWith = (algorithm: string, rule: HashingRule): readonly string[] =>
    TEST_VALUES[kind].filter((value) => !found.has(hash(algorithm, rule.spell(value) ?? '')));
  const [best] = [
    ...rules.map((rule): Hashing => ({ rule, unexplained: triedWith('sha256', rule) })),
    ...Object.entries({ MD5: 'md5', 'SHA-1': 'sha1', 'SHA-512': 'sha512' }).map(([name, algorithm]) => ({
      rule: { how: `with ${name} in place of SHA-256` },
      unexplained: triedWith(algorithm, rules[0]!),
    })),
  ].toSorted((a, b) => a.unexplained.length - b.unexplained.length);
  return best!.unexplained.length < TEST_VALUES[kind].length ? best : undefined;
};

/** Returns the SHA-256 hashes in a text, in hex. Two exports with the same salt have the same ones. */
export const hashesIn = (text: string): ReadonlySet<string> =>
  new Set(
    text
      .match(WORD)
      ?.filter(isSha256)
      .map((word) => hexOf(word)!),
  );
