import { ID_FIELDS, type RecordId, type RecordKind, type RecordOf, type Records } from './records.ts';

/** A mutable form of `Records`. */
export type OpenRecords = {
  [K in RecordKind]: RecordId<K> extends string ? Map<string, RecordOf<K>> : Records[K];
} & Pick<Records, 'unreadable'>;

/** Every kind of record. The cast is needed because TypeScript can't see that `ID_FIELDS` has no other keys. */
export const RECORD_KINDS = Object.keys(ID_FIELDS) as readonly RecordKind[];

/** Makes a mutable copy of the records. Without an argument, it returns the records of a new cluster. */
export function openRecords(records: Partial<Records> = {}): OpenRecords {
  const copies = RECORD_KINDS.map((kind) => {
    const existing = records[kind];
    if (ID_FIELDS[kind] === undefined) return [kind, existing];
    return [kind, new Map(existing instanceof Map ? existing : [])];
  });
  const { mode = 'active', unreadable } = records;
  return { ...Object.fromEntries(copies), mode, ...(unreadable && { unreadable }) };
}

/** Adds a record, or replaces the one with the same id. */
export function putRecord<K extends RecordKind>(records: OpenRecords, kind: K, record: RecordOf<K>): void {
  const existing: unknown = records[kind];
  if (existing instanceof Map) existing.set(recordId(kind, record), record);
  else Object.assign(records, { [kind]: record });
}

/** Removes a record. Does nothing if there is no such record. */
export function removeRecord<K extends RecordKind>(records: OpenRecords, kind: K, id: RecordId<K>): void {
  const existing: unknown = records[kind];
  if (existing instanceof Map) existing.delete(id);
  else Object.assign(records, { [kind]: undefined });
}

export function recordId<K extends RecordKind>(kind: K, record: RecordOf<K>): RecordId<K> {
  const field: string | undefined = ID_FIELDS[kind];
  // The type of `ID_FIELDS` guarantees that the record has this field.
  return field && Reflect.get(Object(record), field);
}
