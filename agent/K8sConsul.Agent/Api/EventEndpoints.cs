using System.Globalization;
using K8sConsul.Acl;
using K8sConsul.Agent.Events;
using K8sConsul.Agent.Membership;
using K8sConsul.Api;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Go;
using K8sConsul.Timing;

namespace K8sConsul.Agent.Api;

/// <summary><c>/v1/event</c>: fires events, and lists those that this agent has seen.</summary>
internal sealed class EventEndpoints(IAgentControl agent, IClusterApi cluster, UserEvents events, TimeProvider time)
{
    /// <summary>Bounds what is read into memory. Gossip has a lower limit, which its error names.</summary>
    private const long PayloadBytesMax = 64 * 1024;

    /// <summary>Of a blocking query, and what it takes without <c>?wait</c>.</summary>
    private static readonly TimeSpan _longestWait = TimeSpan.FromMinutes(10);

    public IEnumerable<ApiRoute> Routes()
    {
        yield return FireRoute();
        yield return new ApiRoute("/v1/event/list", new ApiOperation("GET", ApiScope.Agent, Permission.Filtered(AclResource.Event), ListAsync));
    }

    private ApiRoute FireRoute()
    {
        var fires = Permission.To(AclAccess.Write, AclResource.Event, static request => request.Argument);
        return new ApiRoute("/v1/event/fire/", new ApiOperation("PUT", ApiScope.Agent, fires, FireAsync))
        {
            BodyBytesMax = PayloadBytesMax,
        };
    }

    private async ValueTask<ApiResponse> FireAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        if (request.Argument.Length == 0)
        {
            throw ApiRefusedException.BadRequest("Missing name");
        }

        // Only servers fire events: a client agent may have no ACL settings, or a token cache that is out of date.
        if (!agent.Self.IsServer || (request.Query["dc"] is { Length: > 0 } datacenter && datacenter != agent.Self.Datacenter))
        {
            return await cluster.InvokeAgentRouteAsync(request, FireRoute(), cancellationToken).ConfigureAwait(false);
        }

        var fired = new UserEvent
        {
            Id = Guid.NewGuid().ToString("D", CultureInfo.InvariantCulture),
            Name = request.Argument,
            Payload = [.. request.Body.Span],
            NodeFilter = request.Query["node"],
            ServiceFilter = request.Query["service"],
            TagFilter = request.Query["tag"],
        };
        if (EventFilters.MistakeOf(fired) is { } mistake)
        {
            throw ApiRefusedException.Failed(mistake);
        }

        try
        {
            await agent.Lan.SendUserEventAsync(UserEvent.GossipPrefix + fired.Name, fired.Encode(), coalesce: false, cancellationToken).ConfigureAwait(false);
        }
        catch (GossipException refusal)
        {
            throw ApiRefusedException.Failed(GoMultiError.Text([$"error broadcasting event to segment \"\": {refusal.Message}"]));
        }

        return ApiResponse.Json(request, json => Write(json, fired));
    }

    private async ValueTask<ApiResponse> ListAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        Authorizer authorizer = request.Authorizer;
        var options = ReadOptions.Parse(request);
        TimeSpan wait = options.Wait <= TimeSpan.Zero || options.Wait > _longestWait ? _longestWait : options.Wait;
        using var longest = new Deadline(wait, time, cancellationToken);
        while (true)
        {
            EventsSeen seen = events.Seen;
            UserEvent[] listed = [.. seen.Events.Where(fired => IsWanted(request, authorizer, fired))];
            ulong index = listed.Length == 0 ? 1 : Contracts.Model.UserEvent.IndexOf(listed[^1].Id);

            // The index is no number that grows: whoever has another one has not seen this list.
            if (index == options.MinIndex && !longest.Token.IsCancellationRequested)
            {
                try
                {
                    await seen.Next.WaitAsync(longest.Token).ConfigureAwait(false);
                }
                catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
                {
                    // The wait is over: the same answer again.
                }

                continue;
            }

            return ApiResponse.Json(request, json =>
            {
                json.BeginArray();
                foreach (UserEvent fired in listed)
                {
                    Write(json, fired);
                }

                json.EndArray();
            }).WithHeader("X-Consul-Index", index.ToString(CultureInfo.InvariantCulture));
        }
    }

    private static bool IsWanted(ApiRequest request, Authorizer authorizer, UserEvent fired) =>
        authorizer.May(AclAccess.Read, AclResource.Event, fired.Name)
        && (request.Query["name"] is { Length: 0 } || string.Equals(request.Query["name"], fired.Name, StringComparison.Ordinal));

    private static void Write(GoJsonWriter json, UserEvent fired)
    {
        json.BeginObject();
        json.Name("ID"u8);
        json.String(fired.Id);
        json.Name("Name"u8);
        json.String(fired.Name);
        json.Name("Payload"u8);
        if (fired.Payload.IsEmpty)
        {
            json.Null();
        }
        else
        {
            json.Base64(fired.Payload.AsSpan());
        }

        json.Name("NodeFilter"u8);
        json.String(fired.NodeFilter);
        json.Name("ServiceFilter"u8);
        json.String(fired.ServiceFilter);
        json.Name("TagFilter"u8);
        json.String(fired.TagFilter);
        json.Name("Version"u8);
        json.Number(fired.Version);
        json.Name("LTime"u8);
        json.Number(fired.Time);
        json.EndObject();
    }
}
