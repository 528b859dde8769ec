/**
 * A store in a process of its own, for walks with kill -9. Arguments: the Vault's folder, the
 * journal copy's, and the step to die at (0: none).
 */
import type { Asked } from '../store-calls.ts';
import { carryOut } from '../store-calls.ts';
import { copiedIn, openStore } from '../a-store.ts';

export type Answer = { readonly ok: true; readonly value: unknown } | { readonly ok: false; readonly message: string };
export interface Message {
  readonly asked: Asked | 'close';
  /** Die at this step of the call, by SIGKILL; 0: don't. */
  readonly dieAt: number;
}

const [folder, copied, at] = process.argv.slice(2);
let toGo = Number(at);
const step = (): void => {
  if (toGo > 0 && --toGo === 0) process.kill(process.pid, 'SIGKILL');
};
const tell = (answer: Answer): void => void process.send!(answer);
const store = await openStore(folder!, { ...copiedIn(copied!), onStep: step });
process.on('message', ({ asked, dieAt }: Message) => {
  toGo = dieAt;
  const done = asked === 'close' ? store.close() : carryOut(store, asked);
  done.then(
    (value) => {
      toGo = 0;
      tell({ ok: true, value });
    },
    (error: unknown) => tell({ ok: false, message: String(error) }),
  );
});
tell({ ok: true, value: undefined });
