import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { failureOf } from '@scs/client/testing/stubs.ts';
import { aFolder } from '@scs/client/testing/surroundings.ts';
import { anInitdata, IMAGES } from '../testing/an-initdata.ts';
import { checkPodYaml, settingsFromFile } from './check-pod.ts';

const [sidecar, executor] = IMAGES;
const aFile = async (rules?: string) => join(aFolder({ initdata: await anInitdata(rules) }), 'initdata');

test("the pod for a manual check has the initdata's images, and repeats what YAML could abbreviate", async () => {
  const text = await checkPodYaml(await aFile(), 'kata-qemu-snp', 12);
  expect(parse(text)).toMatchObject({
    metadata: {
      name: 'scs-check',
      annotations: { 'io.katacontainers.config.hypervisor.cc_init_data': expect.any(String) },
    },
    spec: {
      runtimeClassName: 'kata-qemu-snp',
      initContainers: [{ image: sidecar }],
      containers: [{ image: executor }],
      resources: { requests: { memory: '12Gi' } },
    },
  });
  expect(text).not.toMatch(/ [&*]a\d|\n$/);
});

const GENERATED = '# policy_data := \n';
const annotation = (name: string): string => `# "io.katacontainers.config.hypervisor.default_${name}"\n`;

test.each([
  ['kata-qemu-snp', GENERATED, /^none$/],
  ['kata-remote', '', /^none$/],
  ['kata-remote', GENERATED, /lacks \S+default_vcpus, which a peer pod needs/],
  ['kata-remote', GENERATED + annotation('vcpus'), /lacks \S+default_memory/],
  ['kata-remote', GENERATED + annotation('vcpus') + annotation('memory'), /^none$/],
])('under %s, a generated policy must name the annotations of a peer pod: %#', async (runtimeClass, rules, failure) => {
  expect(await failureOf(async () => settingsFromFile(await aFile(rules), runtimeClass))).toMatch(failure);
});
