/** The process node, as kubectl sees it. The expectations are Kubernetes' documented behaviour. */
import { hash, randomBytes } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, readlinkSync, statSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { down, ensureKubectl, loadImages, up, type Cluster } from '../../tools/cluster/cluster.ts';
import { identify, isAlive, recordedProcesses, signalProcess } from '../../tools/cluster/daemon.ts';
import { kubectlOf, type Kubectl } from '../../tools/cluster/kubectl.ts';
import { markedProcesses } from '../../tools/cluster/process-table.ts';
import { layoutOf, POD_MARK } from '../../tools/cluster/processes/layout.ts';
import { NODE_IMAGE } from '../../tools/cluster/system-images.ts';
import { forward } from '../../tools/demo/port-forward.ts';
import { run } from '../../tools/scripts/host/run.ts';

const name = 'process-node-test';
const POLL = { timeout: 120_000, interval: 500 };
let cluster: Cluster;
let kubectl: Kubectl;

const script = (code: string, more: object = {}) => ({
  name: 'main',
  image: NODE_IMAGE.ref,
  args: ['-e', code],
  ...more,
});
const object = (kind: string, name: string, fields: object) => ({
  apiVersion: 'v1',
  kind,
  metadata: { name, labels: { app: name } },
  ...fields,
});
const pod = (name: string, container: object, spec: object = {}) =>
  object('Pod', name, {
    spec: { containers: [container], restartPolicy: 'Never', terminationGracePeriodSeconds: 1, ...spec },
  });
const MOUNTED = { env: [{ name: 'DATA', value: '/data' }], volumeMounts: [{ name: 'data', mountPath: '/data' }] };
const IDLE = 'setInterval(() => {}, 1e6)';

const statusOf = async (name: string) => JSON.parse(await kubectl('get', 'pod', name, '-o=json')).status;
const until = (name: string, what: string) => kubectl('wait', `pod/${name}`, `--for=${what}`, '--timeout=120s');
const untilPhase = (name: string, phase: string) => until(name, `jsonpath={.status.phase}=${phase}`);
const evaluate = (name: string, code: string) => kubectl('exec', name, '--', 'node', '-e', code);

/** It echoes each request's body, and is ready until it is asked for /drain. */
const server = (name: string) => [
  pod(
    name,
    script(
      `let status = 200;
       http.createServer((request, response) => {
         if (request.url === '/drain') status = 503;
         response.writeHead(status).write(process.env.HOSTNAME);
         request.pipe(response);
       }).listen(8080)`,
      {
        ports: [{ name: 'http', containerPort: 8080 }],
        readinessProbe: { httpGet: { port: 'http' }, periodSeconds: 1, timeoutSeconds: 30 },
      },
    ),
  ),
  object('Service', name, { spec: { selector: { app: name }, ports: [{ port: 80, targetPort: 'http' }] } }),
];

beforeAll(async () => {
  await down({ name, purge: true });
  cluster = await up({ name, pods: 'processes' });
  kubectl = await kubectlOf(cluster.kubeconfig);
  await loadImages([NODE_IMAGE], name);
  await kubectl.apply(...server('echo'), ...server('other'));
  await until('echo', 'condition=Ready');
});
afterAll(() => down({ name, purge: true }));

