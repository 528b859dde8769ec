import type { Definition, Validation } from '../definition.ts';
import { BUDGET_PERCENT, WrittenTaskSpec } from '../task-manifest.ts';
import { RUN_OF_LABEL, TaskStatus } from '../task.ts';
import { CRON_ADVICE, isCronInCel, isZoneInCel, ZONE_ADVICE } from '../cron-syntax.ts';
import { age, nameAtMost, readiness, readyMessage, unlessStored } from './parts.ts';

/**
 * Matches a plausible month and day. Format `date` is avoided, because the API server would then
 * reject every update of a stored object with an invalid date.
 */
const DAY = '-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])$';
/** Matches the days that their month never has, such as 02-30 and 04-31. */
const NO_DAY = '-(02-3.|0[469]-31|11-31)$';
const dayRule = (field: string): Validation => ({
  rule: `!has(self.${field}) || (self.${field}.matches('${DAY}') && !self.${field}.matches('${NO_DAY}'))`,
  message: `${field} is a day that no calendar has`,
});
/**
 * These rules reject at once what the masters would reject as SpecInvalid
 * (`rules/admission/task-spec.ts`).
 */
const predicateRules: readonly Validation[] = [
  {
    // `in` is a reserved word of CEL, so Kubernetes escapes the field as `__in__`.
    rule: 'has(self.__in__) ? !has(self.from) && !has(self.until) : has(self.from) && has(self.until)',
    message: 'a predicate names either groups (in) or a range of days (from and until)',
  },
  { rule: '!has(self.from) || !has(self.until) || self.from < self.until', message: 'from must be before until' },
  dayRule('from'),
  dayRule('until'),
];

/** An amount has no type in the schema, so CEL finds it only through `dyn`. */
const IS_LONG_FORM = [
  'has(self.class)',
  'has(self.usage)',
  'has(dyn(self).maxFee)',
  'has(self.privacy)',
  'has(dyn(self.privacy).epsilon)',
  'has(self.privacy.minimumResultCardinality)',
].join(' && ');
const LONG_FORM_FIELDS = 'class, usage, maxFee, privacy.epsilon and privacy.minimumResultCardinality';
const CLASS = "self.?class.orValue(has(self.audience) ? 'compute' : has(self.fit) ? 'train' : 'query')";

/** No amount is negative, and a maximum does not apply to a string. */
const noNumber = (): object => ({ maximum: -1 });
const signedAmountsAreStrings = {
  anyOf: [
    { not: { anyOf: [{ required: ['authorization'] }, { required: ['round'] }] } },
    { properties: { maxFee: noNumber(), privacy: { properties: { epsilon: noNumber() } } } },
  ],
};

const ifSigned = (rule: string, message: string): Validation => ({
  rule: `!has(self.authorization) && !has(self.round) || (${rule})`,
  message,
});
/** A signed Task has everything that signing fills in, so it is a valid `TaskSpec`. */
const signedRules: readonly Validation[] = [
  ifSigned(IS_LONG_FORM, `a signed Task needs ${LONG_FORM_FIELDS}`),
  ifSigned('has(self.submitter)', 'a signed Task needs spec.submitter'),
  ifSigned('!has(self.schedule)', 'a signed Task runs once, so it has no spec.schedule'),
  ifSigned('has(self.resultKey)', 'a signed Task needs spec.resultKey'),
  ifSigned(
    '!self.?coordination.?quorum.hasValue() || type(self.coordination.quorum) == int',
    'a signed Task has a number in spec.coordination.quorum',
  ),
  ifSigned(
    '!has(self.sql) || has(self.sqlPlan)',
    'a signed Task with spec.sql needs spec.sqlPlan; kubectl symphony submit and sign fill in the plan',
  ),
  ...['compute.program.file', 'compute.score.file', 'train.program.file', 'audience.models'].map((path) =>
    ifSigned(`!self.?${path}.hasValue()`, `a signed Task names no file in spec.${path}`),
  ),
];
const editRules: readonly Validation[] = [
  {
    rule: '!has(oldSelf.authorization) && !has(oldSelf.round) || self == oldSelf',
    message:
      'spec is immutable once it is signed: use a new name, or delete this Task first. Deleting it cancels it, and deletes its result',
  },
  {
    rule: 'has(oldSelf.authorization) || has(oldSelf.round) || !has(self.authorization) && !has(self.round)',
    message: 'an edit adds no signature: give the signed Task another name',
  },
];
/** A signer of 0.8 would sign an edit without asking who made it. Its status names no question. */
const editNeedsNewSigner: Validation = {
  rule: '!oldSelf.?status.?signer.hasValue() || has(oldSelf.status.signer.question) || self.spec == oldSelf.spec',
  message: 'spec is immutable under a signer of 0.8: upgrade the chart scs-signer, or use a new name',
};
const programRules: readonly Validation[] = [
  { rule: 'has(self.digest) || has(self.file)', message: 'a program needs file, or the digest of spec.module' },
];

