import { useState } from 'preact/hooks';
import { write } from '../api';
import { folderOf, hasAddress, keyAddress } from '../keyAddress';
import { historyPath, historyUnsupported, readVersions, type Version, type VersionPage } from '../keyHistory';
import { pollMs } from '../live';
import { count } from '../model';
import { DangerButton } from '../parts/Dialog';
import { Loaded, Notice } from '../parts/Notices';
import { Pages, usePageStart } from '../parts/Pages';
import { Search } from '../parts/Search';
import { slowPollMs, usePolled } from '../polled';
import type { RollbackTarget } from '../rollback';
import { useQueryValue } from '../router';
import { currentToken } from '../token';
import { KeyVersion } from './KeyVersion';
import { RollbackDialog, TimeDialog } from './Rollback';

/** The versions of one key, those of all keys in a folder, or the deletions that are still in effect there. */
type Scope = 'key' | 'folder' | 'deleted';

type Rule = VersionPage['Retention'];

const queries: Record<Scope, Record<string, string>> = { key: {}, folder: { recurse: '' }, deleted: { recurse: '', deleted: '' } };

const rollbackLabels: Record<Scope, string> = { key: 'Roll back to this', folder: 'Roll back folder to this', deleted: 'Restore' };

export function KeyHistory({ datacenter, name, scope }: { datacenter: string; name: string; scope: Scope }) {
  const start = usePageStart();
  const [search, setSearch] = useQueryValue('search');
  const [change] = useQueryValue('change');
  const [, setStart] = useQueryValue('after');
  const path = historyPath(datacenter, name, { ...queries[scope], ...start, ...(search && { search }), ...(change && { change }), novalues: '', limit: '50' });
  const [done, setDone] = useState({ writes: 0, message: '' });
  // For each page of a folder, the server visits all versions below it.
  const pauseMs = () => (scope === 'key' ? pollMs : slowPollMs);
  const live = usePolled(path, (signal) => readVersions(path, scope === 'folder' && !change, signal), done.writes, pauseMs);
  const [target, setTarget] = useState<RollbackTarget>();
  const [isChoosingTime, setChoosingTime] = useState(false);
  const finish = (message: string) => {
    setTarget(undefined);
    setDone({ writes: done.writes + 1, message });
  };
  const isFolder = scope === 'folder';
  const allChanges = `${keyAddress(datacenter, 'list', name)}?tab=history`;
  const buttons = ({ Retention, Versions }: VersionPage, at: number) => {
    const version = Versions[at]!;
    const isNewest = version.Index === Versions[0]!.Index && !start.after && !search && !change;
    if (isFolder && version.Index === Versions[at - 1]?.Index) {
      // The keys of one transaction share the buttons of the first.
      return null;
    }

    const found = targetOf(scope, name, version, isNewest, Retention);
    const canUndo = isChange(version) && (isFolder || (scope === 'key' && version.Latest));
    const undo = { key: name, isFolder, moment: { undo: version.Index }, undoneMessage: version.Message };
    return (
      <>
        {canUndo && <button type="button" onClick={() => setTarget(undo)}>Undo this change</button>}
        {found && <button type="button" onClick={() => setTarget(found)}>{rollbackLabels[scope]}</button>}
      </>
    );
  };
  const purge = async () => {
    finish((await write<boolean>('DELETE', historyPath(datacenter, name))) ? 'Purged.' : '');
  };
  return (
    <>
      {scope !== 'deleted' && (
        <div class="filters">
          <Search label="Search messages, such as a commit ID" value={search} onChange={(text) => { setStart(''); setSearch(text); }} />
          {Boolean(live.data?.Versions.length) && <button type="button" onClick={() => setChoosingTime(true)}>Roll back to a time</button>}
        </div>
      )}
      <p role="status" class="good">{done.message}</p>
      {change && <p>These are the keys of one change. <a href={allChanges}>Show all changes</a></p>}
      <Loaded live={live} missing={historyUnsupported} needs="key:write">
        {(page) => (
          <>
            <RetentionNote rule={page.Retention} folder={scope === 'key' ? folderOf(name) || name : name} />
            {page.Versions.length === 0 ? <p class="empty">{search ? 'No message matches.' : emptyText(scope)}</p> : (
              <ul class="versions" aria-label="Versions">
                {page.Versions.map((version, at) => (
                  <KeyVersion
                    key={`${version.Index}/${version.Operation}/${version.Key}`}
                    datacenter={datacenter}
                    version={version}
                    listed={page.Versions}
                    showsKey={scope !== 'key'}
                    footer={endsPartOfChange(page.Versions, at) && (
                      <a href={`${allChanges}&change=${version.Index}`}>Show all {count(version.ChangeSize!, 'key')} of this change</a>
                    )}
                  >
                    {buttons(page, at)}
                  </KeyVersion>
                ))}
              </ul>
            )}
            <Pages next={page.Next} />
            {scope === 'key' && page.Versions.length > 0 && (
              <div class="actions">
                <DangerButton label="Purge history" question={`This deletes the former versions of ${name}. Backups still have them.`} run={purge} />
              </div>
            )}
          </>
        )}
      </Loaded>
      {isChoosingTime && (
        <TimeDialog onClose={() => setChoosingTime(false)} onTime={(time) => { setChoosingTime(false); setTarget({ key: name, isFolder, moment: { time } }); }} />
      )}
      {target && (
        <RollbackDialog
          datacenter={datacenter}
          target={target}
          hasMessages={live.data?.Versions.some((version) => version.Message) ?? false}
          onDone={() => finish('Rolled back.')}
          onClose={() => setTarget(undefined)}
        />
      )}
    </>
  );
}

