/**
 * Writes a model's formula in place of each score(name). That text is planned and signed, so neither `verify` nor a
 * Vault's owner needs the model's file (docs/design/models.md, "One row for each person").
 */
import type { FuncCall } from 'libpg-query';
import { mention, msg, perTool, quoteIdentifier, quoteLiteral } from '@scs/protocol/core';
import { MAX_SQL_TEXT_LENGTH } from '@scs/protocol/sql';
import type { FittedModel } from '../formats/model-file.ts';
import { predictionSql } from './predictor-sql.ts';
import { fitsItsTerms, scoreSql } from './score-sql.ts';
import type { Postgres } from '../postgres/postgres.ts';
import { as, findAll, functionName, lastName } from '../postgres/syntax-tree.ts';
import { located, Refusal, type SqlSource } from '../refusal.ts';
import { edited, type Edit, type EditedText } from './edits.ts';
import { parseTrees } from './parse.ts';

/** Finds the index of the class that is asked for. The default is the second of two. */
const classIndex = (name: string, model: FittedModel, wanted: string | undefined, call: FuncCall): number => {
  const classes = (model.kind === 'predictor' && model.classes) || [];
  if (wanted === undefined && classes.length <= 2) return 1;
  if (wanted !== undefined && classes.includes(wanted)) return classes.indexOf(wanted);
  if (classes.length === 0) throw new Refusal('SqlInvalid', `${name} lists no classes. Write score(${name}).`, call);
  const listed = classes.map(quoteLiteral);
  const message = `Name a class of ${name}, as in score(${name}, ${listed[0]}). It has ${listed.join(', ')}.`;
  throw new Refusal('SqlInvalid', message, call);
};

const formulaOf = (call: FuncCall, models: SqlSource['models']): string => {
  const { args = [] } = call;
  const wanted = as('A_Const', args.at(-1))?.sval?.sval;
  const names = (wanted === undefined ? args : args.slice(0, -1)).map((argument) =>
    lastName(as('ColumnRef', argument)?.fields),
  );
  const [name, table] = names;
  if (!name || names.length > 2 || names.includes('')) {
    const message =
      "Write score(MODEL), or score(MODEL, TABLE) to take the model's columns from one table of FROM. A class comes last, in quotes.";
    throw new Refusal('SqlInvalid', message, call);
  }
  const model = models?.get(name);
  if (!model) {
    const asOption = 'Give it in the option `models`.';
    const asFile = msg`Give kubectl symphony sql, try or audience its file with ${mention('model', `${name}=FILE`)}, or name it in spec.audience.models.`;
    const message = msg`There is no model ${name}. ${perTool({ library: asOption, python: asOption }, asFile)}`;
    throw new Refusal('SqlUnknownName', message, call);
  }
  const named = (column: string): string => [table ?? [], column].flat().map(quoteIdentifier).join('.');
  const index = classIndex(name, model, wanted, call);
  if (model.kind === 'predictor') return predictionSql(model, index, named);
  if (!fitsItsTerms(model))
    throw new Refusal('SqlInvalid', `The numbers of ${name} don't fit its terms. Write its file again.`, call);
  return scoreSql(model, named);
};

/** Undefined if the text calls no score. Throws Refusal. */
export const withScores = (given: string, models: SqlSource['models'], postgres: Postgres): EditedText | undefined => {
  if (!/\bscore\s*\(/i.test(given)) return undefined;
  const { trees, tokens } = parseTrees(given, postgres);
  const calls = findAll('FuncCall', trees).filter((call) => functionName(call) === 'score');
  const unnamed = findAll('ResTarget', trees).filter(({ name }) => name === undefined);
  const edits = calls.map((call): Edit => {
    const start = call.location ?? 0;
    const { end } = tokens.find((token) => token.start > start && token.text === ')')!;
    const isColumn = unnamed.some(({ val, location }) => as('FuncCall', val) === call && location === start);
    return { start, end, text: `(${formulaOf(call, models)})${isColumn ? ' AS "score"' : ''}` };
  });
  const whole = edited(given, edits);
  if (!whole || whole.text.length <= MAX_SQL_TEXT_LENGTH) return whole;
  const message = `With each score written out, the text has ${whole.text.length} characters, and a Task takes ${MAX_SQL_TEXT_LENGTH}. Compute the score once, in a subquery, or fit a model of fewer columns, classes or trees.`;
  throw new Refusal('SqlTooLarge', message, calls.at(-1));
};

/**
 * The text with nothing changed but its scores, so that it needs no model's file. Throws SqlError.
 */
export const textWithScores = (source: SqlSource, postgres: Postgres): string => {
  try {
    return withScores(source.text, source.models, postgres)?.text ?? source.text;
  } catch (error) {
    throw error instanceof Refusal ? located(error, source, error.location ?? 0) : error;
  }
};
