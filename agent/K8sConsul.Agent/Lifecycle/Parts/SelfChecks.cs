using System.Net;
using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Diagnostics;
using K8sConsul.Agent.Diagnostics.Observing;
using K8sConsul.Agent.Hosting;
using K8sConsul.Agent.Lifecycle.Preparing;
using K8sConsul.Agent.Reporting;
using K8sConsul.Agent.Telemetry;
using K8sConsul.Api.Tokens;
using K8sConsul.Metrics;
using K8sConsul.Outcomes;
using K8sConsul.Server.Settings;

namespace K8sConsul.Agent.Lifecycle.Parts;

/// <summary>Puts together what an agent finds out about itself without being asked.</summary>
internal static class SelfChecks
{
    private static readonly TimeSpan _probeInterval = TimeSpan.FromSeconds(10);

    /// <returns>Null without ACLs.</returns>
    public static LoopPart? Tokens(AgentContext agent, ITokenResolver resolver, DnsPort? dns)
    {
        if (!agent.Config.Acl.Enabled)
        {
            return null;
        }

        var watch = new TokenWatch(agent.Tokens, resolver, () => dns?.NotFound ?? default, agent.Jobs);
        return Probe("tokens", watch.CheckAsync, agent);
    }

    public static LoopPart Restart(AgentContext agent)
    {
        var check = new RestartCheck(() => agent.Config, agent.Sources, agent.Tls, agent.Time)
        {
            Job = agent.Jobs.Job(JobKinds.Configuration),
        };
        check.ReportTo(agent.Jobs);
        new ConfigMistakes(() => agent.Config).ReportTo(agent.Jobs);
        return agent.Loop("restart check", check.RunAsync);
    }

    public static LoopPart Ports(AgentContext agent)
    {
        AddressConfig addresses = agent.Config.Addresses;
        IPEndPoint[] api = [.. addresses.Http.Select(static listener => listener.Address).OfType<IPEndPoint>()];
        return Probe("port probes", new PortProbes(addresses.Dns, api, agent.Jobs, agent.Time).CheckAsync, agent);
    }

    public static LoopPart Duplicates(AgentContext agent, DuplicateMembers duplicates)
    {
        agent.Jobs.Probe(JobKinds.DuplicateAgent, duplicates.FindError);
        return Probe("duplicate members", duplicates.CheckAsync, agent);
    }

    /// <summary>For clients only. A server detects problems with its disk when it writes its Raft log.</summary>
    /// <returns>Null without a data directory.</returns>
    public static LoopPart? DataDirectory(AgentContext agent)
    {
        if (agent.Config.Identity.DataDirectory is not { Length: > 0 } directory)
        {
            return null;
        }

        var probe = new DataDirectoryProbe(directory, agent.Jobs.Job(JobKinds.DataDirectory));
        return Probe("data directory probe", probe.CheckAsync, agent);
    }

    /// <returns>Null if nobody collects the metrics, because the checks then are not worth their cost.</returns>
    public static LoopPart? Metrics(AgentContext agent, LocalObserver observer)
    {
        MetricsRegistry registry = agent.Telemetry.Registry;
        JobMetrics.Register(registry, agent.Jobs);
        registry.Gauge("agent.tls.cert.expiry", () => SecondsLeft(agent));
        if (!AgentTelemetry.IsGathered(agent.Config.Telemetry))
        {
            return null;
        }

        var monitor = new StatusMonitor(observer.ObserveAsync, new StatusMetrics(registry), agent.Time, agent.Logger);
        return agent.Loop("status metrics", monitor.RunAsync);
    }

    /// <summary>Each probe has its own loop, so one that hangs delays no other.</summary>
    private static LoopPart Probe(string name, Func<CancellationToken, Task> check, AgentContext agent) => agent.Loop(name, async stop =>
    {
        while (true)
        {
            await Task.Delay(_probeInterval, agent.Time, stop).ConfigureAwait(false);
            await check(stop).ConfigureAwait(false);
        }
    });

    private static float? SecondsLeft(AgentContext agent) => agent.Tls.Validity()
        .Where(static certificate => certificate.Kind != CertificateValidity.AgentCa)
        .Min(certificate => (float?)(certificate.NotAfter - agent.Time.GetUtcNow()).TotalSeconds);
}
