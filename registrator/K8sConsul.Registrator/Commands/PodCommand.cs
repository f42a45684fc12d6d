using System.Net;
using System.Text.Json;
using k8s.Exceptions;
using k8s.Models;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Controllers.Api;
using K8sConsul.Controllers.Reconciliation;
using K8sConsul.Entities.Injection;
using K8sConsul.Go;
using K8sConsul.Loops;
using K8sConsul.Outcomes;
using K8sConsul.Registrator.Reconciliation;
using K8sConsul.Registrator.Pods;
using K8sConsul.Timing;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Registrator.Commands;

/// <summary><c>consul-registrator pods</c>: the services of the pods of one Kubernetes node.</summary>
internal sealed partial class PodCommand(Surroundings surroundings)
{
    private const string Component = "consul-registrator";

    /// <summary>Watches end after ten minutes at most, and each new one succeeds or fails. Beyond this, the process is stuck.</summary>
    private static readonly TimeSpan SilenceMax = TimeSpan.FromMinutes(15);

    private static readonly TimeSpan DurationMax = TimeSpan.FromMinutes(5);

    private string _node = surroundings.Variable("NODE_NAME") ?? string.Empty;
    private IPEndPoint? _listen;
    private string _kubeconfig = string.Empty;
    private string _clusterId = string.Empty;
    private bool _registerAll;
    private bool _readEnvironment;
    private bool _suffixAllPorts;
    private bool _allowScriptChecks;
    private string _tags = string.Empty;
    private string[] _namespaces = [];
    private RegistrationRules? _rules;
    private MeshIdentities? _mesh;
    private TimeSpan _shutdownDelay;
    private TimeSpan _registratorWait;

    // Null until the cluster's ID is known.
    private volatile PodSource? _source;
    private volatile ServiceReconciler? _keeper;
    private volatile string _waitingFor = "the API server has not responded yet";

    public async Task<int> RunAsync(IReadOnlyList<string> arguments, CancellationToken stop)
    {
        FlagTable flags = Flags();
        if (!flags.TryParse(arguments, out List<string> rest, out string error) || rest.Count > 0)
        {
            error = rest.Count > 0 ? "unexpected argument: " + rest[0] : error;
            string usage = $"{error}{(error.Length > 0 ? "\n" : string.Empty)}Usage of consul-registrator pods:\n{flags}";
            await surroundings.Error.WriteAsync(usage, CancellationToken.None).ConfigureAwait(false);
            return error.Length > 0 ? 2 : 0;
        }

        if (_node.Length == 0)
        {
            return await surroundings.FailAsync("set NODE_NAME (from spec.nodeName) or -node: only the pods of one node are registered").ConfigureAwait(false);
        }

        string? invalid = ReadDuration("K8SCONSUL_SHUTDOWN_DELAY", out _shutdownDelay)
            ?? ReadDuration("K8SCONSUL_REGISTRATOR_WAIT", out _registratorWait);
        if (invalid is not null)
        {
            return await surroundings.FailAsync(invalid).ConfigureAwait(false);
        }

        if (ConsulClient.TryCreate(ConsulConnection.FromEnvironment(surroundings.Variable), out error) is not { } client)
        {
            return await surroundings.FailAsync(error).ConfigureAwait(false);
        }

        using (client)
        {
            try
            {
                using KubeApi kube = KubeApi.Connect(Component, _kubeconfig, surroundings.Time);
                return await RunAsync(client, kube, stop).ConfigureAwait(false);
            }
            catch (KubeConfigException failure)
            {
                return await surroundings.FailAsync(failure.Message).ConfigureAwait(false);
            }
            catch (IOException failure)
            {
                return await surroundings.FailAsync("-listen: " + failure.Message).ConfigureAwait(false);
            }
        }
    }

