/** Warns where a text is ordered against a date. PostgreSQL orders them by their characters too. */
import { noteOf } from '@scs/protocol/core';
import { valuesOf } from '../algebra/facts.ts';
import type { Value } from '../algebra/value.ts';
import { aboutColumn, warnAndNote, type Scope } from '../bind/scope.ts';

const MONTH = '(jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)[a-z]*';
const DATE_FORMS = [
  /^\d{1,4}[-/.]\d\d?[-/.]\d{1,4}/,
  /^[12]\d{3}[-/]\d\d?$/,
  /^(19|2[0-2])\d\d(0[1-9]|1[0-2])[0-3]\d/,
  new RegExp(String.raw`^(\d{1,4}[-/. ]*${MONTH}|${MONTH})[-/. ]*\d`, 'i'),
];
/** Texts of one of these forms have the order of their days. */
const ORDERED_FORMS = [/^\d{4}(-\d\d){0,2}( |$)/, /^\d{4}(\/\d\d){1,2}$/, /^\d{8}$/];

export const READ_AS_DATE =
  "To compare days, make it a date: declare that type, and give its format in the file's mapping.";

export const warnOfTextDates = (sides: readonly Value[], { context, relation }: Scope): void => {
  const text = sides.find(({ type, expression }) => type === 'text' && expression.op !== 'constant');
  if (!text || sides.some(({ type }) => type !== 'text' && type !== 'unknown')) return;
  const lists = sides.map(({ expression }) => valuesOf(expression, relation.facts).points?.map(String));
  const known = lists.flatMap((list) => list ?? []);
  if (!known.some((value) => DATE_FORMS.some((form) => form.test(value)))) return;
  if (lists.every(Boolean) && ORDERED_FORMS.some((form) => known.every((value) => form.test(value)))) return;
  warnAndNote(
    context,
    noteOf(
      'date-ordered-as-text',
      `${text.source?.name ?? 'A compared value'} is text, so it is ordered by its characters and not as a date. The answer is wrong unless both sides are written as YYYY-MM-DD. ${READ_AS_DATE}`,
      aboutColumn(text.source),
    ),
  );
};
