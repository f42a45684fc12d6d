// Config entries, read-only. They are written with "consul config write" or as Kubernetes resources.
import { apiPath } from '../api';
import { useLive } from '../live';
import { count } from '../model';
import { sortedByName } from '../order';
import { JsonBlock } from '../parts/JsonBlock';
import { emptyText, Loaded, Notice } from '../parts/Notices';
import { Rows } from '../parts/Rows';
import { Search } from '../parts/Search';
import { StatusMark } from '../parts/Status';
import { usePolled } from '../polled';
import { to, useQueryValue } from '../router';
import { readKind, unmetConditions, unmetWord, type ConfigEntry } from './configEntry';

const kinds = [
  'proxy-defaults', 'mesh', 'service-defaults', 'service-router', 'service-splitter', 'service-resolver', 'service-intentions',
  'api-gateway', 'http-route', 'tcp-route', 'file-system-certificate', 'ingress-gateway', 'terminating-gateway', 'exported-services',
];

export function ConfigEntries({ datacenter, parts: [kind, name] }: { datacenter: string; parts: string[] }) {
  return kind && name ? <OneEntry datacenter={datacenter} kind={kind} name={name} /> : <EntryList datacenter={datacenter} />;
}

function EntryList({ datacenter }: { datacenter: string }) {
  const polled = usePolled(datacenter, (signal) => Promise.all(kinds.map((kind) => readKind<ConfigEntry>(datacenter, kind, signal))));
  const live = { ...polled, hasHidden: polled.data?.some((list) => list.hasHidden) ?? false };
  const [text, setText] = useQueryValue('filter');
  const all = live.data?.flatMap((list) => sortedByName(list.data ?? [], nameOf)) ?? [];
  const shown = all.filter((entry) => `${entry.Kind} ${nameOf(entry)}`.toLowerCase().includes(text.toLowerCase()));
  return (
    <>
      <h1>Config entries</h1>
      <Loaded live={live} missing="" needs="service:read and mesh:read">
        {() => all.length === 0 ? <p class="empty">{emptyText(live, 'config entries', 'There are no config entries.')}</p> : (
          <>
            <div class="filters"><Search label="Search kinds and names" value={text} onChange={setText} /></div>
            <p class="count">{count(shown.length, 'entry', 'entries')}</p>
            <Rows items={shown} label="Config entries" keyOf={(entry) => `${entry.Kind}/${nameOf(entry)}`}>
              {(entry) => (
                <>
                  <a class="name" href={to([datacenter, 'config', entry.Kind, nameOf(entry)])}>{nameOf(entry)}</a>
                  <span class="more">{entry.Meta?.['external-source'] === 'kubernetes' && <span class="tag">Managed in Kubernetes</span>}</span>
                  <span class="figures">
                    {unmetConditions(entry).slice(0, 1).map((condition) => <StatusMark status="critical" word={unmetWord(condition)} />)}
                    <span class="muted">{entry.Kind}</span>
                  </span>
                </>
              )}
            </Rows>
          </>
        )}
      </Loaded>
    </>
  );
}

function OneEntry({ datacenter, kind, name }: { datacenter: string; kind: string; name: string }) {
  const live = useLive<ConfigEntry>(apiPath(datacenter, ['config', kind, name]));
  return (
    <>
      <p class="path"><a href={to([datacenter, 'config'])}>Config entries</a> / {kind}</p>
      <h1>{name}</h1>
      <Loaded live={live} missing="There is no such config entry.">
        {(entry) => (
          <>
            {unmetConditions(entry).map((condition) => (
              <Notice kind="error">
                <b>{unmetWord(condition)}{condition.Resource && ` (${condition.Resource.Name})`}:</b> {condition.Message}
              </Notice>
            ))}
            {kind === 'api-gateway' && <p><a href={to([datacenter, 'services', name, 'listeners'])}>Listeners, routes and certificates</a></p>}
            <JsonBlock label="Config entry" value={entry} />
          </>
        )}
      </Loaded>
    </>
  );
}

/** The only entry of the kind "mesh" has that name, and does not state it. */
function nameOf(entry: ConfigEntry): string {
  return entry.Name ?? entry.Kind;
}
