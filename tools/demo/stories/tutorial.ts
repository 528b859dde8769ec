/** Reads a tutorial of docs/start, so that the tour runs the very commands that it shows. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { repository } from '../folders.ts';

export interface Tutorial {
  readonly heading: string;
  /** The numbered sections, each with its `sh` blocks as one script. */
  readonly steps: readonly { readonly heading: string; readonly script: string }[];
}

export const readTutorial = (page: string): Tutorial => {
  const [introduction = '', ...sections] = readFileSync(join(repository, page), 'utf8').split(/^## /m);
  const steps = sections.flatMap((section) => {
    const heading = /^\d+\. (.*)/.exec(section)?.[1];
    const blocks = [...section.matchAll(/^```sh\n(.*?)^```/gms)].map(([, block]) => block);
    return heading === undefined ? [] : [{ heading, script: blocks.join('') }];
  });
  return { heading: /^# (.*)/.exec(introduction)?.[1] ?? page, steps };
};
