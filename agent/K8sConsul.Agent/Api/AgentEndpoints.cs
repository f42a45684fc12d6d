using System.Globalization;
using K8sConsul.Acl;
using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Membership;
using K8sConsul.Agent.Telemetry;
using K8sConsul.Api;
using K8sConsul.Api.Filtering;
using K8sConsul.Api.Json;
using K8sConsul.Contracts;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Gossip;
using K8sConsul.Logging;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Agent.Api;

/// <summary>The agent as a whole: <c>/v1/agent/self</c>, version, members, join, leave, reload, monitor.</summary>
internal sealed class AgentEndpoints(IAgentControl agent, LogHub logs, ApiHandler forceLeave, TimeProvider time)
{
    public IEnumerable<ApiRoute> Routes()
    {
        var reads = Permission.To(AclAccess.Read, AclResource.Agent, _ => agent.Self.NodeName);
        var writes = Permission.To(AclAccess.Write, AclResource.Agent, _ => agent.Self.NodeName);
        yield return new ApiRoute("/v1/agent/self", new ApiOperation("GET", ApiScope.Agent, reads, SelfAsync));
        yield return LocalServiceEndpoints.Route("/v1/agent/version", "GET", Permission.Open, Version);
        yield return LocalServiceEndpoints.Route("/v1/agent/members", "GET", Permission.Filtered(AclResource.Node), Members);
        yield return new ApiRoute("/v1/agent/join/", new ApiOperation("PUT", ApiScope.Agent, writes, JoinAsync));
        yield return new ApiRoute("/v1/agent/leave", new ApiOperation("PUT", ApiScope.Agent, writes, LeaveAsync));
        yield return new ApiRoute("/v1/agent/force-leave/", new ApiOperation("PUT", ApiScope.Agent, Permission.To(AclAccess.Write, AclResource.Operator), forceLeave));
        yield return new ApiRoute("/v1/agent/reload", new ApiOperation("PUT", ApiScope.Agent, writes, ReloadAsync));
        yield return LocalServiceEndpoints.Route("/v1/agent/monitor", "GET", reads, Monitor);
        yield return new ApiRoute(
            "/v1/agent/host",
            new ApiOperation("GET", ApiScope.Agent, Permission.To(AclAccess.Read, AclResource.Operator), HostAsync));
    }

    private ValueTask<ApiResponse> HostAsync(ApiRequest request, CancellationToken cancellationToken) =>
        HostInformation.AnswerAsync(request, time, cancellationToken);

