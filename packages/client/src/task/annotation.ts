/**
 * How a Task stores a presentation (docs/design/planner.md, "Results outlive the planner"). It is an annotation, so
 * masters and CRDs of any release keep it without reading it:
 *
 *   {"format":1,"planner":2,"content":"<JSON, compressed by Brotli, in base64>","signature":"..."}
 *
 * The key that signed the Task signs the other three fields, with the Task's terms and nonce. `planner` wrote the
 * presentation. A report also has `plannedBy`, whose plan it asks. The signature does not cover that field.
 *
 * The presentation itself says how to compute and print the rows of an answer from its noised sums.
 */
import { brotliCompressSync, brotliDecompressSync, constants } from 'node:zlib';
import { encodeCanonical, parseJsonAs, sign, unlessMalformed, utf8, verifySignature } from '@scs/protocol/core';
import * as z from 'zod';
import { GROUP, type Task, type TaskSpec } from '@scs/protocol/resources';
import { termsOf } from '@scs/protocol/task';
import { formatOf, Presentation, PRESENTATION_FORMAT, presentationJson } from '@scs/planner/formats';
import { PLANNER_VERSION } from '@scs/planner';
import { ScsError } from '../errors.ts';

export const PRESENTATION = `${GROUP}/presentation`;

/** Kubernetes takes this many bytes for all annotations of an object, keys included. */
const MAX_ANNOTATION_BYTES = 256 * 1024;
/** A presentation gets this many of them, and its sealed histograms up to 66 KiB more. */
const MAX_CONTENT_LENGTH = 128 * 1024;
/** The room that is left for a manifest's own annotations. */
export const MAX_OWN_ANNOTATION_BYTES = 56 * 1024;
const MAX_JSON_BYTES = 16 * 1024 * 1024;
const BROTLI = { params: { [constants.BROTLI_PARAM_QUALITY]: 5 } };

/** Later formats keep these fields, so that this release can name what it can't read. */
const Annotation = z.object({
  format: z.int().min(1),
  planner: z.int().min(1),
  plannedBy: z.int().min(1).optional(),
  content: z.string().max(MAX_ANNOTATION_BYTES),
  signature: z.string().regex(/^[0-9a-f]{128}$/),
});
type Annotation = z.infer<typeof Annotation>;

const messageOf = (spec: TaskSpec, { format, planner, content }: Omit<Annotation, 'signature'>): Uint8Array =>
  Buffer.concat([
    utf8('SCS::presentation::v1'),
    encodeCanonical({ terms: termsOf(spec), nonce: spec.authorization?.nonce ?? '', format, planner, content }),
  ]);

const contentOf = (json: string): string => brotliCompressSync(json, BROTLI).toString('base64');

export const annotationBytes = (annotations: Readonly<Record<string, string>> = {}): number =>
  Buffer.byteLength(Object.entries(annotations).flat().join(''));

/** `kubectl apply` copies the whole manifest into one more annotation, and the server adds one. */
export const fitsKubectlApply = (task: Pick<Task, 'metadata' | 'spec'>): boolean =>
  annotationBytes(task.metadata.annotations) + Buffer.byteLength(JSON.stringify(task)) + 1024 <= MAX_ANNOTATION_BYTES;

/** Throws ScsError if no Task could carry the presentation. */
export const checkPresentation = (presentation: Presentation): void => {
  const json = presentationJson({ ...presentation, sealedHistograms: undefined });
  // A planner that wrote what can't be read back must fail before anything is paid.
  Presentation.parse(JSON.parse(json));
  if (Buffer.byteLength(json) <= MAX_JSON_BYTES && contentOf(json).length <= MAX_CONTENT_LENGTH) return;
  throw new ScsError(
    'SqlTooLarge',
    `The report's columns and post-processing take more than the ${MAX_CONTENT_LENGTH / 1024} KiB that a Task has for them. Split the report.`,
  );
};

/**
 * Encodes and signs the annotation. `spec` has its authorization, and `seed` is the key that signed
 * it. Throws ScsError.
 */
