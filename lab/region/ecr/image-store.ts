import { createHash, randomUUID } from 'node:crypto';
import type { Clock } from '../../../lib/base/clock.ts';
import type { ServiceRequest, ServiceResponse } from '../service.ts';

interface Manifest {
  readonly type: string;
  readonly bytes: Uint8Array;
  readonly digest: string;
  readonly pushedAt: number;
  pulledAt?: number;
}

const DAY = 24 * 3_600_000;

/**
 * The images of a repository in memory, with the part of the registry protocol that Docker needs to push and pull them.
 * Source: https://github.com/opencontainers/distribution-spec/blob/main/spec.md
 */
export class ImageStore {
  readonly #blobs = new Map<string, Uint8Array>();
  /** By tag, and by digest. */
  readonly #manifests = new Map<string, Manifest>();
  readonly #uploads = new Map<string, Uint8Array>();

  readonly #clock: Clock;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get isEmpty(): boolean {
    return this.#manifests.size === 0;
  }

  /** Each manifest, with its tags and the size of the layers that it names. */
  images(): readonly (Manifest & { readonly tags: readonly string[]; readonly size: number })[] {
    const references = Map.groupBy(this.#manifests, ([, manifest]) => manifest);
    return [...references].map(([manifest, entries]) => ({
      ...manifest,
      tags: entries.flatMap(([reference]) => (reference === manifest.digest ? [] : [reference])),
      size: namedIn(manifest).reduce((sum, part) => sum + (this.#blobs.get(part)?.byteLength ?? 0), 0),
    }));
  }

  /** ECR promises to record only one pull a day. Source: the SDK's text for `lastRecordedPullTime` */
  pull(reference: string): Manifest | undefined {
    const [manifest, now] = [this.#manifests.get(reference), this.#clock.now()];
    if (manifest !== undefined && now >= (manifest.pulledAt ?? 0) + DAY) manifest.pulledAt = now;
    return manifest;
  }

  /** Deletes a manifest with its tags. @returns ECR's code if it refuses */
  delete(digest: string): 'ImageNotFound' | 'ImageReferencedByManifestList' | undefined {
    if (!this.#manifests.has(digest)) return 'ImageNotFound';
    const indexes = [...this.#manifests.values()].filter(({ type }) => /index|list/.test(type));
    if (indexes.some((index) => namedIn(index).includes(digest))) return 'ImageReferencedByManifestList';
    for (const [reference, manifest] of this.#manifests)
      if (manifest.digest === digest) this.#manifests.delete(reference);
    return undefined;
  }

  blob(digest: string): Uint8Array | undefined {
    return this.#blobs.get(digest);
  }

  handle({ method, path, query, headers, bytes = new Uint8Array() }: ServiceRequest): ServiceResponse {
    const [, repository = '', kind, name = ''] =
      /^\/v2\/(.+)\/(manifests|blobs\/uploads|blobs)\/(.*)$/.exec(path) ?? [];
    const isRead = method === 'GET' || method === 'HEAD';
    if (kind === 'manifests' && isRead) {
      const manifest = this.pull(name);
      if (manifest === undefined) return refusal(404, 'MANIFEST_UNKNOWN', 'Requested image not found');
      return found(manifest.bytes, manifest.type);
    }
    if (kind === 'manifests' && method === 'PUT') {
      const digest = digestOf(bytes);
      const fresh = { type: headers['content-type'] ?? '', bytes, digest, pushedAt: this.#clock.now() };
      const manifest = this.#manifests.get(digest) ?? fresh;
      for (const reference of [name, digest]) this.#manifests.set(reference, manifest);
      return answer(201, { 'docker-content-digest': digest, location: `/v2/${repository}/manifests/${digest}` });
    }
    if (kind === 'blobs' && isRead) {
      const blob = this.#blobs.get(name);
      if (blob === undefined) return refusal(404, 'BLOB_UNKNOWN', 'The layer does not exist');
      return found(blob, 'application/octet-stream');
    }
    if (kind !== 'blobs/uploads') return refusal(404, 'UNSUPPORTED', `The lab's registry has no ${method} ${path}`);
    const upload = method === 'POST' ? randomUUID() : name;
    const received = Buffer.concat([this.#uploads.get(upload) ?? new Uint8Array(), bytes]);
    const { digest } = query;
    if (digest === undefined) {
      this.#uploads.set(upload, received);
      const range = `0-${Math.max(0, received.length - 1)}`;
      return answer(202, { location: `/v2/${repository}/blobs/uploads/${upload}`, range });
    }
    if (digestOf(received) !== digest) return refusal(400, 'DIGEST_INVALID', `The layer is ${digestOf(received)}`);
    this.#uploads.delete(upload);
    this.#blobs.set(digest, received);
    return answer(201, { 'docker-content-digest': digest, location: `/v2/${repository}/blobs/${digest}` });
  }
}

/** An error in the form that Docker shows. */
export function refusal(
  status: number,
  code: string,
  message: string,
  headers: Readonly<Record<string, string>> = {},
): ServiceResponse {
  const type = { 'content-type': 'application/json', ...headers };
  return { status, headers: type, body: JSON.stringify({ errors: [{ code, message }] }) };
}

export function answer(status: number, headers: Readonly<Record<string, string>> = {}): ServiceResponse {
  return { status, headers: { 'docker-distribution-api-version': 'registry/2.0', ...headers }, body: '' };
}

function namedIn({ bytes }: Manifest): readonly string[] {
  return (
    Buffer.from(bytes)
      .toString()
      .match(/sha256:\w{64}/g) ?? []
  );
}

function found(bytes: Uint8Array, type: string): ServiceResponse {
  return { ...answer(200, { 'content-type': type, 'docker-content-digest': digestOf(bytes) }), bytes };
}

function digestOf(bytes: Uint8Array): string {
  return `sha256:${createHash('sha256').update(bytes).digest('hex')}`;
}
