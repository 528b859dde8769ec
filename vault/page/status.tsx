/** The status line, which says how the person's last action went. */
import { useLayoutEffect, useState } from 'preact/hooks';
import { common } from './texts.ts';

const listeners = new Set<(text: string) => void>();
export const say = (text: string): void => listeners.forEach((listener) => listener(text));
export const messageOf = (error: unknown): string => (error instanceof Error ? error.message : common.failed);

/** An action may return the sentence that reports its success. */
export type Outcome = Promise<string | void> | string | void;

export const act = async (work: () => Outcome): Promise<void> => {
  say(common.waiting);
  try {
    say((await work()) ?? '');
  } catch (error) {
    say(messageOf(error));
  }
};

/** Ignores a second tap while the first one is at work. */
export const useAction = () => {
  const [isBusy, setBusy] = useState(false);
  const run = (work: () => Outcome): void => {
    if (isBusy) return;
    setBusy(true);
    void act(work).then(() => setBusy(false));
  };
  return { isBusy, run };
};

export const Status = () => {
  const [text, setText] = useState('');
  useLayoutEffect(() => {
    listeners.add(setText);
    return () => void listeners.delete(setText);
  }, []);
  return (
    <div class={text ? 'status' : undefined}>
      <p role="status">{text}</p>
      {text && (
        <button type="button" aria-label={common.dismiss} onClick={() => say('')}>
          ✕
        </button>
      )}
    </div>
  );
};
