using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using K8sConsul.Acl;
using K8sConsul.Agent.Membership;
using K8sConsul.Api;
using K8sConsul.Api.Json;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Go;
using K8sConsul.Gossip;

namespace K8sConsul.Agent.Api;

/// <summary>
/// <c>/v1/operator/keyring</c>: the keys with which gossip is encrypted, of the WAN pool, the own LAN pool, and the LAN pools of the other
/// datacenters. Those are asked by the same call, which to them is one from afar and concerns their LAN pool alone.
/// </summary>
internal sealed class KeyringEndpoints(IAgentControl agent, IClusterApi cluster)
{
    private const int RelayFactorMax = 5;

    /// <summary>Before each of several errors that an answer tells.</summary>
    private const string ErrorMark = "\t* ";

    public IEnumerable<ApiRoute> Routes() => [Route()];

    private ApiRoute Route()
    {
        var writes = Permission.To(AclAccess.Write, AclResource.Keyring);
        return new ApiRoute(
            "/v1/operator/keyring",
            new ApiOperation("GET", ApiScope.Agent, Permission.To(AclAccess.Read, AclResource.Keyring), ListAsync),
            new ApiOperation("POST", ApiScope.Agent, writes, (request, stop) => WriteAsync(request, static (pool, key, relay, stop) => pool.InstallKeyAsync(key, relay, stop), stop)),
            new ApiOperation("PUT", ApiScope.Agent, writes, (request, stop) => WriteAsync(request, static (pool, key, relay, stop) => pool.UseKeyAsync(key, relay, stop), stop)),
            new ApiOperation("DELETE", ApiScope.Agent, writes, (request, stop) => WriteAsync(request, static (pool, key, relay, stop) => pool.RemoveKeyAsync(key, relay, stop), stop)));
    }

    private async ValueTask<ApiResponse> ListAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        int relayFactor = RelayFactor(request);
        bool isLocalOnly = Flag(request, "local-only");
        List<(bool IsWan, string Datacenter, KeyringAnswer Answer)> answers = [];
        List<string> errors = [];
        foreach ((bool isWan, GossipPool pool) in Pools(isLocalOnly || request.IsFromRemoteDatacenter))
        {
            KeyringAnswer answer = await AskAsync(isWan, () => pool.ListKeysAsync(relayFactor, cancellationToken), errors).ConfigureAwait(false);
            answers.Add((isWan, agent.Self.Datacenter, answer));
        }

        if (!isLocalOnly)
        {
            answers.AddRange(
                (await AskOthersAsync(request, errors, cancellationToken).ConfigureAwait(false)).Select(static other => (false, other["Datacenter"].Text, Read(other))));
        }

