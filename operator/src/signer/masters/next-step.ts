/**
 * Signs a question's next step, from the results of its recorded ones. So a restarted signer takes
 * the same path as one that never stopped.
 *
 * A question is one spec of an unsigned Task. Its steps are signed Tasks: first those that find
 * keys or bounds, if any are needed, and then the one that answers.
 */
import assert from 'node:assert';
import { openEpoch, rulesInForce } from '@scs/client/cluster';
import { ignoring, keysOf, ScsError } from '@scs/client/core';
import { plannerOf, raisesBudget, signNextTask, type NextTask, type PlanOptions } from '@scs/client/submit';
import { checkQuorum, tryDecodeTaskRecord, type TaskProof } from '@scs/client/tasks';
import { asMicroRho, asRho, formatSym, remembered, type Note } from '@scs/protocol/core';
import type { Policy } from '@scs/protocol/governance';
import { API_VERSION, QUESTION_LABEL, RUN_OF_LABEL, type Task } from '@scs/protocol/resources';
import { holdsPart, messageIn, notesIn, PLAN_CHANGED, rethrowIn, trimmedAnswer, type Quote } from '@scs/client/sql';
import { warningsAmong } from './answer.ts';
import { outsideWindow } from '../outside-window.ts';
import { ASK_AGAIN, Delay, type AppliedTask } from '../applied-task.ts';
import { addedToBy, readCandidates, recordedFormer, signedNamesOf, waitingFor, type FormerTask } from './former.ts';
import { isWrongProof, verifiedProof, type GroupClient, type SignedName } from './group.ts';
import { budgetOfQuote, readBudget, withAwaited } from './budget.ts';
import { lenderOf, type Lender } from './lender.ts';
import { addedMicroRho, epsilonOf, lostIn, onlyOf, partsBefore } from './parts.ts';
import { feeOf, microRhoAt } from '../spending/ledger.ts';
import { fitsWithin } from '../spending/limits.ts';
import { VALID_SECONDS, type Budget, type QuestionRecord, type Step } from '../records.ts';
import { dayIn } from '../schedule/timetable.ts';
import { choosePlan, plannersFrom } from '@scs/client/planner';

export interface RunQuote {
  /** The most that all steps of a run take, even if the budget does not cover it. */
  readonly microRho: number;
  readonly budget: Budget;
  /** Says why the run would fail now, apart from its budget. */
  readonly obstacle?: ScsError | undefined;
  /** Whether noise would probably drown the whole answer, judged by the Vaults' size bands. */
  readonly isAllNoise?: boolean | undefined;
}

/** The characters kept of a name. This leaves room for the id and for a round's suffix. */
const KEPT_NAME_LENGTH = 32;
const KEPT_ID_LENGTH = 10;
const TRAILING_PUNCTUATION = /[-.]+$/;

const signedName = ({ name, id, attempt }: QuestionRecord): string => {
  const suffix = attempt === undefined ? '' : `-run${attempt}`;
  const shortName = name.slice(0, KEPT_NAME_LENGTH - suffix.length).replace(TRAILING_PUNCTUATION, '');
  return `${shortName}-${id.slice(0, KEPT_ID_LENGTH)}${suffix}`;
};

/** Anybody who may patch a Task can give it the label. Its name is signed, and so shows whose it is. */
export const listRuns = async ({ kube }: GroupClient, { id }: QuestionRecord): Promise<Task[]> => {
  const selection = { labelSelector: `${QUESTION_LABEL}=${id}`, resourceVersion: '0' } as const;
  const labelled = await kube.tasks(kube.namespace, Infinity, selection);
  return labelled.filter(({ metadata, spec }) => !spec.round && metadata.name.includes(id.slice(0, KEPT_ID_LENGTH)));
};

const planChanged = (): ScsError => new ScsError('PlanChanged', `${PLAN_CHANGED} ${ASK_AGAIN}`);

const groupUnseen = (what: string): Delay =>
  new Delay('WaitingForGroup', `The masters' cluster does not show ${what}.`);

const chargeOf = ({ bundle }: TaskProof): bigint => tryDecodeTaskRecord(bundle.task)?.charge ?? 0n;

type Vaults = NonNullable<Quote['quoteContext']['availability']>;

/** A plan's charge, and the budget that it is taken from. */
interface Charge {
  readonly microRho: number;
  readonly budget: Budget;
}

type PlanChoice = Pick<PlanOptions, 'planner' | 'keepsPlanner'>;

