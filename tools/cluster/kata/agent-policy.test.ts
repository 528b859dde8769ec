import { hash } from 'node:crypto';
import { mkdirSync, mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import type { V1Pod } from '@kubernetes/client-node';
import { expect, test } from 'vitest';
import { mismatches, readInitdata } from './agent-policy.ts';
import { generatePolicy, writeKataTools } from './genpolicy.ts';
import { HYPERVISOR, INITDATA, ociOf } from './oci.ts';

const MAIN = {
  name: 'main',
  env: [{ name: 'FIXED', value: '1' }],
  volumeMounts: [{ name: 'data', mountPath: '/data', readOnly: true }],
};
const POD: V1Pod = { metadata: { name: 'warm-.*' }, spec: { containers: [MAIN] } };

const aDocument = (): string => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'scs-genpolicy-'));
  writeKataTools(folder.path);
  mkdirSync(join(folder.path, 'genpolicy-settings.d'));
  const patch = [
    { op: 'replace', path: '/kata_config/oci_version', value: '1.3.0' },
    { op: 'add', path: '/request_defaults/CreateContainerRequest/allow_env_regex/-', value: '^OPEN=\\d+$' },
  ];
  writeFileSync(join(folder.path, 'genpolicy-settings.d/own.json'), JSON.stringify(patch));
  const images = { default: [{ type: 'reject' }], transports: { docker: { a: [{ type: 'insecureAcceptAnything' }] } } };
  return `version = "0.1.0"
algorithm = "sha384"
[data]
"cdh.toml" = '''
[image]
image_security_policy = '${JSON.stringify(images)}'
'''
"policy.rego" = '''
${generatePolicy(POD, folder.path)}'''`;
};
const document = aDocument();
const initdata = await readInitdata(gzipSync(document).toString('base64'));

test("initdata has its own algorithm's digest, and lists the images", () => {
  expect(initdata.digest).toBe(hash('sha384', document));
  expect(['a', 'b'].map((image) => initdata.mayPull(image))).toEqual([true, false]);
});

interface Change {
  readonly container?: object;
  readonly metadata?: object;
  readonly version?: string;
}

test.each<[Change, string[]]>([
  [{}, []],
  [{ container: { env: [{ name: 'OPEN', value: '7' }] } }, []],
  [{ metadata: { annotations: { [INITDATA]: 'x', 'example.com/note': 'x' } } }, []],
  [{ container: { env: [{ name: 'FIXED', value: '2' }] } }, ['FIXED=2']],
  [{ container: { name: 'other' } }, ['the container other']],
  [{ container: { args: ['-e'] } }, ['Args']],
  [{ container: { securityContext: { runAsUser: 1 } } }, ['User']],
  [{ container: { volumeMounts: [{ name: 'data', mountPath: '/data' }] } }, ['/data']],
  [{ metadata: { name: 'cold' } }, ["the pod's name"]],
  [{ metadata: { annotations: { [`${HYPERVISOR}kernel_params`]: 'x' } } }, [`${HYPERVISOR}kernel_params`]],
  [{ version: '1.2.0' }, ['Version']],
])('of a container with %j, the policy forbids %j', ({ container, metadata, version = '1.3.0' }, forbidden) => {
  const pod = { metadata: { name: 'warm-1', namespace: 'alder', ...metadata } };
  expect(mismatches(initdata.policy!, ociOf(pod, { ...MAIN, ...container }, version))).toEqual(forbidden);
});

test.each(['^(?!A)B$', '^(?<=A)B$', String.raw`^(A)\\1$`])(
  "Kata's engine can't read the pattern %s",
  async (pattern) => {
    const changed = document.replace('^TERM=xterm$', () => pattern);
    await expect(readInitdata(gzipSync(changed).toString('base64'))).rejects.toThrow('lookaround');
  },
);
