/**
 * The reason why the Vault refuses a request: a stable PascalCase code and a sentence. It never
 * reveals anything about a subject (B4).
 */
export interface Refusal {
  readonly code: string;
  readonly message: string;
}
export const refusal = (code: string, message: string): Refusal => ({ code, message });

/** A slice or the task follower asks again after this refusal. */
export const MANIFEST_PENDING = refusal('NotReady', 'this Vault is taking up its manifest');
