import { createHash, randomUUID } from 'node:crypto';
import type { Timestamp } from '../../../base/time.ts';

/**
 * A message of Session Manager's data channel.
 * Source: `src/message` of https://github.com/aws/session-manager-plugin
 */
export interface ChannelMessage {
  readonly type: string;
  /** Counts the stream messages of one direction, from 0. */
  readonly sequence: number;
  readonly id: string;
  readonly payloadType: number;
  readonly payload: Buffer;
}

export const MESSAGE = {
  input: 'input_stream_data',
  output: 'output_stream_data',
  acknowledge: 'acknowledge',
  closed: 'channel_closed',
} as const;

export const PAYLOAD = { data: 1, handshakeRequest: 5, handshakeResponse: 6 } as const;

const SCHEMA_VERSION = 1;
/** The flags of an acknowledgement. Other messages of ours have none. */
const ACKNOWLEDGES = 3n;
/** The byte offset of each field in a message. All numbers are big-endian. */
const AT = { type: 4, schema: 36, created: 40, sequence: 48, flags: 56, id: 64, digest: 80, payloadType: 112 } as const;
/** The length of the header, which is everything before the payload's length. A message begins with this number. */
const HEADER = 116;
const TYPE_LENGTH = AT.schema - AT.type;
const HALF_OF_ID = 8;

/** Encodes a message in the binary format of Session Manager's data channel. */
export function encodeMessage(
  message: Omit<ChannelMessage, 'id'> & { readonly id?: string },
  created: Timestamp,
): Buffer {
  const { type, sequence, id = randomUUID(), payloadType, payload } = message;
  const bytes = Buffer.alloc(HEADER + 4 + payload.length);
  bytes.writeUInt32BE(HEADER, 0);
  bytes.write(type.padEnd(TYPE_LENGTH), AT.type, 'ascii');
  bytes.writeUInt32BE(SCHEMA_VERSION, AT.schema);
  bytes.writeBigUInt64BE(BigInt(Math.trunc(created)), AT.created);
  bytes.writeBigInt64BE(BigInt(sequence), AT.sequence);
  if (type === MESSAGE.acknowledge) bytes.writeBigUInt64BE(ACKNOWLEDGES, AT.flags);
  swapHalves(Buffer.from(id.replaceAll('-', ''), 'hex')).copy(bytes, AT.id);
  createHash('sha256').update(payload).digest().copy(bytes, AT.digest);
  bytes.writeUInt32BE(payloadType, AT.payloadType);
  bytes.writeUInt32BE(payload.length, HEADER);
  payload.copy(bytes, HEADER + 4);
  return bytes;
}

/**
 * Decodes a message. Returns `undefined` if the bytes are no message, or were cut or changed on their way. As in AWS's
 * plugin, the digest decides, and not the stated length. The header of `channel_closed` ends before the payload's type.
 * Source: `datachannel/agent_message.go` of https://github.com/mmmorris1975/ssm-session-client
 */
export function decodeMessage(bytes: Buffer): ChannelMessage | undefined {
  if (bytes.length < AT.payloadType + 4) return undefined;
  const header = bytes.readUInt32BE(0);
  if (header < AT.payloadType || header + 4 > bytes.length) return undefined;
  const payload = bytes.subarray(header + 4);
  const isEmpty = payload.length === 0 && bytes.readUInt32BE(header) === 0;
  const digest = bytes.subarray(AT.digest, AT.payloadType);
  if (!isEmpty && !createHash('sha256').update(payload).digest().equals(digest)) return undefined;
  const id = swapHalves(bytes.subarray(AT.id, AT.digest)).toString('hex');
  return {
    type: bytes.toString('ascii', AT.type, AT.schema).replaceAll('\0', '').trim(),
    sequence: Number(bytes.readBigInt64BE(AT.sequence)),
    id: id.replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-'),
    payloadType: header < HEADER ? 0 : bytes.readUInt32BE(AT.payloadType),
    payload,
  };
}

/** Swaps the halves of a message's ID, because the channel sends the last half first. */
function swapHalves(id: Buffer): Buffer {
  return Buffer.concat([id.subarray(HALF_OF_ID), id.subarray(0, HALF_OF_ID)]);
}
