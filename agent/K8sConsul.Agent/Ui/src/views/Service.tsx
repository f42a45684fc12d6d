import type { ComponentChildren } from 'preact';
import { useMemo } from 'preact/hooks';
import { apiPath } from '../api';
import { useFailureTimes, type FailureTimes } from '../failureTimes';
import { countInstances, healthOfService, statusOfChecks } from '../health';
import { groupInstances, stateOf } from '../instanceGroups';
import { useLive, type Live } from '../live';
import { addressOf, count, numberText, withPort, type Instance, type Status } from '../model';
import { compareNames } from '../order';
import { Checks } from '../parts/Checks';
import { Facts, Tags } from '../parts/Facts';
import { emptyText, Loaded, NotFound, Notice, Trouble } from '../parts/Notices';
import { Search, StatusFilter, countStatuses } from '../parts/Search';
import { StatusMark } from '../parts/Status';
import { to, usePlace, useQueryValue } from '../router';
import { withSidecars, type MeshInstance } from '../sidecars';
import { healthWithCalls, isFailing, statsOf, useTraffic, type Finding, type ServiceTraffic, type Traffic } from '../traffic';
import { InstanceTable } from './InstanceTable';
import { GatewayOverview } from './mesh/GatewayOverview';
import { GatewayServices } from './mesh/GatewayServices';
import { IntentionList } from './mesh/Intentions';
import { RoutingTab } from './mesh/Routing';
import { FailingTargets, TrafficSummary, TrafficTab } from './mesh/ServiceTraffic';
import { Topology } from './mesh/Topology';
import { Upstreams } from './mesh/Upstreams';
import { ServiceTimeline } from './Timeline';

const titles: Record<string, string> = {
  listeners: 'Listeners and routes',
  instances: 'Instances',
  timeline: 'Timeline',
  traffic: 'Traffic',
  topology: 'Topology',
  routing: 'Routing',
  services: 'Linked services',
  intentions: 'Intentions',
};

/** The kinds of gateway that call services under their own name. Calls through the other kinds keep the caller's. */
const edgeKinds = ['api-gateway', 'ingress-gateway'];

/** The first tab is the default. */
const serviceTabs = ['instances', 'timeline', 'traffic', 'topology', 'routing', 'intentions'];
const tabsByKind = new Map<string, string[]>([
  ...edgeKinds.map((kind): [string, string[]] => [kind, ['listeners', 'instances', 'timeline', 'traffic', 'topology', 'services', 'intentions']]),
  ['terminating-gateway', ['instances', 'timeline', 'traffic', 'services', 'intentions']],
  ['mesh-gateway', ['instances', 'timeline']],
]);

/** Tabs of Consul's UI, and the tabs that show their content here. */
const aliases = new Map([['tags', 'instances'], ['upstreams', 'services']]);

interface Props {
  datacenter: string;
  name: string;
  /** The rest of the address: a tab, and below "instances" the node and ID of one instance. */
  parts: string[];
}

export function ServiceView({ datacenter, name, parts }: Props) {
  const live = useLive<Instance[]>(apiPath(datacenter, ['health', 'service', name]));
  const traffic = useTraffic(datacenter, name);
  const { query } = usePlace();

  // A gateway of Kubernetes's Gateway API reports its listeners, but is not in the catalog.
  const isUnregisteredGateway = live.data?.length === 0 && traffic.data?.Instances.some((instance) => instance.Facts.length > 0);
  const kind = isUnregisteredGateway ? 'api-gateway' : live.data?.[0]?.Service.Kind ?? '';
  const tabs = tabsByKind.get(kind) ?? serviceTabs;

  // An address with a filter but without a tab means the instances, also for a gateway.
  const tab = aliases.get(parts[0] ?? '') ?? (parts[0] || (query.size > 0 ? 'instances' : tabs[0]!));
  if (!Object.hasOwn(titles, tab)) {
    return <NotFound />;
  }

  return (
    <>
      <p class="path"><a href={to([datacenter, 'services'])}>Services</a></p>
      <h1>{name}</h1>
      <TrafficSummary name={name} traffic={traffic} />
      <nav class="tabs" aria-label="Service">
        {tabs.map((key) => (
          <a key={key} href={to([datacenter, 'services', name, key])} aria-current={tab === key ? 'page' : undefined}>{titles[key]}</a>
        ))}
      </nav>
      <TabContent datacenter={datacenter} name={name} parts={parts} tab={tab} kind={kind} live={live} traffic={traffic} />
    </>
  );
}

