/** Completes a text to the one that is signed, and leads refusals back to the text as given. */
import type { Catalogue } from '@scs/protocol/catalogue';
import type { Postgres } from '../postgres/postgres.ts';
import { located, Refusal, type SqlError, type SqlSource } from '../refusal.ts';
import type { EditedText } from './edits.ts';
import { withLookups } from './lookup-text.ts';
import { withScores } from './score-text.ts';
import { withToday } from './today.ts';

export interface SignedText {
  readonly source: SqlSource;
  /** The date that was written in for current_date, if the text uses it. */
  readonly today: string | undefined;
  /** A refusal without a place of its own points at `start`, a byte of the signed text. */
  readonly locate: (refusal: Refusal, start?: number) => SqlError;
}

/** Writes today's date, the models' scores and the lookups into the text. Throws SqlError. */
export const signedText = (
  given: SqlSource,
  catalogue: Catalogue,
  postgres: Postgres,
  today: string | undefined,
): SignedText => {
  const steps: EditedText[] = [];
  const text = (): string => (steps.at(-1) ?? given).text;
  const add = (step: EditedText | undefined): void => {
    if (step) steps.push(step);
  };
  const locate: SignedText['locate'] = (refusal, start = 0) => {
    let offset = refusal.location ?? start;
    for (const step of steps.toReversed()) offset = step.originOf(offset);
    return located(refusal, given, offset);
  };
  try {
    const dated = today === undefined ? undefined : withToday(text(), today, postgres);
    add(dated);
    // A lookup keeps only the columns that the text names, and a model may name some.
    add(withScores(text(), given.models, postgres));
    add(withLookups(text(), given.lookups, catalogue, postgres));
    return { source: { name: given.name, text: text() }, today: dated ? today : undefined, locate };
  } catch (error) {
    throw error instanceof Refusal ? locate(error) : error;
  }
};
