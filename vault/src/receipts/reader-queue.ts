/**
 * The queue from which reader slices fetch pictures (rules A2, A3, C5). Each picture is sealed to
 * an enclave whose attestation the Vault has verified, and an answer counts only with that
 * enclave's evidence.
 */
import { randomBytes, randomUUID } from 'node:crypto';
import { create } from '@bufbuild/protobuf';
import { decodeCanonical, encodeCanonical, verifyStatement } from '@scs/protocol/core';
import { ParseAnswer, parseCommitment, ReaderEnclave, type ParseOrder } from '@scs/protocol/task';
import { generateSealKey, open, sealContext, SealedPictureSchema, unpackSealed, type SealedPicture } from '@scs/proto';
import { sleep } from '@scs/runtime';
import { RequestRefused } from '../rights-api/problem.ts';

export interface VerifiedParse extends ParseAnswer {
  readonly enclave: ReaderEnclave;
  readonly nonce: string;
}
interface Job {
  readonly id: string;
  readonly picture: Uint8Array;
  readonly order: ParseOrder;
  /** True if a person is waiting for the result. */
  readonly isUrgent: boolean;
  readonly done: PromiseWithResolvers<Uint8Array>;
  reader?: ReaderEnclave;
}
const POLL_MS = 5_000;
/** The time that a reader has to take a picture, and to answer. */
const PICKUP_TIMEOUT_MS = 60_000;
export const ANSWER_TIMEOUT_MS = 300_000;

export class ReaderQueue {
  readonly #genesisDigest: string;
  readonly #problemOf: (enclave: ReaderEnclave) => Promise<string | undefined>;
  readonly #jobs = new Map<string, Job>();
  readonly #idle = new Set<AbortController>();
  #lastSeenAt = -Infinity;

  constructor(genesisDigest: string, problemOf: (enclave: ReaderEnclave) => Promise<string | undefined>) {
    this.#genesisDigest = genesisDigest;
    this.#problemOf = problemOf;
  }

  get hasReader(): boolean {
    return performance.now() - this.#lastSeenAt < 2 * POLL_MS || this.#jobs.values().some(({ reader }) => reader);
  }

  /**
   * Queues a picture, and returns its verified result. Throws RequestRefused with ReaderAway or
   * ReaderFailed.
   */
  async read(
    picture: Uint8Array,
    terms: Pick<ParseOrder, 'day' | 'digestKey'>,
    isUrgent: boolean,
  ): Promise<VerifiedParse> {
    if (!this.hasReader) throw new RequestRefused('ReaderAway');
    const reply = await generateSealKey();
    const order = { ...terms, nonce: randomBytes(32).toString('hex'), replyKey: reply.publicKey };
    const job: Job = { id: randomUUID(), picture, order, isUrgent, done: Promise.withResolvers() };
    const giveUp = (): void => job.done.reject(new RequestRefused('ReaderAway'));
    using _taken = setTimeout(() => job.reader ?? giveUp(), PICKUP_TIMEOUT_MS).unref();
    using _answered = setTimeout(giveUp, ANSWER_TIMEOUT_MS).unref();
    this.#jobs.set(job.id, job);
    for (const idle of this.#idle) idle.abort();
    const sealed = await job.done.promise.finally(() => this.#jobs.delete(job.id));
    const parsed = await this.#opened(job, reply.privateKey, sealed).catch(() => undefined);
    if (!parsed) throw new RequestRefused('ReaderFailed');
    return parsed;
  }

  /**
   * Decrypts a reader's answer. Returns undefined unless its evidence is signed and for this job.
   */
  async #opened(
    { order: { nonce }, picture, reader }: Job,
    key: string,
    sealed: Uint8Array,
  ): Promise<VerifiedParse | undefined> {
    if (!reader) return undefined;
    const answer = ParseAnswer.parse(decodeCanonical(await open(key, 'parse-answer', unpackSealed(sealed))));
    const task = parseCommitment(nonce, picture, answer.reading);
    const isVerified = [answer.bare, answer.claimed ?? answer.bare].every(
      ({ signature, ...statement }) =>
        statement.task === task &&
        verifyStatement(reader.signKey, 'parse.evidence', this.#genesisDigest, statement, signature),
    );
    return isVerified ? { ...answer, enclave: reader, nonce } : undefined;
  }

  /**
   * Long-polls for the reader's next job, and returns an empty message after a few seconds. Throws
   * RequestRefused for an untrusted enclave.
   */
  async next(enclave: Uint8Array, gone: AbortSignal): Promise<SealedPicture> {
    const reader = ReaderEnclave.parse(decodeCanonical(enclave));
    const problem = await this.#problemOf(reader);
    if (problem !== undefined) throw new RequestRefused('NotPermitted', `AttestationInvalid: ${problem}`);
    this.#lastSeenAt = performance.now();
    if (!this.#firstFor(reader)) {
      const idle = new AbortController();
      this.#idle.add(idle);
      await sleep(POLL_MS, AbortSignal.any([idle.signal, gone]));
      this.#idle.delete(idle);
    }
    const job = gone.aborted ? undefined : this.#firstFor(reader);
    if (!job) return create(SealedPictureSchema);
    job.reader = reader;
    const context = await sealContext(reader.sealKey, 'parse-order');
    const order = await context.seal(encodeCanonical(job.order));
    return create(SealedPictureSchema, {
      job: job.id,
      enc: context.enc,
      order,
      picture: await context.seal(job.picture),
    });
  }

  /**
   * Picks a reader's next job, urgent ones first. A reader that polls while it has a job has lost
   * that job, and gets it again.
   */
  #firstFor({ signKey }: ReaderEnclave): Job | undefined {
    const free = [...this.#jobs.values()].filter(({ reader }) => !reader || reader.signKey === signKey);
    return free.find(({ isUrgent }) => isUrgent) ?? free[0];
  }

  submitAnswer(job: string, answer: Uint8Array): void {
    const taken = this.#jobs.get(job);
    if (!taken) return;
    this.#lastSeenAt = performance.now();
    this.#jobs.delete(job);
    taken.done.resolve(answer);
  }
}
