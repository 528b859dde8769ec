/**
 * A release's bill of materials, provenance and checksums. They name no time or machine, so they
 * are reproducible.
 */
import { sign, type KeyObject } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Component } from '../images/components.ts';
import { json, version, writeArtefact, type Artefact } from './artefact.ts';

export interface Build {
  /** Absent where the sources are not exactly those of a commit. */
  readonly commit: string | undefined;
  readonly url: string;
}

const componentsOf = (artefacts: readonly Artefact[]): Component[] => {
  const byName = new Map(artefacts.flatMap(({ components }) => components).map((one) => [one.purl, one]));
  return [...byName.values()].toSorted((a, b) => (a.purl < b.purl ? -1 : 1));
};

const hashes = (digest: Component['digest']) =>
  Object.entries(digest).map(([name, content]) => ({ alg: name.replace('sha', 'SHA-'), content }));

const billOfMaterials = (artefacts: readonly Artefact[]) => ({
  bomFormat: 'CycloneDX',
  specVersion: '1.6',
  version: 1,
  metadata: { component: { type: 'application', 'bom-ref': 'scs', name: 'symphony-core-system', version } },
  components: [
    ...artefacts.map(({ path, sha256, image }) => ({
      type: image ? 'container' : 'file',
      'bom-ref': path,
      name: path,
      hashes: hashes({ sha256 }),
    })),
    ...componentsOf(artefacts).map(({ licence, digest, ...named }) => ({
      type: 'library',
      'bom-ref': named.purl,
      ...named,
      hashes: hashes(digest),
      ...(licence && {
        licenses: [licence.startsWith('SEE ') ? { license: { name: licence } } : { expression: licence }],
      }),
    })),
  ],
  dependencies: [
    { ref: 'scs', dependsOn: artefacts.map(({ path }) => path) },
    ...artefacts.map((artefact) => ({
      ref: artefact.path,
      dependsOn: componentsOf([artefact]).map(({ purl }) => purl),
    })),
  ],
});

const provenance = (artefacts: readonly Artefact[], { commit, url }: Build) => ({
  _type: 'https://in-toto.io/Statement/v1',
  subject: artefacts.flatMap(({ path, sha256, image }) => [
    { name: path, digest: { sha256 } },
    ...(image
      ? [
          {
            name: image.name,
            digest: { sha256: image.digest.slice('sha256:'.length) },
            mediaType: image.mediaType ?? 'application/vnd.oci.image.manifest.v1+json',
          },
        ]
      : []),
  ]),
  predicateType: 'https://slsa.dev/provenance/v1',
  predicate: {
    buildDefinition: {
      buildType: 'https://symphony.foundation/scs/make-release/v1',
      externalParameters: { commit, url },
      resolvedDependencies: [
        ...(commit ? [{ name: 'source', digest: { gitCommit: commit } }] : []),
        ...componentsOf(artefacts).map(({ purl, digest }) => ({ uri: purl, digest })),
      ],
    },
    runDetails: { builder: { id: 'https://symphony.foundation/scs/any-machine' } },
  },
});

const PAYLOAD_TYPE = 'application/vnd.in-toto+json';
/** A DSSE envelope, in which tools for attestations expect a signed statement. */
const envelope = (statement: string, key: KeyObject): string => {
  const signed = Buffer.from(
    `DSSEv1 ${PAYLOAD_TYPE.length} ${PAYLOAD_TYPE} ${Buffer.byteLength(statement)} ${statement}`,
  );
  const signatures = [{ sig: sign(null, signed, key).toString('base64') }];
  return `${JSON.stringify({ payloadType: PAYLOAD_TYPE, payload: Buffer.from(statement).toString('base64'), signatures })}\n`;
};

/** Signatures stay out of SHA256SUMS, so that somebody without the key builds the same list. */
export const writeRecords = async (
  out: string,
  artefacts: readonly Artefact[],
  build: Build,
  key?: KeyObject,
): Promise<void> => {
  const subjects = [...artefacts, await writeArtefact(out, 'sbom.cdx.json', json(billOfMaterials(artefacts)))];
  const statement = json(provenance(subjects, build));
  const summed = [...subjects, await writeArtefact(out, 'provenance.intoto.json', statement)];
  const sums = summed.map(({ path, sha256 }) => `${sha256}  ${path}\n`).join('');
  writeFileSync(join(out, 'SHA256SUMS'), sums);
  if (key === undefined) return;
  writeFileSync(join(out, 'SHA256SUMS.sig'), sign(null, Buffer.from(sums), key));
  writeFileSync(join(out, 'provenance.dsse.json'), envelope(statement, key));
};
