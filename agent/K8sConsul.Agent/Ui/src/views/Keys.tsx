import { useMemo } from 'preact/hooks';
import { keyPath, write } from '../api';
import { useLive } from '../live';
import { count } from '../model';
import { hasAddress, keyAddress, keyPlaceOf } from '../keyAddress';
import { DangerButton } from '../parts/Dialog';
import { emptyText, Trouble } from '../parts/Notices';
import { Rows } from '../parts/Rows';
import { Search } from '../parts/Search';
import { navigate, useQueryValue } from '../router';
import { KeyCreator } from './KeyCreator';
import { KeyEditor } from './KeyEditor';
import { KeyPath } from './KeyPath';

export function Keys({ datacenter, parts }: { datacenter: string; parts: string[] }) {
  const { action, key } = keyPlaceOf(parts);
  return action === 'edit' ? <KeyEditor key={key} datacenter={datacenter} name={key} />
    : action === 'create' ? <KeyCreator key={key} datacenter={datacenter} folder={key} />
    : <Folder key={key} datacenter={datacenter} folder={key} />;
}

function Folder({ datacenter, folder }: { datacenter: string; folder: string }) {
  const live = useLive<string[]>(keyPath(datacenter, folder, { keys: '', separator: '/' }));
  const [text, setText] = useQueryValue('filter');
  // Folders come first, and the folder's own key is not in itself.
  const names = useMemo(
    () => (live.data ?? []).filter((name) => name !== folder).sort((a, b) => Number(b.endsWith('/')) - Number(a.endsWith('/')) || (a < b ? -1 : 1)),
    [live.data, folder],
  );
  const shown = useMemo(() => names.filter((name) => name.slice(folder.length).toLowerCase().includes(text.toLowerCase())), [names, text, folder]);
  const isKnown = live.data !== undefined || live.isMissing;
  return (
    <>
      <KeyPath datacenter={datacenter} name={folder} />
      <h1>{folder === '' ? 'Key/Value' : folder}</h1>
      <Trouble of={live} needs="key:read" />
      <div class="filters">
        <Search label="Search in this folder" value={text} onChange={setText} />
        <a class="button primary" href={keyAddress(datacenter, 'create', folder)}>Create</a>
        {folder !== '' && isKnown && (
          <DangerButton
            label="Delete folder"
            question={`This deletes all keys that begin with ${folder}.`}
            run={async () => {
              await write('DELETE', keyPath(datacenter, folder, { recurse: '' }));
              navigate(keyAddress(datacenter, 'list', ''));
            }}
          />
        )}
      </div>
      {!isKnown ? !live.error && <p class="empty" aria-busy="true">Loading …</p> : (
        <>
          <p class="count">{shown.length === names.length ? count(names.length, 'entry', 'entries') : `${shown.length} of ${count(names.length, 'entry', 'entries')}`}</p>
          {shown.length === 0 ? <p class="empty">{names.length === 0 ? emptyText(live, 'keys', 'This folder has no keys.') : 'No key matches.'}</p> : (
            <Rows items={shown} label="Keys and folders" keyOf={(name) => name}>
              {(name) => {
                const isFolder = name.endsWith('/');
                return (
                  <>
                    <svg class="icon" viewBox="0 0 16 16" aria-hidden="true">
                      <path d={isFolder ? 'M1 3h5l1.500 2H15v8.500H1Z' : 'M3 1h7l3 3v11H3Zm6.500.500V4.500h3'} />
                    </svg>
                    {hasAddress(name)
                      ? <a class="name" href={keyAddress(datacenter, isFolder ? 'list' : 'edit', name)}>{name.slice(folder.length)}</a>
                      : <span class="more">{name.slice(folder.length)} (a key with this name is accessible only in a transaction)</span>}
                  </>
                );
              }}
            </Rows>
          )}
        </>
      )}
    </>
  );
}
