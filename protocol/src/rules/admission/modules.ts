/**
 * Stores the WebAssembly modules of tasks (rules N5, T1). The actor signs the module's digest, and
 * the code is sent next to the signed terms. Admission moves the code to its own leaf,
 * `module/<digest>`, to keep the task's record small. The leaf is deleted when no task can run it
 * any more.
 */
import { sha256Hex } from '../../core/encoding/hash.ts';
import type { Program } from '../../resources/compute.ts';
import type { TaskSpec } from '../../resources/task.ts';
import type { Draft } from '../common/draft.ts';
import { addDue } from '../common/due-index.ts';

/**
 * The digest equals the output of `sha256sum`, so a Vault's operator can list a module with
 * standard tools.
 */
export const moduleDigest = (bytes: Uint8Array): string => sha256Hex(bytes);
/** Decodes `code`, which admission has checked to be padded base64. */
export const moduleBytes = (code: string): Uint8Array =>
  Uint8Array.from(atob(code), (character) => character.charCodeAt(0));

export const programOf = (spec: TaskSpec): Program | undefined => spec.compute?.program;
/** Returns the spec as it is stored in the task's record. */
export const withoutModule = ({ module: _code, ...spec }: TaskSpec): TaskSpec => spec;

/** Explains why the code does not match the signed program, or returns undefined. */
export const codeProblem = (spec: TaskSpec): string | undefined => {
  const program = programOf(spec);
  const code = spec.module;
  if (!program) return code === undefined ? undefined : 'spec.module is the code of a program, and the task names none';
  if (code === undefined)
    return "spec.module lacks the program's code; kubectl symphony submit fills it in from the program's file";
  if (code.length % 4 !== 0) return 'spec.module is not base64';
  const found = moduleDigest(moduleBytes(code));
  return found === program.digest
    ? undefined
    : `spec.module has the digest ${found}, and the program names ${program.digest}`;
};

/**
 * Keeps the module of an accepted task, if it has one, at least until the task's final deadline.
 */
export const keepModule = (draft: Draft, spec: TaskSpec, until: number): void => {
  const program = programOf(spec);
  const code = spec.module;
  if (!program || code === undefined || (draft.get('module', program.digest)?.until ?? 0) >= until) return;
  draft.put('module', program.digest, { code, until });
  addDue(draft, until, `module/${program.digest}`);
};
export const moduleDue = (draft: Draft, digest: string, now: number): void => {
  if ((draft.get('module', digest)?.until ?? Infinity) <= now) draft.drop('module', digest);
};
