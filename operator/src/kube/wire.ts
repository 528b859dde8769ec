import { escapeForYaml } from '@scs/runtime/escapes';
import { ApiError, isApiError, isRecord } from './errors.ts';
import { type ResourceKind, apiVersionOf } from './kinds.ts';
import type { KubeObject } from './objects.ts';

/** Selects the objects of a list or a watch. */
export interface ObjectSelection {
  readonly namespace?: string | undefined;
  readonly labelSelector?: string | undefined;
  readonly fieldSelector?: string | undefined;
}

export interface ListBounds {
  /** The page size. All pages are read. */
  readonly limit?: number | undefined;
  /** More objects than this cause `TooLarge`. The default is 100,000. */
  readonly maxItems?: number | undefined;
}

export interface TransformOption<T> {
  /** Reduces each object as it arrives, so that the full objects are never all in memory. */
  readonly keep?: (object: T) => T;
}

const DEFAULT_PAGE_SIZE = 500;
const MAX_LIST_ATTEMPTS = 3;

const hasName = <T extends KubeObject>(value: unknown): value is T =>
  isRecord(value) && isRecord(value['metadata']) && typeof value['metadata']['name'] === 'string';

/** Checks only for a name, because the API server validates the schema. Throws `Malformed`. */
export function asObject<T extends KubeObject>(value: unknown): T {
  if (hasName<T>(value)) return value;
  throw new ApiError('Malformed', 200, 'the API server answered with something that is not an object');
}

/** JSON escapes only those surrogates that stand alone. An escaped backslash must not pass for the start of one. */
const BACKSLASH_OR_LONE_SURROGATE = /\\\\|\\ud[89a-f]../g;

/**
 * Encodes the body of a write, so that no text in it makes the API server refuse or change it. The
 * server reads an apply as YAML. Half a character, as a cut leaves it, becomes U+FFFD.
 */
export const bodyOf = (object: unknown): string =>
  escapeForYaml(JSON.stringify(object)).replaceAll(BACKSLASH_OR_LONE_SURROGATE, (found) =>
    found === '\\\\' ? found : '\ufffd',
  );

interface Page {
  readonly items: readonly unknown[];
  readonly resourceVersion: string;
  readonly next: string | undefined;
}

function asPage(value: unknown): Page {
  if (!isRecord(value) || !isRecord(value['metadata']) || !Array.isArray(value['items'] ?? [])) {
    throw new ApiError('Malformed', 200, 'the API server answered with something that is not a list');
  }
  const { resourceVersion, continue: next } = value['metadata'];
  return {
    items: (value['items'] ?? []) as readonly unknown[],
    resourceVersion: typeof resourceVersion === 'string' ? resourceVersion : '',
    next: typeof next === 'string' && next !== '' ? next : undefined,
  };
}

/** Converts a selection to query parameters. The namespace goes in the path. */
export const selectionQuery = ({ labelSelector, fieldSelector }: ObjectSelection): Record<string, string> => ({
  ...(labelSelector === undefined ? {} : { labelSelector }),
  ...(fieldSelector === undefined ? {} : { fieldSelector }),
});

/** Reads all pages. If the snapshot expires (410), it starts over. */
export async function listAll<T extends KubeObject>(
  kind: ResourceKind,
  options: ObjectSelection & ListBounds & TransformOption<T>,
  fetchPage: (query: Record<string, string>) => Promise<unknown>,
): Promise<{ items: T[]; resourceVersion: string }> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      return await listSnapshot<T>(kind, options, fetchPage);
    } catch (thrown) {
      if (!isApiError(thrown, 'Gone') || attempt >= MAX_LIST_ATTEMPTS) throw thrown;
    }
  }
}

async function listSnapshot<T extends KubeObject>(
  kind: ResourceKind,
  options: ObjectSelection & ListBounds & TransformOption<T>,
  fetchPage: (query: Record<string, string>) => Promise<unknown>,
): Promise<{ items: T[]; resourceVersion: string }> {
  const { limit = DEFAULT_PAGE_SIZE, maxItems = 100_000, keep = (object) => object } = options;
  const items: T[] = [];
  let page: Page | undefined;
  do {
    const query: Record<string, string> = { ...selectionQuery(options), limit: String(limit) };
    if (page?.next !== undefined) query['continue'] = page.next;
    page = asPage(await fetchPage(query));
    // The items of a list may lack their apiVersion and kind.
    for (const item of page.items)
      items.push(keep({ ...asObject<T>(item), apiVersion: apiVersionOf(kind), kind: kind.kind }));
    if (items.length > maxItems) throw new ApiError('TooLarge', 200, `there are more than ${maxItems} ${kind.plural}`);
  } while (page.next !== undefined);
  return { items, resourceVersion: page.resourceVersion };
}
