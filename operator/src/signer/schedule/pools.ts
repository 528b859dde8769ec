/**
 * Stores the schedules' shares of each usage's budget. One Secret holds them all, so that no crash leaves a new share
 * beside old ones that were to make room for it.
 */
import * as z from 'zod';
import { parseJsonAs } from '@scs/protocol/core';
import { ConcurrencyLimiter } from '@scs/runtime';
import type { Cluster } from '../../kube/client.ts';
import * as kinds from '../../kube/kinds.ts';
import type { Secret } from '../../kube/objects.ts';

/** Amounts are in micro-rho. */
const Demand = z.object({
  /** The charge of a run that no share limits. */
  microRho: z.number(),
  /** A budget that the manifest names is never lowered. This is unknown for a demand that is taken from a recorded run. */
  isNamed: z.boolean().optional(),
  /** The submitter's whole budget for the question's tables. */
  whole: z.number(),
});
export type Demand = z.infer<typeof Demand>;

const Share = z.object({
  demand: Demand,
  /** The key of the timetable whose runs it pays. */
  times: z.string(),
  /** The most that one run takes. */
  perRun: z.number(),
  /** The time of the first run that it can't pay. */
  endsAtMs: z.number().optional(),
  /** Its runs need an instalment before that arrives, so they get only what the other shares leave. */
  isAhead: z.boolean().optional(),
  /** Its `perRun` before it made room for that Task. */
  lowered: z.object({ from: z.number(), forTask: z.string() }).optional(),
});
export type Share = z.infer<typeof Share>;

/** The part of one usage's budget that schedules get in one budget period. */
const Pool = z.object({
  untilMs: z.number(),
  /** The budget's name, which changes with a vote between quarters and years. */
  name: z.string().optional(),
  /** The budget that other questions had left when the period's first share was fixed. */
  base: z.number(),
  /** The chart's limits under which the shares were fixed. */
  percent: z.number(),
  mostPerRun: z.number(),
  /** By the question's id. */
  shares: z.record(z.string(), Share),
});
export type Pool = z.infer<typeof Pool>;

const ByUsage = z.record(z.string(), Pool);
type ByUsage = z.infer<typeof ByUsage>;

const FILE = 'shares.json';

export class Pools {
  readonly #cluster: Cluster;
  readonly #metadata: { readonly name: string; readonly namespace: string };
  readonly #inTurn = new ConcurrencyLimiter(1);
  #cache: { readonly pools: ByUsage; readonly resourceVersion: string | undefined } | undefined;

  constructor(cluster: Cluster, namespace: string) {
    this.#cluster = cluster;
    this.#metadata = { name: 'scs-schedule-shares', namespace };
  }

  all(): Promise<ByUsage> {
    return this.#inTurn.run(async () => (await this.#load()).pools);
  }

  save(usage: string, pool: Pool): Promise<void> {
    return this.#inTurn.run(async () => {
      const { pools, resourceVersion } = await this.#load();
      const secret: Secret = {
        apiVersion: 'v1',
        kind: 'Secret',
        metadata: { ...this.#metadata, ...(resourceVersion !== undefined && { resourceVersion }) },
        data: { [FILE]: Buffer.from(JSON.stringify({ ...pools, [usage]: pool })).toString('base64') },
      };
      // A write that fails may have happened all the same, so the Secret is read again.
      this.#cache = undefined;
      await (resourceVersion === undefined ? this.#cluster.create(secret) : this.#cluster.replace(secret));
    });
  }

  /** Lost or unreadable shares are fixed again. The records still say what schedules have taken. */
  async #load() {
    if (this.#cache) return this.#cache;
    const secret = await this.#cluster.get<Secret>({ kind: kinds.Secret, ...this.#metadata });
    const pools = parseJsonAs(ByUsage, Buffer.from(secret?.data?.[FILE] ?? '', 'base64').toString()) ?? {};
    this.#cache = { pools, resourceVersion: secret?.metadata.resourceVersion };
    return this.#cache;
  }
}
