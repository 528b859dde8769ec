/** Makes a manifest self-contained, because the signer reads no file. */
import { textWithScores } from '@scs/planner';
import { loadPostgres } from '@scs/planner/postgres';
import * as z from 'zod';
import { parseYamlWithSchema } from '../files/yaml-file.ts';
import { modelsOfManifest, withFiles } from '../task/task-files.ts';

/**
 * The API server checks the rest, which may have fields that `sign` refuses, like `generateName`.
 */
const Manifest = z.looseObject({
  apiVersion: z.string(),
  kind: z.literal('Task'),
  metadata: z.unknown(),
  spec: z.record(z.string(), z.unknown()),
});

/** Paths are relative to `file`. Throws ScsError. */
export const inlineFiles = async (yaml: string, file: string): Promise<z.infer<typeof Manifest>> => {
  const manifest = parseYamlWithSchema(Manifest, yaml, file, 'ManifestInvalid');
  const models = modelsOfManifest(manifest.spec, file);
  const spec = withFiles(manifest.spec, file);
  const text = spec['sql'];
  if (models.size === 0 || typeof text !== 'string') return { ...manifest, spec };
  const sql = textWithScores({ text, name: `spec.sql of ${file}`, models }, await loadPostgres());
  return { ...manifest, spec: { ...spec, sql } };
};
