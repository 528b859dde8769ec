/** Creates the Task of the round that a parent waits for (rule I1). Any master may: the name makes it one Task. */
import { API_VERSION, type TaskRecord } from '@scs/protocol';
import { nextRound } from '@scs/protocol/rules/training.ts';
import type { Cluster } from '../../kube/client.ts';
import { isApiError } from '../../kube/errors.ts';
import type { EventRecorder } from '../../kube/events.ts';
import { scpKind } from '../../kube/kinds.ts';
import type { TaskObject } from '../task-objects.ts';
import { roundObject } from './training.ts';

const AGAIN_MS = 2_000;

export class RoundStarter {
  readonly #cluster: Cluster;
  readonly #events: Pick<EventRecorder, 'record'>;
  #user: string | undefined;
  constructor({ cluster, events }: { readonly cluster: Cluster; readonly events: Pick<EventRecorder, 'record'> }) {
    this.#cluster = cluster;
    this.#events = events;
  }

  /** Milliseconds until the next look; undefined when the task waits for no round. Throws ApiError. */
  async start(object: TaskObject, parent: TaskRecord): Promise<number | undefined> {
    const round = nextRound(parent);
    if (!round) return undefined;
    const { namespace, name } = round;
    try {
      // The API server takes a Task only with the name of who presents it (N5).
      this.#user ??= await this.#cluster.user();
      await this.#cluster.create(roundObject(parent, round, this.#user));
    } catch (thrown) {
      if (isApiError(thrown, 'Forbidden', 'Invalid')) this.#tell(object, `The API server refuses Task ${name}: ${thrown.message}`);
      else if (isApiError(thrown, 'AlreadyExists')) {
        const found = await this.#cluster.get<TaskObject>({ kind: scpKind('Task'), namespace, name });
        if (found && found.spec?.round?.of !== parent.uid)
          this.#tell(object, `Another Task has the name ${name}. Delete it, and the round begins.`);
      } else throw thrown;
    }
    return AGAIN_MS;
  }

  #tell(object: TaskObject, note: string): void {
    const regarding = { ...object, apiVersion: API_VERSION, kind: 'Task' };
    this.#events.record({ regarding, type: 'Warning', reason: 'RoundNotCreated', action: 'StartRound', note });
  }
}
