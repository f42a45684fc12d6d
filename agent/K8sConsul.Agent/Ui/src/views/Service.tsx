import { useMemo } from 'preact/hooks';
import { apiPath } from '../api';
import { useFailureTimes, type FailureTimes } from '../failureTimes';
import { countInstances, healthOfService, isNodeDown, statusOfChecks } from '../health';
import { useLive } from '../live';
import { count, urgency, type Instance, type Status } from '../model';
import { Checks } from '../parts/Checks';
import { Facts, Tags } from '../parts/Facts';
import { emptyText, Loaded, NotFound, Trouble } from '../parts/Notices';
import { Search, StatusFilter, countStatuses } from '../parts/Search';
import { StatusMark } from '../parts/Status';
import { to, useQueryValue } from '../router';
import { withSidecars, type MeshInstance } from '../sidecars';
import { GatewayServices } from './mesh/GatewayServices';
import { IntentionList } from './mesh/Intentions';
import { RoutingTab } from './mesh/Routing';
import { Topology } from './mesh/Topology';
import { Upstreams } from './mesh/Upstreams';

const serviceTabs = { instances: 'Instances', topology: 'Topology', routing: 'Routing', intentions: 'Intentions' };
const gatewayTabs = { instances: 'Instances', topology: 'Topology', services: 'Linked services', intentions: 'Intentions' };

/** The kinds of gateway that call services under their own name. Calls through the other kinds keep the caller's. */
const edgeKinds = ['api-gateway', 'ingress-gateway'];

const tabsByKind = new Map<string, Record<string, string>>([
  ...edgeKinds.map((kind) => [kind, gatewayTabs] as const),
  ['terminating-gateway', { instances: 'Instances', services: 'Linked services', intentions: 'Intentions' }],
  ['mesh-gateway', { instances: 'Instances' }],
]);

/** Tabs of Consul's UI, and the tabs that show their content here. */
const aliases = new Map([['tags', 'instances'], ['upstreams', 'services']]);

/** More of them are drawn when asked for: an instance has no fixed height. */
const firstMost = 100;

interface Props {
  datacenter: string;
  name: string;
  /** The rest of the address: a tab, and below "instances" the node and ID of one instance. */
  parts: string[];
}

export function ServiceView({ datacenter, name, parts }: Props) {
  const live = useLive<Instance[]>(apiPath(datacenter, ['health', 'service', name]));
  const tab = aliases.get(parts[0] ?? '') ?? (parts[0] || 'instances');
  const kind = live.data?.[0]?.Service.Kind ?? '';
  const tabs = tabsByKind.get(kind) ?? serviceTabs;
  if (!Object.hasOwn(serviceTabs, tab) && !Object.hasOwn(gatewayTabs, tab)) {
    return <NotFound />;
  }

  const empty = emptyText(live, 'instances', 'This service has no instances. None is registered, or the last one was deregistered.');
  return (
    <>
      <p class="path"><a href={to([datacenter, 'services'])}>Services</a></p>
      <h1>{name}</h1>
      <nav class="tabs" aria-label="Service">
        {Object.entries(tabs).map(([key, title]) => (
          <a key={key} href={to([datacenter, 'services', name, key])} aria-current={tab === key ? 'page' : undefined}>{title}</a>
        ))}
      </nav>
      {tab === 'intentions' ? <IntentionList datacenter={datacenter} service={name} />
        : tab === 'routing' ? <RoutingTab datacenter={datacenter} name={name} />
        : tab === 'services' ? <GatewayServices datacenter={datacenter} name={name} />
        : (
          <Loaded live={live} missing="" needs="service:read and node:read">
            {(all) => tab === 'topology' ? <Topology datacenter={datacenter} name={name} kind={edgeKinds.includes(kind) ? kind : ''} />
              : all.length === 0 ? <p class="empty">{empty}</p>
              : <InstancesTab datacenter={datacenter} name={name} parts={parts} instances={all} hasNotice={!!live.error || live.hasHidden} />}
          </Loaded>
        )}
    </>
  );
}

/** An instance is healthy only if its sidecar is, so the tab says when it cannot read the sidecars, unless a notice is already shown. */
function InstancesTab({ datacenter, name, parts: [, node, id], instances, hasNotice }: Props & { instances: Instance[]; hasNotice: boolean }) {
  const proxies = useLive<Instance[]>(apiPath(datacenter, ['health', 'connect', name]));
  const all = useMemo(() => withSidecars(instances, proxies.data ?? []), [instances, proxies.data]);
  const times = useFailureTimes(datacenter, { service: name }, all.flatMap((instance) => instance.Checks));
  const isChosen = (one: Instance) => one.Node.Node === node && (id === undefined || one.Service.ID === id);
  return (
    <>
      {!hasNotice && <Trouble of={proxies} needs="service:read for the sidecars too" />}
      {node === undefined ? <Instances datacenter={datacenter} instances={all} times={times} /> : (
        <>
          <p><a href={to([datacenter, 'services', name])}>All {count(all.length, 'instance')}</a></p>
          <InstanceList datacenter={datacenter} instances={all.filter(isChosen)} times={times} />
        </>
      )}
    </>
  );
}

