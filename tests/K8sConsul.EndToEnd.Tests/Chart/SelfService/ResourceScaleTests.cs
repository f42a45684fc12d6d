using System.Diagnostics;
using System.Text.Json.Nodes;
using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities;

namespace K8sConsul.Chart.Tests.SelfService;

/// <summary>Measures the operator and one registrator with as many annotated pods as resources. Run it alone for its figures.</summary>
/// <remarks>All pods are on one node. That is the worst case for a registrator, because a kubelet runs 110 pods by default.</remarks>
[FullTier(Part.Controllers)]
public sealed class ResourceScaleTests(ITestOutputHelper output)
{
    private const int KindsPerApplication = 5;
    private const int ApplicationsPerNamespace = 10;

    /// <summary>Reconciles are 10 seconds apart, so a minute has parts of seven at most.</summary>
    private const int Reconciles = 7;

    /// <summary>The Secrets with the cluster's tokens, for the cluster and for the resources, and 20 Secrets of the resources.</summary>
    private const int SecretReadsMax = Reconciles * (4 + 2 + 20);

    /// <summary>The operator renews its Lease every 2 seconds.</summary>
    private const int LeaseRenewals = 30;

    /// <summary>What else the operator may send in an idle minute, whatever the number of resources and pods.</summary>
    private const int IdleRequestsMax = 59;

    /// <summary>A registrator only restarts its watches.</summary>
    private const int IdleRegistratorRequestsMax = 10;

    private static readonly TimeSpan IdleTime = TimeSpan.FromMinutes(1);

    [Fact]
    public Task With_100_pods_and_resources() => MeasureAsync(100);

    [Fact]
    public Task With_1000_pods_and_resources() => MeasureAsync(1000);

    private static string NamespaceOf(int application) => $"team-{application / ApplicationsPerNamespace}";

    private static Task CreatePodAsync(ScaleInstallation installation, int number)
    {
        int application = number / KindsPerApplication;
        var pod = new V1Pod
        {
            Metadata = new()
            {
                Name = $"pod{number}",
                NamespaceProperty = NamespaceOf(application),
                Annotations = new Dictionary<string, string> { ["SERVICE_NAME"] = $"app{application}" },
            },
            Spec = new() { Containers = [new() { Name = "app", Image = "app", Ports = [new() { ContainerPort = 8080 }] }] },
        };
        return ScaleInstallation.RunPodAsync(installation.Api, pod, $"198.18.{number / 250}.{(number % 250) + 1}");
    }

    private static async Task CreateApplicationAsync(KubeApi api, int number)
    {
        (string name, string inNamespace) = ($"app{number}", NamespaceOf(number));
        await ApplyAsync("Policy", $$"""rules: 'key_prefix "NS/{{name}}/" { policy = "read" }'""");
        await ApplyAsync("Role", $"policies: [{name}]");
        await ApplyAsync("Token", $"roles: [{name}]");
        await ApplyAsync("Keys", $$$"""{prefix: NS/{{{name}}}/, data: {a: b}}""");
        await ApplyAsync("Query", $$$"""{name: NS-{{{name}}}, service: {name: {{{name}}} }}""");

        Task ApplyAsync(string kind, string spec) => Team.ApplyAsync(api, inNamespace, kind, name, spec);
    }

    private static async Task<int> CountSyncedAsync(KubeApi api)
    {
        return await CountAsync(ConsulPolicy.Resource) + await CountAsync(ConsulRole.Resource) + await CountAsync(ConsulToken.Resource)
            + await CountAsync(ConsulKeys.Resource) + await CountAsync(ConsulQuery.Resource);

        async Task<int> CountAsync<T>(KubeResource<T> kind)
            where T : class, IConsulResource =>
            (await api.ListAsync(kind, inNamespace: null, Selection.All, default)).Items
                .Count(resource => resource.Status?.Conditions is [{ Status: "True" }]);
    }

