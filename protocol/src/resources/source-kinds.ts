/**
 * The kinds of sources, and all that the agent and the Vault must know of each. The Vault's readers
 * are a second table with the same keys. docs/internals/engineering.md says how to add a kind.
 */
import { fileFormats } from './source-reading.ts';
import type { Source } from './vault-storage.ts';

export interface SourceKindFacts {
  readonly matches: (source: Source) => boolean;
  /**
   * Its rows can be read whole again, and then replace what it has delivered. A file, in contrast,
   * is imported once.
   */
  readonly isTable: boolean;
  /** An ordinary read takes some rows again, so a delivery may bring nothing new. */
  readonly repeatsRows: boolean;
  /** The TCP ports that the Vault must reach, besides those of buckets. */
  readonly ports: (source: Source) => readonly number[];
  /** The Secret whose credentials the agent gives to the Vault. Buckets use `spec.cloudSecret`. */
  readonly secret: (source: Source) => string | undefined;
}

/** The port in a URL, or else the default of its scheme. */
const portOf = (url: string): number =>
  Number(/^[^/]*\/\/[^/]*:(\d+)/.exec(url)?.[1] ?? (url.startsWith('https:') ? 443 : 80));

const SOURCE_KINDS = {
  postgres: {
    matches: ({ postgres }) => postgres !== undefined,
    isTable: true,
    repeatsRows: true,
    ports: ({ postgres }) => [postgres?.port ?? 5432],
    secret: ({ postgres }) => postgres?.secret,
  },
  delta: {
    matches: ({ format }) => format === 'delta',
    isTable: true,
    repeatsRows: false,
    ports: () => [],
    secret: () => undefined,
  },
  iceberg: {
    matches: ({ format }) => format === 'iceberg',
    isTable: true,
    repeatsRows: false,
    ports: ({ catalog }) => (catalog ? [catalog.url, catalog.tokenUrl ?? catalog.url].map(portOf) : []),
    secret: ({ catalog }) => catalog?.secret,
  },
  files: {
    matches: ({ format }) => fileFormats.some((known) => known === format),
    isTable: false,
    repeatsRows: false,
    ports: () => [],
    secret: () => undefined,
  },
} satisfies Record<string, SourceKindFacts>;
export type SourceKind = keyof typeof SOURCE_KINDS;

/** Returns undefined for a source that names no data, which the API server refuses. */
export const kindOfSource = (source: Source): (SourceKindFacts & { readonly name: SourceKind }) | undefined => {
  const name = (Object.keys(SOURCE_KINDS) as SourceKind[]).find((kind) => SOURCE_KINDS[kind].matches(source));
  return name && { name, ...SOURCE_KINDS[name] };
};