function isChange({ Cause, Operation }: Version): boolean {
  return Cause !== 'baseline' && Operation !== 'purge';
}

/** Whether this is the last listed version of its index, and its change has more than those. */
function endsPartOfChange(versions: Version[], at: number): boolean {
  const { Index, ChangeSize = 0 } = versions[at]!;
  return versions[at + 1]?.Index !== Index && ChangeSize > versions.filter((version) => version.Index === Index).length;
}

/** Undefined if there is nothing to go back to. */
function targetOf(scope: Scope, name: string, version: Version, isNewest: boolean, rule: Rule): RollbackTarget | undefined {
  const { Key, Index, Operation, Latest } = version;
  switch (scope) {
    case 'key':
      return Latest || Operation === 'purge' ? undefined : { key: name, isFolder: false, moment: { at: Index } };
    case 'folder':
      return isNewest ? undefined : { key: name, isFolder: true, moment: { at: folderIndexOf(version, rule) } };
    case 'deleted':
      return hasAddress(Key) ? { key: Key, isFolder: false, moment: { at: Index - 1 } } : undefined;
  }
}

/** A baseline can be older than its rule. The folder is then known only since the rule was set, when the key still had that value. */
function folderIndexOf({ Index, Cause }: Version, rule: Rule): number {
  return Cause === 'baseline' && rule && rule.CompleteFrom === rule.CreateIndex ? Math.max(Index, rule.CreateIndex) : Index;
}

function emptyText(scope: Scope): string {
  const none = scope === 'deleted' ? 'No deleted key is recorded.' : 'No change is recorded.';
  return scope !== 'key' && currentToken() ? `${none} Only the keys that your token may write are listed.` : none;
}

function RetentionNote({ rule, folder }: { rule: Rule; folder: string }) {
  return rule && rule.Versions > 0 ? (
    <p class="count">
      Each key{rule.Prefix && <> in <code>{rule.Prefix}</code></>} keeps up to {count(rule.Versions, 'former version')}
      {rule.MaxAge !== '0s' && `, for ${ageText(rule.MaxAge)}`}.
    </p>
  ) : (
    <Notice>
      History is off here. To turn it on, run <code>consul kv retention set {shellWord(folder)}</code>.
    </Notice>
  );
}

/** A Go duration, in days if it is a whole number of them. */
function ageText(duration: string): string {
  const days = Number(/^(\d+)h0m0s$/.exec(duration)?.[1]) / 24;
  return Number.isInteger(days) ? count(days, 'day') : duration;
}

/** Somebody else may have chosen the name, and the user may paste the command into a shell. */
function shellWord(text: string): string {
  return /^\w[\w./-]*$/.test(text) ? text : 'PREFIX';
}
