/** Reads lines from the terminal, with editing and a history. Ctrl-D ends them. */
import { createInterface } from 'node:readline';

/** Ctrl-C calls `interrupt`, also while the caller works on a line. */
export const terminalLines = async function* (
  prompt: () => string,
  interrupt: AbortController,
): AsyncGenerator<string, void> {
  using terminal = createInterface({ input: process.stdin, output: process.stderr, signal: interrupt.signal });
  let isOpen = true;
  terminal.on('SIGINT', () => interrupt.abort()).on('close', () => (isOpen = false));
  const show = (): void => {
    terminal.setPrompt(prompt());
    if (isOpen) terminal.prompt();
  };
  show();
  for await (const line of terminal) {
    yield line;
    show();
  }
};
