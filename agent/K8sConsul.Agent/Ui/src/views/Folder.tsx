import { useMemo } from 'preact/hooks';
import { hasAddress, keyAddress } from '../keyAddress';
import { authorName } from '../keyHistory';
import { useFolderPage, useKeysBelow, type KeyDetails } from '../keyNames';
import { count } from '../model';
import { compareNames } from '../order';
import { emptyText, Trouble } from '../parts/Notices';
import { Pages, usePageStart } from '../parts/Pages';
import { RelativeTime } from '../parts/RelativeTime';
import { Rows } from '../parts/Rows';
import { Search } from '../parts/Search';
import { useQueryValue } from '../router';
import { decodeValue, textOf } from '../values';
import { DeleteFolder, ExportFolder } from './FolderActions';

/** A page of a folder's keys and folders, or all keys below it that match a search. */
export function Folder({ datacenter, folder }: { datacenter: string; folder: string }) {
  const start = usePageStart();
  const live = useFolderPage(datacenter, folder, start);
  const page = live.data;
  const [text, setText] = useQueryValue('filter');
  const below = useKeysBelow(datacenter, text ? folder : null);
  const names = useMemo(() => listed(folder, page?.Keys ?? []), [page?.Keys, folder]);
  const searched = useMemo(() => listed(folder, withEntries(folder, [...names, ...below.data ?? []])), [names, below.data, folder]);
  const shown = useMemo(() => searched.filter((name) => name.slice(folder.length).toLowerCase().includes(text.toLowerCase())), [searched, text, folder]);
  const details = useMemo(() => new Map(page?.Details?.map((one) => [one.Key, one])), [page?.Details]);
  const values = useMemo(() => new Map(page?.ShortValues?.map((one) => [one.Key, one.Value])), [page?.ShortValues]);
  const isSearching = text !== '' && !below.data && !below.error;
  const isPart = page?.More || start.after !== undefined;
  const none = isPart ? 'There are no more keys.' : emptyText(live, 'keys', 'This folder has no keys.');
  return (
    <>
      <Trouble of={below.error && !live.error ? below : live} needs="key:read" />
      <div class="filters">
        <Search label="Search this folder and those below" value={text} onChange={setText} />
        <a class="button primary" href={keyAddress(datacenter, 'create', folder)}>Create</a>
        {page && <ExportFolder datacenter={datacenter} folder={folder} />}
        {folder !== '' && page && <DeleteFolder datacenter={datacenter} folder={folder} />}
      </div>
      {!page ? !live.error && <p class="empty" aria-busy="true">Loading …</p> : (
        <>
          <p class="count">
            {isSearching ? 'Searching …'
              : text ? count(shown.length, 'match', 'matches')
              : count(names.length, 'entry', 'entries') + (isPart ? ' on this page' : '')}
          </p>
          {shown.length === 0 ? !isSearching && <p class="empty">{searched.length === 0 ? none : 'No key matches.'}</p> : (
            <Rows items={shown} label="Keys and folders" keyOf={(name) => name}>
              {(name) => <KeyRow datacenter={datacenter} folder={folder} name={name} value={values.get(name)} details={details.get(name)} />}
            </Rows>
          )}
          {!text && <Pages next={page.More ? page.Keys.at(-1)! : ''} />}
        </>
      )}
    </>
  );
}

interface KeyRowProps {
  datacenter: string;
  folder: string;
  name: string;
  /** In Base64; undefined unless it is short. */
  value: string | undefined;
  details: KeyDetails | undefined;
}

function KeyRow({ datacenter, folder, name, value, details }: KeyRowProps) {
  const text = value && textOf(decodeValue(value));
  const isFolder = name.endsWith('/');
  return (
    <>
      <svg class="icon" viewBox="0 0 16 16" aria-hidden="true">
        <path d={isFolder ? 'M1 3h5l1.500 2H15v8.500H1Z' : 'M3 1h7l3 3v11H3Zm6.500.500V4.500h3'} />
      </svg>
      {hasAddress(name)
        ? <a class="name" href={keyAddress(datacenter, isFolder ? 'list' : 'edit', name)}>{name.slice(folder.length)}</a>
        : <span class="more">{name.slice(folder.length)} (a key with this name is accessible only in a transaction)</span>}
      {text && <code class="value">{text}</code>}
      {details && <Details of={details} />}
    </>
  );
}

function Details({ of: { Session, Deadline, Time, Author, Message } }: { of: KeyDetails }) {
  return (
    <>
      <span class="more">{Message.split('\n')[0]}</span>
      <span class="figures key">
        {Session && <span class="tag">locked</span>}
        {Deadline && <span class="tag">expires <RelativeTime time={Deadline} isAhead /></span>}
        {Time && <span class="muted written"><RelativeTime time={Time} />{Author && ` by ${authorName(Author)}`}</span>}
      </span>
    </>
  );
}

/** Adds the folders that are directly in `folder`, so that a search also finds those of other pages. */
function withEntries(folder: string, names: string[]): string[] {
  return [...new Set(names.flatMap((name) => [name, name.slice(0, name.indexOf('/', folder.length) + 1) || name]))];
}

/** Folders come first, and the folder's own key is not in itself. */
function listed(folder: string, names: string[]): string[] {
  return names.filter((name) => name !== folder).sort((a, b) => Number(b.endsWith('/')) - Number(a.endsWith('/')) || compareNames(a, b));
}