interface ListProps {
  datacenter: string;
  instances: MeshInstance[];
  times: FailureTimes;
}

function Instances({ datacenter, instances, times }: ListProps) {
  const [text, setText] = useQueryValue('filter');
  const [status, setStatus] = useQueryValue('status');
  const [all, setAll] = useQueryValue('all');
  const counts = useMemo(() => countStatuses(instances.map(statusOfInstance)), [instances]);
  const shown = useMemo(() => {
    const wanted = text.toLowerCase();
    return instances
      .filter((instance) => (!status || statusOfInstance(instance) === status) && (!wanted || textOf(instance).includes(wanted)))
      .sort((a, b) => urgency[statusOfInstance(a)] - urgency[statusOfInstance(b)]);
  }, [instances, text, status]);
  const health = healthOfService(countInstances(instances), instances.some((instance) => instance.Checks.length > 0));
  return (
    <>
      <p class="summary"><StatusMark status={health.status} word={health.text} /></p>
      <div class="filters">
        <Search label="Search instances" value={text} onChange={setText} />
        <StatusFilter chosen={status} counts={counts} onChange={setStatus} />
      </div>
      <p class="count">{shown.length === instances.length ? count(instances.length, 'instance') : `${shown.length} of ${count(instances.length, 'instance')}`}</p>
      <InstanceList datacenter={datacenter} instances={all ? shown : shown.slice(0, firstMost)} times={times} />
      {!all && shown.length > firstMost && <button type="button" onClick={() => setAll('1')}>Show {shown.length - firstMost} more</button>}
    </>
  );
}

function InstanceList({ datacenter, instances, times }: ListProps) {
  if (instances.length === 0) {
    return <p class="empty">No instance matches.</p>;
  }

  return (
    <ul class="cards" aria-label="Instances">
      {instances.map((instance) => (
        <li key={`${instance.Node.Node}/${instance.Service.ID}`} class="card">
          <h2>
            {instance.Checks.some(isNodeDown) ? <StatusMark status="critical" word="Node down" /> : <StatusMark status={statusOfInstance(instance)} />}
            <a href={to([datacenter, 'services', instance.Service.Service, 'instances', instance.Node.Node, instance.Service.ID])}>{instance.Service.ID}</a>
          </h2>
          <Facts
            of={{
              Node: <a href={to([datacenter, 'nodes', instance.Node.Node])}>{instance.Node.Node}</a>,
              Address: <code>{addressOf(instance)}</code>,
              'WAN address': wanAddressOf(instance),
              Sidecar: instance.Sidecar && <a href={to([datacenter, 'services', instance.Sidecar.Service])}>{instance.Sidecar.ID}</a>,
              Tags: instance.Service.Tags?.length ? <Tags tags={instance.Service.Tags} /> : undefined,
              ...instance.Service.Meta,
            }}
          />
          <details open={statusOfInstance(instance) !== 'passing'}>
            <summary>{count(instance.Checks.length, 'check')}</summary>
            <Checks checks={instance.Checks} times={times} />
          </details>
          <UpstreamDetails datacenter={datacenter} instance={instance} />
        </li>
      ))}
    </ul>
  );
}

function UpstreamDetails({ datacenter, instance }: { datacenter: string; instance: MeshInstance }) {
  const upstreams = (instance.Sidecar ?? instance.Service).Proxy?.Upstreams ?? [];
  return upstreams.length === 0 ? null : (
    <details>
      <summary>{count(upstreams.length, 'upstream')}</summary>
      <Upstreams datacenter={datacenter} upstreams={upstreams} />
    </details>
  );
}

function statusOfInstance(instance: Instance): Status {
  return statusOfChecks(instance.Checks);
}

function addressOf(instance: Instance): string {
  return withPort(instance.Service.Address || instance.Node.Address, instance.Service.Port);
}

/** Where other datacenters and peers reach a mesh gateway. */
function wanAddressOf({ Service: service }: Instance) {
  const wan = service.Kind === 'mesh-gateway' ? service.TaggedAddresses?.wan : undefined;
  return wan && <code>{withPort(wan.Address, wan.Port)}</code>;
}

function withPort(address: string, port: number | undefined): string {
  return port ? `${address.includes(':') ? `[${address}]` : address}:${port}` : address;
}

function textOf(instance: Instance): string {
  const { Node: node, Service: service } = instance;
  return [service.ID, node.Node, addressOf(instance), ...(service.Tags ?? []), ...Object.values(service.Meta ?? {})].join('\n').toLowerCase();
}
