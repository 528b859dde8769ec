/**
 * Ctrl-C aborts every wait through this signal, so that each caller can clean up what it started.
 */
const controller = new AbortController();

export class Interrupted extends Error {
  constructor() {
    super('interrupted');
    this.name = 'Interrupted';
  }
}

export const interrupt = (): void => controller.abort();

/** Throws once `interrupt` was called. */
export const checkInterrupt = (): void => {
  if (controller.signal.aborted) throw new Interrupted();
};
