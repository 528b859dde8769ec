/** A user's folders, settings and cluster. All end with the test. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { onTestFinished } from 'vitest';
import type { Settings } from '../settings.ts';
import { notFound, testApiServer, type FakeApiResponse } from './api-server.ts';

export const aFolder = (files: Readonly<Record<string, string | Uint8Array>> = {}): string => {
  const folder = mkdtempSync(join(tmpdir(), 'scs-client-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  for (const [name, content] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), content);
  }
  return folder;
};

/** `given` has flags and environment variables by their names. `said` gathers the warnings. */
export const settingsWith = (
  given: Readonly<Record<string, string | undefined>> = {},
): Settings & { said: string[] } => {
  const said: string[] = [];
  return {
    said,
    text: (name) => given[name],
    variable: (name) => given[name],
    flag: (name) => name in given,
    err: (line) => void said.push(line),
    now: () => new Date(0),
    signal: new AbortController().signal,
  };
};

/** Answers by the end of a path. A list has the answers to consecutive requests. */
export const aCluster = async (
  routes: Readonly<Record<string, FakeApiResponse | FakeApiResponse[] | ((method?: string) => FakeApiResponse)>>,
  given: Parameters<typeof settingsWith>[0] = {},
) => {
  const requests: { line: string; query: Record<string, string>; body: unknown }[] = [];
  const server = await testApiServer((path, body, { method, url = '' }) => {
    const query = Object.fromEntries(new URLSearchParams(url.split('?')[1]));
    requests.push({ line: `${method} ${path}`, query, body });
    const answer = Object.entries(routes).find(([end]) => path.endsWith(end))?.[1];
    if (typeof answer === 'function') return answer(method);
    return Array.isArray(answer) ? answer.shift() : (answer ?? notFound('objects', path));
  });
  onTestFinished(async () => server[Symbol.asyncDispose]());
  const kubeconfig = join(aFolder({ kubeconfig: server.kubeconfig }), 'kubeconfig');
  return { url: server.url, kubeconfig, requests, settings: settingsWith({ kubeconfig, ...given }) };
};
