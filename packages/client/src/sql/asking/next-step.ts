/**
 * Gives a question's next step: sign a Task, wait, refuse, or answer. It runs nothing, and reads only stored Tasks.
 *
 * `sum(spend) GROUP BY product`, with free text in `product`, takes four steps: the sketch, the spelling, the bounds
 * and the answer. A subquery across people is a question of its own, which comes first. So is each Vault's part of
 * GROUP BY vault, and those parts can run side by side.
 */
import { msg, type Note } from '@scs/protocol/core';
import { vaultChoiceText, type TaskSpec } from '@scs/protocol/resources';
import { encodeSqlPlan } from '@scs/protocol/sql';
import { ScsError } from '../../errors.ts';
import { accuracyRefusal } from './budget/accuracy-refusal.ts';
import type { AnsweredPart } from './collect-answers.ts';
import { sketchRequest, spellingRequest, withFindingsOf, withFoundKeys, type Search } from './keys/search.ts';
import { prepareSums, type Preparation } from './preparation.ts';
import { prepareAfterPreliminary } from './prepare.ts';
import type { ReleasedTask, TaskRequest, TaskRunner } from './runner.ts';
import { checkSiteQuorum } from './sites/quorum.ts';
import { addedAsPlanned } from './stored/additions.ts';
import { releasesBefore } from './stored/payments.ts';
import { histogramsIn } from './stored/reuse.ts';
import { requestFor } from './tasks.ts';

type VaultChoice = TaskSpec['coordination']['vaults'];

export interface Observation extends Pick<TaskRunner, 'stored'> {
  /** The question's choice of Vaults, as the keys of its signed Tasks have it. */
  readonly vaults?: VaultChoice;
}

/** Two Tasks with the same key ask the same Vaults for the same numbers. */
export const taskKey = (sqlPlan: string, vaults: VaultChoice): string => `${vaultChoiceText(vaults)} ${sqlPlan}`;

export interface SignedTask {
  readonly key: string;
  /** Undefined while the Task runs. */
  readonly outcome?: PromiseSettledResult<ReleasedTask>;
}

interface NeededTask {
  readonly key: string;
  readonly request: TaskRequest;
  /** The question or its part, with all that the earlier Tasks have found. */
  readonly preparation: Preparation;
}

/** `isSideSearch` marks a preliminary question that ends once its keys are found. */
type Awaiting = NeededTask &
  (
    | { readonly stage: 'sketch' | 'spelling'; readonly search: readonly Search[]; readonly isSideSearch: boolean }
    | { readonly stage: 'bounds' | 'answer' }
  );

export interface Answered {
  readonly stage: 'answered';
  readonly preparation: Preparation;
  readonly parts: readonly AnsweredPart[];
  readonly warnings: readonly Note[];
}

/** A prepared report, and how far its Tasks have got. */
export type Question =
  | { readonly stage: 'prepared'; readonly preparation: Preparation; readonly isSideSearch?: boolean }
  | { readonly stage: 'preliminary'; readonly preparation: Preparation; readonly first: Question }
  | Awaiting
  | { readonly stage: 'parts'; readonly preparation: Preparation; readonly parts: readonly Question[] }
  | Answered
  | { readonly stage: 'failed'; readonly error: unknown };

export interface SignStep extends NeededTask {
  readonly kind: 'sign';
  /** Whether this Task's result completes the answer. */
  readonly isLast: boolean;
  /** The errors of the parts that have failed so far. The quorum judges them once all parts have ended. */
  readonly failures: readonly unknown[];
  readonly question: Question;
}

/** A step's `question` has taken in the outcomes, so that a loop need not give them again. */
export type Step =
  | SignStep
  | { readonly kind: 'wait'; readonly question: Question }
  | { readonly kind: 'refuse'; readonly error: unknown }
  | { readonly kind: 'answer'; readonly answered: Answered };

interface Inputs {
  readonly observation: Observation;
  /** Removes the Task with this key from the signed ones, if it has ended. */
  readonly takeOutcome: (key: string) => SignedTask['outcome'];
}

