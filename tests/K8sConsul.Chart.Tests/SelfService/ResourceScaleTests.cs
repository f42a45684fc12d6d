using System.Diagnostics;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities;

namespace K8sConsul.Chart.Tests.SelfService;

/// <summary>The heap is that of the test process, so run this class alone for its figures.</summary>
[Tier(Tier.Full)]
[Collection(nameof(SelfServiceInstallation))]
public sealed class ResourceScaleTests(SelfServiceInstallation consul, ITestOutputHelper output)
{
    /// <summary>The cluster's own objects, the issuer's keys and 20 Secrets, with room for watches that restart.</summary>
    private const int IdleRequestsMax = 40;

    [Fact]
    public async Task The_requests_to_an_idle_API_server_do_not_grow_with_the_resources()
    {
        Team team = await consul.TeamAsync("team-scale");
        await consul.NextReconcileAsync();
        long emptyHeap = GC.GetTotalMemory(forceFullCollection: true);
        int applications = 0;
        foreach (int resources in (int[])[100, 1000])
        {
            long started = 0;
            await consul.WhileStoppedAsync(async () =>
            {
                for (; applications < resources / 5; applications++)
                {
                    await ApplyAsync(team, $"app{applications}");
                }

                consul.Requests = new RequestLog();
                started = Stopwatch.GetTimestamp();
            });

            await Eventually.TrueAsync("all are synced", () => AreSyncedAsync(team, resources), timeout: TimeSpan.FromMinutes(10));
            TimeSpan converged = Stopwatch.GetElapsedTime(started);
            await consul.NextReconcileAsync();
            RequestLog.Request[] idle = await consul.NextReconcileAsync();
            long heap = GC.GetTotalMemory(forceFullCollection: true) - emptyHeap;

            int toKubernetes = idle.Count(request => request.IsToKubernetes);
            output.WriteLine(
                $"{resources} resources: synced {converged.TotalSeconds:0.0} s after a start, heap +{heap / 1048576.0:0.0} MiB; "
                + $"an idle reconcile sends {toKubernetes} requests to the API server and {idle.Length - toKubernetes} to Consul");
            Assert.DoesNotContain(idle, request => request.IsWrite);
            Assert.InRange(toKubernetes, 1, IdleRequestsMax);
        }
    }

    /// <summary>An application has five resources.</summary>
    private static Task ApplyAsync(Team team, string name) => Task.WhenAll(
        team.ApplyPolicyAsync(name, $$"""key_prefix "NS/{{name}}/" { policy = "read" }"""),
        team.ApplyAsync("Role", name, $"policies: [{name}]"),
        team.ApplyAsync("Token", name, $"roles: [{name}]"),
        team.ApplyAsync("Keys", name, $$$"""{prefix: NS/{{{name}}}/, data: {a: b}}"""),
        team.ApplyAsync("Query", name, $$$"""{name: NS-{{{name}}}, service: {name: web}}"""));

    private async Task<bool> AreSyncedAsync(Team team, int resources)
    {
        // The lists are expensive, so they wait until enough has been written.
        return consul.Requests.Requests.Count(request => request.Path.Contains("/status?", StringComparison.Ordinal)) >= resources * 0.9
            && await CountAsync(ConsulPolicy.Resource) + await CountAsync(ConsulRole.Resource) + await CountAsync(ConsulToken.Resource)
                + await CountAsync(ConsulKeys.Resource) + await CountAsync(ConsulQuery.Resource) == resources;

        async Task<int> CountAsync<T>(KubeResource<T> kind)
            where T : class, IConsulResource =>
            (await consul.Api.ListAsync(kind, team.Namespace, Selection.All, default)).Items
                .Count(resource => resource.Status?.Conditions is [{ Status: "True" }]);
    }
}
