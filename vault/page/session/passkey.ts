/**
 * Derives a wallet's key from a passkey, by WebAuthn's PRF extension. No server checks the passkey:
 * it only gives the same 32 secret bytes each time.
 */
import type { Service } from '../api.ts';
import { companyOf } from '../format.ts';
import { keys } from '../texts.ts';
import { keyOf, randomBytes, type Key } from './key.ts';

/** ES256, EdDSA and RS256, by their COSE numbers. */
const ALGORITHMS = [-7, -8, -257];

/** Never change this input: every wallet's key follows from it. */
const extensionsFor = ({ vault }: Service) => ({
  prf: { eval: { first: new TextEncoder().encode(`SCS::wallet::v1::${vault}`) } },
});

const prompt = async (ask: () => Promise<Credential | null>) => {
  try {
    const credential = (await ask()) as PublicKeyCredential;
    return { id: credential.rawId, ...credential.getClientExtensionResults().prf };
  } catch (cause) {
    const isCancelled = cause instanceof DOMException && cause.name === 'NotAllowedError';
    throw new Error(isCancelled ? keys.passkeyCancelled : keys.passkeyUnsupported, { cause });
  }
};

const keyOfOutput = (output: AuthenticationExtensionsPRFValues | undefined): Promise<Key> => {
  if (!output) throw new Error(keys.passkeyUnsupported);
  return keyOf(new Uint8Array(output.first as ArrayBuffer));
};

/** Without `id`, the person chooses among her passkeys for this site. */
export const keyOfPasskey = async (service: Service, id?: ArrayBuffer): Promise<Key> => {
  const publicKey: PublicKeyCredentialRequestOptions = {
    challenge: randomBytes(32),
    allowCredentials: id ? [{ type: 'public-key', id }] : [],
    userVerification: 'required',
    extensions: extensionsFor(service),
  };
  return keyOfOutput((await prompt(() => navigator.credentials.get({ publicKey }))).results);
};

export const createPasskey = async (service: Service): Promise<Key> => {
  const company = companyOf(service.vault);
  const name = keys.passkeyName(company);
  const publicKey: PublicKeyCredentialCreationOptions = {
    challenge: randomBytes(32),
    rp: { name: company },
    // A repeated ID would overwrite an earlier passkey, and with it a wallet.
    user: { id: randomBytes(16), name, displayName: name },
    pubKeyCredParams: ALGORITHMS.map((alg) => ({ type: 'public-key', alg })),
    authenticatorSelection: { residentKey: 'required', userVerification: 'required' },
    extensions: extensionsFor(service),
  };
  const { id, enabled, results } = await prompt(() => navigator.credentials.create({ publicKey }));
  // Some authenticators give the output only when a passkey is used.
  return enabled && !results ? keyOfPasskey(service, id) : keyOfOutput(results);
};
