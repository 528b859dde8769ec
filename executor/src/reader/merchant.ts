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
/** Matches addresses, contact details and a till's usual phrases. */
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
const OUTER_PUNCTUATION = /^[^\p{L}\d]+|[^\p{L}\d).]+$/gu;

/** The name is among the first so many rows that have words. */
const HEAD_ROWS = 8;
/** Rows that agree in their first so many characters name the same company. */
const COMPANY_PREFIX = 6;
const SCORE = { legalForm: 5, trade: 1.5, noName: -4, operator: -1, perRowDown: -0.5, tallestPrint: 3 };
/** The certainty is `base` at a score of 0, and rises by 1 over `scoreSpan` points. */
const CERTAINTY = { base: 0.45, scoreSpan: 12, most: 0.9, mostAmongCompanies: 0.7 };

interface Candidate {
  readonly text: string;
  readonly confidence: number;
  readonly score: number;
}

/** Whether row `at` begins with the label, or follows a row that has only the label. */
const isNamedBy = (label: RegExp, rows: readonly ReceiptEntry[], at: number): boolean => {
  const before = foldText(rows[at - 1]?.text ?? '');
  return label.test(foldText(rows[at]!.text)) || (label.test(before) && !hasWord(before.replace(label, '')));
};

const scoreOfWords = (text: string): number => {
  if (LEGAL_FORM.test(text)) return SCORE.legalForm;
  return Number(TRADE.test(text)) * SCORE.trade + Number(NO_NAME.test(text)) * SCORE.noName;
};

/** A row scores for its words, for being near the top, and for large print. */
const candidatesIn = (rows: readonly ReceiptEntry[]): Candidate[] => {
  const tallest = Math.max(...rows.map(({ height }) => height));
  return rows.map((row, i) => {
    const text = row.text.replace(GREETING, '').replace(new RegExp(OPERATOR, 'i'), '');
    const above = rows[i - 1]?.text ?? '';
    const isWrapped = TAIL.test(text) || above.endsWith('&');
    const wordScore = isNamedBy(OPERATOR, rows, i) ? SCORE.operator : scoreOfWords(foldText(text));
    return {
      text: isWrapped ? `${above} ${text}` : text,
      confidence: row.confidence,
      score: wordScore + i * SCORE.perRowDown + (SCORE.tallestPrint * row.height) / tallest,
    };
  });
};

const countCompanies = (rows: readonly ReceiptEntry[]): number => {
  const companies = rows.filter(({ text }, i) => LEGAL_FORM.test(foldText(text)) && !isNamedBy(OPERATOR, rows, i));
  return new Set(companies.map(({ text }) => foldText(text).slice(0, COMPANY_PREFIX))).size;
};

export const merchantOf = (entries: readonly ReceiptEntry[]): ReadField<string> | undefined => {
  const head = entries.filter(({ text }) => hasWord(text) || BUYER.test(foldText(text))).slice(0, HEAD_ROWS);
  const rows = head.filter(({ amounts }, i) => amounts.length === 0 && !isNamedBy(BUYER, head, i));
  const winner = best(candidatesIn(rows));
  if (!winner) return undefined;
  const name = winner.text.replace(REGISTER_NUMBER, '').replaceAll(OUTER_PUNCTUATION, '').replaceAll(/ +/g, ' ');
  if (name === '') return undefined;
  // With two companies the confidence is lower, because either may be the buyer.
  const most = countCompanies(rows) > 1 ? CERTAINTY.mostAmongCompanies : CERTAINTY.most;
  const certainty = Math.min(most, CERTAINTY.base + winner.score / CERTAINTY.scoreSpan);
  return field(name.slice(0, READING_LIMITS.name).toWellFormed(), winner.confidence * certainty);
};
