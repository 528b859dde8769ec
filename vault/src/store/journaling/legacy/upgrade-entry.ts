/**
 * Gives a journal entry of an earlier release today's form, as it is read. The stored bytes stay,
 * because the chain hashes them.
 */
import * as z from 'zod';
import { ConsentPacker, CONSENTS_PER_ENTRY, type PackedConsents } from '../../../journal/packed-consents.ts';
import { unpackSubjectIds } from '../../../journal/subject-ids.ts';

const parseConsent = (text: string) => {
  const match = /^(\d{1,18}) ([a-z]{1,20}) (true|false) (\d{1,18})$/.exec(text);
  if (!match) throw new RangeError('malformed consent');
  return { id: Number(match[1]), usage: match[2]!, granted: match[3] === 'true', time: BigInt(match[4]!) };
};

/** Release 4 and earlier wrote a comma-separated list of `id usage granted time`. */
const packListed = (said: string): PackedConsents[] => {
  const consents = said === '' ? [] : said.split(',').map(parseConsent);
  const byAccount = consents.toSorted((a, b) => a.id - b.id);
  const packer = new ConsentPacker();
  const packed: PackedConsents[] = [];
  for (const alike of Map.groupBy(byAccount, ({ usage, granted }) => `${usage} ${granted}`).values())
    for (const [i, { id, usage, granted, time }] of alike.entries()) {
      packer.add(id, time);
      if ((i + 1) % CONSENTS_PER_ENTRY === 0 || i + 1 === alike.length) packed.push(...packer.take(usage, granted));
    }
  return packed;
};

const OldConsents = z
  .looseObject({ kind: z.literal('consents'), said: z.string().optional() })
  .transform(({ said, ...entry }) => ({
    ...entry,
    ...(said && { packed: packListed(said) }),
    // Only release 9 wrote a ground without a file: the basis of a source.
    isCopiedBasis: entry['ground'] !== undefined && entry['digest'] === '',
  }));

/** Release 9 and earlier did not note who asked, so the erasure counts as the stronger kind. The first had no time. */
const OldErasure = z
  .looseObject({ kind: z.literal('erase') })
  .transform((entry) => ({ by: 'subject', time: 0n, ...entry }));

/** Entries that predate quotas have no time. Release 3 and earlier name no cohort, and list the subjects. */
const OldReservation = z.looseObject({ kind: z.literal('reserve') }).transform(({ subjects = '', ...entry }) => ({
  time: 0n,
  ...entry,
  ...(entry['cohort'] === undefined && { cohort: entry['id'], ownMembers: subjects }),
}));

/** The first audiences listed only their members, so each of those has its bit set. */
const OldOutput = z
  .looseObject({ kind: z.literal('output'), audience: z.looseObject({ members: z.string() }) })
  .transform(({ audience: { members, ...audience }, ...entry }) => {
    const selected = 'ff'.repeat(Math.ceil(unpackSubjectIds(members).length / 8));
    return { ...entry, audience: { ...audience, among: members, selected } };
  });

const AnyEntry = z.union([OldConsents, OldErasure, OldReservation, OldOutput, z.unknown()]);

/** Checks nothing that the entry's schema checks. Throws if a list in the entry is malformed. */
export const upgradeEntry = (stored: unknown): unknown => AnyEntry.parse(stored);
