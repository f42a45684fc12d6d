import { useState } from 'preact/hooks';
import { messageOf } from '../api';
import { hasAddress, keyAddress } from '../keyAddress';
import { deleteKey, putKey, readTtl, tryTransaction, type Step } from '../keyWrites';
import type { Entry } from '../model';
import { Dialog } from '../parts/Dialog';
import { navigate } from '../router';
import { decodeValue } from '../values';

type Action = 'Copy' | 'Rename';

interface Props {
  datacenter: string;
  entry: Entry;
}

/** Buttons that copy or rename the stored version of a key. A lock cannot move, so a locked key can only be copied. */
export function KeyCopy({ datacenter, entry, isEdited }: Props & { isEdited: boolean }) {
  const [action, setAction] = useState<Action>();
  const unsaved = isEdited ? 'Save or cancel your edit first.' : undefined;
  const locked = entry.Session ? 'A session has locked this key.' : undefined;
  return (
    <>
      <button type="button" disabled={!!unsaved} title={unsaved} onClick={() => setAction('Copy')}>Copy</button>
      <button type="button" disabled={!!(unsaved ?? locked)} title={unsaved ?? locked} onClick={() => setAction('Rename')}>Rename</button>
      {action && <NameDialog datacenter={datacenter} entry={entry} action={action} onClose={() => setAction(undefined)} />}
    </>
  );
}

function NameDialog({ datacenter, entry, action, onClose }: Props & { action: Action; onClose: () => void }) {
  const [target, setTarget] = useState(entry.Key);
  const [error, setError] = useState('');
  const run = async () => {
    try {
      await copyKey(datacenter, entry, target, action === 'Rename');
      navigate(keyAddress(datacenter, 'edit', target));
    } catch (failure) {
      setError(messageOf(failure));
    }
  };
  return (
    <Dialog title={`${action} key`} onClose={onClose}>
      <form
        onSubmit={(event) => {
          event.preventDefault();
          // The editor's form is around this one.
          event.stopPropagation();
          void run();
        }}
      >
        <label class="field">
          New name, with its folders
          <input required value={target} spellcheck={false} autocomplete="off" onInput={(event) => setTarget(event.currentTarget.value)} />
        </label>
        {error && <p class="problem" role="alert">{error}</p>}
        <div class="actions">
          <button type="submit" class="primary" disabled={target === entry.Key}>{action}</button>
          <button type="button" onClick={onClose}>Cancel</button>
        </div>
      </form>
    </Dialog>
  );
}

/** Keeps the value's bytes, the flags and the TTL. It replaces no key, and fails if the original has changed. */
async function copyKey(datacenter: string, { Key, Value, Flags, ModifyIndex }: Entry, target: string, deletesOriginal: boolean) {
  if (!hasAddress(target) || target.endsWith('/')) {
    throw new Error('No part of a name can be empty, "." or "..".');
  }

  const copy = { Key: target, Index: 0, Flags, TTL: await readTtl(datacenter, Key) };
  const changed = 'Somebody else has changed this key. Review the new value first.';
  const check: Step = { KV: { Verb: 'check-index', Key, Index: ModifyIndex }, conflict: changed };
  const create: Step = { KV: { Verb: 'cas', ...copy, Value }, conflict: `${target} exists already.` };
  const remove: Step = { KV: { Verb: 'delete-cas', Key, Index: ModifyIndex }, conflict: changed };
  if (await tryTransaction(datacenter, deletesOriginal ? [check, create, remove] : [check, create])) {
    return;
  }

  // A large value takes the same steps one by one. In this order, a failure can leave both keys, but never none.
  await tryTransaction(datacenter, [check]);
  if (!(await putKey(datacenter, copy, decodeValue(Value)))) {
    throw new Error(create.conflict);
  }

  try {
    if (deletesOriginal && !(await deleteKey(datacenter, Key, ModifyIndex))) {
      throw new Error(changed);
    }
  } catch (failure) {
    throw new Error(`${target} was created, but the deletion of ${Key} failed. ${messageOf(failure)}`, { cause: failure });
  }
}