export const Task: Definition = {
  kind: 'Task',
  plural: 'tasks',
  shortNames: ['tk'],
  namespaced: true,
  description:
    'A question to the data of several Vaults, with the consent of those it is about, within their privacy budget, paid from escrow. ' +
    'The masters run a Task that its submitter has signed, and certify its status. Its spec is immutable. ' +
    'An unsigned Task can be edited. It is left to the signer (chart scs-signer), which submits signed Tasks for it and puts the answer into the Secret NAME-result.',
  spec: WrittenTaskSpec,
  specKeywords: signedAmountsAreStrings,
  status: TaskStatus,
  // A controller's first write replaces this condition. Any other field would need a second write.
  initialStatus: {
    conditions: [
      {
        type: 'Ready',
        status: 'Unknown',
        reason: 'NotObserved',
        message:
          'No controller has seen this Task yet. If it is unsigned, install the chart scs-signer, or delete it and run kubectl symphony submit -f FILE. ' +
          'If it is signed, run kubectl symphony doctor.',
        lastTransitionTime: '1970-01-01T00:00:00Z',
      },
    ],
  },
  columns: [
    { name: 'Class', jsonPath: '.spec.class', priority: 1, description: 'parse, query, compute or train.' },
    { name: 'Domain', jsonPath: '.spec.query.domain', priority: 1, description: 'Domain that is asked.' },
    { name: 'Usage', jsonPath: '.spec.usage', priority: 1, description: 'Usage category that subjects consented to.' },
    ...readiness,
    { name: 'Epoch', jsonPath: '.status.epoch', type: 'integer', priority: 1, description: 'Epoch of admission.' },
    { name: 'Fee', jsonPath: '.status.fee.charged', description: 'SYM charged.' },
    {
      name: 'Vaults',
      jsonPath: '.status.coverage.summary',
      description: 'Vaults in the result, of those of the domain.',
    },
    {
      name: 'Settlement',
      jsonPath: '.status.settlement.batch',
      type: 'integer',
      priority: 1,
      description: 'Number of the settlement batch.',
    },
    {
      name: 'Round',
      jsonPath: '.status.training.round',
      priority: 1,
      description: 'Round of a training, and how many it may have.',
    },
    {
      name: 'Run-of',
      jsonPath: `.metadata.labels.${RUN_OF_LABEL.replaceAll('.', String.raw`\.`)}`,
      description: 'For a run: the question for which the signer has signed it.',
    },
    { name: 'Last-run', jsonPath: '.status.signer.task', description: 'For a question: its latest signed Task.' },
    { name: 'Schedule', jsonPath: '.spec.schedule', description: 'For a question: when it is asked again.' },
    { name: 'Timezone', jsonPath: '.spec.timeZone', priority: 1, description: 'The zone of that schedule.' },
    {
      name: 'Answered',
      jsonPath: '.status.signer.askedAt',
      type: 'date',
      description: 'For a question: the age of its answer.',
    },
    // A column of type date shows no time that lies ahead.
    { name: 'Next-run', jsonPath: '.status.signer.nextRunAt', description: 'For a question: its next run or try.' },
    age,
    readyMessage,
  ],
  selectable: ['.spec.class', '.spec.submitter', '.spec.usage', '.status.state', '.status.forgotten'],
  validations: {
    '': [nameAtMost(63), editNeedsNewSigner],
    spec: [
      ...editRules,
      { rule: 'has(self.schedule) || !has(self.timeZone)', message: 'spec.timeZone goes with spec.schedule' },
      {
        rule: `${CLASS} != 'query' || has(self.query) || has(self.sql)`,
        message: 'a task of class query needs spec.query or spec.sql',
      },
      {
        rule: `!has(self.sql) || ${CLASS} != 'parse' && !has(self.query) && !has(self.compute) && !has(self.train)`,
        message: 'spec.sql stands in place of spec.query, spec.compute or spec.train',
      },
      { rule: 'has(self.sql) || !has(self.sqlPlan)', message: 'spec.sqlPlan goes with spec.sql' },
      { rule: `has(self.sql) || ${IS_LONG_FORM}`, message: `a Task without spec.sql needs ${LONG_FORM_FIELDS}` },
      ...signedRules,
      {
        rule: '!has(self.join) || has(self.sql)',
        message:
          'spec.join goes with spec.sql: a join gives noised totals, and never an audience or kept features, which would tell a Vault whom its partners know',
      },
      { rule: `${CLASS} == 'query' || !has(self.query)`, message: 'spec.query is for tasks of class query' },
      {
        rule: `${CLASS} == 'train' || !has(self.train) && !has(self.round)`,
        message: 'spec.train and spec.round are for tasks of class train',
      },
      {
        rule: `!has(self.fit) || ${CLASS} == 'train' && has(self.sql)`,
        message: 'spec.fit goes with spec.sql and class train',
      },
      { rule: `${CLASS} == 'compute' || !has(self.compute)`, message: 'spec.compute is for tasks of class compute' },
      {
        rule: `!has(self.audience) || ${CLASS} == 'compute' && self.?usage.orValue('marketing') == 'marketing' && has(self.sql)`,
        message: 'spec.audience goes with spec.sql, class compute and usage marketing',
      },
      {
        rule: "self.?usage.orValue('') == 'marketing' || !has(self.query) || !has(self.query.audience)",
        message: 'an audience is for usage marketing',
      },
    ],
    'spec.schedule': [unlessStored(isCronInCel('self'), `${CRON_ADVICE}. A time zone goes into spec.timeZone`)],
    'spec.timeZone': [unlessStored(isZoneInCel('self'), ZONE_ADVICE)],
    'spec.privacy': [
      { rule: '!has(self.budget) || !has(dyn(self).epsilon)', message: 'budget replaces epsilon: remove one of them' },
    ],
    'spec.privacy.budget': [
      {
        rule: `type(self) == string && self.matches('${BUDGET_PERCENT.source}') && self.matches('[1-9]')`,
        message: 'write a share of your budget, such as 5%',
      },
    ],
    'spec.compute.program': programRules,
    'spec.train.program': programRules,
    'spec.compute.score': [{ rule: 'has(self.model) != has(self.file)', message: 'set one of model and file' }],
    'spec.compute.where[]': predicateRules,
    'spec.train.where[]': predicateRules,
    'spec.query.where[]': predicateRules,
    'spec.query.anyOf[][]': predicateRules,
    'spec.query.measures[]': [
      {
        rule: "self.kind == 'quantile' ? has(self.rank) && self.rank.matches('[1-9]') : !has(self.rank)",
        message: 'a quantile needs a rank between 0 and 1, such as "0.5"; sums and means take none',
      },
      {
        rule: "self.kind != 'quantile' || !has(self.clipAt)",
        message: 'a quantile takes no clipAt: its grid bounds it',
      },
    ],
  },
};
