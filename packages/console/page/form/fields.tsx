/** The form fields of a question, derived from the catalogue. */
import type { AttributeChoice, Choices, DomainChoice } from '../../src/api.ts';
import { asksInSql, conditionOn, type DraftCondition, type QuestionDraft, type TypedField } from './draft.ts';
import { Card } from '../parts.tsx';
import { capitalizeFirst, formatCount, humanize } from '../format.ts';
import { IfMoney } from '../has-money.ts';

interface ConditionFieldsProps {
  readonly of: AttributeChoice;
  readonly condition: DraftCondition;
  readonly change: (to: DraftCondition) => void;
}
const ConditionFields = ({
  of: { name, description, kind, buckets, finest },
  condition,
  change,
}: ConditionFieldsProps) => {
  const has = (bucket: string) => condition.in?.includes(bucket) ?? false;
  const toggle = (bucket: string) =>
    change({ ...condition, in: buckets.filter((other) => has(other) !== (other === bucket)) });
  const day = (label: string, end: 'from' | 'until') => (
    <label class="field">
      {label}
      <input
        type="date"
        value={condition[end]}
        onInput={(event) => change({ ...condition, [end]: event.currentTarget.value })}
      />
    </label>
  );
  return (
    <div class="condition" role="group" aria-label={capitalizeFirst(humanize(name))}>
      <div>
        <b>{capitalizeFirst(humanize(name))}</b>
        <p class="quiet">
          {description} At least {formatCount(finest, kind === 'day' ? 'day' : 'value')}.
        </p>
      </div>
      {kind === 'day' ? (
        <div class="fields">
          {day('From', 'from')}
          {day('Until before', 'until')}
        </div>
      ) : (
        <div class="row">
          {buckets.map((bucket) => (
            <button class="chip" aria-pressed={has(bucket)} onClick={() => toggle(bucket)}>
              {humanize(bucket)}
            </button>
          ))}
        </div>
      )}
    </div>
  );
};

interface ConditionsProps {
  readonly title: string;
  readonly attributes: readonly AttributeChoice[];
  readonly chosen: readonly DraftCondition[];
  readonly change: (to: readonly DraftCondition[]) => void;
}
/**
 * Edits a list of conditions. The buttons that add and remove a condition stay in place, so the
 * focus is never lost.
 */
const Conditions = ({ title, attributes, chosen, change }: ConditionsProps) => {
  const usable = attributes.filter(({ kind }) => kind !== 'number');
  const conditionFor = ({ name }: AttributeChoice) => chosen.find(({ attribute }) => attribute === name);
  // Keep the catalogue's order, so that the same question gets the same name.
  const setCondition = (choice: AttributeChoice, to?: DraftCondition) =>
    change(usable.flatMap((other) => (other === choice ? to : conditionFor(other)) ?? []));
  return (
    <div class="stack close" role="group" aria-label={title}>
      <h3>{title}</h3>
      <div class="row">
        {usable.map((choice) => (
          <button
            class="adds"
            aria-pressed={conditionFor(choice) !== undefined}
            onClick={() => setCondition(choice, conditionFor(choice) ? undefined : conditionOn(choice))}
          >
            <span aria-hidden="true">{conditionFor(choice) ? '×' : '+'} </span>
            {capitalizeFirst(humanize(choice.name))}
          </button>
        ))}
      </div>
      {usable.map((choice) => {
        const condition = conditionFor(choice);
        return (
          condition && (
            <ConditionFields
              key={choice.name}
              of={choice}
              condition={condition}
              change={(to) => setCondition(choice, to)}
            />
          )
        );
      })}
    </div>
  );
};

interface FormProps {
  readonly draft: QuestionDraft;
  readonly domain: DomainChoice;
  readonly choices: Choices;
  /** The values that apply to empty fields. */
  readonly defaults: Partial<Record<TypedField, string>>;
  readonly change: (to: Partial<QuestionDraft>) => void;
}
export const Form = ({ draft, domain: { attributes, description }, choices, defaults, change }: FormProps) => {
  const { template } = draft;
  const select = (label: string, key: TypedField | 'domain', options: readonly string[]) => (
    <label class="field">
      {label}
      <select value={draft[key]} onChange={(event) => change({ [key]: event.currentTarget.value })}>
        {options.map((option) => (
          <option value={option}>{humanize(option) || 'nothing'}</option>
        ))}
      </select>
    </label>
  );
  const inputProps = (key: TypedField) => ({
    value: draft[key],
    onInput: ({ currentTarget }: { currentTarget: HTMLInputElement }) => change({ [key]: currentTarget.value }),
  });
  const integerField = (label: string, key: TypedField) => (
    <label class="field">
      {label}
      <input type="number" min={1} placeholder={key === 'quorum' ? 'all' : ''} {...inputProps(key)} />
    </label>
  );
  const textField = (label: string, key: TypedField) => (
    <label class="field">
      {label}
      <input type="text" placeholder={defaults[key]} {...inputProps(key)} />
    </label>
  );
  const names = (fits: (attribute: AttributeChoice) => boolean) => attributes.filter(fits).map(({ name }) => name);
  const trainsModel = template === 'Propensity model';
  return (
    <>
      <Card title="Question">
        <div class="stack close">
          <div class="fields">
            {select(
              'Domain',
              'domain',
              choices.domains.map(({ name }) => name),
            )}
            {select('Purpose', 'usage', choices.usages)}
          </div>
          <p class="quiet">
            {description} Only subjects who consent to {draft.usage} take part.
          </p>
        </div>
        {trainsModel && (
          <Conditions
            title="Predict who has a record with"
            attributes={attributes}
            chosen={draft.label}
            change={(label) => change({ label })}
          />
        )}
        <Conditions
          title={trainsModel ? 'Learn from how often they had each of' : 'Conditions'}
          attributes={attributes}
          chosen={draft.where}
          change={(where) => change({ where })}
        />
        <div class="fields">
          {template === 'Average' &&
            select(
              'Average of',
              'measured',
              names(({ kind }) => kind === 'number'),
            )}
          {template === 'Eligibility' && integerField('Matching records, at least', 'records')}
          {trainsModel && integerField('Count records up to', 'records')}
          {!trainsModel &&
            template !== 'Eligibility' &&
            select('Group by', 'groupBy', ['', ...names(({ groupable }) => groupable)])}
          {(template === 'Audience' || template === 'Eligibility') &&
            integerField('Days that Vaults keep the audience', 'keepDays')}
        </div>
      </Card>
      {!asksInSql(draft) && (
        <Card title="Precision">
          <div>
            <label class="field">
              Epsilon {draft.epsilon} in each Vault
              <input type="range" min={0.01} step={0.01} max={choices.maxEpsilon} {...inputProps('epsilon')} />
            </label>
            <p class="spread quiet">
              <span>More private, cheaper</span>
              <span>Less noise</span>
            </p>
          </div>
          <details>
            <summary>Name, namespace and limits</summary>
            <div class="fields">
              {textField('Name', 'name')}
              {textField('Namespace', 'namespace')}
              <IfMoney>{textField('Highest fee, in SYM', 'maxFee')}</IfMoney>
              {textField('Vaults, if not all', 'vaults')}
              {integerField('Fewest Vaults', 'quorum')}
              {integerField('Smallest group', 'minimum')}
            </div>
          </details>
        </Card>
      )}
    </>
  );
};
