/** Requests signed by a subject's key in the browser (RFC 9421), as vault/src/rights/authentication/signed-request.ts reads them. */
const PKCS8_ED25519 = '302e020100300506032b657004220420';
const LIFE_SECONDS = 60;

const bytesOf = (hex) => Uint8Array.from(hex.match(/../g) ?? [], (pair) => Number.parseInt(pair, 16));
const hexOf = (bytes) => Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join('');
const base64Of = (buffer) => btoa(String.fromCharCode(...new Uint8Array(buffer)));
const utf8 = (text) => new TextEncoder().encode(text);

export const newSeed = () => hexOf(crypto.getRandomValues(new Uint8Array(32)));

/** The key pair of a seed of 64 hex digits. */
export const keyOf = async (seed) => {
  const encoded = bytesOf(PKCS8_ED25519 + seed.toLowerCase());
  const { x } = await crypto.subtle.exportKey(
    'jwk',
    await crypto.subtle.importKey('pkcs8', encoded, 'Ed25519', true, ['sign']),
  );
  const publicKey = hexOf(
    Uint8Array.from(atob(x.replaceAll('-', '+').replaceAll('_', '/')), (letter) => letter.codePointAt(0)),
  );
  return { publicKey, privateKey: await crypto.subtle.importKey('pkcs8', encoded, 'Ed25519', false, ['sign']) };
};

/** Headers that sign one request by each of `signers`, keys by the label of their signature; `nowMs` is the Vault's time. */
export const signedHeaders = async (signers, vaultKey, { method, path, body }, nowMs) => {
  const created = Math.floor(nowMs / 1000);
  const digest = `sha-256=:${base64Of(await crypto.subtle.digest('SHA-256', await new Blob([body ?? '']).arrayBuffer()))}:`;
  const at = path.indexOf('?');
  const covered = [
    `"@method": ${method}`,
    `"@path": ${at < 0 ? path : path.slice(0, at)}`,
    `"@query": ${at < 0 ? '?' : path.slice(at)}`,
    `"content-digest": ${digest}`,
  ];
  const [inputs, signatures] = [[], []];
  for (const [label, { publicKey, privateKey }] of Object.entries(signers)) {
    const nonce = hexOf(crypto.getRandomValues(new Uint8Array(16)));
    const parameters =
      `("@method" "@path" "@query" "content-digest");created=${created};expires=${created + LIFE_SECONDS};nonce="${nonce}";` +
      `keyid="${publicKey}";alg="ed25519";tag="scs-vault:${vaultKey}"`;
    const base = [...covered, `"@signature-params": ${parameters}`].join('\n');
    inputs.push(`${label}=${parameters}`);
    signatures.push(`${label}=:${base64Of(await crypto.subtle.sign('Ed25519', privateKey, utf8(base)))}:`);
  }
  return { 'content-digest': digest, 'signature-input': inputs.join(', '), signature: signatures.join(', ') };
};
