/**
 * Finds the column that names the person, also called the subject. The guess rests on headings,
 * because by their values an order's id and a person's id look alike. With the wrong column,
 * privacy would protect orders instead of people, so any doubt becomes a question for the user.
 */
import { basename } from 'node:path';
import { mention, msg, type Message } from '@scs/protocol/core';
import { sqlNameOf, wordsOf } from '../column-names.ts';
import { formatColumnNames } from '../fields.ts';
import { examplesOf, isPresent, type Sketch } from './profile.ts';

interface SketchedColumn {
  readonly heading: string;
  /**
   * Counts from a sample. `rows` counts the filled cells. `distinct` counts the different cells of
   * each file and adds them up, while `variety` counts them across all files.
   */
  readonly profile: Sketch;
}
/**
 * With a question, `isDoubt` is true if there are several candidates, and false if there is none.
 */
export type SubjectGuess<C> = { readonly column: C } | { readonly question: Message; readonly isDoubt: boolean };

export const PERSON =
  'subject|person|patient|participant|respondent|individual|customer|cust|client|user|member|household|shopper|' +
  'visitor|student|pupil|learner|employee|emp|worker|applicant|borrower|policyholder|subscriber|player|athlete|' +
  'passenger|guest|donor|voter|kunden?|cliente';
export const NUMBER = 'id|uuid|guid|key|no|nr|num|number|nummer|code|ref|reference';
const THING =
  'order|visit|product|item|store|shop|claim|stay|event|transaction|account|concept|movie|encounter|session';
/** These are matched against a heading without its spaces. */
const PERSON_NUMBER = new RegExp(`^((${PERSON})(${NUMBER})|id(${PERSON})|u?subjid|pid|uid|mrn|seqn)$`);
const ROW_OR_PERSON = /^(id|uuid)$/;
/** An earlier pattern wins. */
const SUBJECT_HEADINGS = [/^subject$/, PERSON_NUMBER, new RegExp(`^(${PERSON})$`), ROW_OR_PERSON, /^email(address)?$/];
/** Matches the end of a heading such as billing_customer_id or pat_no. */
const PERSON_REFERENCE = new RegExp(
  `(${PERSON}|patienten|beneficiary|loyalty|^(pat|pt|subj|bene|mbr|usr))(${NUMBER}|email|hash)$`,
);
/** Words for an id that joins the ids which one person got with each order or in each system. */
const LASTING = 'unique|master|global|unified|golden|canonical';
const LASTING_NUMBER = new RegExp(`^(${PERSON})(${LASTING})(${NUMBER})$`);
/** These headings number participants in REDCap and Qualtrics, but rows in other systems. */
const SURVEY_RECORD = /^(record|response|study)id$/;
const PLACE = /site|store|shop|branch|hospital|clinic|ward|school|class|region|country|city|department|concept|type/;
/** Matches a file's name such as customers_2024.csv. */
const PEOPLE_FILE = new RegExp(`^(${PERSON}|people)s?[\\W\\d_]*\\.`, 'i');
/** Matches the last word of a key's heading. Turkey, hockey and whiskey only end like one. */
const KEY_WORD = new RegExp(
  `^((${PERSON}|${THING})?id|uuid|guid|.*(?<!tur|hoc|whis)key|no|nr|ref|reference|basket|receipt|invoice|encounter|session)$|([^a-z]id|番号|编号|번호|номер)$`,
);
/** A column such as `member` or `subject` with so few values is a category, and not a person. */
const MAX_CATEGORIES = 20;
/** Some people share an address or a policy. With fewer distinct values, a column truly repeats. */
const NEARLY_ALL = 0.9;

export const compact = (heading: string): string => sqlNameOf(heading).replaceAll('_', '');
/** Whether the heading is that of a number or code which only tells things apart. */
export const isKeyHeading = (heading: string): boolean =>
  KEY_WORD.test(wordsOf(heading).at(-1) ?? '') || wordsOf(heading)[0] === 'id';
/** Whether a column with this heading may be guessed to be the person. */
export const isSubjectHeading = (heading: string): boolean =>
  SUBJECT_HEADINGS.some((pattern) => pattern.test(compact(heading)));
/** Whether the heading says that each value stands for somebody. */
export const isPersonHeading = (heading: string): boolean =>
  PERSON_NUMBER.test(compact(heading)) || PERSON_REFERENCE.test(compact(heading));

/**
 * Like `isPersonHeading`, but also for customer_unique_id, which is never guessed as the person.
 */
export const mayNamePeople = (heading: string): boolean =>
  isPersonHeading(heading) || LASTING_NUMBER.test(compact(heading));

/** Captures the prefix of a serial number: the H of H7001, or the zero that pads 012345. */
const SERIAL = /^(\p{L}+[-_]?|0(?=\d{5}))\d+$/u;
/** A link looks like Patient/7. */
const ADDRESS_HASH_OR_LINK = /\S@\S|[\da-f-]{24}|^\p{L}+\/\S*\d/iu;

