import type { Upstream } from '../../model';
import { Table } from '../../parts/Table';
import { to } from '../../router';

/** The upstreams that one proxy's registration declares. */
export function Upstreams({ datacenter, upstreams }: { datacenter: string; upstreams: Upstream[] }) {
  return (
    <Table label="Upstreams" columns={['Upstream', 'Location', 'Local address']}>
      {upstreams.map(({ DestinationType, DestinationName, DestinationPeer, Datacenter, ...bind }) => (
        <tr>
          <td>
            {DestinationType === 'prepared_query' ? `${DestinationName} (prepared query)`
              : DestinationPeer ? DestinationName
              : <a href={to([Datacenter || datacenter, 'services', DestinationName])}>{DestinationName}</a>}
          </td>
          <td>{DestinationPeer ? `peer ${DestinationPeer}` : Datacenter || datacenter}</td>
          <td><code>{bind.LocalBindPort ? `${bind.LocalBindAddress || '127.0.0.1'}:${bind.LocalBindPort}` : bind.LocalBindSocketPath}</code></td>
        </tr>
      ))}
    </Table>
  );
}
