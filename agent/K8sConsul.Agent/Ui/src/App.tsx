import { useEffect, useRef, useState } from 'preact/hooks';
import { call, messageOf } from './api';
import { useDiagnosis, type Diagnosis } from './diagnosis';
import { agentRoot, datacentersPath } from './first.js';
import type { Live } from './live';
import { DiagnosisBanner } from './parts/DiagnosisBanner';
import { LeaderBanner } from './parts/LeaderBanner';
import { Login } from './parts/Login';
import { NotFound, Notice } from './parts/Notices';
import { WriteWarnings } from './parts/WriteWarnings';
import { leaveFor, navigate, to, usePlace } from './router';
import { onTokenChange } from './token';
import { hasUnsavedEdit } from './unsaved';
import { AccessControl } from './views/AccessControl';
import { ClusterView } from './views/Cluster';
import { ConfigEntries } from './views/ConfigEntries';
import { Keys } from './views/Keys';
import { Intentions } from './views/mesh/Intentions';
import { NodeView } from './views/Node';
import { Nodes } from './views/Nodes';
import { Peers } from './views/Peers';
import { ServiceView } from './views/Service';
import { Services } from './views/Services';
import { Settings } from './views/Settings';
import { TimelineView } from './views/Timeline';

const sections: Record<string, string> = {
  services: 'Services',
  nodes: 'Nodes',
  timeline: 'Timeline',
  kv: 'Key/Value',
  intentions: 'Intentions',
  config: 'Config',
  peers: 'Peers',
  acls: 'Access control',
  cluster: 'Cluster',
};

/** Addresses of Consul's UI, and the sections that show their content here. */
const aliases = new Map([['overview', 'cluster'], ['routing-config', 'services']]);

export function App({ loginError }: { loginError: string }) {
  const place = usePlace();
  const { names: datacenters, error, isMisrouted } = useDatacenters();
  // Another token reloads the view, unless it has an unsaved edit: the user may have logged in to save it.
  const [login, setLogin] = useState({ reloads: 0 });
  useEffect(() => onTokenChange(() => setLogin(({ reloads }) => ({ reloads: hasUnsavedEdit() ? reloads : reloads + 1 }))), []);
  const diagnosis = useDiagnosis();
  const isSettings = place.parts[0] === 'settings' && !place.parts[1];
  const datacenter = (!isSettings && place.parts[0]) || datacenters[0] || '';
  const page = isSettings ? 'settings' : place.parts[1] || 'services';
  const section = aliases.get(page) ?? page;
  const isDiagnosisInView = section === 'cluster' && (diagnosis.data?.Datacenter ?? datacenter) === datacenter;
  useEffect(() => {
    if (datacenter && !isSettings && !place.parts[1]) {
      navigate(to([datacenter, 'services']), true);
    }
  }, [datacenter, place]);

  const main = useRef<HTMLElement>(null);
  const links = useRef<HTMLElement>(null);
  const view = place.parts.join('/');
  const former = useRef(view);
  useEffect(() => {
    const heading = main.current?.querySelector('h1')?.textContent ?? '';
    const current = links.current?.querySelector<HTMLElement>('[aria-current]');
    if (links.current && current) {
      // On a narrow screen not all sections are in view.
      links.current.scrollLeft = current.offsetLeft + current.offsetWidth / 2 - links.current.clientWidth / 2;
    }

    document.title = [heading, datacenter, 'K8sConsul'].filter(Boolean).join(' · ');
    if (former.current !== view) {
      // As after loading a page: who uses a keyboard or a screen reader goes on in the new view.
      former.current = view;
      main.current?.focus({ preventScroll: true });
    }
  }, [view, datacenter]);

  return (
    <>
      <a class="skip" href="#main" onClick={(event) => { event.preventDefault(); main.current?.focus(); }}>Skip to the content</a>
      <header>
        <a class="brand" href={to([datacenter, 'services'])}>K8sConsul</a>
        <DatacenterMenu datacenter={datacenter} all={datacenters} section={section} />
        <nav aria-label="Sections" ref={links}>
          {Object.entries(sections).map(([name, title]) => (
            <a key={name} href={to([datacenter, name, ...(name === 'kv' ? [''] : [])])} aria-current={section === name ? 'page' : undefined}>{title}</a>
          ))}
        </nav>
        <div class="tools">
          <a href={to([datacenter, 'settings'])} aria-current={section === 'settings' ? 'page' : undefined}>Settings</a>
          <Login initialError={loginError} />
        </div>
      </header>
      <DiagnosisBanner live={isDiagnosisInView ? undefined : diagnosis} datacenter={datacenter} />
      <main id="main" ref={main} tabindex={-1} key={login.reloads}>
        {datacenter && !isMisrouted && <LeaderBanner datacenter={datacenter} isOnClusterView={section === 'cluster'} />}
        {isMisrouted ? <MisroutedApi /> : error && !datacenter && <Notice kind="error">{error} The page keeps retrying.</Notice>}
        <WriteWarnings />
        {!datacenter ? !error && !isMisrouted && <p class="empty" aria-busy="true">Loading …</p>
          : <View key={datacenter} datacenter={datacenter} page={page} parts={place.parts.slice(2)} diagnosis={diagnosis} />}
      </main>
    </>
  );
}

