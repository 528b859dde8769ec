/**
 * Finds the shop's name, which is near the top, in large print, and may have a legal form or a
 * trade in it.
 */
import { READING_LIMITS } from '@scs/protocol/task';
import { hasWord, foldText, type ReceiptEntry } from './entries.ts';
import { best, field, type ReadField } from './rows.ts';

const LEGAL_FORM = /\b(sdn|bhd|s\/b|ltd|limited|inc|llc|gmbh|plt|sarl)\b|公司|会社/;
const TRADE =
  /\b(enterprise|trading|restaurante?|restoran|cafe|coffee|mart|market|supermarket|shop|bakery|pizza|grill|kitchen|hotel|pharmacy|hardware|stationery|company)\b/;
const NO_NAME =
  /\b(jalan|jln|lot|street|st|ave|road|rd|blvd|tel|fax|phone|gst|reg|invoice|receipt|rechnung|date|welcome|thanks?|cash(ier)?|bill|www|taman|floor|copy|table|order|server|manager|guests?|customer|survey|feedback|chance|your)\b|^\W*(no\W*\d|\d{3})|@|\.com|\d:\d\d/;
const GREETING = /^\W*(welcome to|thanks?( you)? for (shopping|dining|visiting|choosing)( at)?) +/i;
/** Matches the second row of a name that wraps. */
const TAIL = /^\W*(co\W*)?(\(?m\)?\W*)?(sdn|bhd)|^\W*(restaurant|store|cafe|shop|market|hotel)\W*$|^&/i;
const REGISTER_NUMBER = /\(? ?\b(co\.? ?)?(reg|no)\b.*$|[(#]?\b\d{4,}.*$/i;
/** These labels name another company than the shop, in their own row or in the next. */
const BUYER =
  /^\W*((bill(ed)?|sold|ship|invoice|deliver(ed)?) to\b|(to|customer|cust|client|buyer|attn|kepada|kunde)( name)? ?:|rechnung an\b|facture a\b|购买方|客户)\W*/;
const OPERATOR = /^\W*((owned (and|&) )?(operated|owned|managed) by|(a )?(licensee|franchisee|member) of)\W*/;

/** Whether row `at` begins with the label, or follows a row that has only the label. */
const isNamedBy = (label: RegExp, rows: readonly ReceiptEntry[], at: number): boolean => {
  const before = foldText(rows[at - 1]?.text ?? '');
  return label.test(foldText(rows[at]!.text)) || (label.test(before) && !hasWord(before.replace(label, '')));
};

const scoreOfWords = (text: string): number =>
  LEGAL_FORM.test(text) ? 5 : Number(TRADE.test(text)) * 1.5 - Number(NO_NAME.test(text)) * 4;

export const merchantOf = (entries: readonly ReceiptEntry[]): ReadField<string> | undefined => {
  const head = entries.filter(({ text }) => hasWord(text) || BUYER.test(foldText(text))).slice(0, 8);
  const top = head.filter(({ amounts }, i) => amounts.length === 0 && !isNamedBy(BUYER, head, i));
  const tallest = Math.max(...top.map(({ height }) => height));
  // A row scores for its words, for being near the top, and for large print.
  const winner = best(
    top.map((row, i) => {
      const text = row.text.replace(GREETING, '').replace(new RegExp(OPERATOR, 'i'), '');
      const before = top[i - 1]?.text ?? '';
      const wordScore = isNamedBy(OPERATOR, top, i) ? -1 : scoreOfWords(foldText(text));
      const fullName = TAIL.test(text) || before.endsWith('&') ? `${before} ${text}` : text;
      return { whole: fullName, row, score: wordScore - i / 2 + (3 * row.height) / tallest };
    }),
  );
  const name = winner?.whole
    .replace(REGISTER_NUMBER, '')
    .replaceAll(/^[^\p{L}\d]+|[^\p{L}\d).]+$/gu, '')
    .replaceAll(/ +/g, ' ');
  // With two companies the confidence is lower, because either may be the buyer.
  const companies = top.filter(({ text }, i) => LEGAL_FORM.test(foldText(text)) && !isNamedBy(OPERATOR, top, i));
  const maxConfidence = new Set(companies.map(({ text }) => foldText(text).slice(0, 6))).size > 1 ? 0.7 : 0.9;
  return winner && name
    ? field(
        name.slice(0, READING_LIMITS.name).toWellFormed(),
        winner.row.confidence * Math.min(maxConfidence, 0.45 + winner.score / 12),
      )
    : undefined;
};
