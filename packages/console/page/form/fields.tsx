/** The form fields of a question, derived from the catalogue. */
import type { ComponentChildren } from 'preact';
import type { AttributeChoice, Choices, DomainChoice } from '../../src/api.ts';
import type { Period } from '../../src/api-sql.ts';
import { asksInSql, conditionOn, type DraftCondition, type QuestionDraft, type TypedField } from './draft.ts';
import { Card } from '../parts.tsx';
import { capitalizeFirst, formatCount, humanize } from '../format.ts';
import { IfMoney } from '../has-money.ts';

interface ConditionFieldsProps {
  readonly of: AttributeChoice;
  readonly condition: DraftCondition;
  readonly covered: Period | undefined;
  readonly change: (to: DraftCondition) => void;
}
const ConditionFields = ({
  of: { name, description, kind, buckets, finest },
  condition,
  covered,
  change,
}: ConditionFieldsProps): ComponentChildren => {
  const has = (bucket: string): boolean => condition.in?.includes(bucket) ?? false;
  const toggle = (clicked: string): void =>
    change({ ...condition, in: buckets.filter((bucket) => (bucket === clicked ? !has(bucket) : has(bucket))) });
  const day = (label: string, end: 'from' | 'until'): ComponentChildren => (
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
          {kind === 'day' && covered && ` The Vaults say that they cover ${covered.first} to ${covered.last}.`}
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
  readonly domain: DomainChoice;
  readonly chosen: readonly DraftCondition[];
  readonly change: (to: readonly DraftCondition[]) => void;
}
/**
 * Edits a list of conditions. The buttons that add and remove a condition stay in place, so the
 * focus is never lost.
 */
const Conditions = ({ title, domain: { attributes, covered }, chosen, change }: ConditionsProps): ComponentChildren => {
  const usable = attributes.filter(({ kind }) => kind !== 'number');
  const conditionFor = ({ name }: AttributeChoice) => chosen.find(({ attribute }) => attribute === name);
  // Keep the catalogue's order, so that the same question gets the same name.
  const setCondition = (choice: AttributeChoice, to?: DraftCondition): void => {
    const conditions = usable.map((other) => (other === choice ? to : conditionFor(other)));
    change(conditions.filter((condition) => condition !== undefined));
  };
  return (
    <div class="stack close" role="group" aria-label={title}>
      <h3>{title}</h3>
      <div class="row">
        {usable.map((choice) => (
          <button
            class="adds"
            aria-pressed={conditionFor(choice) !== undefined}
            onClick={() => setCondition(choice, conditionFor(choice) ? undefined : conditionOn(choice, covered))}
          >
            <span aria-hidden="true">{conditionFor(choice) ? '×' : '+'} </span>
            {capitalizeFirst(humanize(choice.name))}
          </button>
        ))}
      </div>
      {usable.map((choice) => {
        const condition = conditionFor(choice);
        if (!condition) return null;
        return (
          <ConditionFields
            key={choice.name}
            of={choice}
            condition={condition}
            covered={covered}
            change={(to) => setCondition(choice, to)}
          />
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

interface InputBinding {
  readonly value: string;
  readonly onInput: (event: { currentTarget: HTMLInputElement }) => void;
}
const boundTo = ({ draft, change }: FormProps, key: TypedField): InputBinding => ({
  value: draft[key],
  onInput: ({ currentTarget }) => change({ [key]: currentTarget.value }),
});

const selectField = (
  { draft, change }: FormProps,
  label: string,
  key: TypedField | 'domain',
  options: readonly string[],
): ComponentChildren => (
  <label class="field">
    {label}
    <select value={draft[key]} onChange={(event) => change({ [key]: event.currentTarget.value })}>
      {options.map((option) => (
        <option value={option}>{humanize(option) || 'nothing'}</option>
      ))}
    </select>
  </label>
);

const integerField = (form: FormProps, label: string, key: TypedField): ComponentChildren => (
  <label class="field">
    {label}
    <input type="number" min={1} placeholder={key === 'quorum' ? 'all' : ''} {...boundTo(form, key)} />
  </label>
);

const textField = (form: FormProps, label: string, key: TypedField): ComponentChildren => (
  <label class="field">
    {label}
    <input type="text" placeholder={form.defaults[key]} {...boundTo(form, key)} />
  </label>
);

/** The fields that only some templates have. */
const TemplateFields = (form: FormProps): ComponentChildren => {
  const { template } = form.draft;
  const { attributes } = form.domain;
  const numberNames = attributes.filter(({ kind }) => kind === 'number').map(({ name }) => name);
  const groupableNames = attributes.filter(({ groupable }) => groupable).map(({ name }) => name);
  const hasGroups = template !== 'Eligibility';
  const keepsAudience = template === 'Audience' || template === 'Eligibility';
  return (
    <div class="fields">
      {template === 'Average' && selectField(form, 'Average of', 'measured', numberNames)}
      {template === 'Eligibility' && integerField(form, 'Matching records, at least', 'records')}
      {hasGroups && selectField(form, 'Group by', 'groupBy', ['', ...groupableNames])}
      {keepsAudience && integerField(form, 'Days that Vaults keep the audience', 'keepDays')}
    </div>
  );
};

const QuestionCard = (form: FormProps): ComponentChildren => {
  const { draft, choices, change } = form;
  const { description } = form.domain;
  const domainNames = choices.domains.map(({ name }) => name);
  return (
    <Card title="Question">
      <div class="stack close">
        <div class="fields">
          {selectField(form, 'Domain', 'domain', domainNames)}
          {selectField(form, 'Purpose', 'usage', choices.usages)}
        </div>
        <p class="quiet">
          {description} Only subjects who consent to {draft.usage} take part.
        </p>
      </div>
      <Conditions title="Conditions" domain={form.domain} chosen={draft.where} change={(where) => change({ where })} />
      <TemplateFields {...form} />
    </Card>
  );
};

const PrecisionCard = (form: FormProps): ComponentChildren => (
  <Card title="Precision">
    <div>
      <label class="field">
        Epsilon {form.draft.epsilon} in each Vault
        <input type="range" min={0.01} step={0.01} max={form.choices.maxEpsilon} {...boundTo(form, 'epsilon')} />
      </label>
      <p class="spread quiet">
        <span>More private, cheaper</span>
        <span>Less noise</span>
      </p>
    </div>
    <details>
      <summary>Name, namespace and limits</summary>
      <div class="fields">
        {textField(form, 'Name', 'name')}
        {textField(form, 'Namespace', 'namespace')}
        <IfMoney>{textField(form, 'Highest fee, in SYM', 'maxFee')}</IfMoney>
        {textField(form, 'Vaults, if not all', 'vaults')}
        {integerField(form, 'Fewest Vaults', 'quorum')}
        {integerField(form, 'Smallest group', 'minimum')}
      </div>
    </details>
  </Card>
);

export const Form = (form: FormProps): ComponentChildren => (
  <>
    <QuestionCard {...form} />
    {!asksInSql(form.draft) && <PrecisionCard {...form} />}
  </>
);
