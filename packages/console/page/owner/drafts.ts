import { createContext } from 'preact';
import { useContext } from 'preact/hooks';
import { useDraft } from '../hooks.ts';

/** A tab can outlast its console, and the next one on that port may serve another Vault. */
export const VaultName = createContext('');

/** Keeps typed work through a poll, another screen and a reload. */
export const useVaultDraft = <T>(name: string, empty: T) => useDraft(`${useContext(VaultName)} ${name}`, () => empty);
