// A service's routing as a tree: routes, then splits, then targets with their failover. The lines between the cards are borders in style.css.
import type { ComponentChildren } from 'preact';
import { Loaded, Notice } from '../../parts/Notices';
import { StatusIcon } from '../../parts/Status';
import { TrafficLine } from '../../parts/TrafficFigures';
import { usePolled } from '../../polled';
import { to } from '../../router';
import { errorShareOf, failuresText, isRouterRoute, percentText, periodText, statusOfErrors, sumOf, type RouteTraffic } from '../../traffic';
import { conditionsOf, readRouting, type ChainNode, type Routing, type Target } from './chain';

interface Props {
  datacenter: string;
  routing: Required<Routing>;
  /** The measured calls that come through this part of the tree. */
  calls: RouteTraffic[];
}

export function RoutingTab({ datacenter, name, calls }: { datacenter: string; name: string; calls: RouteTraffic[] }) {
  const live = usePolled(`${datacenter}/${name}`, (signal) => readRouting(datacenter, name, signal));
  return (
    <Loaded live={live} missing="" needs="service:read">
      {({ chain, ...rest }) => chain
        ? <Picture datacenter={datacenter} name={name} routing={{ chain, ...rest }} calls={calls} />
        : <p class="empty">This service has no router, splitter or resolver. Calls through the mesh go to all of its healthy instances.</p>}
    </Loaded>
  );
}

function Picture({ datacenter, name, routing, calls }: Props & { name: string }) {
  const { chain, kinds } = routing;
  const deadEnds = Object.values(chain.Nodes).filter((node) => isDeadEnd(node, routing)).map((node) => chain.Targets[node.Resolver!.Target]!);
  return (
    <>
      {deadEnds.length > 0 && (
        <Notice kind="error">
          Requests to <b>{deadEnds.map((target) => titleOf(target, datacenter)).join('; ')}</b> fail: there is no healthy instance in the mesh, and
          no failover that has one.
        </Notice>
      )}
      {Object.values(chain.Targets).filter((target) => !deadEnds.includes(target)).map((target) => {
        const stats = sumOf(callsTo(target, datacenter, calls));
        return stats && statusOfErrors(stats) === 'critical' && (
          <Notice key={target.ID} kind="error">
            {percentText(errorShareOf(stats))} of the calls to <b>{titleOf(target, datacenter)}</b> failed in the last {periodText(stats)}: {failuresText(stats)}.
          </Notice>
        );
      })}
      <p class="count">
        Configured by{' '}
        {kinds.map((kind, at) => <>{at > 0 && ', '}<a href={to([datacenter, 'config', kind, name])}>{kind}</a></>)}.
        {kinds.includes('service-router') && ' The first route that matches a request decides.'}
        {kinds.includes('service-router') && calls.some((row) => !isRouterRoute(row.Route)) && (
          <> Calls from API gateways are shown under <a href={to([datacenter, 'services', name, 'traffic'])}>Traffic</a>.</>
        )}
      </p>
      <div class="routing">
        <div class="step start"><b>{name}</b><span class="muted">{chain.Protocol}</span></div>
        <Branches datacenter={datacenter} routing={routing} calls={calls} id={chain.StartNode} />
      </div>
    </>
  );
}

