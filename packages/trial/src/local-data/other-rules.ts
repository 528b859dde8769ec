/**
 * Finds out whether two Vaults' files spell one identifier by different rules. Only a trial can, because it has both
 * files. It hashes a sample of one side's plain values by each usual rule, and looks them up in the other side's
 * records. The trial's truth has the same digests as its answer, so it would confirm an overlap that is too low.
 */
import { basename } from 'node:path';
import { ScsError } from '@scs/client/errors';
import { formatNumber } from '@scs/client/sql';
import {
  callingCodes,
  columnFinder,
  digestOf,
  hashingRules,
  hexOf,
  isNationalNumber,
  isSha256,
  normalFormOf,
  readIdentifier,
  settingText,
  type HashingRule,
  type IdentifierReading,
  type Spelling,
} from '@scs/ingest';
import { distinctCells, type DistinctCells, type Sql } from '@scs/ingest/staging';
import { identifierName, type Catalogue } from '@scs/protocol/catalogue';
import { mention, msg, noteOf, quoteIdentifier, quoteLiteral, type Message, type Note } from '@scs/protocol/core';
import { inFile } from '../files/scratch.ts';
import { stagingRules, type MappedFile } from '../import/import-file.ts';
import type { Mentions } from '../names/mentions.ts';
import type { StoredTable } from '../records.ts';

/** One file's column of an identifier. */
export interface IdentifierSide extends DistinctCells {
  readonly mapped: MappedFile;
  /** The shortest name by which a mapping means this file alone. */
  readonly fileName: string;
  /** The canonical attribute, such as `person.email`. */
  readonly attribute: string;
  readonly heading: string;
  readonly reading: IdentifierReading;
  readonly isHashed: boolean;
  /** The settings that the user gave, as opposed to guessed ones. */
  readonly given: Spelling;
}

/** Another way to read the plain side. */
interface Alternative {
  /** Continues the words "... if they are". */
  readonly how: string;
  readonly digestOf: (cell: string) => string | undefined;
  /** Says how to choose it. No table can follow a mistake, so that has none. */
  readonly advice?: Message | undefined;
  /** It changes both sides alike, so it loses no match. */
  readonly keepsMatches?: boolean;
}

const SAMPLE = 4000;
/** About 200 calling codes are tried, so each gets fewer cells. */
const SAMPLE_FOR_COUNTRIES = 200;
/** A gain is notable from this share of the matches, and from so many cells of the sample. */
const NOTABLE = { share: 0.01, cells: 5 };

/**
 * Samples each identifier that several Vaults have, unless the statement does not name it. This must precede the
 * import, which closes the files.
 */
export const identifierSides = async (
  sql: Sql,
  catalogue: Catalogue,
  files: readonly MappedFile[],
  mentions: Mentions,
): Promise<IdentifierSide[]> => {
  const all = files.flatMap((mapped) =>
    stagingRules(catalogue, mapped.domain, mapped.mapping).expected.flatMap((field) => {
      const column = field.identifier && columnFinder(mapped.file.table.columns)(field.from)?.columns[0];
      return column ? [{ mapped, field, column }] : [];
    }),
  );
  const sides: IdentifierSide[] = [];
  for (const { mapped, field, column } of all) {
    const { file } = mapped;
    if (mentions.isSelective && !mentions.names(identifierName(field.name))) continue;
    const name = basename(file.path);
    const hasNamesake = files.some((other) => other !== mapped && basename(other.file.path) === name);
    if (!all.some((other) => other.field.name === field.name && other.mapped.file.vault !== file.vault)) continue;
    const given = file.settings.attributes?.find((one) => columnFinder([column])(one.column));
    const sample = await distinctCells(sql, file, { ...column, given }, SAMPLE).catch(inFile(file.path));
    const { identifier, hashed, countryCode } = field;
    const reading = { identifier: identifier!, hashed, countryCode };
    const isHashed = hashed !== undefined || (identifier!.kind === 'hash' && sample.cells.some(isSha256));
    sides.push({
      ...sample,
      mapped,
      fileName: hasNamesake ? file.path : name,
      attribute: field.name,
      heading: column.name,
      reading,
      isHashed,
      given: given ?? {},
    });
  }
  return sides;
};