/**
 * Whether the cells look like ids: serial numbers with one prefix, or addresses, hashes or links.
 */
const hasReferences = (profile: Sketch): boolean => {
  const cells = examplesOf(profile).filter(isPresent);
  const prefixes = new Set(cells.map((cell) => SERIAL.exec(cell)?.[1]));
  const isOneSeries = prefixes.size === 1 && !prefixes.has(undefined);
  return isOneSeries || (cells.length > 0 && cells.every((cell) => ADDRESS_HASH_OR_LINK.test(cell)));
};

/**
 * Returns the columns that may be the real person, because they look like ids and repeat. In a file
 * of orders, customer_id repeats while `subject`, the order's id, does not.
 */
export const repeatedReferences = <C extends SketchedColumn>(subject: C, columns: readonly C[]): readonly C[] => {
  const isUnique = subject.profile.distinct >= NEARLY_ALL * subject.profile.rows;
  return columns.filter(({ heading, profile }) => {
    const { distinct, rows, variety } = profile;
    if (mayNamePeople(heading)) return distinct < Math.min(rows, subject.profile.distinct);
    if (!isUnique || distinct >= NEARLY_ALL * rows || variety <= MAX_CATEGORIES) return false;
    return !PLACE.test(compact(heading)) && (isKeyHeading(heading) || hasReferences(profile));
  });
};

const headingsOf = (columns: readonly SketchedColumn[]): string =>
  formatColumnNames(columns.map(({ heading }) => heading));
const asSubject = ({ heading }: Pick<SketchedColumn, 'heading'>): Message => mention('subject', sqlNameOf(heading));
const OTHERWISE = msg`Otherwise name the person with ${mention('subject', 'COLUMN')}`;

const adviceOn = (columns: readonly SketchedColumn[], rows: number): Message => {
  const likely = columns.find(({ heading }) => isPersonHeading(heading) || SURVEY_RECORD.test(compact(heading)));
  if (likely) return msg`If ${likely.heading} does, give ${asSubject(likely)}`;
  // An export puts the number of a row first.
  const unique = columns.find(
    ({ heading, profile }, i) => (i === 0 || isKeyHeading(heading)) && profile.distinct === rows,
  );
  const step = unique
    ? msg`give ${asSubject(unique)}, which differs in each row`
    : 'add a column id that numbers the rows';
  return msg`If each row is another person, ${step}`;
};

/** Returns a question if nothing but a heading such as `id` says that a column is the person. */
export const doubtAbout = (heading: string, path: string): Message | undefined =>
  ROW_OR_PERSON.test(compact(heading)) && !PEOPLE_FILE.test(basename(path))
    ? msg`Column ${heading} of ${path} may only number the rows, and one person's values could then become public. If each ${heading} is another person, add ${asSubject({ heading })}. ${OTHERWISE}.`
    : undefined;

/** Accepts the column, unless it may only number the rows and another looks like the person. */
const unlessRivalled = <C extends SketchedColumn>(column: C, columns: readonly C[], path: string): SubjectGuess<C> => {
  const rivals = doubtAbout(column.heading, path) ? repeatedReferences(column, columns) : [];
  const rival = rivals.find(({ heading }) => isPersonHeading(heading)) ?? rivals[0];
  if (!rival) return { column };
  const question = msg`Which column of ${path} names the person? ${column.heading} may only number the rows, since the values of ${headingsOf(rivals)} repeat. Give ${asSubject(rival)} if that is the person, or ${asSubject(column)} if each ${column.heading} is another person.`;
  return { question, isDoubt: true };
};

/** Returns the person's column, or a question for the user. `path` names the file in a question. */
export const guessSubject = <C extends SketchedColumn>(columns: readonly C[], path: string): SubjectGuess<C> => {
  const rows = Math.max(...columns.map(({ profile }) => profile.rows));
  // A short file has few people, so the limit shrinks with it.
  const maxCategories = Math.min(MAX_CATEGORIES, rows / 10);
  const varied = columns.filter(({ profile }) => profile.variety > maxCategories);
  for (const pattern of SUBJECT_HEADINGS) {
    const candidates = varied.filter(({ heading }) => pattern.test(compact(heading)));
    if (candidates.length === 1) return unlessRivalled(candidates[0]!, columns, path);
    if (candidates.length > 1) {
      const question = msg`Several columns of ${path} could name the person: ${headingsOf(candidates)}. Choose one, as in ${asSubject(candidates[0]!)}.`;
      return { question, isDoubt: true };
    }
  }
  const question = msg`No column of ${path} seems to name the person whom a row is about. ${adviceOn(columns, rows)}. ${OTHERWISE}; the file has ${headingsOf(columns)}.`;
  return { question, isDoubt: false };
};
