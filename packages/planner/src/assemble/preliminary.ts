/**
 * Collects the questions that must be answered before a statement can be planned. Planning goes on with placeholders,
 * so that mistakes and the price show before anything is paid.
 *
 * For example, WHERE spend > (SELECT avg(spend) FROM purchase) needs the noised mean first. Such an
 * answer is called a finding. It is written into the text, which is then planned again.
 * A block is a SELECT that aggregates across people, and its cells are its groups.
 */
import { hash } from 'node:crypto';
import type { SelectStmt } from 'libpg-query';
import { noteOf, type Note } from '@scs/protocol/core';
import { as, rewrite } from '../postgres/syntax-tree.ts';
import type { Preliminaries, SideSearches } from '../bind/scope.ts';
import type { Block, OutputColumn, PlannedStatement, PreliminaryQuestion } from '../model.ts';
import { findingsIn, type Finding } from '../parse/findings.ts';
import { OTHER_KEY } from '../formats/found-keys.ts';
import { isBySite } from '../formats/site-key.ts';
import { Refusal } from '../refusal.ts';
import type { Over } from './assemble.ts';
import { aggregatesOf } from './sums-statements.ts';

/** The share of the budget that a subquery across people gets. */
const SUBQUERY_SHARE = 1 / 3;
/** A question's id has so many hexadecimal digits of its hash. */
const ID_LENGTH = 12;

/**
 * The columns of a finding's rows: each group key, each key's GROUPING() flag, and each measure.
 */
const columnsOf = (block: Block): OutputColumn[] => [
  ...['key', 'grouped'].flatMap((name) =>
    Array.from({ length: block.keyCount }, (_, i) => ({ name: `${name}${i}`, measures: [], direct: true })),
  ),
  ...block.measures.map((measure, i) => ({ name: `value${i}`, measures: [{ block, measure }], direct: true })),
];

/** A statement that shows the block's cells as they are. */
const statementOf = (block: Block, text: string, over: Over): PlannedStatement => {
  const columns = columnsOf(block);
  const typed = columns.map(({ name, measures }) => `${name} ${measures.length > 0 ? 'numeric' : 'text'}`);
  const postProcessing = { sql: `SELECT * FROM json_to_recordset($1) cells (${typed.join(', ')})` };
  return {
    text,
    title: undefined,
    blocks: [block],
    aggregates: aggregatesOf(over, block),
    columns,
    postProcessing,
    unlimitedPostProcessing: postProcessing,
    aggregatesChosenRows: false,
    warnings: [],
    notes: [noteOf('preliminary-task', 'This Task only prepared the statement. A later Task holds its answer.')],
  };
};

/** A finding with one row, laid out as in `columnsOf`. Each key has its first cell. */
const placeholderOf = ({ keyCount, groupings, measures }: Block): Finding => {
  const [grouping] = groupings;
  const keys = Array.from({ length: keyCount }, (_, i) => {
    const dimension = grouping?.dimensions[grouping.keys.indexOf(i)];
    return dimension?.cells[0]?.toString() ?? null;
  });
  const groupedFlags = keys.map(() => '0');
  const values = measures.map(() => '1');
  return { rows: [[...keys, ...groupedFlags, ...values]] };
};

/** A finding's rows as the post-processing reads them. It wants each `valueN` as `shownN` too. */
const findingJson = ({ rows }: Finding, block: Block): string => {
  const columns = columnsOf(block);
  const records = rows.map((row) => {
    const record: Record<string, unknown> = {};
    for (const [i, { name }] of columns.entries()) {
      record[name] = row[i];
      if (name.startsWith('value')) record[name.replace('value', 'shown')] = row[i];
    }
    return record;
  });
  return JSON.stringify(records);
};

const rounded = (number: string | number | null | undefined): string =>
  number === null || number === undefined ? 'unknown' : String(Number(Number(number).toPrecision(6)));

const subqueryNote = ({ rows, intervals }: Finding): Note => {
  const values = intervals?.map(([low, high], i) => `${rounded(rows[0]?.[i])} (${rounded(low)} to ${rounded(high)})`);
  const result = values?.join(' and ') ?? `${rows.length} cells that were not suppressed`;
  return noteOf(
    'noised-subquery',
    `May be biased: a subquery across people was answered first, with noise, and gave ${result}. Its error leaves the intervals open. To close them, write that result into the statement.`,
  );
};

export class PreliminaryQuestions implements Preliminaries, SideSearches {
  /** The unanswered questions by their ids. Each may hold placeholders for earlier answers. */
  readonly open = new Map<string, PreliminaryQuestion>();
  /** The same for searches of one side of a join. */
  readonly openSearches = new Map<string, readonly string[]>();
  readonly notes: Note[] = [];
  mayBeBiased = false;
  readonly #cells = new Map<Block, string>();
  readonly #text: string;
  readonly #over: Over;

  /** `over` has the identifier of a join, whose sides are not known yet. */
  constructor(text: string, over: Over = []) {
    this.#over = over;
    this.#text = text;
  }

  answerTo(block: Block, purpose: PreliminaryQuestion['purpose'], share: number): Finding | undefined {
    const bySite = block.groupings.find(isBySite);
    if (bySite) {
      const message =
        "People's rows can't depend on a result by vault. Ask for it first, and then ask each Vault with its own value, as in WHERE vault = 'NAME'.";
      throw new Refusal('SqlMixesPeople', message, bySite.location);
    }
    const statement = statementOf(block, this.#text, this.#over);
    // After an edit of the text, a finding counts only if its question is still the same.
    const question = JSON.stringify([statement.aggregates.map(({ key }) => key), block.measures]);
    const id = hash('sha256', question).slice(0, ID_LENGTH);
    const finding = findingsIn(this.#text)[id];
    if (!finding) this.open.set(id, { id, purpose, share, statement });
    return finding;
  }

  keysOf(texts: readonly string[]): string[] | undefined {
    const id = hash('sha256', JSON.stringify(texts)).slice(0, ID_LENGTH);
    const found = findingsIn(this.#text)[id]?.rows[0];
    if (!found) this.openSearches.set(id, texts);
    return found && [...new Set(found)].flatMap((key) => (key === null || key === OTHER_KEY ? [] : key));
  }

  cellsOf(block: Block): string {
    const finding = this.answerTo(block, 'subquery', SUBQUERY_SHARE) ?? placeholderOf(block);
    this.notes.push(subqueryNote(finding));
    this.mayBeBiased = true;
    const json = findingJson(finding, block);
    this.#cells.set(block, json);
    return json;
  }

  /**
   * Returns the blocks that the statement must still ask, and its SELECT adjusted to them. An
   * answered block is left out, unless a column shows it and so needs its confidence interval.
   */
  remaining(
    allBlocks: readonly Block[],
    select: SelectStmt,
    columns: readonly OutputColumn[],
  ): { blocks: Block[]; select: SelectStmt } {
    const shown = new Set(columns.flatMap(({ measures, key }) => [key, ...measures].map((one) => one?.block)));
    const blocks = allBlocks.filter((block) => shown.has(block) || !this.#cells.has(block));
    // The parameter $n stands for the cells of the nth block. Answered cells become a constant.
    const renumbered = rewrite(select, (node) => {
      const number = as('ParamRef', node)?.number;
      const block = number === undefined ? undefined : allBlocks[number - 1];
      if (!block) return undefined;
      if (blocks.includes(block)) return { ParamRef: { number: blocks.indexOf(block) + 1 } };
      return { A_Const: { sval: { sval: this.#cells.get(block)! } } };
    });
    return { blocks, select: renumbered };
  }
}
