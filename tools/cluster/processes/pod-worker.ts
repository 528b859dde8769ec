/** Follows one Pod object: it starts and stops the pod, writes its status and ends its deletion. */
import { setTimeout as delay } from 'node:timers/promises';
import type { V1Pod, V1PodStatus } from '@kubernetes/client-node';
import type { Answer } from '../api.ts';
import { hasCondition } from '../objects.ts';
import { readPodSpec } from './pod-spec.ts';
import { Pod } from './pod.ts';
import { Sandbox, type NodeContext, type PodIdentity } from './sandbox.ts';

const RETRY_MS = 1_000;
/** A kubelet gives a pod this long if its object was removed by force. */
const FORCED_GRACE_SECONDS = 2;
export const STRATEGIC_MERGE = 'application/strategic-merge-patch+json';

export class PodWorker {
  readonly identity: PodIdentity;
  /** A refused pod has none. */
  readonly pod: Pod | undefined;
  readonly #node: NodeContext;
  readonly #status: () => V1PodStatus;
  readonly #ended: Promise<void>;
  #writing = Promise.resolve();
  #writtenStatus = '';
  #isDeleted = false;

  constructor(node: NodeContext, object: V1Pod, address: string) {
    const { metadata, spec } = object;
    this.#node = node;
    this.identity = { namespace: metadata!.namespace!, name: metadata!.name!, uid: metadata!.uid! };
    const read = readPodSpec(spec);
    if ('refusal' in read) {
      // A controller would replace a failed pod without end, so this one stays pending.
      this.#status = () => ({
        phase: this.#isDeleted ? 'Failed' : 'Pending',
        reason: 'UnsupportedField',
        message: read.refusal,
      });
      this.#ended = Promise.resolve();
      this.#report();
      return;
    }
    const pod = new Pod(new Sandbox(node, this.identity, read.spec, address, object), () => this.#report());
    this.pod = pod;
    this.#status = () => pod.status();
    this.#ended = pod.run().catch(console.error);
  }

  /** Takes the object's latest version, or undefined once it is gone. */
  observe(object: V1Pod | undefined): void {
    if (!object) return this.#delete(FORCED_GRACE_SECONDS);
    const graceSeconds = object.metadata?.deletionGracePeriodSeconds;
    if (graceSeconds !== undefined) this.#delete(Math.max(graceSeconds, 1));
  }

  /** Kubernetes marks all pods of a silent node as not ready, and leaves the repair to the node. */
  repairStatus(object: V1Pod): void {
    if (hasCondition(object, 'Ready') === hasCondition({ status: this.#status() }, 'Ready')) return;
    this.#writtenStatus = '';
    this.#report();
  }

  #delete(graceSeconds: number): void {
    this.pod?.stop(graceSeconds);
    if (this.#isDeleted) return;
    this.#isDeleted = true;
    this.#removeOnceEnded().catch(console.error);
  }

  async #removeOnceEnded(): Promise<void> {
    await this.#ended;
    this.#report();
    await this.#writing;
    this.pod?.removeFiles();
    await this.#send('DELETE', '', { gracePeriodSeconds: 0, preconditions: { uid: this.identity.uid } });
  }

  /** Writes go out one at a time, and each has the status of its moment. */
  #report(): void {
    this.#writing = this.#writing.then(async () => {
      const status = this.#status();
      const text = JSON.stringify(status);
      if (text === this.#writtenStatus) return;
      this.#writtenStatus = text;
      // The UID keeps the patch from a later pod of the same name.
      await this.#send('PATCH', '/status', { metadata: { uid: this.identity.uid }, status }, STRATEGIC_MERGE);
    });
  }

  /** Tries again while the API server is away or overloaded. */
  async #send(method: string, subresource: string, body: object, contentType?: string): Promise<void> {
    const path = `/api/v1/namespaces/${this.identity.namespace}/pods/${this.identity.name}${subresource}`;
    const unreachable = (error: unknown): Answer => ({ status: 503, body: String(error) });
    for (;;) {
      const answer = await this.#node.api.send(method, path, body, contentType).catch(unreachable);
      if (answer.status < 300 || answer.status === 404) return;
      console.error(`${method} ${path}: ${answer.body}`);
      if (answer.status < 500 && answer.status !== 429) return;
      await delay(RETRY_MS);
    }
  }
}