interface ViewProps {
  datacenter: string;
  page: string;
  parts: string[];
  diagnosis: Live<Diagnosis>;
}

function View({ datacenter, page, parts, diagnosis }: ViewProps) {
  switch (page) {
    case 'nodes':
      return parts[0] ? <NodeView datacenter={datacenter} name={parts[0]} /> : <Nodes datacenter={datacenter} />;
    case 'timeline':
      return <TimelineView datacenter={datacenter} />;
    case 'kv':
      return <Keys datacenter={datacenter} parts={parts} />;
    case 'intentions':
      return <Intentions datacenter={datacenter} parts={parts} />;
    case 'acls':
      return <AccessControl datacenter={datacenter} parts={parts.filter(Boolean)} />;
    case 'config':
      return <ConfigEntries datacenter={datacenter} parts={parts} />;
    case 'peers':
      return <Peers datacenter={datacenter} name={parts[0]} />;
    case 'cluster':
    case 'overview':
      return <ClusterView datacenter={datacenter} diagnosis={diagnosis} />;
    case 'settings':
      return <Settings />;
    case 'routing-config':
      return parts[0] ? <ServiceView datacenter={datacenter} name={parts[0]} parts={['routing']} /> : <NotFound />;
    case 'services':
      return parts[0]
        ? <ServiceView datacenter={datacenter} name={parts[0]} parts={parts.slice(1)} />
        : <Services datacenter={datacenter} />;
    default:
      return <NotFound />;
  }
}

function DatacenterMenu({ datacenter, all, section }: { datacenter: string; all: string[]; section: string }) {
  const known = all.includes(datacenter) || !datacenter ? all : [datacenter, ...all];
  return known.length < 2 ? (
    <span class="datacenter">{datacenter}</span>
  ) : (
    <select
      class="datacenter"
      aria-label="Datacenter"
      value={datacenter}
      onChange={({ currentTarget: menu }) => {
        if (!leaveFor(to([menu.value, section]))) {
          menu.value = datacenter;
        }
      }}
    >
      {known.map((name) => <option key={name}>{name}</option>)}
    </select>
  );
}

function MisroutedApi() {
  return (
    <Notice kind="error">
      <b>The agent's API is not at <code>{location.origin}{agentRoot}v1/</code>.</b> If this page is behind a reverse proxy, let it forward
      that path to <code>/v1/</code> of the agent. Or let it forward one prefix to the agent's root, and leave <code>content_path</code> unset.
    </Notice>
  );
}

interface Datacenters {
  /** The agent's own first. */
  names: string[];
  error?: string;
  /** Something other than the agent's API has responded. */
  isMisrouted?: boolean;
}

function useDatacenters(): Datacenters {
  const [known, setKnown] = useState<Datacenters>({ names: [] });
  useEffect(() => {
    let retry: ReturnType<typeof setTimeout> | undefined;
    const look = async () => {
      const found = await readDatacenters();
      setKnown(found);
      if (found.error || found.isMisrouted) {
        retry = setTimeout(() => void look(), 2000);
      }
    };
    void look();
    return () => clearTimeout(retry);
  }, []);
  return known;
}

async function readDatacenters(): Promise<Datacenters> {
  try {
    const response = await call('GET', datacentersPath);
    const names: unknown = response.ok && response.headers.get('Content-Type')?.includes('json') && await response.json();
    return Array.isArray(names) ? { names: names as string[] } : { names: [], isMisrouted: true };
  } catch (failure) {
    return { names: [], error: messageOf(failure).replace(/\.?$/, '.') };
  }
}
