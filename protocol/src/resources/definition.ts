/** Describes one custom resource to the API server. */
import type { z } from 'zod';

/** A cross-field rule in CEL. A user who violates it sees `message`. */
export interface Validation {
  readonly rule: string;
  readonly message: string;
  /** The rule also checks a new object, for which `oldSelf` has no value. */
  readonly optionalOldSelf?: true;
}
/** A column of `kubectl get`. With priority 1, it appears only with `-o wide`. */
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
  /**
   * Until its controller writes a status, an object shows `observedGeneration: 0` and these fields.
   * Helm and Flux take an object without a status for healthy. With `none` it has no status.
   */
  readonly initialStatus?: Readonly<Record<string, unknown>> | 'none';
  readonly columns: readonly Column[];
  readonly selectable: readonly string[];
  /**
   * CEL rules by path; '' is the object itself, `[]` an array's items. A rule with `oldSelf`
   * forbids a change.
   */
  readonly validations: Readonly<Record<string, readonly Validation[]>>;
  /** OpenAPI checks of the spec, for fields that CEL can't read. */
  readonly specKeywords?: Readonly<Record<string, unknown>>;
  /** The arrays that are keyed maps or sets, by path. Conditions are always a map keyed by type. */
  readonly lists?: Readonly<Record<string, { readonly keys: readonly string[] } | 'set'>>;
}