interface TabProps extends Props {
  tab: string;
  /** Empty for an ordinary service, and for a gateway without instances. */
  kind: string;
  live: Live<Instance[]>;
  traffic: Live<Traffic>;
}

function TabContent({ datacenter, name, parts, tab, kind, live, traffic }: TabProps) {
  const service = { datacenter, name };
  const withInstances = (content: (all: Instance[]) => ComponentChildren) =>
    <Loaded live={live} missing="" needs="service:read and node:read">{content}</Loaded>;
  switch (tab) {
    case 'listeners':
      return withInstances((all) => (
        <>
          <UnhealthyInstances {...service} instances={all} />
          <GatewayOverview {...service} kind={kind === 'ingress-gateway' ? kind : 'api-gateway'} traffic={traffic} />
        </>
      ));
    case 'timeline':
      return <ServiceTimeline {...service} />;
    case 'traffic':
      return <TrafficTab {...service} traffic={traffic} />;
    case 'topology':
      return withInstances(() => <Topology {...service} kind={edgeKinds.includes(kind) ? kind : ''} edges={traffic.data?.Edges ?? []} />);
    case 'routing':
      return <RoutingTab {...service} calls={traffic.data?.Routes.filter((row) => row.Source === '' && row.Destination === name) ?? []} />;
    case 'services':
      return <GatewayServices {...service} />;
    case 'intentions':
      return <IntentionList datacenter={datacenter} service={name} />;
    default:
      return withInstances((all) => all.length === 0
        ? <NoInstances {...service} live={live} />
        : <InstancesTab {...service} parts={parts} instances={all} traffic={traffic.data} hasNotice={!!live.error || live.hasHidden} />);
  }
}

function NoInstances({ datacenter, name, live }: { datacenter: string; name: string; live: Live<Instance[]> }) {
  return (
    <p class="empty">
      {emptyText(live, 'instances', 'This service has no instances. None is registered, or the last one was deregistered.')}{' '}
      <a href={to([datacenter, 'services', name, 'timeline'])}>See what happened</a>
    </p>
  );
}

/** A gateway's page does not begin with its instances, so it says when they need attention. */
function UnhealthyInstances({ datacenter, name, instances }: { datacenter: string; name: string; instances: Instance[] }) {
  const failing = instances.filter((instance) => ['critical', 'warning'].includes(statusOfInstance(instance)));
  return failing.length === 0 ? null : (
    <Notice kind="warning">
      Checks fail on {failing.length} of {count(instances.length, 'instance')}.{' '}
      <a href={to([datacenter, 'services', name, 'instances'])}>Read their output</a>
    </Notice>
  );
}

interface InstancesProps extends Props {
  instances: Instance[];
  traffic: Traffic | undefined;
  hasNotice: boolean;
}

/** An instance is healthy only if its sidecar is, so the tab says when it cannot read the sidecars, unless a notice is already shown. */
function InstancesTab({ datacenter, name, parts: [, node, id], instances, traffic, hasNotice }: InstancesProps) {
  const proxies = useLive<Instance[]>(apiPath(datacenter, ['health', 'connect', name]));
  const all = useMemo(() => withSidecars(instances, proxies.data ?? []), [instances, proxies.data]);
  const times = useFailureTimes(datacenter, { service: name }, all.flatMap((instance) => instance.Checks));
  const isChosen = (one: Instance) => one.Node.Node === node && (id === undefined || one.Service.ID === id);
  const calls = traffic?.Services.find((service) => service.Name === name);
  const findings = isFailing(statsOf(calls)) ? traffic?.Findings.filter((finding) => finding.Degrades || finding.Name === 'application-errors') : [];
  const list = { datacenter, times, findings: findings ?? [] };
  return (
    <>
      {!hasNotice && <Trouble of={proxies} needs="service:read for the sidecars too" />}
      <FailingTargets datacenter={datacenter} name={name} routes={traffic?.Routes ?? []} />
      {node === undefined ? <Instances {...list} instances={all} calls={calls} /> : (
        <>
          <p><a href={to([datacenter, 'services', name, 'instances'])}>All {count(all.length, 'instance')}</a></p>
          <InstanceCards {...list} instances={all.filter(isChosen)} />
        </>
      )}
    </>
  );
}

