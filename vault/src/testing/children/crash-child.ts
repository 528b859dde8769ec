/**
 * A Vault process for crash tests, with its parent acting as the masters. It kills itself with
 * SIGKILL at the given step (0 for never). Its arguments are the data folder and the step.
 */
import type { CertifiedLeaf } from '@scs/protocol/core';
import type { Genesis } from '@scs/protocol/governance';
import type { Command } from '@scs/protocol/log';
import { VaultSpec } from '@scs/protocol/resources';
import { silent } from '@scs/runtime/testing/loggers.ts';
import { TaskFollower } from '../../tasks/follower.ts';
import { openSlice, type SealedPart } from '../../tasks/open-slice.ts';
import { storeAndRelease, type SliceReleaseRequest, type ReleaseContext } from '../../tasks/release.ts';
import type { Refusal } from '../../refusal.ts';
import { certifiedTask } from '../../masters/certified.ts';
import { openStore } from '../a-store.ts';

export type Ask =
  | { readonly what: 'settle'; readonly task: string }
  | { readonly what: 'revoke'; readonly subject: string }
  | { readonly what: 'close' }
  | { readonly what: 'open'; readonly task: string; readonly sealKey: string }
  | { readonly what: 'release'; readonly asked: SliceReleaseRequest };
export type Told =
  | { readonly kind: 'ready' }
  | {
      readonly kind: 'done';
      readonly steps: number;
      readonly refusal?: Refusal | undefined;
      readonly parts?: readonly SealedPart[];
    }
  | { readonly kind: 'failed'; readonly message: string }
  | { readonly kind: 'submit'; readonly id: number; readonly command: Command }
  | { readonly kind: 'leaf'; readonly id: number; readonly key: string };
export interface Reply {
  readonly id: number;
  readonly value: unknown;
}
export interface Start {
  readonly genesis: Genesis;
  readonly genesisDigest: string;
  readonly manifest: VaultSpec;
  readonly vault: string;
}

const [folder, at] = process.argv.slice(2);
let steps = 0;
const step = (): void => {
  steps++;
  if (steps === Number(at)) process.kill(process.pid, 'SIGKILL');
};
const tell = (told: Told): void => void process.send!(told);

const waiting = new Map<number, (value: unknown) => void>();
let asked = 0;
const ask = (told: { kind: 'submit'; command: Command } | { kind: 'leaf'; key: string }): Promise<unknown> =>
  new Promise((resolve) => {
    const id = ++asked;
    waiting.set(id, resolve);
    tell({ ...told, id });
  });
const masters = {
  submit: async (command: Command) => {
    step();
    const reply = await ask({ kind: 'submit', command });
    step();
    return reply as { ok: true; height: bigint };
  },
  getLeaf: async (key: string) => (await ask({ kind: 'leaf', key })) as CertifiedLeaf | undefined,
  watchTasks: () => {
    throw new Error('not watched');
  },
};

const run = async (context: ReleaseContext, request: Ask): Promise<Told> => {
  const { store } = context;
  switch (request.what) {
    case 'settle': {
      const record = await certifiedTask(masters, request.task);
      if (record) await new TaskFollower({ ...context, masters, log: silent }).reconcile(record);
      return { kind: 'done', steps };
    }
    case 'revoke':
      await store.consent({ subject: request.subject, usage: 'marketing', state: 'revoked', time: Date.now() });
      return { kind: 'done', steps };
    case 'open': {
      const opened = await openSlice(request.task, request.sealKey, context);
      if (!opened.ok) return { kind: 'done', steps, refusal: opened.refusal };
      const parts: SealedPart[] = [];
      for await (const part of opened.parts) parts.push(part);
      return { kind: 'done', steps, parts };
    }
    case 'release': {
      const released = await storeAndRelease(request.asked, context);
      return { kind: 'done', steps, refusal: released.ok ? undefined : released.refusal };
    }
    case 'close':
      await store.close();
      return { kind: 'done', steps };
  }
};

let context: ReleaseContext | undefined;
const begin = async ({ genesis, genesisDigest, manifest, vault }: Start): Promise<void> => {
  const store = await openStore(folder!, { vault, onStep: step });
  context = { store, masters, genesis, genesisDigest, manifest };
  tell({ kind: 'ready' });
};
const handle = async (message: Reply | Ask | Start): Promise<void> => {
  if ('id' in message) {
    waiting.get(message.id)?.(message.value);
    waiting.delete(message.id);
  } else if ('genesis' in message) await begin(message);
  else tell(await run(context!, message));
};
process.on('message', (message: Reply | Ask | Start) => {
  handle(message).catch((error: unknown) => tell({ kind: 'failed', message: String(error) }));
});