const needed = (preparation: Preparation, request: TaskRequest, { observation }: Inputs): NeededTask => {
  const vaults = request.only ? { names: [...request.only] } : observation.vaults;
  return { key: taskKey(encodeSqlPlan(request.plan), vaults), request, preparation };
};

const answered = (preparation: Preparation, release?: ReleasedTask): Answered => ({
  stage: 'answered',
  preparation,
  parts: [{ bounded: preparation, release }],
  warnings: [],
});

const afterBounds = (preparation: Preparation, inputs: Inputs): Question => {
  const parts = preparation.parts?.map((part): Question => ({ stage: 'prepared', preparation: part }));
  if (parts) return { stage: 'parts', preparation, parts };
  const request = requestFor(preparation);
  return request ? { stage: 'answer', ...needed(preparation, request, inputs) } : answered(preparation);
};

interface Searching {
  readonly preparation: Preparation;
  readonly search: readonly Search[];
  readonly isSideSearch: boolean;
}

const afterSpelling = async ({ preparation, search, isSideSearch }: Searching, inputs: Inputs): Promise<Question> => {
  const keyed = { ...preparation, report: withFoundKeys(preparation.report, search) };
  if (isSideSearch) return answered(keyed);
  return { stage: 'prepared', preparation: await prepareSums(keyed, inputs.observation) };
};

const afterSketch = async (searching: Searching, inputs: Inputs): Promise<Question> => {
  const { preparation, search } = searching;
  const request = spellingRequest(preparation.report, search);
  if (!request) return afterSpelling(searching, inputs);
  return { ...searching, stage: 'spelling', ...needed(preparation, request, inputs) };
};

const begin = async (preparation: Preparation, isSideSearch: boolean, inputs: Inputs): Promise<Question> => {
  const { report, preliminary: [open] = [], search, bounds } = preparation;
  const refusal = isSideSearch ? undefined : accuracyRefusal(preparation);
  if (refusal) throw refusal;
  if (open) {
    const first: Question = { stage: 'prepared', preparation: open.preparation, isSideSearch: Boolean(open.ofSide) };
    return { stage: 'preliminary', preparation, first };
  }
  if (search) {
    const searching = { preparation, search, isSideSearch };
    const request = sketchRequest(report, search);
    if (!request) return afterSketch(searching, inputs);
    return { ...searching, stage: 'sketch', ...needed(preparation, request, inputs) };
  }
  return bounds ? { stage: 'bounds', ...needed(preparation, bounds, inputs) } : afterBounds(preparation, inputs);
};

/** The histograms may show that the accuracy is out of reach. Throws ScsError. */
const withHistograms = (preparation: Preparation, release: ReleasedTask): Preparation => {
  const { known } = preparation;
  const histograms = new Map([...known.histograms, ...histogramsIn(release)]);
  const bounded = { ...preparation, known: { ...known, histograms } };
  const refusal = accuracyRefusal(bounded);
  if (refusal)
    throw new ScsError(refusal.code, msg`${refusal.wording} Only task/${release.task} has run, which found that out.`);
  return bounded;
};

const withEarlier = ({ preparation, request }: Awaiting, release: ReleasedTask): ReleasedTask =>
  addedAsPlanned(release, releasesBefore(request.purpose, preparation.payments));

const afterRelease = async (question: Awaiting, release: ReleasedTask, inputs: Inputs): Promise<Question> => {
  switch (question.stage) {
    case 'sketch':
      return afterSketch({ ...question, search: withFindingsOf(release, question.search) }, inputs);
    case 'spelling':
      return afterSpelling({ ...question, search: withFindingsOf(release, question.search) }, inputs);
    case 'bounds':
      return afterBounds(withHistograms(question.preparation, withEarlier(question, release)), inputs);
    case 'answer':
      return answered(question.preparation, withEarlier(question, release));
  }
};

const hasEnded = ({ stage }: Question): boolean => stage === 'answered' || stage === 'failed';

