/**
 * Issues a service account's tokens with a chosen lifetime.
 *
 * It first tries `kubectl create token`, but managed clusters cut such a token's life to a day or
 * two (`isCut`). It then uses a token Secret, whose token lasts until the Secret is deleted. A Job
 * owns that Secret and serves as a timer: Kubernetes deletes both when the Job's TTL ends.
 */
import * as z from 'zod';
import { ScsError } from '@scs/client/core';
import { manifestText } from '../founding/group-folder.ts';
import type { Invocation } from '../shell/command.ts';
import { kubectl } from '../shell/programs.ts';

interface Account {
  readonly name: string;
  readonly namespace: string;
  readonly labels: Readonly<Record<string, string>>;
}
interface Token {
  readonly token: string;
  readonly expires: string;
}

const HOUR_SECONDS = 3600;
/** The cluster puts a token without an expiry into such a Secret. */
const FILLED_BY_CLUSTER = { type: 'kubernetes.io/service-account-token' };

const TokenRequest = z.object({
  spec: z.object({ expirationSeconds: z.number() }),
  status: z.object({ token: z.string(), expirationTimestamp: z.string() }),
});
const Timer = z.object({
  metadata: z.object({ name: z.string(), uid: z.string() }),
  status: z.object({ completionTime: z.string() }),
});

export const applyObjects = (invocation: Invocation, objects: readonly object[]): Promise<string> =>
  kubectl(invocation, ['apply', '--server-side', '--filename=-'], manifestText(objects));

/** This Job completes without a pod. After `hours`, Kubernetes deletes it and all that it owns. */
const timerObject = ({ name, ...metadata }: Account, hours: number): object => ({
  apiVersion: 'batch/v1',
  kind: 'Job',
  metadata: { generateName: `${name.slice(0, 40)}-expiry-`, ...metadata },
  spec: {
    completions: 0,
    ttlSecondsAfterFinished: hours * HOUR_SECONDS,
    template: {
      spec: {
        restartPolicy: 'Never',
        securityContext: { runAsNonRoot: true, seccompProfile: { type: 'RuntimeDefault' } },
        containers: [
          {
            name: 'never-runs',
            image: 'never-pulled:0',
            imagePullPolicy: 'Never',
            securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
          },
        ],
      },
    },
  },
});

/** All methods throw ScsError. */
export class AccountTokens {
  readonly #invocation: Invocation;
  readonly #account: Account;
  constructor(invocation: Invocation, account: Account) {
    this.#invocation = invocation;
    this.#account = account;
  }

  /** Makes a Secret that holds a token, and returns when that ends. `hours` may be Infinity. */
  async storeIn(secret: string, hours: number): Promise<string | undefined> {
    if (hours === Infinity) {
      await this.#writeSecret(secret, FILLED_BY_CLUSTER);
      return undefined;
    }
    const { token, expires, isCut } = await this.#request(hours);
    const timed = isCut ? await this.#timed(secret, hours) : undefined;
    if (timed) return timed.expires;
    await this.#writeSecret(secret, { stringData: { token } });
    return expires;
  }

  /** Returns a token that also ends when this Secret, which must exist, is deleted. */
  async boundTo(secret: string, hours: number): Promise<Token> {
    const { isCut, ...requested } = await this.#request(
      hours,
      '--bound-object-kind=Secret',
      `--bound-object-name=${secret}`,
    );
    const timed = isCut ? await this.#timed(secret, hours) : undefined;
    return timed ?? requested;
  }

  #kubectl(args: readonly string[], input?: string): Promise<string> {
    return kubectl(this.#invocation, [...args, `--namespace=${this.#account.namespace}`], input);
  }

  async #request(hours: number, ...flags: readonly string[]): Promise<Token & { isCut: boolean }> {
    const printed = await this.#kubectl([
      'create',
      'token',
      this.#account.name,
      `--duration=${hours}h`,
      ...flags,
      '--output=json',
    ]);
    const { spec, status } = TokenRequest.parse(JSON.parse(printed));
    return {
      token: status.token,
      expires: status.expirationTimestamp,
      isCut: spec.expirationSeconds < hours * HOUR_SECONDS,
    };
  }

  #writeSecret(name: string, content: object, ownerReferences: readonly object[] = []): Promise<string> {
    const annotations = { 'kubernetes.io/service-account.name': this.#account.name };
    const metadata = { ...this.#account, name, annotations, ownerReferences };
    return applyObjects(this.#invocation, [{ apiVersion: 'v1', kind: 'Secret', metadata, ...content }]);
  }

  /** Returns undefined, after a warning, if the cluster refuses the Job or does not complete it. */
  async #startTimer(hours: number): Promise<z.infer<typeof Timer> | undefined> {
    try {
      const job = await this.#kubectl(
        ['create', '--filename=-', '--output=name'],
        manifestText([timerObject(this.#account, hours)]),
      );
      return Timer.parse(
        JSON.parse(await this.#kubectl(['wait', job.trim(), '--for=condition=Complete', '--output=json'])),
      );
    } catch (cause) {
      if (!(cause instanceof ScsError) || cause.code !== 'ProgramFailed') throw cause;
      this.#invocation.err(`Warning: the token stays short, because that Job did not work. ${cause.message}`);
      return undefined;
    }
  }

  /**
   * Fills a Secret with a token that a timer Job ends after `hours`. The timer runs before the
   * token exists, so no interruption leaves a token without an end.
   */
  async #timed(secret: string, hours: number): Promise<Token | undefined> {
    this.#invocation.err(`This cluster grants only short tokens, so a Job will end the Secret ${secret} instead.`);
    const timer = await this.#startTimer(hours);
    if (!timer) return undefined;
    // Delete the Secret first, because its type can't change.
    await this.#kubectl(['delete', `secret/${secret}`, '--ignore-not-found']);
    await this.#writeSecret(secret, FILLED_BY_CLUSTER, [{ apiVersion: 'batch/v1', kind: 'Job', ...timer.metadata }]);
    const field = 'jsonpath={.data.token}';
    const token = await this.#kubectl(['wait', `secret/${secret}`, `--for=${field}`, `--output=${field}`]);
    const end = Date.parse(timer.status.completionTime) + hours * HOUR_SECONDS * 1000;
    return { token: Buffer.from(token, 'base64').toString(), expires: new Date(end).toISOString().replace('.000', '') };
  }
}
