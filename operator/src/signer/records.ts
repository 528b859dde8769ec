/**
 * The signer's write-ahead log, with one Secret for each question. Masters have no rights on
 * Secrets, and a record has no owner, so it outlives its Task and the chart's release.
 *
 * A question is the meaning of an unsigned Task's spec. The signer records each Task that it signs for a
 * question before it sends that Task.
 */
import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import { ScsError } from '@scs/client/core';
import { parseJsonAs } from '@scs/protocol/core';
import { QUESTION_LABEL, TaskStatus } from '@scs/protocol/resources';
import { ConcurrencyLimiter } from '@scs/runtime';
import type { Cluster } from '../kube/client.ts';
import { ApiError } from '../kube/errors.ts';
import * as kinds from '../kube/kinds.ts';
import type { Secret } from '../kube/objects.ts';
import { Cost, WrittenCost, type AppliedTask } from './applied-task.ts';
import { upgradeRecord } from './legacy/upgrade-record.ts';

/** A step whose fate is unknown is never signed again, so its signature must outlast an outage. */
export const VALID_SECONDS = 86_400;

const Warning = z.object({ code: z.string(), severity: z.string(), text: z.string() });
export type Warning = z.infer<typeof Warning>;

/** The submitter's budget for one usage, in micro-rho. */
const Budget = z.object({
  usage: z.string(),
  whole: z.number(),
  left: z.number(),
  leastCharge: z.number(),
  /** The end of the period for which `whole` is the budget. */
  renewsAtMs: z.number(),
  /** Such as "this quarter's budget". */
  name: z.string().optional(),
  /** The parts of `whole` that are handed out later in the period. */
  instalments: z.array(z.object({ atMs: z.number(), microRho: z.number() })).optional(),
  /** Budget comes back with the end of an epoch, so just after its date `left` still lacks this much. */
  awaited: z.number().optional(),
  /** Without a calendar, budget comes back before `renewsAtMs`: at this epoch's end, or at an unknown time if null. */
  returnsAtMs: z.number().nullable().optional(),
  /** The `base` of the schedules' pool, from which lost shares are fixed again. */
  poolBase: z.number().optional(),
});
export type Budget = z.infer<typeof Budget>;

/** A step or a whole run, as the limits count it. */
const Spending = Cost.extend({
  signedAtMs: z.int(),
  /** The plan's charge. */
  microRho: z.number(),
  /** The budget before that charge, if it is known. */
  budget: Budget.optional(),
  isScheduled: z.boolean().optional(),
});
export type Spending = z.infer<typeof Spending>;

/** A failure that the masters have certified. */
const Failure = z.object({
  reason: z.string(),
  message: z.string(),
  /** Whether the step's signature has cost neither fee nor privacy budget. */
  isFree: z.boolean(),
  /** Whether its cause passes without a person. */
  isPassing: z.boolean(),
  /** Whether another try may ever succeed. */
  mayPass: z.boolean(),
  /** Only an edit tries it again, and applying the Task again does not. */
  needsEdit: z.boolean().optional(),
  /** The step's certified charge, in SYM. */
  charged: z.string().optional(),
  /** The time at which the signer learned of it. */
  atMs: z.number(),
});
export type Failure = z.infer<typeof Failure>;

const RecordedAnswer = z.object({
  /** The digest of the Secret's files. */
  digest: z.string(),
  isFinal: z.boolean(),
  /** The codes of its critical warnings. */
  critical: z.array(z.string()),
  /** The planner of the release that last checked it for known faults. */
  checkedBy: z.int().optional(),
  /** Its Vaults' import counts, and the Domains that show the present ones. Absent in the records of release 10. */
  imports: z
    .object({
      domains: z.array(z.string()),
      importCounts: z.array(z.object({ vault: z.string(), imports: z.int().optional() })),
    })
    .optional(),
  status: TaskStatus,
});

const SignedName = z.object({ name: z.string(), signature: z.string() });

/** A step is one signed Task of a question. */
const Step = Spending.extend({
  name: z.string(),
  /** False for a Task that finds keys or bounds. */
  answers: z.boolean(),
  signature: z.string(),
  /** The planner of a report's plan. Absent in the stored records of release 9. */
  planner: z.int().optional(),
  /** Set if it asks only these of the question's Vaults. `microRho` is then what it adds in the Vault that pays most. */
  only: z.array(z.string()).optional(),
  /** Set if it answers GROUP BY vault: the steps with the other parts, and the Vaults that have rows or lack them. */
  parts: z
    .object({
      earlier: z.array(SignedName),
      answered: z.int(),
      missing: z.array(z.object({ vault: z.string(), reason: z.string() })),
    })
    .optional(),
  /** The most that the whole run costs, if further steps follow. */
  quote: z.object({ maxFee: z.string(), microRho: z.number() }).optional(),
  /** The verified charges of the steps before it, in SYM. */
  chargedBefore: z.string(),
  /** The planner's warnings, which the result may lack. */
  warnings: z.array(Warning),
  /** The whole Task as JSON, until the masters' cluster is known to have it. */
  unsent: z.string().optional(),
  /** The object that the first try at sending has created. No earlier one had this signature. */
  firstUid: z.string().optional(),
  /** The first step's `current_date`, if the Task has a time zone. */
  today: z.string().optional(),
  /** The last run's answering Task, if all steps of this run are planned with its histograms and sizes. */
  lender: SignedName.optional(),
  /** The Tasks from before an edit of the budget, if all steps of this run are planned with them. */
  former: z.array(SignedName).optional(),
  /** Those of them whose numbers its answer holds too. */
  addsTo: z.array(SignedName).optional(),
  answer: RecordedAnswer.optional(),
  failure: Failure.optional(),
});
export type Step = z.infer<typeof Step>;

