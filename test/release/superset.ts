/** Apache Superset from PyPI, on a free port and with a database of its own. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempDisposableSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Page } from 'playwright-core';
import { freePort } from '@scs/runtime/testing/ports.ts';
import { say, step } from '../../tools/scripts/host/progress.ts';
import { installForOlderPython } from '../../tools/bench/python.ts';

const PASSWORD = randomBytes(12).toString('hex');
/** Each command of Superset takes many seconds to load, so one process does all of this. */
const START = `
import sys
from flask_migrate import upgrade
from superset.app import create_app

app = create_app()
with app.app_context():
    upgrade()
    app.sync_config_to_db()
    from superset import appbuilder, security_manager
    appbuilder.add_permissions(update_perms=True)
    security_manager.sync_role_definitions()
    security_manager.add_user("admin", "Test", "Admin", "admin@example.org", security_manager.find_role("Admin"), sys.argv[2])
from werkzeug.serving import make_server
server = make_server("127.0.0.1", int(sys.argv[1]), app, threaded=True)
print("Superset listens", flush=True)
server.serve_forever()`;

/** Gives its address. `ending` stops it. */
export const startSuperset = async (ending: AsyncDisposableStack): Promise<string> => {
  const lock = readFileSync(join(import.meta.dirname, 'superset.lock'), 'utf8');
  const pins = lock.split('\n').filter((line) => /^\w/.test(line));
  const { python, folder } = await installForOlderPython('--no-deps', ...pins);
  const home = ending.use(mkdtempDisposableSync(join(tmpdir(), 'scs-superset-'))).path;
  const port = await freePort();
  const env = {
    PATH: process.env['PATH'],
    HOME: home,
    PYTHONPATH: folder,
    SUPERSET_HOME: home,
    SUPERSET_SECRET_KEY: randomBytes(32).toString('hex'),
  };
  const child = spawn(python, ['-c', START, String(port), PASSWORD], { env, cwd: home });
  const ended = once(child, 'close');
  ending.defer(async () => {
    if (child.kill()) await ended;
  });
  let said = '';
  const listens = new Promise<void>((resolve) => {
    for (const stream of [child.stdout, child.stderr])
      stream.on(
        'data',
        (chunk: Buffer) => (said = said.slice(-4000) + chunk.toString()).includes('Superset listens') && resolve(),
      );
  });
  await step('Superset starts', () =>
    Promise.race([listens, ended.then(() => assert.fail(`Superset ended:\n${said}`))]),
  );
  child.stderr.on('data', (chunk: Buffer) => chunk.includes('Traceback') && say(chunk.toString()));
  return `http://127.0.0.1:${port}`;
};

/** Calls a path under /api/v1. With a body, it posts. */
export type SupersetApi = <T>(path: string, body?: object) => Promise<T>;

export const signIn = async (page: Page): Promise<SupersetApi> => {
  const form = await page.request.get('/login/');
  const csrf_token = /name="csrf_token"[^>]*value="([^"]+)"/.exec(await form.text())?.[1];
  assert.ok(form.ok() && csrf_token, `Superset's page for signing in answered ${form.status()}.`);
  await page.request.post('/login/', { form: { username: 'admin', password: PASSWORD, csrf_token }, maxRedirects: 0 });
  let token = '';
  const api: SupersetApi = async (path, data) => {
    const request = { method: data ? 'POST' : 'GET', headers: { 'X-CSRFToken': token }, data, timeout: 300_000 };
    const response = await page.request.fetch(`/api/v1/${path}`, request);
    assert.ok(response.ok(), `${path}: ${await response.text()}`);
    return response.json();
  };
  token = (await api<{ result: string }>('security/csrf_token/')).result;
  return api;
};
