import * as z from 'zod';

export const count = z.number().int().nonnegative();
/** Milliseconds since the epoch. */
export const time = z.number().nonnegative();

/** The type of what a schema reads from the cluster's table. */
export type Stored<Schema extends z.ZodType> = DeepReadonly<z.output<Schema>>;

type DeepReadonly<T> = { readonly [K in keyof T]: DeepReadonly<T[K]> };
