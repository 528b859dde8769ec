/** Errors, settings, keys, and the reading of files that people write. */
export { ScsError, UsageError } from '../errors.ts';
export { decodeText, fileReadError, isErrno, readText } from '../files/text-file.ts';
export { unknownFields } from '../files/unknown-fields.ts';
export {
  parseWithSchema,
  parseYaml,
  parseYamlWithSchema,
  printYaml,
  schemaFaults,
  type ParsedYaml,
} from '../files/yaml-file.ts';
export { kindWithArticle, PublicFile, readPublicFile, readSeed, writeKeyFolder } from '../keys/key-folder.ts';
export { chainUrlOf, keysIfGiven, keysOf, withTexts } from '../settings.ts';
