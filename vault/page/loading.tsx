import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { Button } from './parts.tsx';
import { messageOf } from './status.tsx';
import { common } from './texts.ts';

/** Reads a value when a component appears. Until it has one, show `placeholder`. */
export const useLoaded = <T,>(read: () => Promise<T>) => {
  const [state, setState] = useState<{ value?: T; problem?: string }>({});
  const newest = useRef(0);
  const reload = async (): Promise<void> => {
    const turn = ++newest.current;
    const next = await read().then(
      (value) => ({ value }),
      (error: unknown) => ({ problem: messageOf(error) }),
    );
    if (turn === newest.current) setState(next);
  };
  useLayoutEffect(() => void reload(), []);
  const placeholder = state.problem ? (
    <section>
      <p role="alert">{state.problem}</p>
      <Button does={reload}>{common.tryAgain}</Button>
    </section>
  ) : (
    <section>
      <progress aria-label={common.waiting} />
    </section>
  );
  return { value: state.value, reload, placeholder };
};