        ThrowIfAny(errors);
        return ApiResponse.Json(request, json =>
        {
            json.BeginArray();
            foreach ((bool isWan, string datacenter, KeyringAnswer answer) in answers)
            {
                Write(json, isWan, datacenter, answer);
            }

            json.EndArray();
        });
    }

    private async ValueTask<ApiResponse> WriteAsync(
        ApiRequest request, Func<GossipPool, string, int, CancellationToken, Task<KeyringAnswer>> write, CancellationToken cancellationToken)
    {
        int relayFactor = RelayFactor(request);
        if (Flag(request, "local-only"))
        {
            throw ApiRefusedException.BadRequest("Bad request: Invalid use of local-only: local-only can only be set for list requests");
        }

        string key = KeyOf(request);
        bool removesUnknown = request.Method == "DELETE" && !agent.Lan.LocalKeys.Contains(key, StringComparer.Ordinal);
        List<string> errors = [];
        foreach ((bool isWan, GossipPool pool) in Pools(isLocalOnly: request.IsFromRemoteDatacenter))
        {
            await AskAsync(isWan, () => write(pool, key, relayFactor, cancellationToken), errors).ConfigureAwait(false);
        }

        await AskOthersAsync(request, errors, cancellationToken).ConfigureAwait(false);

        ThrowIfAny(errors);
        return ApiResponse.Empty().WithWarnings(removesUnknown ? "This server did not have that key, so nothing was removed here." : null);
    }

    private IEnumerable<(bool IsWan, GossipPool Pool)> Pools(bool isLocalOnly)
    {
        if (!agent.Self.IsServer)
        {
            throw ApiRefusedException.Failed("keyring operations must run against a server node");
        }

        return agent.Wan is { } wan && !isLocalOnly ? [(true, wan), (false, agent.Lan)] : [(false, agent.Lan)];
    }

    /// <summary>Has the other datacenters answer the same call, one after the other.</summary>
    private async Task<IReadOnlyList<GoJsonValue>> AskOthersAsync(ApiRequest request, List<string> errors, CancellationToken cancellationToken)
    {
        var answers = new List<GoJsonValue>();
        if (request.IsFromRemoteDatacenter || agent.Wan is null)
        {
            return answers;
        }

        using ApiResponse known = await cluster.InvokeAsync(Call(request, "GET", "/v1/catalog/datacenters", request.Query), cancellationToken).ConfigureAwait(false);
        foreach (string datacenter in GoJsonParser.Parse(known.Body.Span).Items.Select(item => item.Text).Where(name => name != agent.Self.Datacenter).Order(StringComparer.Ordinal))
        {
            ApiQuery query = ApiQuery.Of(request.Query.Parameters.Where(parameter => parameter.Key != "dc").Append(new("dc", datacenter)));
            ApiRequest call = Call(request, request.Method, request.Path, query);
            using ApiResponse answer = await cluster.InvokeAgentRouteAsync(call, Route(), cancellationToken).ConfigureAwait(false);
            if (answer.Status != 200)
            {
                string told = Encoding.UTF8.GetString(answer.Body.Span);
                string[] each = [.. told.Split('\n').Where(static line => line.StartsWith(ErrorMark, StringComparison.Ordinal)).Select(static line => line[ErrorMark.Length..])];
                errors.AddRange(each.Length > 0 ? each : [$"{datacenter} (LAN) error: {told.Trim()}"]);
            }
            else if (!answer.Body.IsEmpty)
            {
                answers.AddRange(GoJsonParser.Parse(answer.Body.Span).Items);
            }
        }

        return answers;
    }

    private static ApiRequest Call(ApiRequest request, string method, string path, ApiQuery query) => new()
    {
        Method = method,
        Path = path,
        Query = query,
        Body = request.Body,
        Token = request.Token,
        Source = request.Source,
    };

    /// <summary>A pool that fails does not keep the other from being asked: all that went wrong is told together.</summary>
    private async Task<KeyringAnswer> AskAsync(bool isWan, Func<Task<KeyringAnswer>> ask, List<string> errors)
    {
        string pool = isWan ? "WAN" : $"{agent.Self.Datacenter} (LAN)";
        try
        {
            KeyringAnswer answer = await ask().ConfigureAwait(false);
            if (answer.Error is { } error)
            {
                errors.Add($"{pool} error: {error}");
                errors.AddRange(answer.Messages.Select(message => $"{message.Key}: {message.Value}"));
            }

            return answer;
        }
        catch (GossipException failure)
        {
            errors.Add($"{pool} error: {failure.Message}");
            return new KeyringAnswer();
        }
    }

    private static void ThrowIfAny(List<string> errors)
    {
        if (errors.Count > 0)
        {
            throw ApiRefusedException.Failed(GoMultiError.Text(errors));
        }
    }

    private static string KeyOf(ApiRequest request)
    {
        try
        {
            // As Go's decoder: names in any case, and the last one wins.
            return GoJsonParser.Parse(request.Body.Span).Members.LastOrDefault(member => string.Equals(member.Key, "Key", StringComparison.OrdinalIgnoreCase)).Value
                is { Kind: GoJsonKind.String } key ? key.Text : string.Empty;
        }
        catch (GoJsonException failure)
        {
            throw ApiRefusedException.BadRequest("Bad request: Request decode failed: " + failure.Message);
        }
    }

    private static int RelayFactor(ApiRequest request)
    {
        string text = request.Query["relay-factor"];
        if (text.Length == 0)
        {
            return 0;
        }

        if (!int.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out int factor))
        {
            throw ApiRefusedException.BadRequest($"Bad request: Error parsing relay factor: strconv.Atoi: parsing \"{text}\": invalid syntax");
        }

        return factor is >= 0 and <= RelayFactorMax
            ? factor
            : throw ApiRefusedException.BadRequest("Bad request: Invalid relay-factor: Relay factor must be in range: [0, 5]");
    }

    private static bool Flag(ApiRequest request, string name)
    {
        string text = request.Query[name];
        return text.Length > 0 && (GoNumber.TryParseBool(text, out bool isOn)
            ? isOn
            : throw ApiRefusedException.BadRequest($"Bad request: Error parsing {name}: {GoNumber.BoolError(text)}"));
    }

    private static KeyringAnswer Read(GoJsonValue answer)
    {
        return new KeyringAnswer
        {
            Messages = answer["Messages"].Members.ToImmutableSortedDictionary(message => message.Key, message => message.Value.Text, StringComparer.Ordinal),
            Keys = Counts(answer["Keys"]),
            PrimaryKeys = Counts(answer["PrimaryKeys"]),
            NodeCount = JsonDecode.Int(answer["NumNodes"], "NumNodes"),
        };

        static ImmutableSortedDictionary<string, int> Counts(GoJsonValue counts) =>
            counts.Members.ToImmutableSortedDictionary(count => count.Key, count => JsonDecode.Int(count.Value, count.Key), StringComparer.Ordinal);
    }

    private static void Write(GoJsonWriter json, bool isWan, string datacenter, KeyringAnswer answer)
    {
        json.BeginObject();
        json.Name("WAN"u8);
        json.Bool(isWan);
        json.Name("Datacenter"u8);
        json.String(datacenter);
        json.Name("Segment"u8);
        json.String(string.Empty);
        if (answer.Messages.Count > 0)
        {
            json.Name("Messages"u8);
            json.BeginObject();
            foreach ((string member, string message) in answer.Messages)
            {
                json.Name(member);
                json.String(message);
            }

            json.EndObject();
        }

        json.Name("Keys"u8);
        Write(json, answer.Keys);
        json.Name("PrimaryKeys"u8);
        Write(json, answer.PrimaryKeys);
        json.Name("NumNodes"u8);
        json.Number(answer.NodeCount);
        json.EndObject();
    }

    private static void Write(GoJsonWriter json, ImmutableSortedDictionary<string, int> counts)
    {
        json.BeginObject();
        foreach ((string key, int count) in counts)
        {
            json.Name(key);
            json.Number(count);
        }

        json.EndObject();
    }
}
