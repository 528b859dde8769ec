/** Chooses between a table and a model, and says which columns play which part in the model. */
import type { FitChoice, FitKind } from '../../src/api-fit.ts';
import type { SqlQuestion } from '../../src/api-sql.ts';
import { withFit } from '../../src/sql-question.ts';
import { useApi } from '../server.ts';

const KINDS: readonly (readonly [FitKind, string])[] = [
  ['predictor', 'Predictor'],
  ['linear', 'Linear regression'],
  ['logistic', 'Logistic regression'],
  ['poisson', 'Poisson regression'],
  ['survival', 'Survival curves'],
  ['cox', 'Cox regression'],
];

interface RolesProps {
  readonly sql: string;
  readonly fit: FitChoice;
  readonly choose: (fit: FitChoice) => void;
}
const Roles = ({ sql, fit, choose }: RolesProps) => {
  const columns = useApi('rowColumns', { sql }, { delayMs: 250 }).value ?? [];
  const role = (label: string, key: 'label' | 'time' | 'event' | 'by', none = 'Choose…') => (
    <label class="field" key={key}>
      {label}
      <select
        value={fit[key] ?? ''}
        onChange={(event) => choose({ ...fit, [key]: event.currentTarget.value || undefined })}
      >
        <option value="">{none}</option>
        {[...new Set([...columns, fit[key] ?? []].flat())].map((name) => (
          <option key={name} value={name}>
            {name}
          </option>
        ))}
      </select>
    </label>
  );
  if (fit.kind === 'poisson')
    return (
      <>
        {role('Count', 'label')}
        {role('Exposure time', 'time', 'The same for all')}
      </>
    );
  if (fit.kind !== 'survival' && fit.kind !== 'cox') return role('Column to predict', 'label');
  return (
    <>
      {role('Time', 'time')}
      {role('Event', 'event')}
      {fit.kind === 'survival' && role('A curve for each', 'by', 'One for all')}
      <label class="field">
        Until
        <input
          type="text"
          inputMode="numeric"
          maxLength={9}
          placeholder="the end"
          value={fit.until ?? ''}
          onInput={(event) =>
            choose({ ...fit, until: Number(/^\d*/.exec(event.currentTarget.value)?.[0]) || undefined })
          }
        />
      </label>
    </>
  );
};

interface FitFieldsProps {
  readonly question: SqlQuestion;
  readonly change: (to: Partial<SqlQuestion>) => void;
}
export const FitFields = ({ question, change }: FitFieldsProps) => {
  const { sql, fit } = question;
  const chooseKind = (value: string) => {
    const kind = KINDS.find(([name]) => name === value)?.[0];
    change(withFit(question, kind && { ...fit, kind }));
  };
  return (
    <div class="fit-fields">
      <label class="field">
        Answer with
        <select value={fit?.kind ?? ''} onChange={(event) => chooseKind(event.currentTarget.value)}>
          <option value="">Table and chart</option>
          {KINDS.map(([kind, name]) => (
            <option value={kind}>{name}</option>
          ))}
        </select>
      </label>
      {fit && <Roles sql={sql} fit={fit} choose={(chosen) => change({ fit: chosen })} />}
    </div>
  );
};