    /// <summary>The probes do not wait for the API server. A restart would make the agent's pod unready, and take its DNS away.</summary>
    private async Task<int> RunAsync(ConsulClient client, KubeApi kube, CancellationToken stop)
    {
        ILogger logger = surroundings.Log.CreateLogger("registrator");
        var agent = new HttpAgent(client, surroundings.Time);
        var reporter =
            new OutcomeReporter(new PartReport(ControllerKinds.Registrator), Report, surroundings.Loops, surroundings.Time, logger);
        reporter.Jobs.Probe(JobKinds.RegistratorSource, () => _waitingFor);

        // The alert on this gauge must also fire for a registrator that never completes a pass.
        ReconcilerMetrics.LastPass.Publish();
        await StatusServer.RunBesideAsync(_listen, Work, Silence, Trouble, surroundings.Loops, surroundings.Time, logger, stop)
            .ConfigureAwait(false);
        return 0;

        Task Work(CancellationToken token) =>
            reporter.RunBesideAsync(() => RegisterAsync(agent, kube, reporter.Jobs, logger, token), token);

        Task Report(byte[] json, CancellationToken token) => agent.SendAsync(ControllerApi.ReportToAgent(json), token);

        string? Trouble() => _keeper is { } keeper ? keeper.Trouble : _waitingFor;
    }

    private async Task RegisterAsync(HttpAgent agent, KubeApi kube, JobBoard jobs, ILogger logger, CancellationToken stop)
    {
        var settings = new PodSettings
        {
            Node = _node,
            ClusterId = _clusterId.Length > 0 ? _clusterId : await ReadClusterIdAsync(kube, logger, stop).ConfigureAwait(false),
            RegisterAll = _registerAll,
            ReadEnvironment = _readEnvironment,
            SuffixAllPorts = _suffixAllPorts,
            AllowScriptChecks = _allowScriptChecks,
            Tags = TagList.Split(_tags),
            Namespaces = _namespaces,
            Rules = _rules,
            Mesh = _mesh,
        };
        TimeProvider time = surroundings.Time;
        PodSource source = SourceOf(_node, new WarningEvents(new EventRecorder(kube, Component, time, logger), time), host: null);
        bool agentWaits = _registratorWait > TimeSpan.Zero;
        var keeper = new ServiceReconciler(source, agent, time, logger)
        {
            Jobs = jobs,
            Catalog = new CatalogAgent(agent, _node),
            OnSynced = agentWaits ? token => agent.SendAsync(RegistratorApi.Synced(), token) : null,
        };
        StandIn? standIn = agentWaits ? new StandIn(token => agent.SendAsync(RegistratorApi.StandIn(), token), Follow, time, logger) : null;
        _source = source;
        _keeper = keeper;
        await WorkAsync(keeper, standIn, stop).ConfigureAwait(false);

        PodSource SourceOf(string node, WarningEvents? events, PodSource? host) =>
            new(kube, settings with { Node = node }, events, time, logger, host)
            {
                Gates = new ReadinessGates(new CatalogAgent(agent, node), OpenGate, events, time, logger),
            };

        Task OpenGate(V1Pod pod, CancellationToken token) => ReadinessGates.OpenAsync(kube, pod, time.GetUtcNow(), token);

        Task Follow(string node, CancellationToken token)
        {
            PodSource pods = SourceOf(node, events: null, host: source);
            var reconciler = new ServiceReconciler(pods, new CatalogAgent(agent, node), time, logger) { IsStandIn = true };
            return reconciler.RunAsync(surroundings.StandInLoops, token);
        }
    }

    /// <summary>Continues after the signal to stop for as long as the agent does, so that another node has time to stand in.</summary>
    private async Task WorkAsync(ServiceReconciler keeper, StandIn? standIn, CancellationToken stop)
    {
        using var end = new CancellationTokenSource(Timeout.InfiniteTimeSpan, surroundings.Time);
        await using CancellationTokenRegistration delayed = stop.Register(() => end.CancelAfter(_shutdownDelay));
        Task keeping = keeper.RunAsync(surroundings.Loops, end.Token);
        Task standingIn = standIn is null
            ? Task.CompletedTask
            : surroundings.StandInLoops.RunAsync(new Loop("stand-in", standIn.RunAsync), end.Token);
        await Task.WhenAll(keeping, standingIn).ConfigureAwait(false);
    }

    private string? Silence() => _source?.Silence is { } silence && silence > SilenceMax
        ? $"the watch of pods has been stuck for {silence.TotalMinutes:0} minutes"
        : null;

