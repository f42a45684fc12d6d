import { useState } from 'preact/hooks';
import { ApiError, apiPath, messageOf, write } from '../api';
import { hasAddress, keyAddress } from '../keyAddress';
import type { Entry } from '../model';
import { Dialog } from '../parts/Dialog';
import { navigate } from '../router';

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

/** One transaction, which keeps the value's bytes and the flags. It replaces no key, and fails if the original has changed. */
async function copyKey(datacenter: string, { Key, Value, Flags, ModifyIndex }: Entry, target: string, deletesOriginal: boolean) {
  if (!hasAddress(target) || target.endsWith('/')) {
    throw new Error('No part of a name can be empty, "." or "..".');
  }

  const steps = [
    { KV: { Verb: 'check-index', Key, Index: ModifyIndex }, conflict: 'Somebody else has changed this key. Review the new value first.' },
    { KV: { Verb: 'cas', Key: target, Value, Flags, Index: 0 }, conflict: `${target} exists already.` },
    ...(deletesOriginal ? [{ KV: { Verb: 'delete', Key }, conflict: '' }] : []),
  ];

  // The flags become a number again: see `bodyOf`.
  const body = JSON.stringify(steps.map(({ KV }) => ({ KV }))).replace(/"Flags":"(\d+)"/, '"Flags":$1');
  try {
    await write('PUT', apiPath(datacenter, ['txn']), body);
  } catch (failure) {
    if (!(failure instanceof ApiError) || failure.status !== 409) {
      throw failure;
    }

    const { OpIndex, What } = (JSON.parse(failure.message) as { Errors: { OpIndex: number; What: string }[] }).Errors[0]!;
    const conflict = What.includes('Permission denied') ? '' : steps[OpIndex]?.conflict;
    throw new Error(conflict || What, { cause: failure });
  }
}