/** All parts are asked, also after one has failed, so that every owner sees a request for approval at once. */
const advanceParts = async (preparation: Preparation, open: readonly Question[], inputs: Inputs): Promise<Question> => {
  const parts: Question[] = [];
  for (const part of open) parts.push(await advance(part, inputs));
  if (!parts.every(hasEnded)) return { stage: 'parts', preparation, parts };
  const failures = parts.flatMap((part, i) =>
    part.stage === 'failed' ? { error: part.error, vault: preparation.parts![i]!.report.only?.[0] } : [],
  );
  const warnings = checkSiteQuorum(preparation.setting.sites!, failures);
  const answers = parts.flatMap((part) => (part.stage === 'answered' ? part.parts : []));
  return { stage: 'answered', preparation, parts: answers, warnings };
};

const advanceOrThrow = async (question: Question, inputs: Inputs): Promise<Question> => {
  switch (question.stage) {
    case 'prepared':
      return advance(await begin(question.preparation, question.isSideSearch ?? false, inputs), inputs);
    case 'preliminary': {
      const first = await advance(question.first, inputs);
      if (first.stage === 'failed') return first;
      if (first.stage !== 'answered') return { ...question, first };
      const { report, preliminary } = question.preparation;
      const preparation = await prepareAfterPreliminary(report, preliminary![0]!, first, inputs.observation);
      return advance({ stage: 'prepared', preparation }, inputs);
    }
    case 'parts':
      return advanceParts(question.preparation, question.parts, inputs);
    case 'answered':
    case 'failed':
      return question;
    default: {
      const outcome = inputs.takeOutcome(question.key);
      if (!outcome) return question;
      if (outcome.status === 'rejected') throw outcome.reason;
      return advance(await afterRelease(question, outcome.value, inputs), inputs);
    }
  }
};

/** Takes in outcomes until the question has ended, or needs one that is missing. */
const advance = (question: Question, inputs: Inputs): Promise<Question> =>
  advanceOrThrow(question, inputs).catch((error: unknown) => ({ stage: 'failed', error }));

const neededTasks = (question: Question): NeededTask[] => {
  if (question.stage === 'parts') return question.parts.flatMap(neededTasks);
  if (question.stage !== 'preliminary') return 'request' in question ? [question] : [];
  const { purpose } = question.preparation.preliminary![0]!;
  return neededTasks(question.first).map((task) => ({ ...task, request: { ...task.request, purpose } }));
};

export const PLAN_CHANGED =
  'The Vaults, the rules or the planner have changed since the first Tasks of this question ran.';

export const newQuestion = (preparation: Preparation): Question => ({ stage: 'prepared', preparation });

/** `signed` are the question's Tasks that still run, and those whose outcomes it has not taken in. */
export const nextStep = async (
  given: Question,
  observation: Observation,
  signed: readonly SignedTask[],
): Promise<Step> => {
  const left = [...signed];
  const takeOutcome: Inputs['takeOutcome'] = (key) => {
    const index = left.findIndex((task) => task.key === key && task.outcome);
    return index < 0 ? undefined : left.splice(index, 1)[0]!.outcome;
  };
  const question = await advance(given, { observation, takeOutcome });
  if (question.stage === 'failed') return { kind: 'refuse', error: question.error };
  // To go on would pay a second time for what such a Task has found.
  if (left.some(({ outcome }) => outcome)) return { kind: 'refuse', error: new ScsError('PlanChanged', PLAN_CHANGED) };
  if (question.stage === 'answered') return { kind: 'answer', answered: question };

  const open = neededTasks(question);
  const next = open.find(({ key }) => left.every((running) => running.key !== key));
  if (!next) return { kind: 'wait', question };
  const { key, request, preparation } = next;
  const isLast = open.length === 1 && request.purpose === 'answer';
  const parts = question.stage === 'parts' ? question.parts : [];
  const failures = parts.flatMap((part) => (part.stage === 'failed' ? [part.error] : []));
  return { kind: 'sign', key, request, preparation, isLast, failures, question };
};
