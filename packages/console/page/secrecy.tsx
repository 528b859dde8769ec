import { useApi } from './server.ts';

/** Promises nothing until the group's profile is known. */
export const Secrecy = () => <>The Vaults answer together. {useApi('secrecy').value}</>;
