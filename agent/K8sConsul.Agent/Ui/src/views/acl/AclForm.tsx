import type { ComponentChildren } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { apiPath, ApiError, messageOf, read, write } from '../../api';
import { Notice } from '../../parts/Notices';
import { DangerButton } from '../../parts/Dialog';
import { navigate, to } from '../../router';
import { useUnsavedEdit } from '../../unsaved';

interface Props<T> {
  datacenter: string;
  /** Of addresses, as in "policies". */
  kind: string;
  /** Of the API's single thing, as in "policy". */
  one: string;
  /** "create" for a new one. */
  id: string;
  empty: T;
  idOf: (item: T) => string;
  titleOf: (item: T) => string;
  /** Why it can be neither changed nor deleted here. */
  lockedBecause?: (item: T) => string | undefined;
  children: (item: T, change: (part: Partial<T>) => void, isNew: boolean) => ComponentChildren;
}

/** Reads one thing, lets its fields be edited, and writes it back whole, so that what has no field here stays as it is. */
export function AclForm<T extends object>({ datacenter, kind, one, id, empty, idOf, titleOf, lockedBecause, children }: Props<T>) {
  const isNew = id === 'create';
  const [item, setItem] = useState<T | undefined>(isNew ? empty : undefined);
  const [stored, setStored] = useState(item);
  const title = isNew ? `New ${one}` : stored && titleOf(stored);
  useUnsavedEdit(JSON.stringify(item) !== JSON.stringify(stored));
  const [error, setError] = useState('');
  const [message, setMessage] = useState('');
  const load = (loaded: T) => {
    setItem(loaded);
    setStored(loaded);
  };
  useEffect(() => {
    if (!isNew) {
      read<T>(apiPath(datacenter, ['acl', one, id])).then(
        (found) => (found ? load(found) : setError(`There is no such ${one}.`)),
        (failure) => setError(failure instanceof ApiError && failure.isDenied ? `There is no such ${one}, or your token may not see it.` : messageOf(failure)),
      );
    }
  }, [datacenter, one, id]);

  const save = async () => {
    setError('');
    setMessage('');
    try {
      // The ACL API has no check-and-set. Without this check, a form that was left open would restore rights that were revoked since.
      if (!isNew && modifyIndexOf(await read<T>(apiPath(datacenter, ['acl', one, id]))) !== modifyIndexOf(stored)) {
        setError(`Not saved: somebody else has changed this ${one}. Reload the page to see their version.`);
        return;
      }

      const saved = await write<T>('PUT', apiPath(datacenter, ['acl', one, ...(isNew ? [] : [id])]), item);
      if (isNew) {
        navigate(to([datacenter, 'acls', kind, idOf(saved)]));
      } else {
        setStored(saved);
        // Keep what was typed during the request.
        setItem((current) => (current === item ? saved : current));
        setMessage('Saved.');
      }
    } catch (failure) {
      setError(messageOf(failure));
    }
  };
  const locked = item && lockedBecause?.(item);
  return (
    <>
      <h1>{title || one}</h1>
      {!item ? error ? <Notice kind="error">{error}</Notice> : <p class="empty" aria-busy="true">Loading …</p> : (
        <form
          class="form"
          onSubmit={(event) => {
            event.preventDefault();
            void save();
          }}
        >
          {locked && <Notice>{locked}</Notice>}
          <fieldset disabled={!!locked}>{children(item, (part) => { setItem({ ...item, ...part }); setMessage(''); }, isNew)}</fieldset>
          {error && <p class="problem" role="alert">{error}</p>}
          <p role="status" class="good">{message}</p>
          <div class="actions">
            {!locked && <button type="submit" class="primary">{isNew ? 'Create' : 'Save'}</button>}
            <a class="button" href={to([datacenter, 'acls', kind])}>{isNew ? 'Cancel' : 'Back'}</a>
            {!isNew && !locked && (
              <DangerButton
                label="Delete"
                question={`This deletes the ${one} ${titleOf(item)}. Anything that uses it loses those permissions immediately.`}
                run={async () => {
                  await write('DELETE', apiPath(datacenter, ['acl', one, id]));
                  navigate(to([datacenter, 'acls', kind]));
                }}
              />
            )}
          </div>
        </form>
      )}
    </>
  );
}

function modifyIndexOf(item: { ModifyIndex?: number } | undefined): number | undefined {
  return item?.ModifyIndex;
}