interface ListProps {
  datacenter: string;
  instances: MeshInstance[];
  times: FailureTimes;
  /** Those that may explain why calls to the service fail; empty if none fail. */
  findings: Finding[];
}

function Instances({ datacenter, instances, times, findings, calls }: ListProps & { calls: ServiceTraffic | undefined }) {
  const [text, setText] = useQueryValue('filter');
  const [status, setStatus] = useQueryValue('status');
  const counts = useMemo(() => countStatuses(instances.map(statusOfInstance)), [instances]);
  const sorted = useMemo(
    () => [...instances].sort((a, b) => compareNames(a.Service.ID, b.Service.ID) || compareNames(a.Node.Node, b.Node.Node)),
    [instances],
  );
  const shown = useMemo(() => {
    const wanted = text.toLowerCase();
    return sorted.filter((instance) => (!status || statusOfInstance(instance) === status) && (!wanted || textOf(instance).includes(wanted)));
  }, [sorted, text, status]);
  const byChecks = healthOfService(countInstances(instances), instances.some((instance) => instance.Checks.length > 0));
  const health = healthWithCalls(byChecks, calls);
  return (
    <>
      <p class="summary"><StatusMark status={health.status} word={health === byChecks ? health.text : `${health.text}, but calls fail`} /></p>
      <div class="filters">
        <Search label="Search instances" value={text} onChange={setText} />
        <StatusFilter chosen={status} counts={counts} onChange={setStatus} />
      </div>
      <p class="count">{shown.length < instances.length && `${numberText(shown.length)} of `}{count(instances.length, 'instance')}</p>
      {shown.length === 0 ? <p class="empty">No instance matches.</p>
        : <InstanceTable datacenter={datacenter} groups={groupInstances(shown, findings)} times={times} />}
    </>
  );
}

/** Everything about the instances that the address names. */
function InstanceCards({ datacenter, instances, times, findings }: ListProps) {
  if (instances.length === 0) {
    return <p class="empty">No instance matches.</p>;
  }

  return (
    <ul class="cards" aria-label="Instances">
      {instances.map((instance) => (
        <li key={`${instance.Node.Node}/${instance.Service.ID}`} class="card">
          <h2>
            <InstanceMark instance={instance} findings={findings} />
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
          <details open>
            <summary>{count(instance.Checks.length, 'check')}</summary>
            <Checks checks={instance.Checks} times={times} />
          </details>
          <UpstreamDetails datacenter={datacenter} instance={instance} />
        </li>
      ))}
    </ul>
  );
}

function InstanceMark({ instance, findings }: { instance: MeshInstance; findings: Finding[] }) {
  const { status, word } = stateOf(instance, findings);
  return <StatusMark status={status} word={word} />;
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

/** Where other datacenters and peers reach a mesh gateway. */
function wanAddressOf({ Service: service }: Instance) {
  const wan = service.Kind === 'mesh-gateway' ? service.TaggedAddresses?.wan : undefined;
  return wan && <code>{withPort(wan.Address, wan.Port)}</code>;
}

function textOf(instance: Instance): string {
  const { Node: node, Service: service } = instance;
  return [service.ID, node.Node, addressOf(instance), ...(service.Tags ?? []), ...Object.values(service.Meta ?? {})].join('\n').toLowerCase();
}
