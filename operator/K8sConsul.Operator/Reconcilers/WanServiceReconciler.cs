using System.Net;
using System.Net.Sockets;
using k8s.Models;
using K8sConsul.Contracts.Client;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Reconcilers;

/// <summary>How the servers are reached from outside.</summary>
/// <param name="Endpoints">By number; empty where they have no Services. Null: not yet.</param>
/// <param name="Refusal">Why Kubernetes does not take a Service, or null.</param>
/// <param name="Advertised">Null: the servers advertise the addresses of their pods.</param>
internal sealed record WanView(IReadOnlyList<WanEndpoint?> Endpoints, string? Refusal, ServersWan? Advertised = null);

/// <summary>Exposes each server to other datacenters, and decides which addresses the servers advertise.</summary>
internal sealed class WanServiceReconciler(KubeApi api, ObjectApplier objects) : ISubReconciler
{
    public string Name => "WanServices";

    public Workloads BlockedByFailure(ReconcileContext context) => Workloads.Servers;

    public async Task ReconcileAsync(ReconcileContext context, CancellationToken cancellation)
    {
        ClusterState state = context.State;
        ClusterLayout layout = state.Layout;
        FederationSpec? federation = state.Cluster.Spec.Federation;
        if (federation is null && state.Cluster.Status?.Federation is null)
        {
            return;
        }

        int wanted = state.Cluster.Spec.Servers.Replicas;
        int count = federation is null or { Expose: "PodIP" } ? 0 : Math.Max(wanted, state.Observed.Replicas ?? 0);
        (V1Service?[] services, string? refusal) = await ServicesAsync(layout, federation, count, cancellation);
        if (count == 0)
        {
            await objects.SetAsync(layout, WanObjects.Files(layout, Announcements.None), isWanted: false, cancellation);
            context.Reports.Wan = federation is null ? null : new WanView([], null);
            return;
        }

        Announcements former =
            WanObjects.Read(await api.Cache.GetAsync(KubeResources.ConfigMaps, layout.Namespace, layout.WanConfigName, cancellation));
        var endpoints = new WanEndpoint?[count];
        for (int i = 0; i < count; i++)
        {
            string? announced = former.Files.GetValueOrDefault(layout.ServerName(i));
            endpoints[i] = services[i] is { } service
                ? WanEndpoint.Of(service, await BalancerAsync(service, announced, cancellation))
                : null;
        }

        Announcements next = former.Follow(endpoints.Select((endpoint, i) => (layout.ServerName(i), endpoint?.File)));
        await objects.SetAsync(layout, WanObjects.Files(layout, next), isWanted: true, cancellation);

        // A server without its file would not start.
        int present = state.Observed.Replicas ?? wanted;
        bool isComplete = Enumerable.Range(0, present).All(i => next.Files.ContainsKey(layout.ServerName(i)));
        context.Layout = context.Layout with { Wan = isComplete ? new ServersWan(federation!.Expose, next.Revision) : null };
        context.Reports.Wan = new WanView(endpoints, refusal, context.Layout.Wan);
    }

    /// <summary>Applies the Service of each server, and deletes those of removed servers.</summary>
    private async Task<(V1Service?[] Services, string? Refusal)> ServicesAsync(
        ClusterLayout layout, FederationSpec? federation, int count, CancellationToken cancellation)
    {
        string? refusal = null;
        for (int i = 0; i < count; i++)
        {
            try
            {
                await objects.SetAsync(layout, WanObjects.Service(layout, federation!, i), isWanted: true, cancellation);
            }
            catch (KubeApiException refused) when (refused.Code == HttpStatusCode.UnprocessableEntity)
            {
                // An older Kubernetes has no load balancers for TCP and UDP. The servers work without other datacenters.
                refusal = $"{layout.WanServiceName(i)}: {FederationReport.Refusal(refused.Message)}";
            }
        }

        ResourceList<V1Service> found = await api.Cache.ListAsync(
            KubeResources.Services, layout.Namespace, new Selection(layout.Selector(WanObjects.Component)), cancellation);
        string[] names = [.. Enumerable.Range(0, count).Select(layout.WanServiceName)];
        foreach (V1Service gone in found.Items.Where(service => !names.Contains(service.Metadata.Name)))
        {
            var unwanted = new V1Service { Metadata = layout.Metadata(gone.Metadata.Name, WanObjects.Component) };
            await objects.SetAsync(layout, new DesiredObject<V1Service>(KubeResources.Services, unwanted), isWanted: false, cancellation);
        }

        return ([.. names.Select(name => found.Items.FirstOrDefault(service => service.Metadata.Name == name))], refusal);
    }

    /// <summary>Resolves a load balancer that has only a host name. It prefers the address that is already advertised.</summary>
    private static async Task<IPAddress?> BalancerAsync(V1Service service, string? announced, CancellationToken cancellation)
    {
        V1LoadBalancerIngress? ingress = service.Status?.LoadBalancer?.Ingress?.FirstOrDefault();
        if (IPAddress.TryParse(ingress?.Ip, out IPAddress? address))
        {
            return address;
        }

        if (string.IsNullOrEmpty(ingress?.Hostname))
        {
            return null;
        }

        try
        {
            IPAddress[] addresses = await NameResolver.Shared.ResolveAsync(ingress.Hostname, cancellation);
            return addresses.FirstOrDefault(known => announced?.Contains($"\"{known}\"", StringComparison.Ordinal) == true)
                ?? addresses.OrderBy(known => known.AddressFamily)
                    .ThenBy(known => known.ToString(), StringComparer.Ordinal).FirstOrDefault();
        }
        catch (SocketException)
        {
            // The name of a new load balancer is known to DNS a little later.
            return null;
        }
    }
}
