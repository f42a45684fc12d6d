using System.Net;
using k8s.Models;
using K8sConsul.Contracts.Model;
using K8sConsul.Entities;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Planning;
using MemberStatus = K8sConsul.Contracts.Model.MemberStatus;

namespace K8sConsul.Operator.Reconcilers;

/// <summary>Joins the addresses of spec.federation.join, and reports the other datacenters.</summary>
internal sealed class FederationReconciler(IConsulGateway consul, TimeProvider time) : ISubReconciler
{
    /// <summary>Servers remember whom they joined, on their volumes. Joining again helps where all of them were replaced.</summary>
    private readonly ExpiringCache _joined = new(TimeSpan.FromMinutes(5), time);

    public string Name => "Federation";

    public async Task ReconcileAsync(ReconcileContext context, CancellationToken cancellation)
    {
        if (context.Reports.Wan is not { } view)
        {
            return;
        }

        ClusterState state = context.State;
        ClusterLayout layout = state.Layout;
        FederationSpec federation = state.Cluster.Spec.Federation!;
        V1Pod[] announced = [.. state.ServerPods.Where(pod => federation.Expose == "PodIP"
            || (view.Advertised is { } wan && WanObjects.RevisionOf(pod.Metadata) == wan.Revision))];
        int lacking = view.Endpoints.ToList().IndexOf(null);
        var seen = new Federation
        {
            Refusal = view.Refusal,
            Lacks = lacking < 0 ? null : layout.WanServiceName(lacking),
            IsAnnounced = state.ServerPods.Count > 0 && announced.Length == state.ServerPods.Count,
        };
        if (state.Consul is { } leader)
        {
            // Whoever is joined hears of the servers' addresses, and should not hear former ones.
            string? failure = seen.IsAnnounced ? await JoinAsync(state.Cluster, leader.Address, cancellation) : null;
            IReadOnlyList<AgentMember>? members = await consul.WanMembersAsync(leader.Address, cancellation);
            seen = seen with { Failure = failure, Others = members is null ? null : Others(members, state.Cluster.Spec.Datacenter) };
        }

        context.Reports.Federation = (
            new FederationStatus
            {
                Addresses = [.. announced.Select(pod => AddressOf(pod, layout, view)).OfType<string>()],
                Datacenters = seen.Others is { } others
                    ? [.. others.Select(other => new DatacenterStatus { Name = other.Name, Servers = other.Alive })]
                    : state.Cluster.Status?.Federation?.Datacenters,
            },
            FederationReport.Of(seen));
    }

    /// <summary>Those of other datacenters that have not left, with how many servers are alive.</summary>
    private static List<(string Name, int Alive)> Others(IReadOnlyList<AgentMember> members, string own) =>
    [
        .. members.Where(member => member.Status != (int)MemberStatus.Left)
            .GroupBy(member => member.Tags.GetValueOrDefault("dc", ""), StringComparer.Ordinal)
            .Where(datacenter => datacenter.Key.Length > 0 && datacenter.Key != own)
            .OrderBy(datacenter => datacenter.Key, StringComparer.Ordinal)
            .Select(datacenter => (datacenter.Key, datacenter.Count(member => member.Status == (int)MemberStatus.Alive))),
    ];

    private static string? AddressOf(V1Pod pod, ClusterLayout layout, WanView view)
    {
        if (view.Endpoints.Count == 0)
        {
            return Join(pod.Status?.PodIP, WanObjects.GossipPort);
        }

        return Enumerable.Range(0, view.Endpoints.Count).Where(i => layout.ServerName(i) == pod.Metadata.Name)
            .Select(i => view.Endpoints[i]).FirstOrDefault() is { } endpoint
            ? Join(endpoint.Address ?? pod.Status?.HostIP, endpoint.GossipPort)
            : null;

        static string? Join(string? address, int port) =>
            IPAddress.TryParse(address, out IPAddress? parsed) ? new IPEndPoint(parsed, port).ToString() : null;
    }

    /// <returns>Why an address could not be joined, or null.</returns>
    private async Task<string?> JoinAsync(ConsulCluster cluster, string server, CancellationToken cancellation)
    {
        string?[] failures =
            await Task.WhenAll((cluster.Spec.Federation?.Join ?? []).Select(address => JoinAsync(cluster, server, address, cancellation)));
        return failures.FirstOrDefault(failure => failure is not null);
    }

    private async Task<string?> JoinAsync(ConsulCluster cluster, string server, string address, CancellationToken cancellation)
    {
        string key = $"{cluster.Metadata.Uid} {address}";
        if (_joined.Has(key))
        {
            return null;
        }

        if (await consul.JoinWanAsync(server, address, cancellation) is { } reason)
        {
            return FederationReport.Failure(address, reason);
        }

        _joined.Set(key);
        return null;
    }
}
