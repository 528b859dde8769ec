/** `audience`: has each Vault keep the people of a SELECT, and prints their noised number. */
import { randomBytes } from 'node:crypto';
import { formatEpsilon, formatSym, type Message } from '@scs/protocol/core';
import type { Genesis, Policy } from '@scs/protocol/governance';
import { API_VERSION, TaskSpec, type Audience } from '@scs/protocol/resources';
import { vaultLimit } from '@scs/protocol/rules';
import type { AskOptions } from '@scs/client';
import { connect, findGenesis, isOffline, rulesInForce } from '@scs/client/cluster';
import { readPublicFile, ScsError, UsageError, withTexts } from '@scs/client/core';
import { planAudience, type PlannedAudience } from '@scs/client/planner';
import { loadPostgres } from '@scs/client/postgres';
import {
  agreedChoice,
  DEFAULT_BUDGET_PERCENT,
  epsilonFor,
  Session,
  vaultsOption,
  FORMATS,
  printAnswer,
  type PrintableAnswer,
} from '@scs/client/sql';
import { checkQuorum, longestDeadline, quorumOfAll, signTask, vaultsByGenesis, withQuorum } from '@scs/client/tasks';
import {
  fetchAvailability,
  PLACEHOLDER_SUBMITTER,
  resolvedJson,
  resolvedLines,
  resolveTask,
  withAvailability,
  createOrReplace,
  type ResolvedTask,
} from '@scs/client/submit';
import {
  defineCommand,
  lacking,
  outputOption,
  type Invocation,
  type InvocationOf,
  type Options,
} from '../../shell/command.ts';
import { formatOf, GENESIS_OPTIONS, keysIfGiven, keysOf, KUBE_OPTIONS } from '../../shell/options.ts';
import { LOOKUP_OPTION, lookupsOption, MODEL_OPTION, modelsOption } from '../../sql/lookups.ts';
import {
  askOptions,
  option,
  progressPrinter,
  sourceOption,
  TASK_OPTIONS,
  TODAY_OPTION,
  todayOption,
  whole,
} from '../../sql/options.ts';
import { NOTES_OPTION, printerOf } from '../../sql/notes-option.ts';

const USAGE = 'marketing';
const DEFAULT_DAYS = 7;
const MAX_DAYS = 90;
const DAY_SECONDS = 86_400;
const VALID_SECONDS = 900;
/** A placeholder for `maxFee` until the price is known. */
const ANY_FEE = '1000000000';

const OPTIONS = {
  file: { short: 'f', value: 'FILE', help: 'the statement; - reads standard input' },
  best: { value: 'PERCENT', help: 'keep about this share in each Vault, the first by ORDER BY' },
  ...MODEL_OPTION,
  ...LOOKUP_OPTION,
  days: { value: 'N', help: `how long the Vaults keep the audience (default ${DEFAULT_DAYS})` },
  budget: {
    value: 'PERCENT',
    help: `spend this share of your budget for marketing (default ${DEFAULT_BUDGET_PERCENT}%)`,
  },
  epsilon: { value: 'E', help: 'in place of --budget: epsilon in each Vault' },
  explain: { help: 'pay nothing: show price, privacy loss and the expected error' },
  ...TODAY_OPTION,
  ...TASK_OPTIONS,
  output: outputOption('text, csv or json'),
  ...NOTES_OPTION,
  ...GENESIS_OPTIONS,
  ...KUBE_OPTIONS,
} satisfies Options;
type AudienceInvocation = InvocationOf<typeof OPTIONS>;

const askOptionsOf = (invocation: AudienceInvocation): AskOptions =>
  askOptions(lacking(invocation, 'usage', 'within', 'questions', 'bound', 'minimum', 'fresh'));

/** A percentage below 100, with at most four decimals. */
const PERCENTAGE = /^(\d{1,2}(?:\.\d{1,4})?)%$/;

/** Turns "12.5%" into "0.125". Throws a UsageError with `problem`. */
const parseShare = (text: string, problem: Message): string => {
  const percent = Number(PERCENTAGE.exec(text)?.[1] ?? 0);
  if (percent === 0) throw new UsageError(problem);
  return (percent / 100).toFixed(6).replace(/0+$/, '');
};

