/** Hands out the code blocks of a page of the manual, and knows which of them no test has taken. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { repository } from '../../tools/release/artefact.ts';

interface Block {
  readonly heading: string;
  readonly text: string;
}

/** Matches a heading, a fenced block that may be inside a list, or an indented block. */
const PART =
  /^#+ (?<title>.*)$|^(?<margin> *)```\w*\n(?<fenced>[^]*?)^\k<margin>```|(?<=\n\n)(?<indented>(?: {4}.*\n)+)/gm;

const outdented = (text: string, margin: string): string => text.replaceAll(new RegExp(`^${margin}`, 'gm'), '');

export class ManualPage {
  readonly #path: string;
  readonly #blocks: Block[] = [];
  readonly #taken = new Set<Block>();

  constructor(path: string) {
    this.#path = path;
    let heading = '';
    for (const { groups } of readFileSync(join(repository, path), 'utf8').matchAll(PART)) {
      const { title, margin = '    ', fenced, indented } = groups!;
      if (title === undefined) this.#blocks.push({ heading, text: outdented(fenced ?? indented!, margin) });
      else heading = title;
    }
  }

  /** Returns the one block under the heading that contains `words`. */
  block(heading: string, words = ''): string {
    const found = this.#blocks.filter((block) => block.heading === heading && block.text.includes(words));
    assert.equal(found.length, 1, `${this.#path} has ${found.length} blocks with "${words}" under "${heading}"`);
    this.#taken.add(found[0]!);
    return found[0]!.text;
  }

  /** Lists the headings of the blocks that `block` has not returned. */
  untaken(): string[] {
    return this.#blocks.filter((block) => !this.#taken.has(block)).map(({ heading }) => heading);
  }
}
