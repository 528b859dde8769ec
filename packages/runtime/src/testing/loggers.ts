import type { Logger } from '../logger.ts';

const ignore = (): void => undefined;
export const silent: Logger = { info: ignore, warn: ignore, error: ignore };

/** Creates a logger that stores its lines for tests to inspect. */
export const memoryLogger = (): Logger & { readonly lines: { level: string; fields: object; message: string }[] } => {
  const lines: { level: string; fields: object; message: string }[] = [];
  const at = (level: string) => (fields: object, message: string) => void lines.push({ level, fields, message });
  return { lines, info: at('info'), warn: at('warn'), error: at('error') };
};
