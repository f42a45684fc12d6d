import { useMemo } from 'preact/hooks';
import { keyPath } from '../api';
import { useLive } from '../live';
import { count } from '../model';
import { hasAddress, keyAddress, keyPlaceOf } from '../keyAddress';
import { emptyText, Trouble } from '../parts/Notices';
import { Rows } from '../parts/Rows';
import { Search } from '../parts/Search';
import { useQueryValue } from '../router';
import { DeleteFolder, ExportFolder, useKeysBelow } from './FolderActions';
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
  const below = useKeysBelow(datacenter, text ? folder : null);
  const names = useMemo(() => listed(folder, live.data ?? []), [live.data, folder]);
  const searched = useMemo(() => listed(folder, [...new Set([...names, ...below.data ?? []])]), [names, below.data, folder]);
  const shown = useMemo(() => searched.filter((name) => name.slice(folder.length).toLowerCase().includes(text.toLowerCase())), [searched, text, folder]);
  const isSearching = text !== '' && !below.data && !below.error;
  const isKnown = live.data !== undefined || live.isMissing;
  return (
    <>
      <KeyPath datacenter={datacenter} name={folder} />
      <h1>{folder === '' ? 'Key/Value' : folder}</h1>
      <Trouble of={below.error && !live.error ? below : live} needs="key:read" />
      <div class="filters">
        <Search label="Search this folder and those below" value={text} onChange={setText} />
        <a class="button primary" href={keyAddress(datacenter, 'create', folder)}>Create</a>
        {isKnown && <ExportFolder datacenter={datacenter} folder={folder} />}
        {folder !== '' && isKnown && <DeleteFolder datacenter={datacenter} folder={folder} />}
      </div>
      {!isKnown ? !live.error && <p class="empty" aria-busy="true">Loading …</p> : (
        <>
          <p class="count">{isSearching ? 'Searching …' : text ? count(shown.length, 'match', 'matches') : count(names.length, 'entry', 'entries')}</p>
          {shown.length === 0 ? !isSearching && <p class="empty">{names.length === 0 ? emptyText(live, 'keys', 'This folder has no keys.') : 'No key matches.'}</p> : (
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

/** Folders come first, and the folder's own key is not in itself. */
function listed(folder: string, names: string[]): string[] {
  return names.filter((name) => name !== folder).sort((a, b) => Number(b.endsWith('/')) - Number(a.endsWith('/')) || (a < b ? -1 : 1));
}
