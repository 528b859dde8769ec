/** Errors, settings, keys, and the reading of files that people write. */
export { ignoring, relayedError, ScsError, UsageError, Unauthenticated, withoutKubeconfigAdvice } from '../errors.ts';
export { decodeText, fileReadError, fileWriteError, isErrno, readText, writeOutput } from '../files/text-file.ts';
export { unknownFields } from '../files/unknown-fields.ts';
export {
  parseWithSchema,
  parseYaml,
  parseYamlDocuments,
  parseYamlWithSchema,
  printYaml,
  schemaFaults,
  yamlDocument,
  type ParsedYaml,
} from '../files/yaml-file.ts';
export {
  kindWithArticle,
  PublicFile,
  publicFileFrom,
  readPublicFile,
  readSeed,
  writeKeyFolder,
} from '../keys/key-folder.ts';
export { groupPointer, rememberedFolder, SETTINGS_FILE, type GroupSettings } from '../remembered-group.ts';
export {
  chainUrlOf,
  genesisFileOf,
  keysIfGiven,
  keysOf,
  requireKeys,
  withTexts,
  type SettingName,
  type Settings,
} from '../settings.ts';