const digestBy = (reading: IdentifierReading) => (cell: string) => {
  const read = readIdentifier(cell, reading);
  return typeof read === 'string' ? read : undefined;
};

const hashing = (spell: HashingRule['spell']) => (cell: string) => {
  const spelled = spell(cell);
  return spelled === undefined ? undefined : digestOf(spelled);
};

const mappingOption = ({ fileName, attribute, heading }: IdentifierSide, spelling: Spelling): Message =>
  mention('mapping', `${fileName}=${settingText(identifierName(attribute), heading, spelling)}`);

/** A table file names the rules itself. An inferred table follows the mapping. */
const rulesAdvice = (other: IdentifierSide, hashed: NonNullable<Spelling['hashed']>, isInferred: boolean): Message => {
  if (isInferred) return msg`Give ${mappingOption(other, { hashed })}.`;
  const form = hashed === 'exact' ? 'code' : `${other.reading.identifier.kind}, normalization: ${hashed}`;
  const line = `Write identifier: ${form} for ${identifierName(other.attribute)} in each table of the table file`;
  return other.given.hashed ? msg`${line}, and give ${mappingOption(other, { hashed })}.` : `${line}.`;
};

const otherHashing = (plain: IdentifierSide, other: IdentifierSide, isInferred: boolean): Alternative[] =>
  hashingRules(plain.reading).map(({ how, hashed, spell }) => ({
    how: `hashed ${how}`,
    digestOf: hashing(spell),
    advice: hashed && rulesAdvice(other, hashed, isInferred),
  }));

const otherCountries = (plain: IdentifierSide): Alternative[] => {
  const { reading, cells } = plain;
  if (reading.countryCode === undefined || !cells.some(isNationalNumber)) return [];
  return callingCodes().map((countryCode) => ({
    how: `read with the calling code ${countryCode}`,
    digestOf: digestBy({ ...reading, countryCode }),
    advice: msg`Give ${mappingOption(plain, { countryCode })}.`,
  }));
};

/** A table of the kind `code` misses the hashes and UUIDs that one side spells otherwise. */
const otherSpellings = ({ reading, attribute }: IdentifierSide): Alternative[] => {
  if (reading.identifier.kind !== 'code') return [];
  const advice = `Write identifier: hash for ${identifierName(attribute)} in each table of the table file.`;
  const asHash = (cell: string): string | undefined => normalFormOf(cell, { identifier: { kind: 'hash' } });
  return [hexOf, asHash].map((spell) => ({
    how: 'read as hashes or UUIDs, whose spelling does not count',
    digestOf: hashing(spell),
    advice,
    keepsMatches: true,
  }));
};

/** Returns those digests that the stored records have. */
const storedAmong = async (
  sql: Sql,
  { path }: StoredTable,
  attribute: string,
  digests: readonly (string | undefined)[],
): Promise<ReadonlySet<string | undefined>> => {
  const found = await sql.rows(
    `SELECT digest::VARCHAR AS digest FROM (SELECT unnest(string_split($digests, ','))::UUID AS digest)
       WHERE digest IN (SELECT ${quoteIdentifier(attribute)} FROM read_parquet(${quoteLiteral(path)}))`,
    { digests: [...new Set(digests)].filter(Boolean).join() || digestOf('') },
  );
  return new Set(found.map(({ digest }) => String(digest)));
};

/** An alternative that matches notably many who don't match so far. The counts are scaled to the whole file. */
interface Gain extends Alternative {
  readonly matched: number;
  readonly more: number;
  /** The matches that it would lose. */
  readonly fewer: number;
  readonly isEstimate: boolean;
}

