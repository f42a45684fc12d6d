using System.Globalization;
using System.Text;
using K8sConsul.Api;
using K8sConsul.Api.Json;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Server.Certificates.Vault;
using K8sConsul.Server.Settings;
using K8sConsul.State.Records;
using Member = System.Collections.Generic.KeyValuePair<string, K8sConsul.Contracts.GoJson.GoJsonValue>;

namespace K8sConsul.Server.Certificates;

/// <summary>The CA configuration in requests, responses and the agent's files.</summary>
internal static class CaConfigurationJson
{
    private const string Defaults = """{"IntermediateCertTTL":"8760h","LeafCertTTL":"72h","RootCertTTL":"87600h"}""";

    /// <exception cref="ApiRefusedException">The settings are invalid.</exception>
    public static CaConfigurationRecord FromOptions(MeshOptions options, bool isSecondary)
    {
        string provider = options.CaProvider.Length > 0 ? options.CaProvider : CaSettings.BuiltInProvider;
        IReadOnlyList<Member> given = CaSettings.MembersOf(options.CaConfig);
        string config = Serialize(Normalize(CaSettings.MembersOf(Defaults)
            .Concat(given.Where(static member => !IsClusterId(member)))
            .Where(member => !isSecondary || CaSettings.CanonicalName(member.Key) is not ("PrivateKey" or "RootCert"))));
        if (CaSettings.Parse(provider, config).Vault.Root.Path.Length == 0 && provider == CaSettings.VaultProvider && !isSecondary)
        {
            throw CaSettings.Invalid(CaSettings.RootPathMissing);
        }

        return new CaConfigurationRecord { Provider = provider, Config = config, ClusterId = ClusterIdOf(given) };
    }

    /// <exception cref="ApiRefusedException">400: the body cannot be decoded.</exception>
    public static CaConfigurationRecord Read(ReadOnlySpan<byte> body, CaConfigurationRecord? stored)
    {
        var config = new CaConfigurationRecord { CreateIndex = stored?.CreateIndex ?? 0 };
        try
        {
            foreach ((string name, GoJsonValue value) in JsonDecode.Object(body, "structs.CAConfiguration").Members)
            {
                config = name.ToLowerInvariant() switch
                {
                    "provider" => config with { Provider = JsonDecode.Text(value, ".Provider") },
                    "config" => config with
                    {
                        Config = ReadSettings([.. JsonDecode.Members(value, ".Config", "map[string]interface {}")], stored),
                    },
                    "state" => config with { State = JsonDecode.Map(value, ".State") },
                    "forcewithoutcrosssigning" or "force_without_cross_signing" =>
                        config with { ForceWithoutCrossSigning = JsonDecode.Bool(value, ".ForceWithoutCrossSigning") },
                    "createindex" or "modifyindex" => config,
                    _ => throw JsonDecode.Unknown(name),
                };
            }
        }
        catch (GoJsonException failure)
        {
            throw ApiRefusedException.BadRequest("Bad request: Request decode failed: " + failure.Message);
        }

        return config.State is { Count: > 0 } && !StringMap.Same(config.State, stored?.State)
            ? throw ApiRefusedException.BadRequest(
                "Bad request: Provider State is read-only. It must be omitted or identical to the current value")
            : config with { State = null };
    }

    public static void Write(GoJsonWriter json, CaConfigurationRecord config)
    {
        json.BeginObject();
        json.Name("Provider"u8);
        json.String(config.Provider);
        json.Name("Config"u8);
        json.BeginObject();
        foreach ((string name, GoJsonValue value) in CaSpellings.AsWritten(CaSettings.MembersOf(config.Config)))
        {
            json.Name(name);
            json.Value(CaSecrets.Hide(name, value));
        }

        json.EndObject();
        json.Name("State"u8);
        json.Value(config.State is { } state
            ? GoJsonValue.Of(state.Select(static pair => new Member(pair.Key, GoJsonValue.Of(pair.Value))).ToList())
            : GoJsonValue.Null);
        json.Name("ForceWithoutCrossSigning"u8);
        json.Bool(config.ForceWithoutCrossSigning);
        json.Name("CreateIndex"u8);
        json.Number(config.CreateIndex);
        json.Name("ModifyIndex"u8);
        json.Number(config.ModifyIndex);
        json.EndObject();
    }

    private static string ReadSettings(List<Member> given, CaConfigurationRecord? stored)
    {
        List<Member> settings = CaSecrets.Reveal(Normalize(given), CaSettings.ReadStored(stored?.Config ?? string.Empty));
        return Serialize(CaSpellings.Remember(settings, given.Select(static member => member.Key)));
    }

    /// <summary>The agent's files may choose the trust domain of a new CA. That is no setting of the provider.</summary>
    private static bool IsClusterId(Member member) =>
        member.Key.Replace("_", string.Empty, StringComparison.Ordinal).Equals("ClusterID", StringComparison.OrdinalIgnoreCase);

    /// <returns>Empty if none is given.</returns>
    private static string ClusterIdOf(IEnumerable<Member> members) => members.LastOrDefault(IsClusterId).Value switch
    {
        null or { IsNull: true } or { Kind: GoJsonKind.String, Text: "" } => string.Empty,
        { Kind: GoJsonKind.String, Text: var id } when Guid.TryParseExact(id, "D", out Guid parsed) => parsed.ToString(),
        _ => throw CaSettings.Invalid("cluster_id must be a UUID"),
    };

    /// <summary>Gives each setting once, under the name by which Consul would read it from a snapshot. The last value wins.</summary>
    private static List<Member> Normalize(IEnumerable<Member> members)
    {
        var settings = new SortedDictionary<string, GoJsonValue>(StringComparer.Ordinal);
        foreach ((string given, GoJsonValue value) in members)
        {
            string name = CaSettings.CanonicalName(given) ?? given;
            if (name == "AuthMethod" && VaultAuthMethod.TryRead(value) is { } method)
            {
                settings[name] = method.ToJson(static (_, text) => text);
                continue;
            }

            // No other setting takes an object, a list or an infinite number. Such values cannot always be serialized, so they are replaced
            // with an empty list, which validation then refuses.
            bool isScalar = value.Kind is GoJsonKind.Null or GoJsonKind.Bool or GoJsonKind.String
                || (value.Kind == GoJsonKind.Number && double.IsFinite(double.Parse(value.Text, CultureInfo.InvariantCulture)));
            settings[name] = isScalar ? value : GoJsonValue.Of(Array.Empty<GoJsonValue>());
        }

        return [.. settings];
    }

    private static string Serialize(List<Member> settings)
    {
        using var text = new PooledBuffer();
        new GoJsonWriter(text, pretty: false).Value(GoJsonValue.Of(settings));
        return Encoding.UTF8.GetString(text.Memory.Span);
    }
}
