import { apiPath } from '../../api';
import { healthOfSummary } from '../../health';
import { useLive } from '../../live';
import type { ServiceSummary } from '../../model';
import { sortedByName } from '../../order';
import { emptyText, Loaded } from '../../parts/Notices';
import { StatusIcon } from '../../parts/Status';
import { Table } from '../../parts/Table';
import { to } from '../../router';

interface LinkedService extends ServiceSummary {
  GatewayConfig: { Addresses?: string[] };
}

/** The services that an API or ingress gateway exposes, or that a terminating gateway represents. */
export function GatewayServices({ datacenter, name }: { datacenter: string; name: string }) {
  const live = useLive<LinkedService[]>(apiPath(datacenter, ['internal', 'ui', 'gateway-services-nodes', name]));
  return (
    <Loaded live={live} missing="The servers' release has no gateways." needs="service:read">
      {(services) => services.length === 0 ? <p class="empty">{emptyText(live, 'services', 'This gateway has no services that you can read.')}</p> : (
        <Table label="Services of the gateway" columns={['Service', 'Instances', 'Addresses at the gateway']}>
          {sortedByName(services, (service) => service.Name).map((service) => ({ ...service, health: healthOfSummary(service) })).map(({ health, ...service }) => (
            <tr key={service.Name}>
              <td><StatusIcon status={health.status} label={health.word} /> <a href={to([datacenter, 'services', service.Name])}>{service.Name}</a></td>
              <td>{service.InstanceCount === 0 ? <b class="critical">{health.text}</b> : health.text}</td>
              <td><code>{service.GatewayConfig.Addresses?.join(' ')}</code></td>
            </tr>
          ))}
        </Table>
      )}
    </Loaded>
  );
}
