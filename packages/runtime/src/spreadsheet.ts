/** Keeps a spreadsheet from running another party's text in a CSV file as a formula. */

const AT_START = /^(?=[=+\-@\t\r])/;
/**
 * A spreadsheet that splits at semicolons or tabs does not see our quotes around a field, so a cell
 * can begin within one. A plain number, as in "3;-2", is no formula.
 */
const WITHIN = /(?<=[;\t\r\n])(?="*[=+\-@])(?![+-][\d.]+(?:[;\t\r\n]|$))/g;

/** Puts an apostrophe wherever a formula could begin. */
export const withoutFormulas = (text: string): string => text.replaceAll(WITHIN, "'").replace(AT_START, "'");