/** One run of the planner over a question. */
interface Planning {
  readonly question: QuestionRecord;
  /** The verified results of the question's recorded steps. */
  readonly proofs: readonly TaskProof[];
  readonly lender?: Lender | undefined;
  readonly former?: readonly FormerTask[];
  readonly signedAtMs: number;
  /** The quote's notes are added here. */
  readonly notes: Note[];
  /** A question in SQL gets its quote before any step. */
  quote?: Quote;
}

/** All steps read `current_date` as the day of the first, in the Task's time zone. */
const dayOfRun = ({ steps: [first], timeZone }: QuestionRecord, nowMs: number): string =>
  first ? (first.today ?? dayIn(first.signedAtMs, undefined)) : dayIn(nowMs, timeZone);

const threadsFor = ({ threads }: GroupClient, question: QuestionRecord): PlanOptions['threads'] => {
  const subject = signedName(question);
  return (
    threads && {
      dryRun: (input) => threads.run(subject, 'dryRun', input),
      postProcess: (statement, answers) =>
        threads.run(subject, 'postProcess', { statement, answers: answers.map(trimmedAnswer) }),
    }
  );
};

/** Unlike `submit`, this does not guess the catalogue or the Vaults, because it can try again later. */
const signNext = async (
  group: GroupClient,
  applied: AppliedTask,
  planning: Planning,
  choice: PlanChoice = {},
): Promise<{ readonly next: NextTask; readonly policy: Policy }> => {
  const { question, proofs, lender, former = [], signedAtMs, notes } = planning;
  const { settings, genesis } = group;
  const problems: string[] = [];
  const rules = await rulesInForce({ ...settings, err: (line) => problems.push(line) }, genesis);
  if (!rules.isCurrent) {
    const details = problems.map((line) => ` (${line})`).join('');
    throw groupUnseen(`its catalogue${details}`);
  }
  // With a TTL, the masters could delete a result before the signer has read it.
  const { ttlSecondsAfterFinished: _ttl, schedule: _schedule, timeZone: _zone, ...spec } = applied.spec;
  const manifest = { apiVersion: API_VERSION, kind: 'Task', metadata: { name: signedName(question) }, spec };
  const file = `task/${question.name}`;
  const earlier = { proofs, lender: lender?.proof, former: former.map(({ proof }) => proof) };
  const inProgress = { manifest, file, validSeconds: VALID_SECONDS, ...earlier };
  const next = await signNextTask(settings, inProgress, genesis, {
    ...choice,
    today: dayOfRun(question, signedAtMs),
    maxDefaultRho: question.maxMicroRho === undefined ? undefined : asRho(question.maxMicroRho),
    lost: lostIn(question),
    rules: () => Promise.resolve(rules),
    threads: threadsFor(group, question),
    onNotes: (more) => notes.push(...more),
    onQuote: (quote) => (planning.quote = quote),
  }).catch(rethrowIn('signer'));
  return { next, policy: rules.policy };
};

/** Throws ScsError if the masters would reject the Task, so that it is not sent. */
const chargeOfLast = async (
  group: GroupClient,
  { task, preview }: Extract<NextTask, { kind: 'last' }>,
): Promise<Charge & { readonly vaults: Vaults }> => {
  const { refusal, resolved, vaults } = await preview();
  if (refusal) throw refusal;
  if (!resolved || !vaults) throw groupUnseen('any Vault for this Task');
  checkQuorum(vaults, task.spec.coordination.quorum, resolved.plan);
  const budget = await readBudget(group, task.spec, resolved, vaults.able);
  return { vaults, microRho: Number(resolved.plan.microRho), budget };
};

const chargedBy = (proofs: readonly TaskProof[]): string =>
  formatSym(proofs.reduce((sum, proof) => sum + chargeOf(proof), 0n));

