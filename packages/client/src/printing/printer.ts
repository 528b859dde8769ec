/** Where a result is printed: a terminal, or a file in memory. */
export interface Printer {
  readonly out: (line: string) => void;
  readonly outBytes: (bytes: Uint8Array) => void;
  /** Gets the warnings and notes for which the format has no place. */
  readonly err: (line: string) => void;
  readonly now: () => Date;
}
