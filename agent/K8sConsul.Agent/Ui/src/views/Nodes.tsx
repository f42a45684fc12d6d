import { useMemo } from 'preact/hooks';
import { apiPath, readForDisplay } from '../api';
import { healthOfNode, isMaintenance, type Health } from '../health';
import { useLive } from '../live';
import { numberText, count, type Check, type Node } from '../model';
import { compareNames } from '../order';
import { emptyText, Loaded } from '../parts/Notices';
import { Rows } from '../parts/Rows';
import { Search, StatusFilter, countStatuses } from '../parts/Search';
import { StatusIcon } from '../parts/Status';
import { usePolled } from '../polled';
import { to, useQueryValue } from '../router';

interface ListedNode extends Node {
  health: Health;
  failingServiceChecks: number;
}

/** Reads only the checks that fail: most do not, and they are most of the data. */
export function Nodes({ datacenter }: { datacenter: string }) {
  const nodes = useLive<Node[]>(apiPath(datacenter, ['catalog', 'nodes']));
  const critical = useLive<Check[]>(apiPath(datacenter, ['health', 'state', 'critical']));
  const warning = useLive<Check[]>(apiPath(datacenter, ['health', 'state', 'warning']));
  const data = useMemo(
    () => nodes.data && critical.data && warning.data && withHealth(nodes.data, [...critical.data, ...warning.data]),
    [nodes.data, critical.data, warning.data],
  );
  const error = nodes.error ?? critical.error ?? warning.error;
  const live = { index: nodes.index, isMissing: false, hasHidden: nodes.hasHidden, ...(data && { data }), ...(error && { error }) };
  return (
    <>
      <h1>Nodes</h1>
      <Loaded live={live} missing="" needs="node:read">
        {(all) => all.length === 0
          ? <p class="empty">{emptyText(nodes, 'nodes', 'No node is registered.')}</p>
          : <NodeList datacenter={datacenter} nodes={all} />}
      </Loaded>
    </>
  );
}

function withHealth(nodes: Node[], failing: Check[]): ListedNode[] {
  const checksByNode = Map.groupBy(failing, (check) => check.Node);
  return nodes
    .map((node) => {
      const checks = checksByNode.get(node.Node) ?? [];
      const failingServiceChecks = checks.filter((check) => check.ServiceID && !isMaintenance(check)).length;
      return { ...node, health: healthOfNode(checks), failingServiceChecks };
    })
    .sort((a, b) => a.health.rank - b.health.rank || compareNames(a.Node, b.Node));
}

/** The leader registers the service "consul" on each server. */
async function readServers(datacenter: string, signal: AbortSignal): Promise<Set<string>> {
  const { data = [] } = await readForDisplay<Node[]>(apiPath(datacenter, ['catalog', 'service', 'consul']), signal);
  return new Set(data.map((server) => server.Node));
}

function NodeList({ datacenter, nodes }: { datacenter: string; nodes: ListedNode[] }) {
  const [text, setText] = useQueryValue('filter');
  const [status, setStatus] = useQueryValue('status');
  const servers = usePolled(datacenter, (signal) => readServers(datacenter, signal)).data;
  const counts = useMemo(() => countStatuses(nodes.map((node) => node.health.status)), [nodes]);
  const shown = useMemo(() => {
    const wanted = text.toLowerCase();
    const matches = (node: Node) => [node.Node, node.Address, servers?.has(node.Node) ? 'server' : '', ...Object.values(node.Meta ?? {})]
      .some((own) => own.toLowerCase().includes(wanted));
    return nodes.filter((node) => (!status || node.health.status === status) && (!wanted || matches(node)));
  }, [nodes, servers, text, status]);
  return (
    <>
      <div class="filters">
        <Search label="Search names and addresses" value={text} onChange={setText} />
        <StatusFilter chosen={status} counts={counts} onChange={setStatus} />
      </div>
      <p class="count">{shown.length < nodes.length && `${numberText(shown.length)} of `}{count(nodes.length, 'node')}</p>
      {shown.length === 0 ? <p class="empty">No node matches.</p> : (
        <Rows items={shown} label="Nodes" keyOf={(node) => node.Node}>
          {({ Node: name, Address, health, failingServiceChecks }) => (
            <>
              <StatusIcon status={health.status} label={health.word} />
              <a class="name" href={to([datacenter, 'nodes', name])}>{name}</a>
              {servers?.has(name) && <span class="tag l7">server</span>}
              <span class="more"><code>{Address}</code></span>
              <span class="figures">
                {failingServiceChecks > 0 && <span class="muted">{count(failingServiceChecks, 'service check')} failing</span>}
                {health.text && <b class={health.status}>{health.text}</b>}
              </span>
            </>
          )}
        </Rows>
      )}
    </>
  );
}
