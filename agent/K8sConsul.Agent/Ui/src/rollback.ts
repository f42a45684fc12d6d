// A rollback is a new write of former values. It fails if a key has changed since the user saw the plan.
import { hasAddress } from './keyAddress';
import { readPast, type Past } from './keyHistory';
import { deleteKey, putKey, tryTransaction, type Step } from './keyWrites';
import { decodeValue } from './values';

export interface RollbackTarget {
  key: string;
  /** The rollback covers all keys that begin with `key`. */
  isFolder: boolean;
  index: number;
}

export interface RollbackPlan {
  changes: Past[];
  /** Prefixes without history, whose keys stay as they are. */
  excluded: string[];
  /** Why it cannot be carried out; empty if it can. */
  refusal: string;
}

/** The most operations of a transaction. */
const changesMax = 128;

const tooLarge = 'This rollback is too large for one transaction. The command "consul kv rollback -recurse -split" does it in several.';

export async function planRollback(datacenter: string, { key, isFolder, index }: RollbackTarget, signal: AbortSignal): Promise<RollbackPlan> {
  const query = { changed: '', limit: String(changesMax + 1), ...(isFolder && { recurse: '' }) };
  const page = await readPast(datacenter, key, index, query, signal);
  const unknown = page.Keys.find((past) => !past.Known);
  const locked = page.Keys.find((past) => past.Current?.Session);
  const refusal = unknown ? `The history of ${unknown.Key} does not reach back to index ${index}.`
    : !page.Complete ? `The history does not reach back to index ${index} for all keys.`
    : locked ? `A session has locked ${locked.Key}.`
    : page.Next || page.Keys.length > changesMax ? tooLarge
    : '';
  return { changes: page.Keys, excluded: page.Excluded, refusal };
}

export async function rollBack(datacenter: string, changes: Past[]): Promise<void> {
  const steps = changes.map(stepOf);
  if (await tryTransaction(datacenter, steps)) {
    return;
  }

  // One key needs no transaction, and a plain write takes a larger value.
  const { KV, conflict } = steps[0]!;
  if (steps.length > 1 || !hasAddress(KV.Key)) {
    throw new Error(tooLarge);
  }

  const isDone = KV.Verb === 'cas' ? await putKey(datacenter, KV, decodeValue(KV.Value)) : await deleteKey(datacenter, KV.Key, KV.Index);
  if (!isDone) {
    throw new Error(conflict);
  }
}

function stepOf({ Key, Exists, Value, Flags, TTL, Current }: Past): Step {
  const Index = Current?.ModifyIndex ?? 0;
  return {
    KV: Exists ? { Verb: 'cas', Key, Index, Value, Flags, TTL: TTL || undefined } : { Verb: 'delete-cas', Key, Index },
    conflict: `Nothing was changed: somebody else has changed ${Key}. Open the rollback again to see the new difference.`,
  };
}
