/** The status line, which says how the person's last action went. */
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { common } from './texts.ts';

/** A success fades once it can have been read. Anything else stays until it is closed. */
interface Message {
  readonly text: string;
  readonly fades?: boolean;
}
const FADE_MS = 200;
const readingMs = (text: string): number => 2000 + 50 * text.length;

const listeners = new Set<(message: Message) => void>();
const show = (message: Message): void => listeners.forEach((listener) => listener(message));
export const say = (text: string): void => show({ text });
/** The page throws only plain Errors. Any other kind has the browser's words. */
export const messageOf = (error: unknown): string =>
  error instanceof Error && error.name === 'Error' ? error.message : common.failed;

/** An action may return the sentence that reports its success. */
export type Outcome = Promise<string | void> | string | void;

export const act = async (work: () => Outcome): Promise<void> => {
  say(common.waiting);
  try {
    show({ text: (await work()) ?? '', fades: true });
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
  const [message, setMessage] = useState<Message>({ text: '' });
  const { text, fades } = message;
  const line = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    listeners.add(setMessage);
    return () => void listeners.delete(setMessage);
  }, []);
  useLayoutEffect(() => {
    if (!fades || !text) return undefined;
    const fading = line.current!.animate({ opacity: [1, 0] }, { delay: readingMs(text), duration: FADE_MS });
    const timer = setTimeout(() => setMessage({ text: '' }), readingMs(text) + FADE_MS);
    return () => {
      fading.cancel();
      clearTimeout(timer);
    };
  }, [message]);
  return (
    <div ref={line} class={text ? 'status' : undefined}>
      <p role="status">{text}</p>
      {text && (
        <button type="button" aria-label={common.dismiss} onClick={() => say('')}>
          ✕
        </button>
      )}
    </div>
  );
};
