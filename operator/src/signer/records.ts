/**
 * The signer's write-ahead log, with one Secret for each question. Masters have no rights on
 * Secrets, and a record has no owner, so it outlives its Task and the chart's release.
 *
 * A question is an unsigned Task that a user has applied. The signer records each Task that it
 * signs for a question before it sends that Task.
 */
import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import { ScsError } from '@scs/client/core';
import { parseJsonAs } from '@scs/protocol/core';
import { ConcurrencyLimiter } from '@scs/runtime';
import type { Cluster } from '../kube/client.ts';
import { ApiError } from '../kube/errors.ts';
import * as kinds from '../kube/kinds.ts';
import type { Secret } from '../kube/objects.ts';
import { Cost, QUESTION_LABEL } from './applied-task.ts';

const Warning = z.object({ code: z.string(), severity: z.string(), text: z.string() });
export type Warning = z.infer<typeof Warning>;

/** A step is one signed Task of a question. */
const Step = Cost.extend({
  name: z.string(),
  /** False for a Task that finds keys or bounds. */
  answers: z.boolean(),
  signature: z.string(),
  signedAtMs: z.int(),
  /** The verified charges of the steps before it, in SYM. */
  chargedBefore: z.string(),
  /** The planner's warnings, which the result may lack. */
  warnings: z.array(Warning),
  /** The whole Task as JSON, until the masters' cluster is known to have it. */
  unsent: z.string().optional(),
});
export type Step = z.infer<typeof Step>;

const QuestionRecord = Cost.extend({
  version: z.literal(1),
  id: z.string(),
  namespace: z.string(),
  name: z.string(),
  /** The applied Task, which a listed user created. It is absent once that Task is deleted. */
  taskUid: z.string().optional(),
  steps: z.array(Step),
});
export type QuestionRecord = z.infer<typeof QuestionRecord>;

interface Stored {
  readonly question: QuestionRecord;
  readonly resourceVersion: string;
}

const FILE = 'question.json';

const storedIn = ({ metadata, data }: Secret): Stored => {
  const question = parseJsonAs(QuestionRecord, Buffer.from(data?.[FILE] ?? '', 'base64').toString());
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