    /// <returns>What is wrong with the variable, or null.</returns>
    private string? ReadDuration(string variable, out TimeSpan value)
    {
        value = TimeSpan.Zero;
        return surroundings.Variable(variable) is not { Length: > 0 } text
            || (GoDuration.TryParse(text, out value, out _) && value >= TimeSpan.Zero && value <= DurationMax)
                ? null
                : $"{variable} must be a duration from 0s to {GoDuration.Format(DurationMax)}, not {GoText.Quote(text)}";
    }

    /// <summary>Waits for the API server: without it nothing can be registered anyway.</summary>
    private async Task<string> ReadClusterIdAsync(KubeApi kube, ILogger logger, CancellationToken stop)
    {
        var backoff = new ExponentialBackoff(TimeSpan.FromMilliseconds(500), TimeSpan.FromSeconds(5));
        int failures = 0;
        while (true)
        {
            try
            {
                V1Namespace? system = await kube.GetAsync(KubeResources.Namespaces, inNamespace: null, "kube-system", stop).ConfigureAwait(false);
                return system?.Metadata.Uid ?? throw new KubeConfigException("this cluster has no namespace kube-system: set -cluster-id");
            }
            catch (KubeApiException refused) when (refused.Code == HttpStatusCode.Forbidden)
            {
                throw new KubeConfigException("the namespace kube-system must not be read: allow it, or set -cluster-id: " + refused.Message, refused);
            }
            catch (Exception trouble) when (trouble is KubeApiException or HttpRequestException or TimeoutException or IOException)
            {
                _waitingFor = "the API server cannot be reached: " + trouble.Message;
                LogWaiting(logger, trouble.Message);
            }

            await Task.Delay(backoff.Pause(failures++), surroundings.Time, stop).ConfigureAwait(false);
        }
    }

    private FlagTable Flags()
    {
        var flags = new FlagTable();
        flags.Bool("allow-script-checks", "Let pods have checks that run commands on the agent", value => _allowScriptChecks = value);
        flags.Text("cluster-id", "What tells this cluster's services from another's (default: the UID of the namespace kube-system)", string.Empty, value => _clusterId = value);
        flags.Text("kubeconfig", "Outside of a cluster: the file that says how it is reached (default: as kubectl)", string.Empty, value => _kubeconfig = value);
        flags.CheckedText("listen", "Address for /metrics, /livez and /readyz, such as \":8504\"", value =>
            StatusServer.TryParse(value, out _listen) ? string.Empty : "no address:port");
        flags.CheckedText("mesh", "JSON: register the proxies of injected pods, with these identities", ParseMesh);
        flags.CheckedText("namespaces", "Comma list of the namespaces whose pods are registered (default: all)", value =>
        {
            _namespaces = [.. value.Split(',', StringSplitOptions.TrimEntries).Distinct(StringComparer.Ordinal)];
            return _namespaces.All(PodNames.IsDnsLabel) ? string.Empty : "not a list of namespaces";
        });
        flags.Text("node", "Whose pods (default: $NODE_NAME)", string.Empty, value => _node = value);
        flags.Bool("read-env", "Also take SERVICE_* from the containers' environment", value => _readEnvironment = value);
        flags.Bool("register-all", "Register pods that do not ask for it, too", value => _registerAll = value);
        flags.CheckedText("rules", "JSON list of the names, addresses and check targets that namespaces may register", value =>
        {
            _rules = RegistrationRules.TryParse(value, out string error);
            return error;
        });
        flags.Bool("suffix-all-ports", "Call the services of a pod with several ports NAME-PORT, the first one too", value => _suffixAllPorts = value);
        flags.Text("tags", "Comma list of tags for all services", string.Empty, value => _tags = value);
        return flags;
    }

    private string ParseMesh(string json)
    {
        try
        {
            _mesh = MeshIdentities.Parse(json);
            return string.Empty;
        }
        catch (JsonException invalid)
        {
            return invalid.Message;
        }
    }

    [LoggerMessage(31, LogLevel.Warning, "waiting for the Kubernetes API server: {Trouble}")]
    private static partial void LogWaiting(ILogger logger, string trouble);
}
