// Lists show a sidecar proxy as a part of its service. A proxy keeps its own row if its service's row is missing or would hide a failure.
import type { Instance, Service } from './model';
import type { ListedService } from './serviceList';

export interface MeshInstance extends Instance {
  Sidecar?: Service;
}

/** The servers count a sidecar's checks for the instance that it names. A proxy that names none must not fail unseen. */
export function withoutSidecars(services: ListedService[]): ListedService[] {
  const proxied = new Map(services.filter((service) => service.ConnectedWithProxy).map((service) => [service.Name, service]));
  const isShownBy = (proxy: ListedService, name: string) => proxied.has(name) && unhealthyOf(proxy) <= unhealthyOf(proxied.get(name)!);
  return services.filter((row) =>
    row.Kind !== 'connect-proxy' || !(row.ProxyFor ?? [row.Name.replace(/(-sidecar)?-proxy$/, '')]).every((name) => isShownBy(row, name)));
}

function unhealthyOf({ Instances }: ListedService): number {
  return Instances ? Instances.Critical + Instances.Maintenance : 0;
}

/** Gives each instance its sidecar, and the sidecar's checks. */
export function withSidecars(instances: Instance[], proxies: Instance[]): MeshInstance[] {
  const sidecars = new Map(proxies.map((proxy) => [`${proxy.Node.Node}/${proxy.Service.Proxy?.DestinationServiceID ?? ''}`, proxy]));
  return instances.map((instance) => {
    const sidecar = sidecars.get(`${instance.Node.Node}/${instance.Service.ID}`);
    return sidecar
      ? { ...instance, Sidecar: sidecar.Service, Checks: [...instance.Checks, ...sidecar.Checks.filter((check) => check.ServiceID)] }
      : instance;
  });
}

/** The services of one node, each with the IDs of its sidecars. */
export function groupSidecars(services: Service[]): { service: Service; sidecarIds: string[] }[] {
  const groups = new Map(services.map((service) => [service.ID, { service, sidecarIds: [] as string[] }]));
  for (const { ID, Proxy } of services) {
    const group = groups.get(Proxy?.DestinationServiceID ?? '');
    if (group && !group.service.Kind) {
      group.sidecarIds.push(ID);
      groups.delete(ID);
    }
  }

  return [...groups.values()];
}