const gainsOf = async (
  lookUp: (digests: readonly (string | undefined)[]) => Promise<ReadonlySet<string | undefined>>,
  plain: IdentifierSide,
  alternatives: readonly Alternative[],
  limit: number,
): Promise<Gain[]> => {
  if (alternatives.length === 0) return [];
  const cells = plain.cells.slice(0, limit);
  const scaled = (count: number): number => Math.round((count * plain.cells.length) / cells.length / plain.share);
  const isEstimate = plain.share < 1 || cells.length < plain.cells.length;
  const own = cells.map(digestBy(plain.reading));
  const others = alternatives.map((alternative) => cells.map(alternative.digestOf));
  const stored = await lookUp([own, ...others].flat());
  const matches = own.map((digest) => stored.has(digest));
  const matched = matches.filter(Boolean).length;
  return alternatives.flatMap((alternative, i) => {
    const more = others[i]!.filter((digest, at) => !matches[at] && stored.has(digest)).length;
    const lost = others[i]!.filter((digest, at) => matches[at] && !stored.has(digest)).length;
    const fewer = alternative.keepsMatches ? 0 : lost;
    const isNotable = more >= Math.max(NOTABLE.cells, NOTABLE.share * matched);
    if (!isNotable) return [];
    return { ...alternative, matched: scaled(matched), more: scaled(more), fewer: scaled(fewer), isEstimate };
  });
};

const findingOf = (plain: IdentifierSide, other: IdentifierSide, { matched, more, how, isEstimate }: Gain): string => {
  const about = isEstimate ? 'about ' : '';
  return `Of the values of ${plain.heading} in ${plain.mapped.file.path}, ${about}${formatNumber(matched)} match ${other.mapped.file.path}, and ${about}${formatNumber(more)} more would if they were ${how}.`;
};

/** Throws ScsError, unless the user has named the rules and no setting would match more. */
const judge = (plain: IdentifierSide, other: IdentifierSide, gains: readonly Gain[]): Note[] => {
  const netGain = ({ more, fewer }: Gain): number => more - fewer;
  const [best] = gains.toSorted((a, b) => b.more - a.more || a.fewer - b.fewer);
  if (!best) return [];
  const [choice] = gains.filter((gain) => gain.advice && netGain(gain) > 0).toSorted((a, b) => netGain(b) - netGain(a));
  if (choice) throw new ScsError('IdentifiersDiffer', msg`${findingOf(plain, other, choice)} ${choice.advice!}`);

  const finding = findingOf(plain, other, best);
  const { hashed } = other.reading;
  if (other.given.hashed || !other.isHashed)
    return [noteOf('matches-missed', `${finding} They are not counted.`, { columns: [plain.heading] })];
  const rules = hashed ?? 'exact';
  throw new ScsError(
    'IdentifiersDiffer',
    msg`${finding} No table can match these. Export ${other.fileName} again, with plain values or with each hashed once by the rules "${rules}". To count without them, give ${mappingOption(other, { hashed: rules })}.`,
  );
};

/** Compares each plain side with the other Vaults' records. Throws ScsError. */
export const otherRulesNotes = async (
  sql: Sql,
  sides: readonly IdentifierSide[],
  stored: readonly StoredTable[],
  isInferred: boolean,
): Promise<Note[]> => {
  const notes: Note[] = [];
  for (const plain of sides.filter(({ isHashed }) => !isHashed)) {
    for (const other of sides) {
      const { file, domain } = other.mapped;
      if (other.attribute !== plain.attribute || file.vault === plain.mapped.file.vault) continue;
      const records = stored.find(({ vault, table }) => vault === file.vault && table === domain)!;
      const lookUp = (digests: readonly (string | undefined)[]) => storedAmong(sql, records, plain.attribute, digests);
      const spellings = other.isHashed ? otherHashing(plain, other, isInferred) : otherSpellings(plain);
      const gains = [
        ...(await gainsOf(lookUp, plain, spellings, SAMPLE)),
        ...(await gainsOf(lookUp, plain, otherCountries(plain), SAMPLE_FOR_COUNTRIES)),
      ];
      notes.push(...judge(plain, other, gains));
    }
  }
  return notes;
};
