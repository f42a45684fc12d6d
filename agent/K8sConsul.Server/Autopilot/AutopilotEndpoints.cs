using System.Globalization;
using K8sConsul.Api;
using K8sConsul.Api.Json;
using K8sConsul.Clustering.Autopilot;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Go;
using K8sConsul.Gossip;
using K8sConsul.Server.Consensus;
using K8sConsul.State;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Autopilot;

/// <summary><c>/v1/operator/autopilot/…</c></summary>
public sealed class AutopilotEndpoints(ICommandLog log, StateStore store, Func<ClusterHealth> health)
{
    /// <summary>The <c>LastContact</c> that is shown for a server that did not respond.</summary>
    private static readonly GoDuration UnknownContact = new(-1);

    internal ValueTask<ApiResponse> ConfigurationAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        AutopilotRecord config = store.Current.Autopilot ?? throw ApiRefusedException.Failed("autopilot config not initialized yet");
        return ValueTask.FromResult(ApiResponse.Json(request, json => Write(json, config)));
    }

    internal async ValueTask<ApiResponse> ConfigureAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        AutopilotRecord config;
        try
        {
            config = Decode(request.Body.Span);
        }
        catch (GoJsonException error)
        {
            throw ApiRefusedException.BadRequest("Bad request: Error parsing autopilot config: " + error.Message);
        }

        bool isConditional = request.Query.Has("cas");
        if (isConditional)
        {
            config = config with
            {
                ModifyIndex = QueryNumber.TryParse(request.Query["cas"], out ulong index, out string? error)
                    ? index
                    : throw ApiRefusedException.BadRequest("Bad request: Error parsing cas value: " + error),
            };
        }

        ApplyOutcome outcome = await log.ApplyAsync(new AutopilotCommand(config, isConditional)).ConfigureAwait(false);
        return ApiResponse.Json(request, outcome.Result.Succeeded);
    }

    /// <summary>
    /// An unhealthy cluster gets status 429 with the same body, because load balancers and scripts check only the status.
    /// </summary>
    internal ValueTask<ApiResponse> HealthAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        _ = ReadOptions.Parse(request);
        ClusterHealth now = health();
        return ValueTask.FromResult(now.IsHealthy
            ? ApiResponse.Json(request, json => Write(json, now))
            : ApiResponse.Json(request, json => Write(json, now), status: 429, ApiResponse.TextType));
    }

    internal ValueTask<ApiResponse> StateAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        _ = ReadOptions.Parse(request);
        ClusterHealth now = health();
        return ValueTask.FromResult(ApiResponse.Json(request, json => WriteState(json, now, store.Current)));
    }

    private static void Write(GoJsonWriter json, AutopilotRecord config)
    {
        json.BeginObject();
        json.Name("CleanupDeadServers"u8);
        json.Bool(config.CleanupDeadServers);
        json.Name("LastContactThreshold"u8);
        json.String(config.LastContactThreshold.ToString());
        json.Name("MaxTrailingLogs"u8);
        json.Number(config.MaxTrailingLogs);
        json.Name("MinQuorum"u8);
        json.Number(config.MinQuorum);
        json.Name("ServerStabilizationTime"u8);
        json.String(config.ServerStabilizationTime.ToString());
        json.Name("RedundancyZoneTag"u8);
        json.String(config.RedundancyZoneTag);
        json.Name("DisableUpgradeMigration"u8);
        json.Bool(config.DisableUpgradeMigration);
        json.Name("UpgradeVersionTag"u8);
        json.String(config.UpgradeVersionTag);
        json.Name("CreateIndex"u8);
        json.Number(config.CreateIndex);
        json.Name("ModifyIndex"u8);
        json.Number(config.ModifyIndex);
        json.EndObject();
    }

    private static void Write(GoJsonWriter json, ClusterHealth cluster)
    {
        json.BeginObject();
        json.Name("Healthy"u8);
        json.Bool(cluster.IsHealthy);
        json.Name("FailureTolerance"u8);
        json.Number(cluster.FailureTolerance);
        json.Name("Servers"u8);
        if (cluster.Servers.Count == 0)
        {
            json.Null();
            json.EndObject();
            return;
        }

        json.BeginArray();
        foreach (ServerHealth server in cluster.Servers)
        {
            json.BeginObject();
            WriteIdentity(json, server);
            json.Name("SerfStatus"u8);
            json.String((server.Status ?? MemberStatus.None).ToConsulText());
            json.Name("Version"u8);
            json.String(server.Version);
            json.Name("Leader"u8);
            json.Bool(server.IsLeader);
            WriteStats(json, server);
            json.Name("Healthy"u8);
            json.Bool(server.IsHealthy);
            json.Name("Voter"u8);
            json.Bool(server.IsVoter);
            json.Name("StableSince"u8);
            json.String(TimeText(server.StableSince));
            json.EndObject();
        }

        json.EndArray();
        json.EndObject();
    }

    private static void WriteState(GoJsonWriter json, ClusterHealth cluster, StateSnapshot state)
    {
        json.BeginObject();
        json.Name("Healthy"u8);
        json.Bool(cluster.IsHealthy);
        json.Name("FailureTolerance"u8);
        json.Number(cluster.FailureTolerance);

        // The two tolerances differ only with redundancy zones, which we do not have.
        json.Name("OptimisticFailureTolerance"u8);
        json.Number(cluster.FailureTolerance);
        json.Name("Servers"u8);
        json.BeginObject();
        foreach (ServerHealth server in cluster.Servers)
        {
            json.Name(server.Id.Value!);
            json.BeginObject();
            WriteIdentity(json, server);
            json.Name("NodeStatus"u8);
            json.String((server.Status ?? MemberStatus.None).ToConsulText());
            json.Name("Version"u8);
            json.String(server.Version);
            json.Name("Release"u8);
            json.String(server.Release);
            WriteStats(json, server);
            json.Name("Healthy"u8);
            json.Bool(server.IsHealthy);
            json.Name("StableSince"u8);
            json.String(TimeText(server.StableSince));
            json.Name("Status"u8);
            json.String(server.IsLeader ? "leader" : server.IsVoter ? "voter" : "non-voter");
            json.Name("Meta"u8);
            RecordJson.WriteMap(json, server.Name.Length == 0 ? null : state.Node(server.Name)?.Meta);
            json.Name("NodeType"u8);
            json.String(server.IsVoter || server.WantsVote ? "voter" : "read-replica");
            json.EndObject();
        }

        json.EndObject();
        json.Name("Leader"u8);
        json.String(cluster.Servers.FirstOrDefault(server => server.IsLeader)?.Id.Value ?? string.Empty);
        json.Name("Voters"u8);
        RecordJson.WriteTexts(json, [.. cluster.Servers.Where(server => server.IsVoter).Select(server => server.Id.Value!)]);
        json.EndObject();
    }

    private static void WriteIdentity(GoJsonWriter json, ServerHealth server)
    {
        json.Name("ID"u8);
        json.String(server.Id.Value);
        json.Name("Name"u8);
        json.String(server.Name);
        json.Name("Address"u8);
        json.String(server.Address);
    }

    private static void WriteStats(GoJsonWriter json, ServerHealth server)
    {
        json.Name("LastContact"u8);
        json.String(LastContactOf(server).ToString());
        json.Name("LastTerm"u8);
        json.Number(server.Stats?.LastEntry.Term.Value ?? 0);
        json.Name("LastIndex"u8);
        json.Number(server.Stats?.LastEntry.Index.Value ?? 0);
    }

    /// <summary>
    /// The leader shows zero, as in Consul. The age of its data is above zero whenever autopilot has looked between a commit and its
    /// application on a busy machine. That age still decides its health.
    /// </summary>
    internal static GoDuration LastContactOf(ServerHealth server)
    {
        if (server.Stats?.LastContact is not { } age)
        {
            return UnknownContact;
        }

        return server.IsLeader ? GoDuration.Zero : GoDuration.FromTimeSpan(age);
    }

    /// <summary>Rounds to the second. Null becomes Go's zero time.</summary>
    private static string TimeText(DateTimeOffset? time) =>
        (time?.AddMilliseconds(500).UtcDateTime ?? default).ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture);

    /// <summary>A write replaces the whole configuration: a field that the body omits becomes zero, not its default.</summary>
    private static AutopilotRecord Decode(ReadOnlySpan<byte> body)
    {
        var config = new AutopilotRecord
        {
            CleanupDeadServers = false, LastContactThreshold = default, MaxTrailingLogs = 0, ServerStabilizationTime = default,
        };
        foreach ((string name, GoJsonValue value) in JsonDecode.Object(body, "api.AutopilotConfiguration").Members)
        {
            config = name.ToLowerInvariant() switch
            {
                "cleanupdeadservers" => config with { CleanupDeadServers = JsonDecode.Bool(value, "AutopilotConfiguration.CleanupDeadServers") },
                "lastcontactthreshold" => config with { LastContactThreshold = Duration(value) },
                "maxtrailinglogs" => config with { MaxTrailingLogs = JsonDecode.UInt(value, "AutopilotConfiguration.MaxTrailingLogs") },
                "minquorum" => config with { MinQuorum = JsonDecode.UInt(value, "AutopilotConfiguration.MinQuorum", "uint") },
                "serverstabilizationtime" => config with { ServerStabilizationTime = Duration(value) },
                "redundancyzonetag" => config with { RedundancyZoneTag = JsonDecode.Text(value, "AutopilotConfiguration.RedundancyZoneTag") },
                "disableupgrademigration" => config with { DisableUpgradeMigration = JsonDecode.Bool(value, "AutopilotConfiguration.DisableUpgradeMigration") },
                "upgradeversiontag" => config with { UpgradeVersionTag = JsonDecode.Text(value, "AutopilotConfiguration.UpgradeVersionTag") },
                "createindex" => config with { CreateIndex = JsonDecode.UInt(value, "AutopilotConfiguration.CreateIndex") },
                "modifyindex" => config with { ModifyIndex = JsonDecode.UInt(value, "AutopilotConfiguration.ModifyIndex") },
                _ => throw JsonDecode.Unknown(name),
            };
        }

        return config;
    }

    /// <summary>Reads Consul's <c>ReadableDuration</c>: a duration string, or any other value parsed as a number of nanoseconds.</summary>
    private static GoDuration Duration(GoJsonValue value)
    {
        switch (value.Kind)
        {
            case GoJsonKind.Null:
                return default;
            case GoJsonKind.String:
                return GoDuration.TryParse(value.Text, out GoDuration duration, out string error) ? duration : throw new GoJsonException(error);
            case GoJsonKind.Number:
                double number = double.Parse(value.Text, CultureInfo.InvariantCulture);
                return double.IsFinite(number) ? new GoDuration((long)number) : throw NotANumber(value.Text, "value out of range");
            default:
                throw NotANumber(value.Kind == GoJsonKind.Bool ? value.Bool ? "true" : "false" : value.Kind == GoJsonKind.Array ? "[]" : "{}", "invalid syntax");
        }
    }

    private static GoJsonException NotANumber(string text, string why) => new($"strconv.ParseFloat: parsing {GoText.Quote(text)}: {why}");
}
