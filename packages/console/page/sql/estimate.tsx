/** The price and the error that SQL will have, and the settings that change them. */
import type { ComponentChildren } from 'preact';
import type { ExpectedError, SqlEstimate, SqlQuestion } from '../../src/api-sql.ts';
import { statedSettings } from '../../src/sql-question.ts';
import { errorText } from '../answer/values.ts';
import { FitForecast } from '../answer/fit-card.tsx';
import { formatCount, number, sym } from '../format.ts';
import { Figure } from '../parts.tsx';
import { useHasMoney } from '../has-money.ts';
import { LiftForecast } from './lift-forecast.tsx';

const MAX_UNFOLDED_STATEMENTS = 2;

/**
 * Describes a column's expected error, which is half the width of its confidence interval. While
 * the contribution bound is unknown, the error is given as a multiple of it (`timesBound`). If the
 * column is computed from sums, `from` names the sum that has this error.
 */
const expectedText = (error: ExpectedError): string => {
  const { from, halfWidth, timesBound, percent } = error;
  const size =
    halfWidth === undefined
      ? `${errorText(timesBound, {})} × the most that one person adds`
      : errorText(halfWidth, error);
  const text = percent === undefined ? size : `${size} (about ${percent} % of a typical cell)`;
  return from === undefined ? text : `from ${from} ${text}`;
};

const Errors = ({ statements, suppressedBelow }: SqlEstimate) => (
  <details open={statements.length <= MAX_UNFOLDED_STATEMENTS && !statements.some(({ lifts }) => lifts)}>
    <summary>Error in each cell, in 95 of 100 cases</summary>
    {statements.map(({ title, cells, errors }, i) => (
      <div>
        {statements.length > 1 && (
          <p>
            <b>{title ?? `Statement ${i + 1}`}</b> <span class="quiet">{formatCount(cells, 'cell')}</span>
          </p>
        )}
        <dl class="errors">
          {[...Map.groupBy(errors, ({ column }) => column)].map(([column, columnErrors]) => (
            <>
              <dt>
                <code>{column}</code>
              </dt>
              <dd>{columnErrors.map(expectedText).join(', and ')}</dd>
            </>
          ))}
        </dl>
      </div>
    ))}
    {statements.some(({ errors }) => errors.some(({ from }) => from !== undefined)) && (
      <p class="quiet">A column such as a mean is computed from noised sums. Its own error comes with the answer.</p>
    )}
    <p class="quiet">Cells of fewer than {number(suppressedBelow)} people are suppressed.</p>
  </details>
);

export const warningsOf = ({ statements }: SqlEstimate) =>
  [...new Set(statements.flatMap(({ warnings }) => warnings))].map((warning) => <p class="trouble">{warning}</p>);

/** With `isBrief`, the caller shows the warnings. */
export const Estimate = (estimate: SqlEstimate & { readonly isBrief?: boolean }) => {
  const { price, stored, findsBounds, quorum, budget, privacyLoss } = estimate;
  const hasMoney = useHasMoney();
  // A stored answer needs no forecast, which would only push its chart down.
  if (stored)
    return (
      <>
        <p class="quiet">The answer is stored, so it costs nothing.</p>
        {!estimate.isBrief && warningsOf(estimate)}
      </>
    );
  return (
    <>
      <div class="numbers" aria-live="polite">
        <Figure name={hasMoney ? 'Price, at most' : 'Vaults'} value={hasMoney ? sym(price) : number(quorum)}>
          {hasMoney && formatCount(quorum, 'Vault')} must answer.
          {findsBounds && ' A small task finds the bounds first.'}
        </Figure>
        <Figure name="Privacy budget, at most" value={budget.takes}>
          of {budget.of}; {budget.left} is left.
        </Figure>
        <Figure name="Privacy loss, at most" value={privacyLoss.figure}>
          {privacyLoss.meaning}.
        </Figure>
      </div>
      {!estimate.isBrief && warningsOf(estimate)}
      {estimate.statements
        .flatMap(({ lifts = [] }) => lifts)
        .map((lift) => (
          <LiftForecast {...lift} />
        ))}
      {estimate.forecast ? <FitForecast {...estimate.forecast} /> : <Errors {...estimate} />}
    </>
  );
};

/**
 * Returns the placeholder of the budget field, which says what applies while the field is empty.
 * That depends on the target error `within`, which is a share such as 2% or a plain number.
 */
const budgetHint = ({ within, fit }: SettingsProps['question']): string => {
  if (fit) return 'default';
  if (!within) return 'as needed';
  return within.includes('%') ? '10' : 'all';
};

/** Names the folded settings that decide whose data are asked, and how much is spent. */
const statedText = (question: SettingsProps['question']): string => {
  const { vaults, quorum, budget, within, fit } = statedSettings(question);
  const parts = [
    vaults && `Vaults: ${vaults}`,
    quorum && `Fewest Vaults: ${quorum}`,
    budget && `Budget: ${budget.replace(/\s*%?$/, ' %')}`,
    within && !fit && `Within: ${within}`,
  ];
  return parts.filter(Boolean).join(' · ');
};

type TypedSetting = Exclude<keyof SqlQuestion, 'sql' | 'fit' | 'fresh' | 'expect'>;
interface SettingsProps {
  readonly question: Omit<SqlQuestion, 'sql'>;
  /** The namespace that applies while its field is empty. */
  readonly namespace: string;
  /** Absent if the screen has its own field for the purpose. */
  readonly usages?: readonly string[];
  readonly change: (to: Partial<Record<TypedSetting, string>>) => void;
  readonly children?: ComponentChildren;
}
export const Settings = ({ question, namespace, usages, change, children }: SettingsProps) => {
  const field = (label: string, key: TypedSetting, placeholder: string) => (
    <label class="field">
      {label}
      <input
        type="text"
        inputMode={key === 'namespace' || key === 'vaults' || key === 'within' ? 'text' : 'decimal'}
        placeholder={placeholder}
        value={question[key] ?? ''}
        onInput={(event) => change({ [key]: event.currentTarget.value })}
      />
    </label>
  );
  return (
    <details>
      <summary>
        {usages ? 'Budget, accuracy and purpose' : 'Budget and accuracy'}{' '}
        <span class="quiet">{statedText(question)}</span>
      </summary>
      <div class="settings">
        {field(question.within ? 'Budget, at most %' : 'Budget, in %', 'budget', budgetHint(question))}
        {!question.fit && field('Accuracy, within ±', 'within', question.budget ? 'by budget' : '5%')}
        {!question.fit && field('Questions to come', 'questions', 'not known')}
        {field('Vaults', 'vaults', 'all')}
        {field('Fewest Vaults', 'quorum', 'all')}
        {usages && (
          <label class="field">
            Purpose
            <select value={question.usage} onChange={(event) => change({ usage: event.currentTarget.value })}>
              {usages.map((usage) => (
                <option>{usage}</option>
              ))}
            </select>
          </label>
        )}
        {field('Namespace', 'namespace', namespace)}
      </div>
      {children}
    </details>
  );
};
