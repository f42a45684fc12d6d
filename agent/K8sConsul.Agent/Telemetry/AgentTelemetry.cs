using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Hosting;
using K8sConsul.Contracts;
using K8sConsul.Loops;
using K8sConsul.Metrics;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Agent.Telemetry;

/// <summary>The agent's metrics as its configuration wants them: the registry, the runtime's own figures, and who is told.</summary>
internal sealed class AgentTelemetry : IAgentPart
{
    private readonly LoopOwner _loops;
    private readonly TimeProvider _time;
    private readonly IReadOnlyList<MetricsPusher> _pushers;
    private readonly LoopPart? _host;
    private RuntimeMetrics? _runtime;

    public AgentTelemetry(TelemetryConfig config, LoopOwner loops, TimeProvider time, ILogger logger)
    {
        _loops = loops;
        _time = time;
        Registry = new MetricsRegistry(Options(config), time);
        Registry.Gauge("version", static () => 1, new MetricLabel("version", ConsulVersion.Number), new MetricLabel("pre_release", ""));
        _host = config.HostMetricsPath is { } path
            ? new LoopPart(loops, new Loop("host metrics", new HostMetrics(Registry, path, time, logger).RunAsync))
            : null;
        _pushers = [.. Pushers(config, time, logger)];
        if (_pushers.Count > 0)
        {
            Registry.Sink = new Fanout(_pushers);
        }
    }

    public string Name => "metrics";

    public MetricsRegistry Registry { get; }

    public Task StartAsync(CancellationToken cancellationToken)
    {
        _runtime = new RuntimeMetrics(Registry, _time);
        Registry.Start();
        foreach (MetricsPusher pusher in _pushers)
        {
            pusher.Start(_loops);
        }

        return _host?.StartAsync(cancellationToken) ?? Task.CompletedTask;
    }

    /// <summary>Only the prefix filter follows a reload, as in Consul.</summary>
    public void Reconfigure(TelemetryConfig config) => Registry.Use(Filter(config));

    public async Task StopAsync()
    {
        await (_host?.StopAsync() ?? Task.CompletedTask).ConfigureAwait(false);
        _runtime?.Dispose();
        Registry.Dispose();
        foreach (MetricsPusher pusher in _pushers)
        {
            await pusher.DisposeAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Whether the metrics are sent somewhere, or can be scraped.</summary>
    public static bool IsGathered(TelemetryConfig config) => config.PrometheusRetentionTime > TimeSpan.Zero
        || config.StatsdAddress.Length > 0
        || config.StatsiteAddress.Length > 0
        || config.DogstatsdAddress.Length > 0;

    /// <summary>Consul tells the host's name only where metrics of many hosts come together.</summary>
    internal static MetricsOptions Options(TelemetryConfig config)
    {
        return new MetricsOptions
        {
            Prefix = config.MetricsPrefix,
            HostName = IsGathered(config) && !config.DisableHostname ? Environment.MachineName : string.Empty,
            Filter = Filter(config),
            PrometheusRetention = config.PrometheusRetentionTime,
        };
    }

    private static PrefixFilter Filter(TelemetryConfig config) => new(config.AllowedPrefixes, config.BlockedPrefixes, config.FilterDefault);

    private static IEnumerable<MetricsPusher> Pushers(TelemetryConfig config, TimeProvider time, ILogger logger)
    {
        if (config.StatsiteAddress.Length > 0)
        {
            yield return new MetricsPusher(new StatsdLines(), new TcpLineTransport(config.StatsiteAddress), time, logger);
        }

        if (config.StatsdAddress.Length > 0)
        {
            yield return new MetricsPusher(new StatsdLines(), new UdpLineTransport(config.StatsdAddress, packsLines: true), time, logger);
        }

        if (config.DogstatsdAddress.Length > 0)
        {
            MetricsOptions options = Options(config);
            yield return new MetricsPusher(
                new DogStatsdLines(options.Prefix, options.HostName, config.DogstatsdTags),
                new UdpLineTransport(config.DogstatsdAddress, packsLines: false),
                time,
                logger);
        }
    }

    private sealed class Fanout(IReadOnlyList<MetricsPusher> pushers) : IMetricsSink
    {
        public void Observed(Instrument instrument, float value)
        {
            foreach (MetricsPusher pusher in pushers)
            {
                pusher.Observed(instrument, value);
            }
        }
    }
}
