using K8sConsul.Api.Json;
using K8sConsul.Contracts.GoJson;
using K8sConsul.State.Records;

namespace K8sConsul.Agent.Configuration.Definitions;

/// <summary>
/// A service as the agent's API takes it, and in the same way files. Names are compared without case, and some in snake case as well.
/// </summary>
internal static class ServiceDefinitionBody
{
    /// <summary>Go's name of what a body must be, as it stands in the error for one that is not.</summary>
    public const string GoType =
        """struct { EnableTagOverrideSnake bool "json:\"enable_tag_override\""; TaggedAddressesSnake map[string]structs.ServiceAddress "json:\"tagged_addresses\""; *structs.Alias }""";

    /// <param name="body">An object.</param>
    /// <param name="strict">Refuses members that it does not know.</param>
    public static ServiceDefinition Decode(GoJsonValue body, bool strict = true)
    {
        (string serviceName, string token) = (string.Empty, string.Empty);
        ServiceDefinition? sidecar = null;
        List<KeyValuePair<string, GoJsonValue>> ofRecord = [];
        CheckDefinition? single = null;
        List<CheckDefinition> checks = [];
        foreach ((string name, GoJsonValue value) in body.Members)
        {
            switch (name.ToLowerInvariant())
            {
                case "check":
                    single = value.IsNull ? null : CheckDefinitionBody.DecodeOfService(value, ".Check");
                    break;
                case "checks":
                    checks = [.. JsonDecode.List(value, ".Checks", "structs.CheckTypes").Select(check => CheckDefinitionBody.DecodeOfService(check, ".Checks"))];
                    break;
                case "name":
                    serviceName = JsonDecode.Text(value, ".Name");
                    break;
                case "token":
                    token = JsonDecode.Text(value, ".Token");
                    break;
                case "tagged_addresses" or "enable_tag_override" or "socket_path":
                    ofRecord.Add(new(name.Replace("_", string.Empty, StringComparison.Ordinal), value));
                    break;
                case "connect":
                    sidecar = Sidecar(value, strict);
                    ofRecord.Add(new(name, value));
                    break;
                case "service" or "peername" or "createindex" or "modifyindex":
                    // Only the catalog has these.
                    throw JsonDecode.Unknown(name);
                default:
                    ofRecord.Add(new(name, value));
                    break;
            }
        }

        // Consul decodes into an anonymous struct here, so errors name no type.
        ServiceRecord record = ApiFields.ReadServiceRecord(GoJsonValue.Of(ofRecord), JsonPlace.Root with { GoType = "", IsStrict = strict });

        // The single check is the first: the others' IDs are numbered after it. Consul takes an empty one for none, but refuses
        // an empty one in the list.
        return new ServiceDefinition(record with { Service = serviceName, Proxy = WithTypes(record.Proxy) })
        {
            Token = token,
            Sidecar = sidecar,
            Checks = single is null or { IsEmpty: true } ? [.. checks] : [single, .. checks],
        };
    }

    /// <summary>What an agent registers says of each upstream whether it is a service.</summary>
    private static ProxyRecord? WithTypes(ProxyRecord? proxy) => proxy is null || proxy.Upstreams.All(static u => u.DestinationType.Length > 0)
        ? proxy
        : proxy with { Upstreams = [.. proxy.Upstreams.Select(static u => u.DestinationType.Length > 0 ? u : u with { DestinationType = "service" })] };

    private static ServiceDefinition? Sidecar(GoJsonValue connect, bool strict)
    {
        ServiceDefinition? found = null;
        foreach ((string name, GoJsonValue sidecar) in connect.Members)
        {
            if (name.ToLowerInvariant() is "sidecarservice" or "sidecar_service")
            {
                found = sidecar.IsNull ? null : Decode(GoJsonValue.Of(JsonDecode.Members(sidecar, ".Connect", GoType).ToList()), strict);
            }
        }

        return found;
    }
}
