/**
 * Plans a lookalike: a fit whose statement matches people across Vaults (docs/design/models.md, "Lookalikes"). It runs
 * as one join, which releases the moments: the sums of the features and of their products.
 */
import { mention, msg } from '@scs/protocol/core';
import type { Catalogue, Identifier } from '@scs/protocol/catalogue';
import type { FitSpec } from '@scs/protocol/plan';
import { tablesOf } from '@scs/protocol/sql';
import {
  checkDistinct,
  fitSpecOf,
  identifierIn,
  modelColumns,
  parseStatements,
  planReport,
  planRows,
  Refusal,
  signedText,
  SqlError,
  type Report,
  type RowColumn,
  type SqlSource,
} from '@scs/planner';
import type { Postgres } from '@scs/planner/postgres';
import { MAX_JOINED_TERMS } from '@scs/planner/formats';
import { featureTerms, momentsSql } from '@scs/statistics/fit';

/** The product of two wider numbers could saturate in the joiner. */
const WIDEST = 1e7;

/** Returns the first statement's text and the identifier that it matches people by, if any. */
const matchingIn = (
  source: SqlSource,
  catalogue: Catalogue,
  postgres: Postgres,
  today: string | undefined,
): { readonly identifier: Identifier; readonly text: string } | undefined => {
  const signed = signedText(source, catalogue, postgres, today);
  try {
    const [first] = parseStatements(signed.source.text, postgres);
    const identifier = first && identifierIn(first.select, tablesOf(catalogue));
    return identifier && { identifier, text: first.text };
  } catch (error) {
    throw error instanceof Refusal ? signed.locate(error) : error;
  }
};

/** The columns that a fit can read, within a Vault or across them. Throws SqlError. */
export const fitColumnNames = (
  source: SqlSource,
  catalogue: Catalogue,
  postgres: Postgres,
  today?: string,
): string[] => {
  const matching = matchingIn(source, catalogue, postgres, today);
  const { columns } = planRows(source, catalogue, postgres, today, matching && { matchedBy: matching.identifier });
  return columns.map(({ name }) => name);
};

/** Refuses a decimal column, and an integer column whose range is too wide. */
const checkWhole = ({ name, values: { type, low, high }, refusal }: RowColumn): void => {
  if (type === 'decimal')
    throw refusal(
      'SqlUnsupported',
      `Across Vaults, ${name} must be a whole number. Count it in a smaller unit, as in sum(round(price * 100)).`,
    );
  if (type === 'integer' && high - low > WIDEST)
    throw refusal(
      'SqlUnsupported',
      `Across Vaults, the range of ${name} is at most ten million wide. Lower its limit.`,
    );
};

/**
 * Plans the report of the fit's moments. Undefined unless the statement uses an identifier. Throws
 * SqlError or UsageError.
 */
export const planLookalike = (
  source: SqlSource,
  options: FitSpec,
  catalogue: Catalogue,
  postgres: Postgres,
  today?: string,
): Report | undefined => {
  const fit = fitSpecOf(options);
  const matching = matchingIn(source, catalogue, postgres, today);
  if (!matching) return undefined;
  const rows = planRows(source, catalogue, postgres, today, { matchedBy: matching.identifier });
  if (fit.kind !== 'logistic')
    throw rows.refusal(
      'SqlUnsupported',
      `Only fit logistic matches people across Vaults. For fit ${fit.kind}, read the tables of one Vault.`,
    );
  if (fit.rounds !== undefined)
    throw rows.refusal('SqlUnsupported', msg`A fit across Vaults is one Task. Leave out ${mention('rounds')}.`);
  if ((fit.formula ?? fit.risks) !== undefined)
    throw rows.refusal(
      'SqlUnsupported',
      msg`A fit across Vaults takes neither ${mention('formula')} nor ${mention('risks')}. Name its ${mention('label')}.`,
    );
  checkDistinct(rows.columns);
  const columns = modelColumns(rows, fit, MAX_JOINED_TERMS).map(({ description }) => description);
  for (const column of rows.columns) checkWhole(column);
  const lookalike = { label: columns.at(-1)!.name, terms: featureTerms(columns) };
  const text = momentsSql(matching.text, lookalike);
  try {
    return { ...planReport({ name: source.name, text, lookalike }, catalogue, postgres), today: rows.today };
  } catch (error) {
    // The error's position refers to the generated SQL, which the user has not seen.
    throw error instanceof SqlError ? rows.refusal('SqlUnsupported', error.reasonWording) : error;
  }
};
