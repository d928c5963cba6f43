import { VOLUME_NAME } from '../../../cluster/disks/labels.ts';

export interface ParameterFacts {
  readonly description: string;
  readonly allowedPattern: string;
  /** A parameter without a default is required. */
  readonly default?: string;
}

const INSTANCE = 'i-[0-9a-f]{8,17}';
export const ADDRESS = '[0-9]{1,3}(\\.[0-9]{1,3}){3}';

/** The parameters of every document that changes something. They make a machine refuse a stale or repeated command. */
export const EFFECT_PARAMETERS = {
  instances: {
    description: 'The instances that may run this command, comma-separated',
    allowedPattern: `^${INSTANCE}(,${INSTANCE})*$`,
  },
  fence: {
    description: 'The fence of the lease. A machine refuses a fence lower than the last one it saw',
    allowedPattern: '^[0-9]{1,15}$',
  },
  order: {
    description: 'The id of this command. A machine runs the same id only once. Empty for no check',
    allowedPattern: '^([0-9a-f]{16})?$',
    default: '',
  },
  expires: {
    description: 'The machine refuses the command after this time, in seconds since the epoch. Empty for no check',
    allowedPattern: '^([1-9][0-9]{9,14})?$',
    default: '',
  },
};

export const ROLE_PARAMETER = { description: 'manager or worker', allowedPattern: '^(manager|worker)$' };

/** The pattern of a value for each machine: `<instance id>:<value>`, comma-separated. */
export function perMachinePattern(value: string): string {
  return `^${INSTANCE}:${value}(,${INSTANCE}:${value})*$`;
}

/** Matches only RSA public keys of 2048 bits with the exponent 65537: SubjectPublicKeyInfo (RFC 5280) in base64. */
export const PUBLIC_KEY = 'MIIBIjANBgkqhkiG9w0BAQEFAAOCAQ8AMIIBCgKCAQEA[A-Za-z0-9+/]{342}IDAQAB';
/** Matches a text that was encrypted with an RSA key of 2048 bits, in base64. */
export const SEALED = '[A-Za-z0-9+/]{342}==';

/** Matches a comma-separated list of node IDs or service IDs. */
export const IDS = '[0-9a-z]{1,64}(,[0-9a-z]{1,64})*';

export const NODE_PARAMETER = {
  description: 'Id of the Swarm node',
  allowedPattern: '^[0-9a-z]{1,64}$',
};

export const NODES_PARAMETER = {
  description: 'Ids of the Swarm nodes, comma-separated',
  allowedPattern: `^${IDS}$`,
};

/** Matches a comma-separated list of Docker images. */
export const IMAGES = '^[A-Za-z0-9_.:/@,-]*$';

/** Matches the compressed list of DNS names that the document `network` looks up, in base64. */
export const LOOKUPS = '^[A-Za-z0-9+/]*={0,2}$';

/** Matches a comma-separated list of volume names. */
export const VOLUMES = `^(${VOLUME_NAME}(,${VOLUME_NAME})*)?$`;

const DISK = 'vol-[0-9a-f]{8,17}';
const DISK_ITEM = `(${VOLUME_NAME}:(keep|aside|free|${DISK}(:blank|:used|:failed)?)|[0-9a-z]{1,64}:${VOLUME_NAME}:(on|off))`;
/** Matches the parameter `items` of the SSM document `disks`: a comma-separated list of the volumes to work on. */
export const DISK_ITEMS = `^(${DISK_ITEM}(,${DISK_ITEM})*)?$`;