describe.concurrent('a pod', () => {
  test('reaches a Service by each of its names, while that has a ready pod', async ({ expect }) => {
    const get = (url: string) =>
      evaluate('echo', `fetch('${url}').then((r) => r.text(), () => 'unreachable').then(console.log)`);
    for (const host of ['other', 'other.default.svc', 'other.default.svc.cluster.local'])
      await expect.poll(() => get(`http://${host}`), POLL).toBe('other\n');
    expect(await get('http://localhost:8080')).toBe('echo\n');
    await get('http://other/drain');
    await expect.poll(() => get('http://other'), POLL).toBe('unreachable\n');
  });

  test('takes large inputs through exec and port-forward, and answers the pod proxy', async ({ onTestFinished }) => {
    const input = randomBytes(3 << 20).toString('hex');
    const exec = [`--kubeconfig=${cluster.kubeconfig}`, 'exec', '-i', 'echo', '--', 'node', '-e'];
    const copy = await run(await ensureKubectl(), [...exec, 'process.stdin.pipe(process.stdout)'], { input });
    expect(hash('sha256', copy)).toBe(hash('sha256', input));
    expect(await run(await ensureKubectl(), [...exec, 'console.log("unread")'], { input })).toBe('unread\n');

    const forwarding = new AbortController();
    onTestFinished(() => forwarding.abort());
    const address = await forward(cluster.kubeconfig, 'default', 'service/echo', 80, forwarding.signal);
    const echoed = await (await fetch(`http://${address}`, { method: 'POST', body: input })).text();
    expect(hash('sha256', echoed)).toBe(hash('sha256', `echo${input}`));
    expect(await kubectl('get', '--raw', '/api/v1/namespaces/default/pods/echo:8080/proxy/')).toBe('echo');
  });

  test('takes a long argument through exec, as a kubelet does', async () => {
    expect(await evaluate('echo', `console.log('${'x'.repeat(100_000)}'.length)`)).toBe('100000\n');
  });

  test.each([
    [['exec', 'echo', '--', 'node', '-e', 'console.error("why"); process.exit(7)'], 7, 'why'],
    [['exec', 'echo', '--', 'node', '-e', 'net.createServer().listen(8080)'], 1, 'EADDRINUSE'],
    [['exec', 'echo', '--', 'sh'], 1, 'The image has no program sh'],
    [['logs', 'echo', '--since=1m'], 1, 'does not support --since'],
  ])('lets kubectl %j end with %i', async (args, code, message) => {
    expect(await kubectl.attempt(...args)).toMatchObject({ code, stderr: expect.stringContaining(message) });
  });

  test('runs its init containers first, ends its sidecar, and leaves its files in a claim', async () => {
    const append = (word: string) => `fs.appendFileSync(process.env.DATA + '/order', '${word}\\n')`;
    const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'kept' } }];
    const sidecar = `process.on('SIGTERM', () => { ${append('sidecar')}; process.exit() }); net.createServer().listen(1)`;
    const initContainers = [
      script(append('init'), { ...MOUNTED, name: 'init' }),
      script(sidecar, {
        ...MOUNTED,
        name: 'sidecar',
        restartPolicy: 'Always',
        startupProbe: { tcpSocket: { port: 1 } },
      }),
    ];
    await kubectl.apply(
      object('PersistentVolumeClaim', 'kept', {
        spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Mi' } } },
      }),
      pod('writer', script(append('main'), MOUNTED), { volumes, initContainers, terminationGracePeriodSeconds: 60 }),
    );
    await untilPhase('writer', 'Succeeded');
    await kubectl('delete', 'pod', 'writer');
    await kubectl.apply(
      pod('reader', script("fs.writeSync(1, fs.readFileSync(process.env.DATA + '/order'))", MOUNTED), { volumes }),
    );
    await untilPhase('reader', 'Succeeded');
    expect(await kubectl('logs', 'reader')).toBe('init\nmain\nsidecar\n');
    expect(await kubectl('logs', 'reader', '--tail=1')).toBe('sidecar\n');
  });

  test('waits for its Secret, sees it change, and can be followed to its last line', async ({ expect }) => {
    const watch = `console.log(fs.readdirSync(process.env.DATA).join());
      setInterval(() => fs.readdirSync(process.env.DATA).join() === 'b' && (console.log('b'), process.exit()), 100)`;
    await kubectl.apply(
      pod('watcher', script(watch, MOUNTED), { volumes: [{ name: 'data', secret: { secretName: 'late' } }] }),
    );
    await expect.poll(async () => JSON.stringify(await statusOf('watcher')), POLL).toContain('does not exist');
    await kubectl.apply(object('Secret', 'late', { data: { a: 'eA==' } }));
    await expect.poll(() => kubectl('logs', 'watcher'), POLL).toBe('a\n');
    const following = kubectl('logs', '-f', 'watcher');
    await kubectl.apply(object('Secret', 'late', { data: { b: 'eA==' } }));
    expect(await following).toBe('a\nb\n');
  });

  test('is restarted when its liveness probe fails', async ({ expect }) => {
    const livenessProbe = { tcpSocket: { port: 1 }, periodSeconds: 1, failureThreshold: 1 };
    await kubectl.apply(pod('hung', script(IDLE, { livenessProbe }), { restartPolicy: 'Always' }));
    await expect.poll(async () => (await statusOf('hung')).containerStatuses[0].restartCount, POLL).toBeGreaterThan(0);
    expect((await statusOf('hung')).containerStatuses[0].lastState.terminated.exitCode).toBeGreaterThan(128);
    await kubectl('delete', 'pod', 'hung');
  });

  test('fails with its exit code and message, or at its deadline', async () => {
    const failing = script('console.log("bad"); process.exit(3)', {
      terminationMessagePolicy: 'FallbackToLogsOnError',
    });
    await kubectl.apply(pod('failing', failing), pod('slow', script(IDLE), { activeDeadlineSeconds: 1 }));
    await Promise.all(['failing', 'slow'].map((one) => untilPhase(one, 'Failed')));
    expect((await statusOf('failing')).containerStatuses[0].state.terminated).toMatchObject({
      exitCode: 3,
      message: 'bad\n',
    });
    expect((await statusOf('slow')).reason).toBe('DeadlineExceeded');
  });

  test('has the rights of its service account', async () => {
    const asPod = await kubectlOf((await evaluate('echo', 'console.log(process.env.KUBECONFIG)')).trim());
    expect((await asPod.attempt('get', 'secrets')).stderr).toContain(
      '"system:serviceaccount:default:default" cannot list',
    );
  });

  test('is refused for a field that the node lacks, and runs without it', async ({ expect }) => {
    await kubectl.apply(pod('refused', script('0', { workingDir: '/app' })));
    await expect.poll(() => kubectl('get', 'pod', 'refused'), POLL).toContain('UnsupportedField');
    expect((await statusOf('refused')).message).toContain('spec.containers[0].workingDir');
    await kubectl('delete', 'pod', 'refused');
    await kubectl.apply(pod('refused', script('0')));
    await untilPhase('refused', 'Succeeded');
  });
});