    private static async Task<int> CountPassingAsync(AgentProcess consul) =>
        JsonNode.Parse(await consul.Http.GetStringAsync("/v1/health/state/passing"))!.AsArray()
            .Select(check => (string?)check!["ServiceID"]).Where(id => id is { Length: > 0 }).Distinct().Count();

    private async Task MeasureAsync(int size)
    {
        await using var installation = new ScaleInstallation();
        await installation.StartAsync();
        int applications = size / KindsPerApplication;
        foreach (string name in Enumerable.Range(0, applications).Select(NamespaceOf).Distinct())
        {
            await installation.Api.CreateAsync(KubeResources.Namespaces, new V1Namespace { Metadata = new() { Name = name } }, default);
        }

        await ConvergeAsync(
            $"{size} resources",
            applications,
            number => CreateApplicationAsync(installation.Api, number),
            async () => await CountSyncedAsync(installation.Api) == size,
            installation.Operator);
        await ConvergeAsync(
            $"{size} pods",
            size,
            number => CreatePodAsync(installation, number),
            async () => await CountPassingAsync(installation.Consul) == size,
            installation.Registrator);

        Dictionary<string, int> before = await installation.CountRequestsAsync();
        int[] requests = await Task.WhenAll(IdleAsync("operator", installation.Operator), IdleAsync("registrator", installation.Registrator));
        Dictionary<string, int> after = await installation.CountRequestsAsync();
        IEnumerable<string> byKind = after
            .Select(total => (Kind: total.Key, Count: total.Value - before.GetValueOrDefault(total.Key)))
            .Where(one => one.Count > 0).OrderByDescending(one => one.Count).Select(one => $"{one.Count} {one.Kind}");
        output.WriteLine("idle requests of all clients, including the API server's own: " + string.Join(", ", byKind));
        int secretReads = after["GET secrets"] - before["GET secrets"];
        int others = requests[0] - secretReads - LeaseRenewals;
        output.WriteLine($"idle operator: {others} requests besides its Lease and {secretReads} reads of Secrets");
        Assert.InRange(secretReads, 1, SecretReadsMax);
        Assert.True(others <= IdleRequestsMax, $"the idle operator has sent {others} requests");
        Assert.InRange(requests[1], 0, IdleRegistratorRequestsMax);
    }

    private async Task ConvergeAsync(string what, int count, Func<int, Task> create, Func<Task<bool>> isDone, MeasuredProgram program)
    {
        int requestsBefore = (await program.SampleAsync()).Requests;
        var watch = Stopwatch.StartNew();
        await Parallel.ForAsync(0, count, new ParallelOptions { MaxDegreeOfParallelism = 4 }, async (number, _) => await create(number));
        TimeSpan created = watch.Elapsed;
        await Eventually.TrueAsync(
            what + " are in Consul",
            async () =>
            {
                // Each count takes processor time from the programs that are measured.
                await Task.Delay(TimeSpan.FromMilliseconds(500));
                return await isDone();
            },
            () => program.Log,
            TimeSpan.FromMinutes(10));
        TimeSpan converged = watch.Elapsed;
        output.WriteLine(
            $"{what}: created in {created.TotalSeconds:0.0} s, all in Consul {(converged - created).TotalSeconds:0.0} s later, "
            + $"with {(await program.SampleAsync()).Requests - requestsBefore} requests to the API server");
    }

    /// <returns>The number of requests to the API server.</returns>
    private async Task<int> IdleAsync(string name, MeasuredProgram program)
    {
        (_, TimeSpan processorBefore, int requestsBefore) = await program.SampleAsync();
        await Task.Delay(IdleTime);
        (double mebibytes, TimeSpan processor, int requests) = await program.SampleAsync();
        output.WriteLine(
            $"idle {name}: {mebibytes:0} MiB resident; in a minute {requests - requestsBefore} requests to the API server "
            + $"and {(processor - processorBefore).TotalSeconds:0.0} s of processor time");
        return requests - requestsBefore;
    }
}
