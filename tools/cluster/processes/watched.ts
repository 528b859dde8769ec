/** Keeps a copy of the API server's objects of one kind. */
import { setTimeout as delay } from 'node:timers/promises';
import type { KubernetesListObject, KubernetesObject } from '@kubernetes/client-node';
import type { Api } from '../api.ts';

const RETRY_MS = 1_000;

const keyOf = ({ metadata }: KubernetesObject): string => `${metadata?.namespace}/${metadata?.name}`;

export class Watched<T extends KubernetesObject> {
  #objects = new Map<string, T>();

  get(namespace: string, name: string): T | undefined {
    return this.#objects.get(`${namespace}/${name}`);
  }

  all(): T[] {
    return [...this.#objects.values()];
  }

  /** Lists and watches for ever. `selector` is a query parameter that narrows the list. */
  async follow(api: Api, path: string, onChange: () => void, selector = ''): Promise<never> {
    for (;;) {
      await this.#listAndWatch(api, `${path}?${selector}`, onChange).catch(console.error);
      await delay(RETRY_MS);
    }
  }

  async #listAndWatch(api: Api, url: string, onChange: () => void): Promise<void> {
    const { items, metadata } = (await api.get(url)) as KubernetesListObject<T>;
    this.#objects = new Map(items.map((object) => [keyOf(object), object]));
    onChange();
    for await (const line of api.lines(`${url}&watch=true&resourceVersion=${metadata?.resourceVersion}`)) {
      const { type, object } = JSON.parse(line) as { type: string; object: T };
      if (type === 'ERROR') return;
      if (type === 'DELETED') this.#objects.delete(keyOf(object));
      else this.#objects.set(keyOf(object), object);
      onChange();
    }
  }
}