const listensOnTcp = (pid: number): boolean => {
  const rows = ['/proc/net/tcp', '/proc/net/tcp6']
    .filter(existsSync)
    .flatMap((table) => readFileSync(table, 'utf8').split('\n'));
  const LISTEN = '0A';
  const sockets = rows
    .map((row) => row.trim().split(/\s+/))
    .filter((row) => row[3] === LISTEN)
    .map((row) => `socket:[${row[9]}]`);
  return readdirSync(`/proc/${pid}/fd`).some((fd) => {
    try {
      return sockets.includes(readlinkSync(`/proc/${pid}/fd/${fd}`));
    } catch {
      return false; // closed meanwhile
    }
  });
};
const allProcesses = () => [
  ...recordedProcesses(cluster.folder),
  ...markedProcesses(POD_MARK, cluster.folder).map((pid) => identify('pod', pid)),
];

test('other users can reach only the API server, which demands credentials', () => {
  expect(allProcesses().filter(({ pid }) => listensOnTcp(pid))).toMatchObject([{ name: 'kube-apiserver' }]);
  for (const folder of [cluster.folder, layoutOf(cluster.folder).memory])
    expect(statSync(folder).mode & 0o777).toBe(0o700);
});

test('after the node was killed, down leaves no process and nothing in memory', async () => {
  const detach = `const child = child_process.spawn(process.execPath, ['-e', '${IDLE}'], { detached: true, stdio: 'ignore' });
    child.unref(); console.log(child.pid)`;
  const processes = [identify('grandchild', Number(await evaluate('echo', detach))), ...allProcesses()];
  const { memory } = layoutOf(cluster.folder);
  expect(processes.every(isAlive)).toBe(true);
  signalProcess(
    processes.find((one) => one.name === 'process-node')!,
    'SIGKILL',
  );
  await down({ name });
  expect(processes.filter(isAlive)).toEqual([]);
  expect(existsSync(memory)).toBe(false);
});
