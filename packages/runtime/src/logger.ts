/**
 * A subset of pino's logger. Log only codes and names, never secrets, subjects, values or counts.
 */
export interface Logger {
  info(fields: object, message: string): void;
  warn(fields: object, message: string): void;
  error(fields: object, message: string): void;
}

/** Returns an error's code or name, which is safe to log. Its message may quote private data. */
export const errorCode = (thrown: unknown): string => {
  const code = typeof thrown === 'object' && thrown !== null && 'code' in thrown ? thrown.code : undefined;
  if (typeof code === 'string' || typeof code === 'number') return String(code);
  return thrown instanceof Error ? thrown.name : 'Unknown';
};

/**
 * Returns the code and a truncated message. Only the operator, with no private data, may use it.
 */
export const errorFields = (thrown: unknown): { readonly code: string; readonly message: string } => ({
  code: errorCode(thrown),
  message: (thrown instanceof Error ? thrown.message : String(thrown)).slice(0, 500),
});
