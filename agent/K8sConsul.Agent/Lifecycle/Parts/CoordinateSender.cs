using System.Text;
using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Membership;
using K8sConsul.Api;
using K8sConsul.Api.Json;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Gossip;
using K8sConsul.Logging;
using K8sConsul.State.Records;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Agent.Lifecycle.Parts;

/// <summary>Tells the servers now and then where this node lies in the network.</summary>
internal sealed partial class CoordinateSender(AgentContext agent, GossipPool lan, IClusterApi cluster)
{
    private readonly ILogger _logger = agent.Logger;

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        if (agent.Config.Gossip.DisableCoordinates)
        {
            return;
        }

        while (true)
        {
            TimingConfig timing = agent.Config.Timing;
            var interval = TimeSpan.FromSeconds(Math.Max(timing.CoordinateIntervalMin.TotalSeconds, lan.Members.Count / timing.CoordinateRateTarget));
            await Task.Delay(interval + AgentContext.Stagger(interval), agent.Time, cancellationToken).ConfigureAwait(false);
            if (lan.IdentityRefusal is null)
            {
                await SendAsync(cancellationToken).ConfigureAwait(false);
            }
        }
    }

    private async Task SendAsync(CancellationToken cancellationToken)
    {
        Coordinate own = lan.Coordinate;
        using var body = new PooledBuffer();
        RecordJson.WriteCoordinate(new GoJsonWriter(body, pretty: false), new CoordinateRecord
        {
            Node = agent.Source.Node,
            Vec = [.. own.Vec],
            Error = own.Error,
            Adjustment = own.Adjustment,
            Height = own.Height,
        });
        using ApiResponse answer = await cluster.InvokeAsync(
            new ApiRequest { Method = "PUT", Path = "/v1/coordinate/update", Body = body.Memory, Source = agent.Source, Token = agent.Tokens.Agent },
            cancellationToken).ConfigureAwait(false);
        if (answer.Status != 200)
        {
            LogFailed(Encoding.UTF8.GetString(answer.Body.Span));
        }
    }

    [LoggerMessage(LogEvents.CoordinateUpdateFailed, LogLevel.Error, "Coordinate update error: error={Error}")]
    private partial void LogFailed(string error);
}
