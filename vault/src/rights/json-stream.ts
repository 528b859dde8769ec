/** Streams JSON that is too large for memory. */

/** An array whose items arrive in pages. */
export class PagedArray {
  readonly pages: AsyncIterable<readonly unknown[]>;
  constructor(pages: AsyncIterable<readonly unknown[]>) {
    this.pages = pages;
  }
}

/**
 * Yields the output of JSON.stringify in chunks. It supports plain objects, arrays and
 * `PagedArray`.
 */
export const streamJson = async function* (value: unknown): AsyncGenerator<string, void> {
  if (value instanceof PagedArray) {
    let prefix = '[';
    for await (const page of value.pages) {
      if (page.length === 0) continue;
      yield prefix + JSON.stringify(page).slice(1, -1);
      prefix = ',';
    }
    yield prefix === '[' ? '[]' : ']';
  } else if (Array.isArray(value)) {
    for (const [i, item] of value.entries()) {
      yield i === 0 ? '[' : ',';
      yield* streamJson(item);
    }
    yield value.length === 0 ? '[]' : ']';
  } else if (typeof value === 'object' && value !== null) {
    let prefix = '{';
    for (const [name, item] of Object.entries(value)) {
      if (item === undefined) continue;
      yield `${prefix}${JSON.stringify(name)}:`;
      yield* streamJson(item);
      prefix = ',';
    }
    yield prefix === '{' ? '{}' : '}';
  } else yield JSON.stringify(value);
};
