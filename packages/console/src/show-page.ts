/** Serves the console's page and routes, and opens it in the browser. */
import { inspect } from 'node:util';
import { openInBrowser } from './browser.ts';
import { serve } from './server.ts';
import type { SqlSources } from './sql/sql-asking.ts';

export interface PageOptions {
  readonly port: number;
  /** The file that the link opens. The default is the analysts' page. */
  readonly page?: string;
  readonly routes: Readonly<Record<string, (input: unknown) => Promise<unknown>>>;
  /** Completes "The console runs at this link, which ...". */
  readonly power: string;
  /** The page is served until this ends. */
  readonly run: () => Promise<unknown>;
}

export const showPage = async (sources: SqlSources, options: PageOptions): Promise<void> => {
  const { port, page, routes, power, run } = options;
  const { settings } = sources;
  const replying = Object.entries(routes).map(
    ([name, route]) => [`/api/${name}`, (input: unknown) => sources.toReply(() => route(input))] as const,
  );
  // Only the page is imported dynamically. esbuild wraps every module that a dynamic import
  // reaches, which slows the start of every command.
  const { pageFiles } = await import('../page-files.ts');
  const files = new Map(await pageFiles());
  if (page !== undefined) files.set('index.html', files.get(page) ?? '');
  const onDefect = (cause: unknown): void => settings.err(inspect(cause));
  const { link, close } = await serve({ port, files, routes: new Map(replying), onDefect });
  settings.out(link);
  settings.err(`The console runs at this link, which ${power}: keep it to yourself. Ctrl-C ends it.`);
  let removeLink: (() => Promise<void>) | undefined;
  try {
    if (settings.opensBrowser) removeLink = await openInBrowser(link, settings);
    await run();
  } finally {
    await Promise.all([close(), removeLink?.()]);
  }
};