/** Throws ScsError if all steps together would cost more than the question allows. */
const stepOf = (
  planning: Planning,
  task: Task,
  { answers, ...charge }: Charge & Pick<Step, 'answers' | 'quote'>,
): Step => {
  const { question, proofs, lender, former = [], signedAtMs, notes, quote } = planning;
  const only = quote && onlyOf(task, quote);
  const cost = { maxFee: task.spec.maxFee, epsilon: task.spec.privacy.epsilon, ...(only && { only }) };
  const all = [...question.steps, cost];
  const isSplit = all.some((step) => step.only);
  const whole = isSplit ? [{ maxFee: formatSym(feeOf(all)), epsilon: epsilonOf(all) }] : all;
  if (!fitsWithin(whole, question)) throw planChanged();
  const parts = answers && quote ? partsBefore(task, question, proofs, quote) : undefined;
  const addsTo = answers ? addedToBy(task, former) : undefined;
  const labels = { ...task.metadata.labels, [QUESTION_LABEL]: question.id, [RUN_OF_LABEL]: question.name };
  const metadata = { ...task.metadata, labels };
  const { signature } = task.spec.authorization!;
  return {
    ...cost,
    ...charge,
    ...(isSplit && { microRho: addedMicroRho(question.steps, cost, charge.budget.leastCharge) }),
    // The last Task's own budget may be that of one Vault.
    ...(parts && { parts, budget: budgetOfQuote(quote!, signedAtMs) }),
    name: metadata.name,
    answers,
    signature,
    planner: plannerOf(task),
    signedAtMs,
    ...(question.timeZone !== undefined && { today: dayOfRun(question, signedAtMs) }),
    ...(lender && { lender: { name: lender.name, signature: lender.signature } }),
    ...(former.length > 0 && { former: signedNamesOf(former) }),
    ...(addsTo && { addsTo }),
    chargedBefore: chargedBy(proofs),
    warnings: warningsAmong(notesIn('signer', notes)).filter(({ code }) => answers || code === 'approval-lacking'),
    unsent: JSON.stringify({ ...task, metadata }),
  };
};

const preparingStep = (planning: Planning, task: Task): Step => {
  const { cost } = planning.quote!;
  const budget = budgetOfQuote(planning.quote!, planning.signedAtMs);
  const microRho = Math.max(budget.leastCharge, microRhoAt(task.spec.privacy.epsilon));
  const quote = { maxFee: formatSym(cost.price), microRho: asMicroRho(cost.rho) };
  return stepOf(planning, task, { answers: false, microRho, budget, quote });
};

/** Makes the last part that has run the answering step, so that no Vault is paid twice. */
const closingStep = ({ question, proofs, signedAtMs, notes, quote }: Planning): Step => {
  const index = proofs.findLastIndex(({ task }) => holdsPart(task));
  const { quote: _ofRun, ...step } = question.steps[index]!;
  const others = proofs.toSpliced(index, 1);
  return {
    ...step,
    answers: true,
    parts: partsBefore(proofs[index]!.task, { ...question, steps: question.steps.toSpliced(index, 1) }, others, quote!),
    budget: budgetOfQuote(quote!, signedAtMs),
    chargedBefore: chargedBy(others),
    warnings: warningsAmong(notesIn('signer', notes)),
  };
};

const absence = (vaults: Vaults | undefined, quorum: number): Delay | undefined => {
  if (!vaults?.away.length || vaults.able.length - vaults.away.length >= quorum) return undefined;
  const away = vaults.away.join(', ');
  return new Delay('Retrying', `The last try cost nothing. The next follows once these Vaults are back: ${away}.`);
};

/** Throws ScsError. */
export const quoteOf = async (
  group: GroupClient,
  applied: AppliedTask,
  question: QuestionRecord,
): Promise<RunQuote> => {
  const planning: Planning = { question, proofs: [], signedAtMs: group.clock.now(), notes: [] };
  const signed = await signNext(group, applied, planning).catch((error: unknown) => {
    if (!planning.quote) throw error;
  });
  const { quote, signedAtMs } = planning;
  const current = (budget: Budget, policy: Policy): Promise<Budget> =>
    withAwaited(budget, policy, signedAtMs, () => openEpoch(group.settings));
  if (!quote) {
    const { next, policy } = signed!;
    assert(next.kind === 'last', 'A question without a quote has one step.');
    const { microRho, budget, vaults } = await chargeOfLast(group, next);
    const obstacle = absence(vaults, next.task.spec.coordination.quorum);
    return { microRho, budget: await current(budget, policy), obstacle };
  }
  const { availability, quorum, policy } = quote.quoteContext;
  const own = quote.obstacle?.code === 'BudgetExhausted' ? undefined : quote.obstacle;
  const obstacle = own?.reword(messageIn('signer', own.wording));
  // Without a quorum the budget is unknown, and a share that is fixed from it would last for the whole period.
  if (!availability) throw groupUnseen('any Vault for this Task');
  if (obstacle?.code === 'QuorumUnreachable') throw obstacle;
  return {
    microRho: asMicroRho(quote.cost.rho),
    budget: await current(budgetOfQuote(quote, signedAtMs), policy),
    obstacle: obstacle ?? absence(availability, quorum),
    isAllNoise: quote.isAllNoise,
  };
};