const audienceOption = (invocation: AudienceInvocation): Audience => {
  const days = option(invocation, 'days', `a whole number up to ${MAX_DAYS}`, whole(MAX_DAYS)) ?? DEFAULT_DAYS;
  const best = option(invocation, 'best', 'a share above 0 and below 100%, such as 10%', parseShare);
  return { expiresSeconds: days * DAY_SECONDS, ...(best && { best }) };
};

/**
 * Returns the epsilon that spends `percent` of a submitter's privacy budget, capped at the policy's
 * limit for one Task. Budgets are counted in rho = epsilon^2 / 2. A person's limit is divided among
 * the Vaults that may hold that person (the overlap), and a submitter gets a share of each part.
 */
const epsilonOfBudget = (percent: number, { tables }: PlannedAudience, policy: Policy): string => {
  const { actorShareBasisPoints, maxEpsilonPerTask } = policy.privacy;
  const largestOverlap = Math.max(...tables.map(({ overlapBound }) => overlapBound));
  const vaultMicroRho = Number(vaultLimit(policy, USAGE, largestOverlap));
  const submitterRho = (vaultMicroRho / 1e6) * (actorShareBasisPoints / 10_000);
  const epsilon = epsilonFor(submitterRho * (percent / 100));
  return formatEpsilon(epsilon < maxEpsilonPerTask ? epsilon : maxEpsilonPerTask);
};

/** Plans the statement, and returns the Task's spec with a provisional quorum and fee. */
const plannedSpec = async (invocation: AudienceInvocation, { catalogue, policy }: Genesis): Promise<TaskSpec> => {
  const { budget = DEFAULT_BUDGET_PERCENT, epsilon, vaults: chosen, maxFee = ANY_FEE } = askOptionsOf(invocation);
  const audience = audienceOption(invocation);
  const source = {
    ...(await sourceOption(invocation, 'audience')),
    lookups: await lookupsOption(invocation),
    models: await modelsOption(invocation),
  };
  const planned = planAudience(source, audience, catalogue, await loadPostgres(), todayOption(invocation));
  if (planned.today) invocation.err(`current_date is ${planned.today}.`);
  for (const warning of planned.warnings) invocation.err(`Warning: ${warning.text}`);
  const vaults = agreedChoice(planned, vaultsOption(chosen));
  const keys = keysIfGiven(invocation);
  return TaskSpec.parse({
    ...PLACEHOLDER_SUBMITTER,
    ...(keys !== undefined && { submitter: (await readPublicFile(keys)).address }),
    class: 'compute',
    usage: USAGE,
    sql: planned.source.text,
    sqlPlan: planned.sqlPlan,
    audience,
    privacy: {
      epsilon: epsilon ?? epsilonOfBudget(budget, planned, policy),
      minimumResultCardinality: policy.privacy.minimumResultCardinality,
    },
    coordination: { quorum: 1, ...(vaults && { vaults }) },
    maxFee,
    deadlineSeconds: longestDeadline(policy),
  });
};

/**
 * Computes the Task's price and its quorum, which is the number of Vaults that must answer. It goes
 * by the Vaults that would take the Task, or by the genesis if no cluster shows them.
 */
const resolveWithVaults = async (
  invocation: AudienceInvocation,
  planned: TaskSpec,
  rules: Genesis,
  givenQuorum: number | undefined,
): Promise<{ resolved: ResolvedTask; quorum: number }> => {
  const withoutVaults = resolveTask(planned, rules, undefined);
  const vaults = isOffline(invocation) ? undefined : await fetchAvailability(invocation, planned, withoutVaults);
  if (!vaults) {
    const quorum = givenQuorum ?? vaultsByGenesis(rules, planned);
    return { resolved: { ...withoutVaults, quorum }, quorum };
  }
  const quorum = givenQuorum ?? quorumOfAll(vaults);
  checkQuorum(vaults, quorum, withoutVaults.plan);
  return { resolved: withAvailability(withoutVaults, vaults, quorum), quorum };
};