export const presentationAnnotation = (
  spec: TaskSpec,
  presentation: Presentation,
  seed: string,
  plannedBy?: number,
): string => {
  checkPresentation(presentation);
  const signed = {
    format: formatOf(presentation),
    planner: PLANNER_VERSION,
    content: contentOf(presentationJson(presentation)),
  };
  return JSON.stringify({ ...signed, plannedBy, signature: sign(seed, messageOf(spec, signed)) });
};

export type CarriedPresentation =
  | { readonly kind: 'absent' }
  | { readonly kind: 'invalid'; readonly problem: string }
  /** The signature holds, but the format is one of a later release. */
  | { readonly kind: 'later'; readonly planner: number }
  | { readonly kind: 'valid'; readonly planner: number; readonly presentation: Presentation };

const contentIn = ({ content }: Annotation): Presentation | undefined =>
  unlessMalformed(() => {
    const json = brotliDecompressSync(Buffer.from(content, 'base64'), { maxOutputLength: MAX_JSON_BYTES });
    return Presentation.parse(JSON.parse(json.toString()));
  });

/** Decodes the annotation without checking its signature, for a manifest that is signed again. */
export const unverifiedPresentation = (text: string): Presentation | undefined => {
  const annotation = parseJsonAs(Annotation, text);
  return annotation && contentIn(annotation);
};

/** The planner whose plan a report's Task asks. Stored Tasks of release 9 and earlier don't say. */
export const plannerOf = ({ metadata }: Pick<Task, 'metadata'>): number | undefined =>
  parseJsonAs(Annotation, metadata.annotations?.[PRESENTATION] ?? '')?.plannedBy;

/** From this planner on, a fix holds for the plans of older planners too. */
const FIRST_FIXING_ALL = 9;
/** Until then, this planner gave the rows of audiences and fits, and any report that names no planner may have it. */
const PLANNER_OF_ROWS = 6;

/** The newest planner whose fixes the Task's plan surely has. It is 0 for a Task without an annotation. */
export const plannerOfFixes = ({ metadata }: Pick<Task, 'metadata'>): number => {
  const { planner = 0, plannedBy } = parseJsonAs(Annotation, metadata.annotations?.[PRESENTATION] ?? '') ?? {};
  return planner >= FIRST_FIXING_ALL ? planner : Math.min(planner, plannedBy ?? PLANNER_OF_ROWS);
};

/** The parts that follow from text and plan, as JSON stores them. */
export const plannedParts = (presentation: Presentation): unknown =>
  JSON.parse(presentationJson({ ...presentation, sealedHistograms: undefined }));

/**
 * Reads a Task's presentation. The signature is checked first, against the key in the Task's
 * authorization.
 */
export const presentationIn = ({ metadata, spec }: Pick<Task, 'metadata' | 'spec'>): CarriedPresentation => {
  const text = metadata.annotations?.[PRESENTATION];
  if (text === undefined) return { kind: 'absent' };
  const invalid = (problem: string): CarriedPresentation => ({
    kind: 'invalid',
    problem: `the annotation ${PRESENTATION} ${problem}`,
  });
  const annotation = parseJsonAs(Annotation, text);
  if (!annotation) return invalid('is malformed');
  const { format, planner, signature } = annotation;
  if (!spec.authorization || !verifySignature(spec.authorization.publicKey, messageOf(spec, annotation), signature))
    return invalid('was changed, or belongs to another Task');
  if (format > PRESENTATION_FORMAT) return { kind: 'later', planner };
  const presentation = contentIn(annotation);
  return presentation ? { kind: 'valid', planner, presentation } : invalid('is signed, but holds no presentation');
};

/** Undefined unless an earlier release has signed the presentation. */
export const olderPresentationOf = (task: Pick<Task, 'metadata' | 'spec'>): Presentation | undefined => {
  const carried = plannerOfFixes(task) < PLANNER_VERSION ? presentationIn(task) : undefined;
  return carried?.kind === 'valid' ? carried.presentation : undefined;
};
