// A rollback is a new write of former values. It fails if a key has changed since the user saw the plan.
import { messageOf } from './api';
import { hasAddress } from './keyAddress';
import { readPast, type Moment, type Past, type PastPage } from './keyHistory';
import { deleteKey, divide, putKey, tryTransaction, type Step } from './keyWrites';
import { numberText } from './model';
import { decodeValue } from './values';

export interface RollbackTarget {
  key: string;
  /** The rollback covers all keys that begin with `key`. */
  isFolder: boolean;
  moment: Moment;
  /** The message of the change to undo, if it has one. */
  undoneMessage?: string | undefined;
}

export interface RollbackPlan {
  /** The settings that can be rolled back. */
  changes: Past[];
  /** Their writes. */
  transactions: Step[][];
  /** Why other settings cannot; empty if there are none. */
  obstacle: string;
  /** What the user should know, such as the keys that stay as they are, in sentences. */
  notes: string[];
}

/** The flags with which `consul lock` and the client libraries mark a lock and a semaphore. */
const lockFlags = ['3304740253564472344', '16210313421097356768'];

/** The page holds the old and the new values of all keys, so it leaves larger rollbacks to the command. */
const pagesMax = 20;

const namesMax = 5;

export async function planRollback(datacenter: string, target: RollbackTarget, signal: AbortSignal): Promise<RollbackPlan> {
  const pages = await readPages(datacenter, target, signal);
  if (pages.at(-1)!.Next) {
    return { changes: [], transactions: [], notes: [], obstacle: 'This rollback is too large for the page. Use "consul kv rollback -recurse -split".' };
  }

  const keys = pages.flatMap((page) => page.Keys);
  // A key that the user has chosen is a setting, even if a session once held it.
  const stays = (past: Past) => isLock(past) || (target.isFolder && past.Lock === true);
  const locks = keys.filter(stays);
  const settings = keys.filter((past) => !stays(past));
  const changes = settings.filter((past) => past.Known && !past.Superseded);
  // Deletions come last, so that a renamed setting is never missing between two transactions.
  const transactions = divide([...changes].sort((a, b) => Number(b.Exists) - Number(a.Exists)).map(stepOf));
  if (!target.isFolder && locks[0]) {
    const obstacle = locks[0].Current?.Session ? `A session has locked ${target.key}.` : `${target.key} has the flags of a lock.`;
    return { changes, transactions, obstacle, notes: [] };
  }

  const { Excluded, Overwritten, SameMessageAt } = pages[0]!;
  const notes = [
    locks.length > 0 ? `Locks and the keys of sessions stay as they are: ${namesOf(locks)}.` : '',
    !target.isFolder && keys[0]?.Lock ? 'A session has held this key. The rollback gives it to no session, so it stays until it is deleted.' : '',
    Overwritten ? `Keys such as ${Overwritten} stay as they are, because their history does not reach back that far.` : '',
    SameMessageAt ? `The change at index ${SameMessageAt} has the same message, and stays in effect until you undo it too.` : '',
    Excluded.length > 0 ? `Keys without history stay as they are, in ${Excluded.map((prefix) => prefix || 'the top folder').join(', ')}.` : '',
  ];
  return { changes, transactions, obstacle: obstacleOf(settings, pages, target.isFolder), notes: notes.filter(Boolean) };
}

export async function rollBack(datacenter: string, { changes, transactions }: RollbackPlan, message: string): Promise<void> {
  // The history then shows the transactions as one change.
  const change = transactions.length > 1 ? { 'change-id': crypto.getRandomValues(new Uint32Array(4)).join('-') } : {};
  const query = { ...change, ...(message && { message }) };
  let done = 0;
  for (const steps of transactions) {
    try {
      await writeSteps(datacenter, steps, query);
    } catch (failure) {
      const outcome = done === 0 ? 'The rollback failed' : `The rollback stopped after ${numberText(done)} of ${numberText(changes.length)} keys`;
      throw new Error(`${outcome}: ${messageOf(failure)}`, { cause: failure });
    }

    done += steps.length;
  }
}

async function readPages(datacenter: string, { key, isFolder, moment }: RollbackTarget, signal: AbortSignal): Promise<PastPage[]> {
  const query = { changed: '', ...(isFolder && { recurse: '' }) };
  const pages = [await readPast(datacenter, key, moment, query, signal)];
  // The first page has the index of a time, which the others must use too.
  const fixed = 'time' in moment ? { at: pages[0]!.At } : moment;
  while (pages.at(-1)!.Next && pages.length < pagesMax) {
    pages.push(await readPast(datacenter, key, fixed, { ...query, after: pages.at(-1)!.Next }, signal));
  }

  return pages;
}

/** Whether a session holds the key now, or its flags mark it as a lock. */
function isLock({ Flags, Current }: Past): boolean {
  return Boolean(Current?.Session) || lockFlags.includes(Flags) || lockFlags.includes(Current?.Flags ?? '');
}

/** Gives all reasons, because a partial rollback leaves out the keys of each. */
function obstacleOf(settings: Past[], pages: PastPage[], isFolder: boolean): string {
  const unknown = settings.filter((past) => !past.Known);
  const superseded = settings.filter((past) => past.Known && past.Superseded);
  const reasons = [
    unknown.length > 0 ? `The history of ${namesOf(unknown)} does not reach back that far.` : '',
    superseded.length > 0 ? `A later change has written ${namesOf(superseded)}.` : '',
  ].filter(Boolean);
  const isComplete = pages.every((page) => page.Complete);
  if (!isComplete && reasons.length === 0) {
    return 'The history does not reach back that far for all keys.';
  }

  if (!isComplete && isFolder) {
    reasons.push('The history may have lost any number of further keys, which it cannot name.');
  }

  return reasons.join(' ');
}

function namesOf(keys: Past[]): string {
  const names = keys.slice(0, namesMax).map((past) => past.Key).join(', ');
  return keys.length > namesMax ? `${names} and ${numberText(keys.length - namesMax)} more` : names;
}

async function writeSteps(datacenter: string, steps: Step[], query: Record<string, string>): Promise<void> {
  if (await tryTransaction(datacenter, steps, query)) {
    return;
  }

  // One key needs no transaction, and a plain write takes a larger value.
  const { KV, conflict } = steps[0]!;
  if (steps.length > 1 || !hasAddress(KV.Key)) {
    throw new Error('the agent refuses a transaction of this size.');
  }

  const isDone = KV.Verb === 'cas' ? await putKey(datacenter, KV, decodeValue(KV.Value), query) : await deleteKey(datacenter, KV.Key, KV.Index);
  if (!isDone) {
    throw new Error(conflict);
  }
}

function stepOf({ Key, Exists, Value, Flags, TTL, Current }: Past): Step {
  const Index = Current?.ModifyIndex ?? 0;
  return {
    KV: Exists ? { Verb: 'cas', Key, Index, Value, Flags, TTL: TTL || undefined } : { Verb: 'delete-cas', Key, Index },
    conflict: `somebody else has changed ${Key}. Open the rollback again to see the new difference.`,
  };
}
