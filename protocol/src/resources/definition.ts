/** What the API server is told of one custom resource. */
import type { z } from 'zod';

/** A cross-field rule in CEL. `message` is what a user reads who breaks it. */
export interface Validation {
  readonly rule: string;
  readonly message: string;
}
/** A column of `kubectl get`; with priority 1 only of `kubectl get -o wide`. */
export interface Column {
  readonly name: string;
  readonly jsonPath: string;
  readonly type?: 'string' | 'integer' | 'number' | 'date' | 'boolean';
  readonly priority?: 1;
  readonly description: string;
}
export interface Definition {
  readonly kind: string;
  readonly plural: string;
  readonly shortNames: readonly string[];
  readonly namespaced: boolean;
  readonly description: string;
  readonly spec: z.ZodObject;
  readonly status: z.ZodObject;
  readonly columns: readonly Column[];
  readonly selectable: readonly string[];
  /** CEL rules by path; '' is the object itself, `[]` an array's items. A rule with `oldSelf` forbids a change. */
  readonly validations: Readonly<Record<string, readonly Validation[]>>;
  /** Arrays whose items have a key, or are a set; by path. Conditions are known to be a map by type. */
  readonly lists?: Readonly<Record<string, { readonly keys: readonly string[] } | 'set'>>;
}
