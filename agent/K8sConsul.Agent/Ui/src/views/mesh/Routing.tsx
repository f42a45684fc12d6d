// A service's routing as a tree: routes, then splits, then targets with their failover. The lines between the cards are borders in style.css.
import type { ComponentChildren } from 'preact';
import { Loaded, Notice } from '../../parts/Notices';
import { StatusIcon } from '../../parts/Status';
import { usePolled } from '../../polled';
import { to } from '../../router';
import { conditionsOf, readRouting, type ChainNode, type Routing, type Target } from './chain';

interface Props {
  datacenter: string;
  routing: Required<Routing>;
}

export function RoutingTab({ datacenter, name }: { datacenter: string; name: string }) {
  const live = usePolled(`${datacenter}/${name}`, (signal) => readRouting(datacenter, name, signal));
  return (
    <Loaded live={live} missing="" needs="service:read">
      {({ chain, ...rest }) => chain
        ? <Picture datacenter={datacenter} name={name} routing={{ chain, ...rest }} />
        : <p class="empty">This service has no router, splitter or resolver. Calls through the mesh go to all of its healthy instances.</p>}
    </Loaded>
  );
}

function Picture({ datacenter, name, routing }: Props & { name: string }) {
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
      <p class="count">
        Configured by{' '}
        {kinds.map((kind, at) => <>{at > 0 && ', '}<a href={to([datacenter, 'config', kind, name])}>{kind}</a></>)}.
        {kinds.includes('service-router') && ' The first route that matches a request decides.'}
      </p>
      <div class="routing">
        <div class="step start"><b>{name}</b><span class="muted">{chain.Protocol}</span></div>
        <Branches datacenter={datacenter} routing={routing} id={chain.StartNode} />
      </div>
    </>
  );
}

function Branches({ id, ...props }: Props & { id: string }) {
  const { Nodes } = props.routing.chain;
  const node = Nodes[id]!;
  const branch = (next: string, step: ComponentChildren) => (
    <li class={isDeadEnd(Nodes[next]!, props.routing) ? 'broken' : undefined}>{step}<Branches {...props} id={next} /></li>
  );
  switch (node.Type) {
    case 'router':
      return (
        <ol aria-label="Routes">
          {node.Routes?.map(({ Definition, NextNode }, at) => {
            const conditions = conditionsOf(Definition.Match?.HTTP);
            return branch(NextNode, (
              <div class="step route">
                <span class="muted">Route {at + 1}</span>
                {conditions.length === 0 ? <span>all {at > 0 && 'other '}requests</span> : conditions.map((phrase) => <span>{phrase}</span>)}
              </div>
            ));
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
function Targets({ datacenter, routing, ids: [id, ...later], isFailover }: Props & { ids: string[]; isFailover: boolean }) {
  const target = routing.chain.Targets[id!]!;
  const health = routing.health[id!]!;
  const title = titleOf(target, datacenter);
  return (
    <ul class={isFailover ? 'failover' : undefined} aria-label={isFailover ? 'Failover' : 'Target'}>
      <li>
        <div class={`step target ${health.status === 'critical' ? 'unserved' : ''}`}>
          {isFailover && <span class="muted">Failover</span>}
          {target.Peer ? <b>{title}</b> : <a href={to([target.Datacenter || datacenter, 'services', target.Service])}>{title}</a>}
          {target.Subset.Filter && <code class="muted">{target.Subset.Filter}</code>}
          <span class={health.status}><StatusIcon status={health.status} label={health.word ?? health.text} /> {health.text}</span>
        </div>
        {later.length > 0 && <Targets datacenter={datacenter} routing={routing} ids={later} isFailover />}
      </li>
    </ul>
  );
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
