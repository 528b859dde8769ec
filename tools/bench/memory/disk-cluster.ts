/**
 * A minimal fake of the Kubernetes API server, to which a master writes the status and results of
 * Tasks. It stores objects in a file, so that they don't count as the master's memory.
 */
import { EventEmitter, on } from 'node:events';
import { DatabaseSync } from 'node:sqlite';
import { setImmediate as turn } from 'node:timers/promises';
import type { Cluster } from '@scs/operator/internal/kube/client.ts';
import type { KubeObject } from '@scs/operator/internal/kube/objects.ts';
import { asObject, listAll } from '@scs/operator/internal/kube/wire.ts';

export const diskCluster = (file: string, onRequest = (): void => {}): Cluster => {
  const db = new DatabaseSync(file);
  db.exec(
    'PRAGMA journal_mode = OFF; PRAGMA synchronous = OFF; CREATE TABLE IF NOT EXISTS objects (kind, name, json, PRIMARY KEY (kind, name))',
  );
  const select = db.prepare('SELECT json FROM objects WHERE kind = ? AND name = ?');
  const page = db.prepare('SELECT name, json FROM objects WHERE kind = ? AND name > ? ORDER BY name LIMIT ?');
  const insert = db.prepare('INSERT OR REPLACE INTO objects VALUES (?, ?, ?)');
  const changes = new EventEmitter();
  let version = 0;

  const parsed = <T extends KubeObject>(json: unknown): T => asObject<T>(JSON.parse(String(json)));
  const read = async <T extends KubeObject>(kind: string, name: string): Promise<T | undefined> => {
    onRequest();
    await turn();
    const row = select.get(kind, name);
    return row && parsed<T>(row['json']);
  };
  const write = async <T extends KubeObject>(object: T): Promise<T> => {
    const { kind = '', metadata } = object;
    const old = await read(kind, metadata.name);
    const merged = {
      ...old,
      ...object,
      metadata: { ...old?.metadata, ...metadata, resourceVersion: String(++version) },
    };
    const json = JSON.stringify(merged);
    insert.run(kind, metadata.name, json);
    changes.emit(kind, json);
    return merged;
  };
  return {
    user: () => Promise.resolve('master'),
    get: ({ kind, name }) => read(kind.kind, name),
    list: (kind, options = {}) =>
      listAll(kind, options, async (query) => {
        onRequest();
        await turn();
        // A watcher lists the name "none" only to learn the current resource version.
        const rows =
          query['fieldSelector'] === 'metadata.name=none'
            ? []
            : page.all(kind.kind, query['continue'] ?? '', Number(query['limit']));
        const metadata = { resourceVersion: String(version), continue: rows.at(-1)?.['name'] };
        return { items: rows.map((row) => parsed(row['json'])), metadata };
      }),
    apply: write,
    applyStatus: write,
    create: write,
    replace: write,
    replaceStatus: write,
    delete: () => Promise.resolve('gone'),
    async *rawWatch({ kind }, { signal }) {
      onRequest();
      for await (const [json] of on(changes, kind, { signal })) yield { type: 'MODIFIED', object: parsed(json) };
    },
  };
};
