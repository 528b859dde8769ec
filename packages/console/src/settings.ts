import type { Settings } from '@scs/client/core';

/** A console reconnects, so its settings must be `pinned` if they lead to a cluster. */
export interface ConsoleSettings extends Settings {
  /** Is given the page's link. */
  readonly out: (link: string) => void;
  readonly opensBrowser: boolean;
}