/** Days without records look like too few people. If all are such days, no larger budget helps. */
const withWindowNamed = (error: ScsError, { quote }: Planning): ScsError => {
  const outside = quote && outsideWindow(quote.warnings);
  if (!outside || (error.code !== 'AccuracyUnreachable' && error.code !== 'TooFewPeople')) return error;
  const advice = 'Ask for days that they cover.';
  return error.reword(`${outside.text} ${outside.isWhole ? advice : error.message}`);
};

const plannedStep = async (
  group: GroupClient,
  applied: AppliedTask,
  planning: Planning,
  choice: PlanChoice,
): Promise<Step> => {
  try {
    const { next } = await signNext(group, applied, planning, choice);
    if (next.kind === 'earlier') return preparingStep(planning, next.task);
    if (next.kind === 'answered') return closingStep(planning);
    const { microRho, budget } = await chargeOfLast(group, next);
    return stepOf(planning, next.task, { answers: true, microRho, budget });
  } catch (error) {
    if (!(error instanceof ScsError)) throw error;
    if (error.code === 'BoundsUnknown') throw groupUnseen('any Vault for this Task');
    throw error.code === 'PlanChanged' ? planChanged() : withWindowNamed(error, planning);
  }
};

/**
 * The former Tasks that the run adds to. Its first step decides that, by the quote of a wholly new answer. Throws Delay
 * while one of them is under way, because a raise would otherwise be paid whole on top of it.
 */
const formerOf = async (
  group: GroupClient,
  applied: AppliedTask,
  question: QuestionRecord,
  candidates: readonly SignedName[],
): Promise<FormerTask[]> => {
  if (question.steps[0]) return recordedFormer(group, question.steps[0]);
  const { former, running } = await readCandidates(group, candidates);
  if (former.length + running.length === 0) return [];
  const planning: Planning = { question, proofs: [], signedAtMs: group.clock.now(), notes: [] };
  // The difference may fit into a budget that a new answer would exceed.
  await signNext(group, applied, planning).catch((error: unknown) => {
    if (!planning.quote) throw error;
  });
  if (!planning.quote) return [];
  const { catalogue } = await rulesInForce(group.settings, group.genesis);
  const proofs = former.map(({ proof }) => proof);
  const keys = keysOf(group.settings);
  if (running[0] && (await raisesBudget(planning.quote, proofs, keys, catalogue, running)))
    throw waitingFor(running[0]);
  return (await raisesBudget(planning.quote, proofs, keys, catalogue)) ? former : [];
};

/** Signs the question's next Task, and neither records nor sends it. Throws ScsError. */
export const nextStep = async (
  group: GroupClient,
  applied: AppliedTask,
  question: QuestionRecord,
  candidates: readonly SignedName[] = [],
): Promise<Step> => {
  const resultKey = applied.spec['resultKey'] ?? group.resultKey;
  if (resultKey !== group.resultKey)
    throw new ScsError(
      'WrongKey',
      "The signer can't open a result that is sealed to spec.resultKey. Leave that field out.",
    );
  const signedAtMs = group.settings.now().getTime();
  const proofs = await Promise.all(question.steps.map((step) => verifiedProof(group, step)));
  // Keys or a subquery's answer that are wrong would make an unmarked answer wrong.
  for (const proof of proofs) if (await isWrongProof(group, proof)) throw planChanged();
  const lender = await lenderOf(group, question);
  const former = await formerOf(group, applied, question, candidates);
  const stepBy = remembered(async (choice: PlanChoice) => {
    const planning: Planning = { question, proofs, lender, former, signedAtMs, notes: [] };
    const step = await plannedStep(group, applied, planning, choice);
    // Only a run's own histogram can show that its days have no records yet.
    if (!lender || proofs.length > 0 || !outsideWindow(planning.quote?.warnings ?? [])) return step;
    return plannedStep(group, applied, { question, proofs, signedAtMs, notes: [] }, choice);
  });
  // A run goes on with plans that give the steps which it has paid for, if possible those that the approvals call for.
  // If none does, the newest says so.
  const planners = plannersFrom(question.steps[0]?.planner);
  const choices = [false, true].flatMap((keepsPlanner) => planners.map((planner) => ({ planner, keepsPlanner })));
  const isPaid = async (choice: PlanChoice): Promise<boolean> =>
    (await stepBy(choice).catch(ignoring('PlanChanged'))) !== undefined;
  return stepBy(await choosePlan(choices, { isPaid }));
};
