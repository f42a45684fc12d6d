using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities;
using K8sConsul.Loops;
using K8sConsul.Operator.ConfigEntries;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Chart.Tests;

/// <summary>The controller of mesh resources with the chart's RBAC and CRDs, between a real API server and a Consul with ACLs.</summary>
public sealed class MeshInstallation : ControllerInstallation
{
    /// <summary>Where the peer is told to call this cluster. It differs from the server's own address, and leads there too.</summary>
    public string PeeringAddress => Cluster.Spec.Peering!.Addresses![0];

    protected override async Task InstallAsync()
    {
        await Server.ApplyAsync(Namespace, Charts.Deploy(Server, Namespace, "--values", MeshValuesTests.ValuesFile).ClusterYaml());
        await ConnectClusterAsync("consul-consul");
        Cluster.Spec.Peering = new PeeringSpec { Enabled = true, Addresses = [$"http://{Consul.BaseAddress!.Host}:08500"] };

        // The CRDs appear while the controller runs.
        Start();
        await Eventually.TrueAsync(() => Log.Lines.Any(line => line.Contains("not watched", StringComparison.Ordinal)), "no CRD is found");
        Charts.Deploy(Server, Namespace, "--values", MeshValuesTests.ValuesFile, "--set", "crds.mesh=null");
        foreach (ResourceKind kind in ResourceKind.All)
        {
            await Eventually.TrueAsync(kind.Name + " is served", () => Api.ServesAsync(kind.Api, default));
        }
    }

    /// <param name="body">YAML beside the metadata.</param>
    /// <param name="metadata">More fields of the metadata.</param>
    public Task ApplyAsync(string kind, string name, string body, string metadata = "") => Server.ApplyAsync(
        Namespace, $"apiVersion: {MeshResource.Group}/v1alpha1\nkind: {kind}\nmetadata: {{name: {name}, {metadata}}}\n{body}");

    public Task DeleteAsync(string kind, string name) => Api.DeleteAsync(ApiOf(kind), Namespace, name, default);

    public Task<MeshResource?> GetAsync(string kind, string name) => Api.GetAsync(ApiOf(kind), Namespace, name, default);

    /// <summary>Waits until the current generation has this reason in its Synced condition, and returns the message.</summary>
    public async Task<string> ExpectAsync(string kind, string name, string reason = SyncResult.Synced)
    {
        V1Condition? synced = null;
        await UntilAsync(
            $"{kind} {name} is {reason}",
            async () =>
            {
                MeshResource resource = (await GetAsync(kind, name))!;
                synced = resource.Status?.Conditions?.Single(condition => condition.Type == SyncResult.Synced);
                return synced?.Reason == reason && synced.ObservedGeneration == resource.Metadata.Generation;
            },
            () => synced?.Message);
        Assert.Equal(reason == SyncResult.Synced ? "True" : "False", synced!.Status);
        return synced.Message;
    }

    protected override Task RunControllerAsync(KubeApi api, ILoggerFactory loggers, CancellationToken cancellationToken) =>
        new ConfigEntryController(api, [null], () => [Cluster], Time, loggers) { RequestTime = TimeProvider.System }
            .RunAsync(LoopOwner.Standalone(loggers.CreateLogger("loops"), Time), cancellationToken);

    private static KubeResource<MeshResource> ApiOf(string kind) => ResourceKind.All.Single(known => known.Name == kind).Api;
}
