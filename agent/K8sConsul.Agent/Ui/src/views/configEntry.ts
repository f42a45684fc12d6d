// What all kinds of config entries have in common.
import { apiPath, ApiError, readForDisplay } from '../api';

export interface Reference {
  Kind: string;
  Name: string;
  /** The name of one listener of a gateway; empty for all. */
  SectionName: string;
}

export interface Condition {
  Type: string;
  Status: string;
  Message: string;
  /** The parent or listener that it is about; absent for the whole entry. */
  Resource?: Reference;
}

export interface ConfigEntry {
  Kind: string;
  Name?: string;
  Meta?: Record<string, string>;
  /** Of API gateways and their routes. */
  Status?: { Conditions?: Condition[] | null };
}

const unmetWords: Record<string, string> = { Accepted: 'Not accepted', Bound: 'Not bound', ResolvedRefs: 'Missing reference' };

export function unmetConditions({ Status }: ConfigEntry): Condition[] {
  return (Status?.Conditions ?? []).filter((condition) => condition.Status === 'False');
}

export function unmetWord({ Type }: Condition): string {
  return unmetWords[Type] ?? `Not ${Type}`;
}

/** A token may be denied one kind and allowed the others. */
export async function readKind<T>(datacenter: string, kind: string, signal: AbortSignal): Promise<{ data?: T[]; hasHidden: boolean }> {
  try {
    return await readForDisplay<T[]>(apiPath(datacenter, ['config', kind]), signal);
  } catch (failure) {
    if (failure instanceof ApiError && failure.isDenied && !failure.isUnknownToken) {
      return { hasHidden: true };
    }

    throw failure;
  }
}
