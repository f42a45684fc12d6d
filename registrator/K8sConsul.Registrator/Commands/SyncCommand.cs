using k8s.Exceptions;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Controllers.Api;
using K8sConsul.Controllers.Election;
using K8sConsul.Outcomes;
using K8sConsul.Registrator.Sync;
using K8sConsul.Registrator.Sync.ToConsul;
using K8sConsul.Registrator.Sync.ToKubernetes;

namespace K8sConsul.Registrator.Commands;

/// <summary><c>consul-registrator sync</c>: Kubernetes Services to Consul's catalog, and Consul's services to Kubernetes.</summary>
internal sealed class SyncCommand(Surroundings surroundings)
{
    private readonly SyncFlags _flags = new();

    public async Task<int> RunAsync(IReadOnlyList<string> arguments, CancellationToken stop)
    {
        if (!_flags.Table.TryParse(arguments, out List<string> rest, out string error) || rest.Count > 0)
        {
            error = rest.Count > 0 ? "unexpected argument: " + rest[0] : error;
            string usage = $"{error}\nUsage of consul-registrator sync:\n{_flags.Table}";
            await surroundings.Error.WriteAsync(usage.TrimStart(), CancellationToken.None).ConfigureAwait(false);
            return error.Length > 0 ? 2 : 0;
        }

        string? problem = _flags.Problem ?? await RunAndReportAsync(stop).ConfigureAwait(false);
        return problem is null ? 0 : await surroundings.FailAsync(problem).ConfigureAwait(false);
    }

    /// <returns>Why it failed; null after an orderly end.</returns>
    private async Task<string?> RunAndReportAsync(CancellationToken stop)
    {
        ConsulClientOptions consul = ConsulConnection.FromEnvironment(surroundings.Variable);
        using (ConsulClient? client = ConsulClient.TryCreate(consul, out string error))
        {
            if (client is null)
            {
                return error;
            }
        }

        using var reports = new ReloadableClient(consul, surroundings.Time);
        var identity = new PartReport(ControllerKinds.ServiceSync, _flags.Name);
        var reporter =
            new OutcomeReporter(identity, ReportAsync, surroundings.Loops, surroundings.Time, surroundings.Log.CreateLogger("sync"));
        string? problem;
        try
        {
            problem = await ConnectAndRunAsync(consul, reporter, stop).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is KubeConfigException || SyncLoop.IsRequestFailure(failure))
        {
            problem = failure.Message;
        }

        // Without the API server, sync loses its Lease or cannot start, so its exit is all that there is to report.
        if (problem is not null && !_flags.Purge && !stop.IsCancellationRequested)
        {
            await reporter.ReportExitAsync(JobKinds.ServiceSyncSource, problem).ConfigureAwait(false);
        }

        return problem;

        async Task ReportAsync(byte[] json, CancellationToken cancellationToken)
        {
            try
            {
                await reports.SendAsync(ControllerApi.ReportToLeader(json), cancellationToken).ConfigureAwait(false);
            }
            catch (Exception failure) when (failure is ConsulException or OperationCanceledException)
            {
                reports.Reload();
                throw;
            }
        }
    }

    /// <returns>Why it failed; null after an orderly end.</returns>
    private async Task<string?> ConnectAndRunAsync(ConsulClientOptions consul, OutcomeReporter reporter, CancellationToken stop)
    {
        using KubeApi kube = KubeApi.Connect("consul-sync", _flags.Kubeconfig, surroundings.Time);
        if (!await kube.ServesAsync(KubeResources.EndpointSlices, stop).ConfigureAwait(false))
        {
            return "service sync needs the EndpointSlices of Kubernetes 1.21 or later";
        }

        string? cluster = _flags.ClusterId.Length > 0
            ? _flags.ClusterId
            : (await kube.GetAsync(KubeResources.Namespaces, inNamespace: null, "kube-system", stop).ConfigureAwait(false))?.Metadata.Uid;
        if (cluster is null)
        {
            return "this cluster has no namespace kube-system: set -cluster-id";
        }

        // The owner is the identity of the Lease, so that processes with the same owner take turns.
        SyncSettings settings = _flags.Settings with
        {
            Owner = SyncSettings.Digest(cluster, kube.Namespace, _flags.Name),
            WriteNamespace = _flags.Settings.WriteNamespace is { Length: > 0 } named ? named : kube.Namespace,
            ConsulCluster = _flags.Settings.ConsulCluster is { Length: > 0 } given
                ? given
                : surroundings.Variable(SyncFlags.ClusterVariable) ?? "",
        };
        var context = new SyncContext(
            settings, kube, consul, surroundings.Time, surroundings.Log.CreateLogger("sync"), reporter.Jobs, surroundings.Loops);
        string? problem = null;
        await StatusServer.RunBesideAsync(
            _flags.Listen, WorkAsync, live: () => null, ready: () => null, context.Loops, context.Time, context.Logger, stop)
            .ConfigureAwait(false);
        return problem;

        async Task WorkAsync(CancellationToken ending) => problem = await LeadAsync(context, reporter, ending).ConfigureAwait(false);
    }

    private async Task<string?> LeadAsync(SyncContext context, OutcomeReporter reporter, CancellationToken stop)
    {
        string identity = $"{Environment.MachineName}-{Guid.NewGuid():N}";
        var election = new LeaderElection(context.Kube, context.Kube.Namespace, _flags.Name, identity, context.Time, context.Logger);
        bool isComplete = !_flags.Purge;
        if (!await election.RunAsync(_flags.Purge ? PurgeAsync : SyncAsync, stop).ConfigureAwait(false))
        {
            return $"the Lease {_flags.Name} was lost";
        }

        return isComplete ? null : "not everything was removed";

        Task SyncAsync(CancellationToken leading) => reporter.RunBesideAsync(
            () => Task.WhenAll(Directions(context).Select(one => one.RunAsync(leading))), stop);

        async Task PurgeAsync(CancellationToken leading)
        {
            bool[] results = await Task.WhenAll(Directions(context).Select(one => one.PurgeAsync(leading))).ConfigureAwait(false);
            isComplete = Array.TrueForAll(results, isPurged => isPurged);
        }
    }

    private static IEnumerable<ISyncDirection> Directions(SyncContext context)
    {
        if (context.Settings.ToConsul)
        {
            yield return new CatalogReconciler(context);
        }

        if (context.Settings.ToKubernetes)
        {
            yield return new KubeReconciler(context);
        }
    }
}
