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

/** Lists the artefacts' third-party components, each once and sorted by package URL. */
const componentsOf = (artefacts: readonly Artefact[]): Component[] => {
  const components = artefacts.flatMap((artefact) => artefact.components);
  const byPurl = new Map(components.map((component) => [component.purl, component]));
  return [...byPurl.values()].toSorted((a, b) => (a.purl < b.purl ? -1 : 1));
};

const bomHashes = (digest: Component['digest']): object[] =>
  Object.entries(digest).map(([name, content]) => ({ alg: name.replace('sha', 'SHA-'), content }));

/** npm's "SEE LICENSE IN ..." is no SPDX expression, so it is given as a name. */
const bomLicence = (licence: string): object =>
  licence.startsWith('SEE ') ? { license: { name: licence } } : { expression: licence };

const bomArtefact = ({ path, sha256, image }: Artefact): object => ({
  type: image ? 'container' : 'file',
  'bom-ref': path,
  name: path,
  hashes: bomHashes({ sha256 }),
});

const bomLibrary = ({ licence, digest, ...identity }: Component): object => {
  const library = { type: 'library', 'bom-ref': identity.purl, ...identity, hashes: bomHashes(digest) };
  return licence ? { ...library, licenses: [bomLicence(licence)] } : library;
};

/** Kata's firmware and kernel decide the measurement, so all members and voters need the same version. */
const KATA = { name: 'scs:kata-containers', value: '4.2.0' };

const billOfMaterials = (artefacts: readonly Artefact[]): object => ({
  bomFormat: 'CycloneDX',
  specVersion: '1.6',
  version: 1,
  metadata: {
    component: { type: 'application', 'bom-ref': 'scs', name: 'symphony-core-system', version },
    properties: [KATA],
  },
  components: [...artefacts.map(bomArtefact), ...componentsOf(artefacts).map(bomLibrary)],
  dependencies: [
    { ref: 'scs', dependsOn: artefacts.map(({ path }) => path) },
    ...artefacts.map((artefact) => ({
      ref: artefact.path,
      dependsOn: componentsOf([artefact]).map(({ purl }) => purl),
    })),
  ],
});

/** The provenance names an image twice: as its archive, and by its digest in a registry. */
const provenanceSubjects = ({ path, sha256, image }: Artefact): object[] => {
  const fileSubject = { name: path, digest: { sha256 } };
  if (!image) return [fileSubject];
  const imageSubject = {
    name: image.name,
    digest: { sha256: image.digest.slice('sha256:'.length) },
    mediaType: image.mediaType ?? 'application/vnd.oci.image.manifest.v1+json',
  };
  return [fileSubject, imageSubject];
};

const buildInputs = (artefacts: readonly Artefact[], commit: string | undefined): object[] => {
  const packages = componentsOf(artefacts).map(({ purl, digest }) => ({ uri: purl, digest }));
  if (!commit) return packages;
  return [{ name: 'source', digest: { gitCommit: commit } }, ...packages];
};

const provenance = (artefacts: readonly Artefact[], { commit, url }: Build): object => ({
  _type: 'https://in-toto.io/Statement/v1',
  subject: artefacts.flatMap(provenanceSubjects),
  predicateType: 'https://slsa.dev/provenance/v1',
  predicate: {
    buildDefinition: {
      buildType: 'https://symphony.foundation/scs/make-release/v1',
      externalParameters: { commit, url },
      resolvedDependencies: buildInputs(artefacts, commit),
    },
    runDetails: { builder: { id: 'https://symphony.foundation/scs/any-machine' } },
  },
});

const PAYLOAD_TYPE = 'application/vnd.in-toto+json';
/** A DSSE envelope, in which tools for attestations expect a signed statement. */
const envelope = (statement: string, key: KeyObject): string => {
  const preAuthEncoding = `DSSEv1 ${PAYLOAD_TYPE.length} ${PAYLOAD_TYPE} ${Buffer.byteLength(statement)} ${statement}`;
  const signatures = [{ sig: sign(null, Buffer.from(preAuthEncoding), key).toString('base64') }];
  const payload = Buffer.from(statement).toString('base64');
  return `${JSON.stringify({ payloadType: PAYLOAD_TYPE, payload, signatures })}\n`;
};

/** Signatures stay out of SHA256SUMS, so that somebody without the key builds the same list. */
export const writeRecords = async (
  out: string,
  artefacts: readonly Artefact[],
  build: Build,
  key?: KeyObject,
): Promise<void> => {
  const bomFile = await writeArtefact(out, 'sbom.cdx.json', json(billOfMaterials(artefacts)));
  const statement = json(provenance([...artefacts, bomFile], build));
  const provenanceFile = await writeArtefact(out, 'provenance.intoto.json', statement);
  const sums = [...artefacts, bomFile, provenanceFile].map(({ path, sha256 }) => `${sha256}  ${path}\n`).join('');
  writeFileSync(join(out, 'SHA256SUMS'), sums);
  if (key === undefined) return;
  writeFileSync(join(out, 'SHA256SUMS.sig'), sign(null, Buffer.from(sums), key));
  writeFileSync(join(out, 'provenance.dsse.json'), envelope(statement, key));
};
