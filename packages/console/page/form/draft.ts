/**
 * The form's state, which is called a draft, and its conversion to a task spec and back. A domain
 * is a table or a family of tables, and its attributes are the columns. A bucket is one of an
 * attribute's listed values, such as coffee. An audience is a list of selected people that stays in
 * their Vault.
 */
import type { AttributeChoice, Choices, DomainChoice } from '../../src/api.ts';
import type { Period, SqlQuestion } from '../../src/api-sql.ts';
import { daysAfter, daysIn } from '../../src/period.ts';
import { parseAudienceSql } from './audience-sql.ts';

export const TEMPLATES = [
  { name: 'Count', asks: 'How many are there?', usage: 'analytics' },
  { name: 'Average', asks: 'How much, for each of them?', usage: 'analytics' },
  { name: 'Audience', asks: 'Reach them without knowing them', usage: 'marketing' },
  { name: 'Eligibility', asks: 'Who did it often enough?', usage: 'marketing' },
] as const;
/** Whether the template is asked as an SQL report, which keeps no audience. */
export const asksInSql = ({ template }: QuestionDraft): boolean => template === 'Count' || template === 'Average';
type Template = (typeof TEMPLATES)[number];
export const templateNamed = (name: Template['name']): Template => TEMPLATES.find((one) => one.name === name)!;

/** A condition lists an attribute's buckets under `in`, or else has a range of days. */
export interface DraftCondition {
  readonly attribute: string;
  readonly in?: readonly string[];
  readonly from?: string;
  readonly until?: string;
}
type WorkField = 'groupBy' | 'measured' | 'records' | 'keepDays';
type TaskField = 'epsilon' | 'minimum' | 'name' | 'maxFee';
/**
 * The fields that hold the text of an input. `measured` is the attribute to average, and `minimum`
 * is the smallest group to show. `records` is the fewest records that make a person eligible.
 */
export type TypedField = WorkField | TaskField | Exclude<keyof SqlQuestion, 'sql' | 'fit' | 'fresh' | 'expect'>;
export interface QuestionDraft extends Readonly<Record<TypedField, string>> {
  readonly template: Template['name'];
  readonly domain: string;
  readonly where: readonly DraftCondition[];
  readonly fresh: boolean;
  /** The id of the last question that was asked in SQL. */
  readonly asked: string;
  /** Set once the user has changed the question. */
  readonly isEdited?: boolean;
}

type WorkFields = Pick<QuestionDraft, 'template' | 'domain' | 'where' | WorkField>;

const UNSET = { budget: '', within: '', questions: '', quorum: '', name: '', maxFee: '', fresh: false, asked: '' };

const DEFAULTS = { periodDays: 90, keepDays: 7, records: 3, epsilon: 0.5 };

const DAY_SECONDS = 86_400;
/**
 * Returns a default condition. `finest` is the fewest days or buckets that a condition may name. Its days are the last
 * that the Vaults cover. If they don't say which those are, the user must choose.
 */
export const conditionOn = ({ name, kind, buckets, finest }: AttributeChoice, covered?: Period): DraftCondition => {
  if (kind !== 'day') return { attribute: name, in: buckets.slice(0, finest) };
  if (!covered) return { attribute: name, from: '', until: '' };
  const today = new Date().toISOString().slice(0, 10);
  const last = covered.first <= today && today < covered.last ? today : covered.last;
  const days = Math.max(finest, Math.min(DEFAULTS.periodDays, daysIn({ ...covered, last })));
  return { attribute: name, from: daysAfter(last, 1 - days), until: daysAfter(last, 1) };
};

/** Whether a condition names days, and the Vaults say that they cover none of them. */
export const missesData = ({ from, until }: DraftCondition, covered: Period | undefined): boolean =>
  Boolean(covered && from && until && (until <= covered.first || from > covered.last));

/** Returns a default question that is valid without changes. */
export const draftOf = (
  { name: template, usage }: Template,
  { name: domain, attributes }: DomainChoice,
  { maxEpsilon, maxStarterEpsilon, minimum }: Choices,
): QuestionDraft => {
  const bucketed = attributes.filter(({ kind }) => kind === 'buckets');
  const topic = bucketed.find(({ groupable }) => !groupable) ?? bucketed[0];
  const grouping = attributes.find((attribute) => attribute.groupable && attribute !== topic);
  return {
    template,
    domain,
    usage,
    where: topic ? [conditionOn(topic)] : [],
    groupBy: template === 'Audience' ? '' : (grouping?.name ?? ''),
    measured: attributes.find(({ kind }) => kind === 'number')?.name ?? '',
    records: String(DEFAULTS.records),
    keepDays: String(DEFAULTS.keepDays),
    epsilon: String(Math.min(DEFAULTS.epsilon, Number(maxEpsilon), maxStarterEpsilon)),
    minimum: String(minimum),
    vaults: '',
    namespace: '',
    ...UNSET,
  };
};

/** Changes the template. The fields follow its defaults, unless the user has changed them. */
export const withTemplate = (
  draft: QuestionDraft,
  to: Template['name'],
  domain: DomainChoice,
  choices: Choices,
): QuestionDraft => {
  const before = draftOf(templateNamed(draft.template), domain, choices);
  const after = draftOf(templateNamed(to), domain, choices);
  const followed = (key: 'usage' | 'groupBy'): string => (draft[key] === before[key] ? after[key] : draft[key]);
  return {
    ...draft,
    template: to,
    usage: followed('usage'),
    groupBy: followed('groupBy'),
    measured: draft.measured || after.measured,
  };
};