    private async ValueTask<ApiResponse> SelfAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        SortedDictionary<string, SortedDictionary<string, string>> stats = await agent.StatsAsync().ConfigureAwait(false);
        SelfDescription self = agent.Self;
        return ApiResponse.Json(request, json =>
        {
            json.BeginObject();
            json.Name("Config"u8);
            json.BeginObject();
            json.Name("Datacenter"u8);
            json.String(self.Datacenter);
            json.Name("PrimaryDatacenter"u8);
            json.String(self.PrimaryDatacenter);
            json.Name("NodeName"u8);
            json.String(self.NodeName);
            json.Name("NodeID"u8);
            json.String(self.NodeId);
            json.Name("Revision"u8);
            json.String(self.Revision);
            json.Name("Server"u8);
            json.Bool(self.IsServer);
            json.Name("Version"u8);
            json.String(self.Version);
            json.Name("BuildDate"u8);
            json.String(ConsulVersion.BuildDate);
            json.EndObject();
            json.Name("DebugConfig"u8);
            PlainJson.Write(json, agent.DebugConfig());
            json.Name("Coord"u8);
            WriteCoordinate(json, self.CoordinatesEnabled ? agent.Lan.Coordinate : null);
            json.Name("Member"u8);
            MemberJson.Write(json, agent.LocalMember);
            json.Name("Stats"u8);
            PlainJson.Write(json, stats);
            json.Name("Meta"u8);
            PlainJson.Write(json, Sorted.Of(self.Meta));
            json.EndObject();
        });
    }

    private ApiResponse Version(ApiRequest request) => ApiResponse.Json(request, json =>
    {
        json.BeginObject();
        json.Name("SHA"u8);
        json.String(agent.Self.Revision);
        json.Name("BuildDate"u8);
        json.String(ConsulVersion.BuildDate);
        json.Name("HumanVersion"u8);
        json.String(agent.Self.Version);
        json.Name("FIPS"u8);
        json.String(string.Empty);
        json.Name("K8sConsulVersion"u8);
        json.String(ConsulVersion.Product);
        json.EndObject();
    });

    private static void WriteCoordinate(GoJsonWriter json, Coordinate? coordinate)
    {
        if (coordinate is null)
        {
            json.Null();
            return;
        }

        RecordJson.WriteCoordinate(json, coordinate.Vec.AsSpan(), coordinate.Error, coordinate.Adjustment, coordinate.Height);
    }

    private ApiResponse Members(ApiRequest request)
    {
        bool wan = request.Query["wan"].Length > 0;
        string segment = request.Query["segment"];
        if (wan && segment.Length > 0 && segment != "_all")
        {
            throw ApiRefusedException.BadRequest("Cannot provide a segment with wan=true");
        }

        if (segment.Length > 0 && segment != "_all")
        {
            throw ApiRefusedException.Failed("Network segments are not supported in this version of Consul");
        }

        MemberList? members = wan ? agent.Wan?.Members : agent.Lan.Members;
        Authorizer authorizer = request.Authorizer;
        Predicate<Member>? matches = FilterSchemas.Bind(MemberJson.Selectors, request);
        return ApiResponse.Json(request, json =>
        {
            if (members is null)
            {
                json.Null();
                return;
            }

            List<Member> shown =
            [
                .. members.All.Where(member => authorizer.May(AclAccess.Read, AclResource.Node, member.Name))
                    .Where(member => matches?.Invoke(member) != false),
            ];
            RecordJson.WriteList(json, shown, MemberJson.Write);
        });
    }

    private async ValueTask<ApiResponse> JoinAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        // The error of a failed name lookup would repeat the entry, with its credentials.
        if (!JoinEntry.IsAddress(request.Argument))
        {
            throw ApiRefusedException.Failed("Only an address can be joined here. Put provider= or exec= into the agent's retry_join");
        }

        bool wan = request.Query["wan"].Length > 0;
        GossipPool pool = wan
            ? agent.Wan ?? throw ApiRefusedException.Failed("Must be a server to join WAN cluster")
            : agent.Lan;
        JoinResult result = await pool.JoinAsync([request.Argument], ignoreOldEvents: true, cancellationToken).ConfigureAwait(false);
        return result.Succeeded ? ApiResponse.Empty() : ApiResponse.Text(500, result.ErrorText);
    }

    /// <summary>PUT: answers when the cluster knows that this agent has left; then the process ends.</summary>
    private async ValueTask<ApiResponse> LeaveAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        try
        {
            await agent.LeaveAsync().ConfigureAwait(false);
            return new ApiResponse { Resource = new StopWhenAnswered(agent) };
        }
        catch (AgentFailedException failure)
        {
            return ApiResponse.Text(500, failure.Message);
        }
    }

    /// <summary>The answer is disposed of when it was sent, or nobody was left to read it.</summary>
    private sealed class StopWhenAnswered(IAgentControl agent) : IDisposable
    {
        public void Dispose() => agent.Stop();
    }

    private async ValueTask<ApiResponse> ReloadAsync(ApiRequest request, CancellationToken cancellationToken) =>
        await agent.ReloadAsync(cancellationToken).ConfigureAwait(false) is { } error
            ? ApiResponse.Text(500, error)
            : ApiResponse.Empty().WithWarnings(agent.ReloadWarnings);

    /// <summary>The log as it is written, until the client goes. Headers leave at once.</summary>
    private ApiResponse Monitor(ApiRequest request)
    {
        string text = request.Query["loglevel"] is { Length: > 0 } given ? given : "INFO";
        if (!LogLevels.TryParse(text, out LogLevel level))
        {
            throw ApiRefusedException.BadRequest(string.Create(CultureInfo.InvariantCulture, $"Bad request: Unknown log level: {text}"));
        }

        bool asJson = request.Query.Has("logjson");
        return new ApiResponse
        {
            IsEndless = true,
            Stream = async (output, stop) =>
            {
                using LogSubscription subscription = logs.Subscribe(level, asJson);
                await output.FlushAsync(stop).ConfigureAwait(false);
                await foreach (string line in subscription.Lines.ReadAllAsync(stop).ConfigureAwait(false))
                {
                    await output.WriteAsync(System.Text.Encoding.UTF8.GetBytes(line.EndsWith('\n') ? line : line + "\n"), stop).ConfigureAwait(false);
                    await output.FlushAsync(stop).ConfigureAwait(false);
                }
            },
        };
    }
}