function Branches({ id, ...props }: Props & { id: string }) {
  const { Nodes } = props.routing.chain;
  const node = Nodes[id]!;
  const branch = (next: string, step: ComponentChildren, calls = props.calls) => (
    <li class={isDeadEnd(Nodes[next]!, props.routing) ? 'broken' : undefined}>{step}<Branches {...props} calls={calls} id={next} /></li>
  );
  switch (node.Type) {
    case 'router':
      return (
        <ol aria-label="Routes">
          {node.Routes?.map(({ Definition, NextNode }, at, routes) => {
            const conditions = conditionsOf(Definition.Match?.HTTP);

            // The chain ends with the default route, which is not in the config entry.
            const isDefault = at === routes.length - 1;
            const calls = props.calls.filter((row) => row.Route === (isDefault ? '' : String(at)));
            const stats = sumOf(calls);
            return branch(NextNode, (
              <div class="step route">
                <span class="muted">{isDefault ? 'Default route' : `Route ${at + 1}`}</span>
                {conditions.length === 0 ? <span>all {at > 0 && 'other '}requests</span> : conditions.map((phrase) => <span>{phrase}</span>)}
                {stats && <TrafficLine stats={stats} />}
              </div>
            ), calls);
          })}
        </ol>
      );
    case 'splitter':
      return (
        <ul aria-label="Splits">
          {node.Splits?.map(({ Weight, NextNode }) => branch(NextNode, <div class="step split"><b>{Weight}%</b></div>))}
        </ul>
      );
    default:
      return <Targets {...props} ids={targetsOf(node)} isFailover={false} />;
  }
}

/** The first target, which leads to the next one: proxies try them in this order. */
function Targets({ datacenter, routing, calls, ids: [id, ...later], isFailover }: Props & { ids: string[]; isFailover: boolean }) {
  const target = routing.chain.Targets[id!]!;
  const health = routing.health[id!]!;
  const title = titleOf(target, datacenter);
  const stats = sumOf(callsTo(target, datacenter, calls));
  const errors = statusOfErrors(stats);
  const isFailing = errors === 'critical' || errors === 'warning';
  return (
    <ul class={isFailover ? 'failover' : undefined} aria-label={isFailover ? 'Failover' : 'Target'}>
      <li>
        <div class={`step target ${health.status === 'critical' ? 'unserved' : isFailing ? `errors-${errors}` : ''}`}>
          {isFailover && <span class="muted">Failover</span>}
          {target.Peer ? <b>{title}</b> : <a href={to([target.Datacenter || datacenter, 'services', target.Service])}>{title}</a>}
          {target.Subset.Filter && <code class="muted">{target.Subset.Filter}</code>}
          {isFailing && health.status === 'passing' ? <span class="muted">{health.text}</span> : (
            <span class={health.status}><StatusIcon status={health.status} label={health.word ?? health.text} /> {health.text}</span>
          )}
          {stats && <TrafficLine stats={stats} />}
        </div>
        {later.length > 0 && <Targets datacenter={datacenter} routing={routing} calls={calls} ids={later} isFailover />}
      </li>
    </ul>
  );
}

function callsTo({ Service, ServiceSubset = '', Datacenter, Peer }: Target, datacenter: string, calls: RouteTraffic[]): RouteTraffic[] {
  const place = Peer || (Datacenter !== datacenter && Datacenter);
  return calls.filter((row) => row.Target === (place ? `${Service}@${place}` : Service) && row.Subset === ServiceSubset);
}

function targetsOf({ Resolver }: ChainNode): string[] {
  return Resolver ? [Resolver.Target, ...Resolver.Failover?.Targets ?? []] : [];
}

/** Whether the node is a resolver that gets requests, and none of its targets can serve them. */
function isDeadEnd(node: ChainNode, { chain, health }: Required<Routing>): boolean {
  const leadsHere = ({ NextNode }: { NextNode: string }) => chain.Nodes[NextNode] === node;
  const getsRequests = chain.Nodes[chain.StartNode] === node || Object.values(chain.Nodes).some(
    ({ Routes, Splits }) => Routes?.some(leadsHere) || Splits?.some((split) => split.Weight > 0 && leadsHere(split)));
  return node.Type === 'resolver' && getsRequests && targetsOf(node).every((id) => health[id]!.status === 'critical');
}

function titleOf({ Service, ServiceSubset, Datacenter, Peer }: Target, datacenter: string): string {
  const place = Peer ? ` in peer ${Peer}` : Datacenter && Datacenter !== datacenter ? ` in ${Datacenter}` : '';
  return `${Service}${ServiceSubset ? `, subset ${ServiceSubset}` : ''}${place}`;
}
