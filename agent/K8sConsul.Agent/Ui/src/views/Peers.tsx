import { apiPath, readForDisplay } from '../api';
import { useLive } from '../live';
import type { Status } from '../model';
import { compareNames, sortedByName } from '../order';
import { Facts, Tags } from '../parts/Facts';
import { Loaded } from '../parts/Notices';
import { StatusMark } from '../parts/Status';
import { Table } from '../parts/Table';
import { usePolled } from '../polled';
import { to } from '../router';

interface Peering {
  ID: string;
  Name: string;
  State: string;
  PeerServerAddresses?: string[] | null;
  Remote?: { Datacenter?: string };
  Meta?: Record<string, string> | null;
}

const statuses: Record<string, Status> = { ACTIVE: 'passing', FAILING: 'critical', PENDING: 'warning', ESTABLISHING: 'warning' };

export function Peers({ datacenter, name }: { datacenter: string; name: string | undefined }) {
  // The state of a peering changes without a write, so a blocking query would miss it.
  const live = usePolled(datacenter, async (signal) => (await readForDisplay<Peering[]>(apiPath(datacenter, ['peerings']), signal)).data);
  return (
    <>
      {name && <p class="path"><a href={to([datacenter, 'peers'])}>Peers</a></p>}
      <h1>{name || 'Peers'}</h1>
      <Loaded live={live} missing="The servers' release has no cluster peering." needs="peering:read">
        {(all) => name
          ? <Peer datacenter={datacenter} peering={all.find((peering) => peering.Name === name)} />
          : <PeerList datacenter={datacenter} all={all} />}
      </Loaded>
    </>
  );
}

function PeerList({ datacenter, all }: { datacenter: string; all: Peering[] }) {
  return all.length === 0 ? <p class="empty">This cluster has no peers. To add one, start with <code>consul peering generate-token</code>.</p> : (
    <Table label="Peers" columns={['Peer', 'State', 'Datacenter']}>
      {sortedByName(all, (peering) => peering.Name).map((peering) => (
        <tr key={peering.ID}>
          <th scope="row"><a href={to([datacenter, 'peers', peering.Name])}>{peering.Name}</a></th>
          <td><State of={peering} /></td>
          <td>{peering.Remote?.Datacenter}</td>
        </tr>
      ))}
    </Table>
  );
}

function Peer({ datacenter, peering }: { datacenter: string; peering: Peering | undefined }) {
  const exported = useLive<{ Name: string }[]>(peering ? apiPath(datacenter, ['internal', 'ui', 'exported-services'], { peer: peering.Name }) : null);
  return !peering ? <p class="empty">There is no peer with this name.</p> : (
    <>
      <Facts
        of={{
          State: <State of={peering} />,
          Datacenter: peering.Remote?.Datacenter,
          Servers: peering.PeerServerAddresses?.join(', '),
          ID: <code>{peering.ID}</code>,
          ...peering.Meta,
        }}
      />
      <h2>Services exported to this peer</h2>
      <Loaded live={exported} missing="" needs="service:read">
        {(services) => services.length === 0 ? <p class="empty">None that you can read.</p> : <Tags tags={services.map((service) => service.Name).sort(compareNames)} />}
      </Loaded>
    </>
  );
}

function State({ of: { State: state } }: { of: Peering }) {
  return <StatusMark status={statuses[state] ?? 'none'} word={state.charAt(0) + state.slice(1).toLowerCase()} />;
}
