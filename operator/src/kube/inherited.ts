/** Adds the labels and annotations of a chart's values to the objects that its program makes. */
import * as z from 'zod';
import type { Cluster } from './client.ts';
import type { KubeObject, StatefulSet } from './objects.ts';

const Entries = z.record(z.string(), z.string()).optional();
const Inherited = z.strictObject({
  commonLabels: Entries,
  commonAnnotations: Entries,
  podLabels: Entries,
  podAnnotations: Entries,
});
export type Inherited = z.infer<typeof Inherited>;

/** The schema of a variable that holds JSON. */
export const JsonText = z.string().transform((text, context): unknown => {
  try {
    return JSON.parse(text);
  } catch {
    context.addIssue('not JSON');
    return z.NEVER;
  }
});

/** The schema of the variable SCS_METADATA. */
export const InheritedText = JsonText.pipe(Inherited).default({});

interface Metadata {
  readonly name?: string;
  readonly labels?: z.infer<typeof Entries>;
  readonly annotations?: z.infer<typeof Entries>;
}

/** The object's own entries win, because selectors need them. */
const merged = <M extends Metadata>(own: M, { labels, annotations }: Metadata): M => ({
  ...own,
  ...(labels && { labels: { ...labels, ...own.labels } }),
  ...(annotations && { annotations: { ...annotations, ...own.annotations } }),
});

export const commonMetadata = <M extends Metadata>(own: M, inherited: Inherited = {}): M =>
  merged(own, { labels: inherited.commonLabels, annotations: inherited.commonAnnotations });

export const podMetadata = <M extends Metadata>(own: M, inherited: Inherited): M =>
  commonMetadata(merged(own, { labels: inherited.podLabels, annotations: inherited.podAnnotations }), inherited);

const withInherited = <T extends KubeObject>(object: T, inherited: Inherited): T => {
  // Leave an object that was read from the cluster as it is. It may belong to somebody else, as the
  // masters' register belongs to the chart.
  if (object.metadata.creationTimestamp !== undefined) return object;
  if (object.kind === 'Pod') return { ...object, metadata: podMetadata(object.metadata, inherited) };
  const metadata = commonMetadata(object.metadata, inherited);
  if (object.kind !== 'StatefulSet') return { ...object, metadata };
  const spec = (object as StatefulSet).spec!;
  const template = { ...spec.template, metadata: podMetadata(spec.template.metadata ?? {}, inherited) };
  return { ...object, metadata, spec: { ...spec, template } };
};

export const inheriting = <C extends Pick<Cluster, 'create' | 'apply' | 'replace'>>(
  cluster: C,
  inherited: Inherited = {},
): C => ({
  ...cluster,
  create: (object, options) => cluster.create(withInherited(object, inherited), options),
  apply: (object, options) => cluster.apply(withInherited(object, inherited), options),
  replace: (object, options) => cluster.replace(withInherited(object, inherited), options),
});
