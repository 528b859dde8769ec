/** The start of a connection, up to the accepted password. */
import { fatal, type Channel } from './channel.ts';
import { BodyReader, frame, int32, string } from './messages.ts';
import { beginExchange, MECHANISM, type Verifier } from './scram.ts';

/** PostgreSQL has the same limit. */
const MAX_STARTUP_BYTES = 10_000;
const CANCEL_REQUEST = 80_877_102;
/** The codes of SSLRequest and GSSENCRequest, which stand in place of a protocol version. */
const ENCRYPTION_REQUESTS = [80_877_103, 80_877_104];
const PROTOCOL_3_0 = 3 << 16;
const AUTHENTICATION = { ok: 0, sasl: 10, saslContinue: 11, saslFinal: 12 };

export type Startup =
  | { readonly kind: 'cancel'; readonly pid: number; readonly secret: Buffer }
  | { readonly kind: 'session'; readonly settings: ReadonlyMap<string, string> };

/** Reads "-c name=value" and "--name=value". A backslash keeps a space in a value. */
const settingsInOptions = (options: string): [string, string][] =>
  (options.match(/(?:\\.|\S)+/gs) ?? [])
    .filter((word) => word !== '-c')
    .map((word) => {
      const [, name, value] = /^(?:-c|--)?([^=-][^=]*)=(.*)$/s.exec(word.replaceAll(/\\(.)/gs, '$1')) ?? [];
      if (name === undefined) throw fatal('syntaxError', `The option ${word} is not of the form -c name=value.`);
      return [name.replaceAll('-', '_'), value!];
    });

const readSettings = (reader: BodyReader, version: number, channel: Channel): Map<string, string> => {
  const pairs: [string, string][] = [];
  for (let name = reader.string(); name !== ''; name = reader.string()) pairs.push([name, reader.string()]);
  reader.end();
  const extensions = pairs.map(([name]) => name).filter((name) => name.startsWith('_pq_.'));
  if (version !== PROTOCOL_3_0 || extensions.length > 0)
    channel.send(frame('v', int32(PROTOCOL_3_0), int32(extensions.length), ...extensions.map(string)));
  // The password is the only secret, so any user and any database will do.
  const settings = pairs
    .filter(([name]) => !['user', 'database', ...extensions].includes(name))
    .flatMap((pair) => (pair[0] === 'options' ? settingsInOptions(pair[1]) : [pair]));
  return new Map(settings.map(([name, value]) => [name.toLowerCase(), value]));
};

const authenticate = async (channel: Channel, verifier: Verifier): Promise<void> => {
  const ask = async (step: number, ...parts: readonly Buffer[]): Promise<Buffer> => {
    channel.send(frame('R', int32(step), ...parts));
    await channel.flush();
    const { type, body } = await channel.receive(MAX_STARTUP_BYTES);
    if (type !== 'p') throw fatal('protocolViolation', 'The client must sign in first.');
    return body;
  };
  const first = new BodyReader(await ask(AUTHENTICATION.sasl, string(MECHANISM), string('')));
  if (first.string() !== MECHANISM) throw fatal('protocolViolation', `This server signs in by ${MECHANISM} alone.`);
  const { serverFirst, finish } = beginExchange(verifier, first.value()?.toString() ?? '');
  const serverFinal = finish((await ask(AUTHENTICATION.saslContinue, Buffer.from(serverFirst))).toString());
  channel.send(
    frame('R', int32(AUTHENTICATION.saslFinal), Buffer.from(serverFinal)),
    frame('R', int32(AUTHENTICATION.ok)),
  );
};

/** Reads a request to cancel, or signs the client in. Throws SqlStateError. */
export const startUp = async (channel: Channel, verifier: Verifier): Promise<Startup> => {
  const unasked = new Set(ENCRYPTION_REQUESTS);
  for (;;) {
    const reader = new BodyReader(await channel.receiveBody(MAX_STARTUP_BYTES));
    const version = reader.int32();
    if (version === CANCEL_REQUEST) return { kind: 'cancel', pid: reader.int32(), secret: reader.bytes(4) };
    if (version >> 16 === 3) {
      const settings = readSettings(reader, version, channel);
      await authenticate(channel, verifier);
      return { kind: 'session', settings };
    }
    if (!unasked.delete(version)) throw fatal('featureNotSupported', "This server speaks PostgreSQL's protocol 3.0.");
    // The server listens on this machine alone, so it offers neither TLS nor GSSAPI.
    channel.send(Buffer.from('N'));
    await channel.flush();
  }
};