/** Returns the exact price if it is known, and otherwise the end of the quoted range. */
const priceOf = ({ price, quotes }: ResolvedTask): bigint => (price ?? quotes.at(-1)!).amount;

/** Sets the quorum and the fee by the Vaults that take the Task. Throws ScsError. */
const quoted = async (
  invocation: AudienceInvocation,
  planned: TaskSpec,
  rules: Genesis,
): Promise<{ spec: TaskSpec; resolved: ResolvedTask }> => {
  const options = askOptionsOf(invocation);
  const { resolved, quorum } = await resolveWithVaults(invocation, planned, rules, options.quorum);
  const maxFee = options.maxFee === undefined ? priceOf(resolved) : resolved.maxFee;
  return { spec: { ...withQuorum(planned, quorum), maxFee: formatSym(maxFee) }, resolved: { ...resolved, maxFee } };
};

/** Signs and creates the Task, and returns its name. */
const create = async (
  invocation: AudienceInvocation,
  { resultKey: _placeholder, ...spec }: TaskSpec,
  genesis: Genesis,
): Promise<string> => {
  const kube = connect(invocation);
  const metadata = { name: `audience-${randomBytes(4).toString('hex')}` };
  const task = await signTask({
    yaml: JSON.stringify({ apiVersion: API_VERSION, kind: 'Task', metadata, spec }),
    file: 'The audience',
    name: invocation.text('name'),
    keys: keysOf(invocation),
    genesis,
    namespace: kube.namespace,
    now: invocation.now(),
    validSeconds: VALID_SECONDS,
  });
  await createOrReplace(kube, task, false);
  return task.metadata.name;
};

/**
 * Waits for the answer. After an interruption, this replaces the session's advice to ask again,
 * which would pay for a second audience.
 */
const answerOf = (invocation: Invocation, name: string): Promise<PrintableAnswer> =>
  new Session(invocation).open(name, { onProgress: progressPrinter(invocation) }).catch((cause: unknown) => {
    if (!(cause instanceof ScsError) || cause.code !== 'Interrupted') throw cause;
    throw new ScsError(cause.code, `Stopped waiting. The Task goes on: kubectl symphony result task/${name} shows it.`);
  });

const run = async (invocation: AudienceInvocation): Promise<void> => {
  const explains = invocation.flag('explain');
  const format = formatOf(invocation, FORMATS);
  if (explains && format === 'csv') throw new UsageError('--explain takes -o text or json.');
  const { genesis } = await findGenesis(invocation, () => connect(invocation));
  const settings = explains ? invocation : withTexts(invocation, { namespace: connect(invocation).namespace });
  const { catalogue, policy } = await rulesInForce(settings, genesis);
  // The Task is planned under the rules in force, but signed with the unchanged genesis.
  const rules = { ...genesis, catalogue, policy };
  const { spec, resolved } = await quoted(settings, await plannedSpec(settings, rules), rules);
  if (explains) return invocation.out(format === 'json' ? resolvedJson(resolved) : resolvedLines(resolved).join('\n'));
  for (const warning of resolved.warnings) invocation.err(warning.text);
  const name = await create(settings, spec, genesis);
  printAnswer(printerOf(invocation), format, await answerOf(settings, name));
  invocation.err(
    `Each Vault keeps its part. Its operator sends it with: kubectl symphony vault activate VAULT --task ${name} --message TEXT`,
  );
};

const audienceCommand = defineCommand({
  usage: `kubectl symphony audience "SELECT subject FROM ... WHERE ..." --keys FOLDER [--explain]
kubectl symphony audience "SELECT subject FROM ... ORDER BY score(NAME) DESC" --best 10% --model NAME=FILE --keys FOLDER`,
  about: `Each Vault keeps the people whom the statement selects, if they consent to marketing. You learn only their noised number.
The Vault's operator sends them your message, with "vault activate".`,
  options: OPTIONS,
  arguments: 1,
  run,
});
export { audienceCommand as audience };