const QuestionRecord = WrittenCost.extend({
  version: z.literal(1),
  id: z.string(),
  /** The id that the question has today, if `id` is a former one. */
  meaning: z.string().optional(),
  /** Set while the spec has `quorum: 2`. A spec without it is then another question, despite the former default. */
  namesFormerQuorum: z.boolean().optional(),
  namespace: z.string(),
  name: z.string(),
  /** The applied Task. This is absent once that Task is deleted. */
  taskUid: z.string().optional(),
  /** The Task's last generation with this spec, and its schedule. */
  generation: z.int(),
  schedule: z.string().optional(),
  timeZone: z.string().optional(),
  /** The last change of those two, and the first run after it. */
  rescheduled: z.object({ atMs: z.number(), nextRunMs: z.number() }).optional(),
  /** Anybody may have written that generation, so it only gets an answer that is paid for. */
  isAuthorUnknown: z.boolean().optional(),
  /** The present run. It stays until the next begins, and so shows the last paid period. */
  steps: z.array(Step),
  /** This run's lowered default budget, with which each of its steps is planned. */
  maxMicroRho: z.number().optional(),
  /** The time of the first free failure since the last run that had none. */
  failingSinceMs: z.number().optional(),
  /** The failed steps of this run that name a lost Vault in `only`. */
  retried: z.array(Step).optional(),
  /** Grows with each run and each retry, and keeps the names of their Tasks apart. */
  attempt: z.int().optional(),
  /** The steps of earlier runs and tries until they are pruned, and their cost while a limit counts it. */
  superseded: z.array(Step).optional(),
  ledger: z.array(Spending).optional(),
});
export type QuestionRecord = z.infer<typeof QuestionRecord>;

export const isRecordOf = ({ metadata }: AppliedTask, { taskUid, generation }: QuestionRecord): boolean =>
  taskUid === metadata.uid && generation === metadata.generation;

interface Stored {
  readonly question: QuestionRecord;
  readonly resourceVersion: string;
}

const StoredRecord = z.preprocess(upgradeRecord, QuestionRecord);
const FILE = 'question.json';

const storedIn = ({ metadata, data }: Secret): Stored => {
  const question = parseJsonAs(StoredRecord, Buffer.from(data?.[FILE] ?? '', 'base64').toString());
  if (!question)
    throw new ScsError(
      'RecordUnreadable',
      `The signer can't read its record, Secret ${metadata.namespace}/${metadata.name}. Restore that Secret, or run the release that wrote it.`,
    );
  return { question, resourceVersion: metadata.resourceVersion! };
};

export class Records {
  readonly #cluster: Cluster;
  readonly #namespace: string;
  readonly #inTurn = new ConcurrencyLimiter(1);
  #cache: Map<string, Stored> | undefined;

  constructor(cluster: Cluster, namespace: string) {
    this.#cluster = cluster;
    this.#namespace = namespace;
  }

  all(): Promise<QuestionRecord[]> {
    return this.#inTurn.run(async () => Array.from((await this.#load()).values(), ({ question }) => question));
  }

  /** Stores `question` in place of `before`. Throws a Conflict if the record has changed since. */
  save(question: QuestionRecord, before: QuestionRecord | undefined): Promise<QuestionRecord> {
    return this.#inTurn.run(async () => {
      const cache = await this.#load();
      const stored = cache.get(question.id);
      if (!isDeepStrictEqual(stored?.question, before)) throw new ApiError('Conflict', 0, 'The record has changed.');
      const secret: Secret = {
        apiVersion: 'v1',
        kind: 'Secret',
        metadata: {
          name: `scs-question-${question.id}`,
          namespace: this.#namespace,
          labels: { [QUESTION_LABEL]: question.id },
          ...(stored && { resourceVersion: stored.resourceVersion }),
        },
        type: QUESTION_LABEL,
        data: { [FILE]: Buffer.from(JSON.stringify(question)).toString('base64') },
      };
      // A write that fails may have happened all the same, so the records are then read again.
      this.#cache = undefined;
      const written = storedIn(await (stored ? this.#cluster.replace(secret) : this.#cluster.create(secret)));
      this.#cache = cache.set(question.id, written);
      return written.question;
    });
  }

  async #load(): Promise<Map<string, Stored>> {
    if (this.#cache) return this.#cache;
    const selection = { namespace: this.#namespace, fieldSelector: `type=${QUESTION_LABEL}` };
    const { items } = await this.#cluster.list<Secret>(kinds.Secret, selection);
    this.#cache = new Map(items.map(storedIn).map((stored) => [stored.question.id, stored]));
    return this.#cache;
  }
}