/** States the question in the fields `query` or `compute`, from which the server writes its SQL. */
const workOf = (draft: WorkFields): object => {
  const { template, domain, where, groupBy } = draft;
  const query = { domain, where, ...(groupBy && { groupBy }) };
  const audience = { expiresSeconds: Number(draft.keepDays) * DAY_SECONDS };
  const atLeast = Number(draft.records);
  switch (template) {
    case 'Count':
      return { class: 'query', query };
    case 'Average':
      return { class: 'query', query: { ...query, measures: [{ kind: 'mean', attribute: draft.measured }] } };
    case 'Audience':
      return { class: 'query', query: { ...query, audience } };
    case 'Eligibility': {
      const features = [{ name: 'records', kind: 'count', most: atLeast }];
      return {
        class: 'compute',
        compute: { domain, where, features, rule: [{ feature: 'records', atLeast }], output: { audience } },
      };
    }
  }
};

export const specOf = (draft: QuestionDraft): object => ({
  ...workOf(draft),
  usage: draft.usage,
  privacy: { epsilon: draft.epsilon, minimumResultCardinality: Number(draft.minimum) },
  coordination: { quorum: ['', 'all'].includes(draft.quorum) ? 'all' : Number(draft.quorum), vaults: draft.vaults },
});

/** Describes the input that the form still lacks, if any. */
export const missingInputOf = (draft: QuestionDraft): string | undefined => {
  const incomplete = draft.where.find(({ in: buckets, from, until }) =>
    buckets ? buckets.length === 0 : !from || !until,
  );
  if (incomplete)
    return `Choose ${incomplete.in ? 'a value' : 'both days'} for ${incomplete.attribute}, or remove that condition.`;
  if (draft.where.some(({ from, until }) => from && until && until <= from)) return 'The period ends before it begins.';
  if (draft.template === 'Average' && !draft.measured) return 'This domain has no number to average.';
  return undefined;
};

/** The parts of a task's spec that the form may have written. */
interface WrittenSpec {
  readonly usage: string;
  readonly privacy: { readonly epsilon: string; readonly minimumResultCardinality: number };
  readonly sql?: string;
  readonly audience?: Work['audience'] & { readonly best?: string };
  readonly query?: Work & { readonly groupBy?: string; readonly measures?: readonly { readonly attribute?: string }[] };
  readonly compute?: Work & {
    readonly rule?: readonly { readonly atLeast?: number }[];
    readonly output?: Pick<Work, 'audience'>;
  };
}
interface Work {
  readonly domain: string;
  readonly where?: readonly DraftCondition[];
  readonly audience?: { readonly expiresSeconds: number };
}

/** Whether `whole` has all of `part`. A stored spec also has the defaults of its schema. */
const includes = (whole: unknown, part: unknown): boolean => {
  if (typeof part !== 'object' || part === null || typeof whole !== 'object' || whole === null) return whole === part;
  if (Array.isArray(part) && part.length !== (whole as unknown[]).length) return false;
  return Object.entries(part).every(([key, value]) => includes((whole as Record<string, unknown>)[key], value));
};

const templateOf = ({ query, compute }: WrittenSpec): Template['name'] => {
  if (compute) return 'Eligibility';
  if (query?.audience) return 'Audience';
  return query?.measures?.length ? 'Average' : 'Count';
};

const keepDaysOf = (audience: Work['audience']): string =>
  String(audience ? audience.expiresSeconds / DAY_SECONDS : DEFAULTS.keepDays);

const fieldsOfSql = ({ sql = '', audience }: WrittenSpec): WorkFields | undefined => {
  const parsed = parseAudienceSql(sql);
  if (!parsed || !audience || audience.best !== undefined) return undefined;
  const { domain, where, records } = parsed;
  return {
    template: records === undefined ? 'Audience' : 'Eligibility',
    domain,
    where,
    groupBy: '',
    measured: '',
    records: records ?? String(DEFAULTS.records),
    keepDays: keepDaysOf(audience),
  };
};

const fieldsOfWork = (spec: WrittenSpec): WorkFields | undefined => {
  const { query, compute } = spec;
  const work = query ?? compute;
  if (!work) return undefined;
  const fields = {
    template: templateOf(spec),
    domain: work.domain,
    where: work.where ?? [],
    groupBy: query?.groupBy ?? '',
    measured: query?.measures?.[0]?.attribute ?? '',
    records: String(compute?.rule?.[0]?.atLeast ?? DEFAULTS.records),
    keepDays: keepDaysOf(query?.audience ?? compute?.output?.audience),
  };
  // The fields are a guess. They fit only if the spec has all that they would write.
  return includes(spec, workOf(fields)) ? fields : undefined;
};

/** Fills the form from a task's spec. Undefined if no template asks that question. */
export const draftOfSpec = (spec: object, namespace: string, vaults = ''): QuestionDraft | undefined => {
  const written = spec as WrittenSpec;
  const { usage, privacy } = written;
  const fields = fieldsOfSql(written) ?? fieldsOfWork(written);
  const minimum = String(privacy.minimumResultCardinality);
  return fields && { ...fields, usage, epsilon: privacy.epsilon, minimum, vaults, namespace, ...UNSET };
};
