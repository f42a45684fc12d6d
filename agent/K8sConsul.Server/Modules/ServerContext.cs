using K8sConsul.Api;
using K8sConsul.Outcomes;
using K8sConsul.Server.Clocks;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Reading;
using K8sConsul.Server.Settings;
using K8sConsul.Server.Telemetry;
using K8sConsul.Server.Writes;
using K8sConsul.State;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.Modules;

/// <summary>The parts of a server from which a module builds its endpoints and leader duties.</summary>
/// <param name="Log">For commands of the origin <see cref="WriteOrigin.Request"/>.</param>
/// <param name="LeaderLog">For those of <see cref="WriteOrigin.Leader"/>.</param>
/// <param name="SendToPrimary">Sends a request to the primary datacenter. A transport failure becomes a response with status 500.</param>
/// <param name="Clock">Confirms the wall clock for whatever is deleted or replaced because of its age.</param>
internal sealed record ServerContext(
    ConsulServerOptions Options,
    StateStore Store,
    StateReader Reader,
    ICommandLog Log,
    ICommandLog LeaderLog,
    FormatGate Formats,
    ApiHandler SendToPrimary,
    TimeProvider Time,
    ClockGuard Clock,
    ILoggerFactory Loggers,
    ServerMetrics Metrics)
{
    /// <summary>The source of this server's own requests.</summary>
    public ApiSource Source => new(Options.NodeName, Options.Datacenter, string.Empty);

    public JobBoard Jobs => Options.Jobs;
}
