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
  /** Set once a reader has taken the job. */
  reader?: ReaderEnclave;
}
const POLL_MS = 5_000;
/** The time that a reader has to take a picture, and to answer. */
const PICKUP_TIMEOUT_MS = 60_000;
export const ANSWER_TIMEOUT_MS = 300_000;

const sealJob = async (job: Job, reader: ReaderEnclave): Promise<SealedPicture> => {
  const context = await sealContext(reader.sealKey, 'parse-order');
  const order = await context.seal(encodeCanonical(job.order));
  const picture = await context.seal(job.picture);
  return create(SealedPictureSchema, { job: job.id, enc: context.enc, order, picture });
};

export class ReaderQueue {
  readonly #genesisDigest: string;
  readonly #problemOf: (enclave: ReaderEnclave) => Promise<string | undefined>;
  readonly #jobs = new Map<string, Job>();
  /** The polls that wait for a job. Aborting one wakes it. */
  readonly #idlePolls = new Set<AbortController>();
  #lastSeenAt = -Infinity;

  constructor(genesisDigest: string, problemOf: (enclave: ReaderEnclave) => Promise<string | undefined>) {
    this.#genesisDigest = genesisDigest;
    this.#problemOf = problemOf;
  }

  get hasReader(): boolean {
    const wasSeenLately = performance.now() - this.#lastSeenAt < 2 * POLL_MS;
    return wasSeenLately || this.#jobs.values().some(({ reader }) => reader !== undefined);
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
    using _pickupTimer = setTimeout(() => {
      if (!job.reader) giveUp();
    }, PICKUP_TIMEOUT_MS).unref();
    using _answerTimer = setTimeout(giveUp, ANSWER_TIMEOUT_MS).unref();
    this.#jobs.set(job.id, job);
    for (const idle of this.#idlePolls) idle.abort();
    const sealed = await job.done.promise.finally(() => this.#jobs.delete(job.id));
    const parsed = await this.#verifiedAnswer(job, reply.privateKey, sealed).catch(() => undefined);
    if (!parsed) throw new RequestRefused('ReaderFailed');
    return parsed;
  }

  /**
   * Decrypts a reader's answer. Returns undefined unless its evidence is signed and for this job.
   */
  async #verifiedAnswer(
    { order: { nonce }, picture, reader }: Job,
    key: string,
    sealed: Uint8Array,
  ): Promise<VerifiedParse | undefined> {
    if (!reader) return undefined;
    const answer = ParseAnswer.parse(decodeCanonical(await open(key, 'parse-answer', unpackSealed(sealed))));
    const task = parseCommitment(nonce, picture, answer.reading);
    // A receipt that can earn a reward has a second piece of evidence, which claims it.
    const evidence = [answer.bare, answer.claimed ?? answer.bare];
    const isVerified = evidence.every(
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
  async next(enclave: Uint8Array, disconnected: AbortSignal): Promise<SealedPicture> {
    const reader = ReaderEnclave.parse(decodeCanonical(enclave));
    const problem = await this.#problemOf(reader);
    if (problem !== undefined) throw new RequestRefused('NotPermitted', `AttestationInvalid: ${problem}`);
    this.#lastSeenAt = performance.now();
    if (!this.#nextJobFor(reader)) {
      const idle = new AbortController();
      this.#idlePolls.add(idle);
      await sleep(POLL_MS, AbortSignal.any([idle.signal, disconnected]));
      this.#idlePolls.delete(idle);
    }
    const job = disconnected.aborted ? undefined : this.#nextJobFor(reader);
    if (!job) return create(SealedPictureSchema);
    job.reader = reader;
    return sealJob(job, reader);
  }

  /**
   * Picks a reader's next job, urgent ones first. A reader that polls while it has a job has lost
   * that job, and gets it again.
   */
  #nextJobFor({ signKey }: ReaderEnclave): Job | undefined {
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
