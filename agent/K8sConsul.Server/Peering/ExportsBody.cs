using System.Text;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Contracts.Model;
using K8sConsul.Go;
using K8sConsul.Server.Api;
using K8sConsul.State.Records;
using ExportedService = K8sConsul.State.Records.ExportedService;

namespace K8sConsul.Server.Peering;

/// <summary>The config entry <c>exported-services</c> as clients send it: names of members in any of Consul's spellings, unknown ones refused.</summary>
public static class ExportsBody
{
    /// <exception cref="GoJsonException">It is no such entry.</exception>
    public static ExportedServicesRecord Read(ReadOnlySpan<byte> body)
    {
        IReadOnlyList<KeyValuePair<string, GoJsonValue>> members = JsonDecode.Object(body, "map[string]interface {}").Members;
        string kind = members.FirstOrDefault(static member => Spell(member.Key) == "kind").Value is { } given ? JsonDecode.Text(given, "Kind") : string.Empty;
        if (kind != ExportedServices.EntryKind)
        {
            throw new GoJsonException(kind.Length == 0 ? "Payload does not contain a kind/Kind key at the top level" : Unsupported(kind));
        }

        var exports = new ExportedServicesRecord();
        foreach ((string name, GoJsonValue value) in members)
        {
            exports = Spell(name) switch
            {
                "kind" or "createindex" or "modifyindex" => exports,
                "name" when JsonDecode.Text(value, "Name") is "" or ExportedServices.EntryName => exports,
                "name" => throw new GoJsonException($"the name of an entry of the kind {ExportedServices.EntryKind} is \"{ExportedServices.EntryName}\""),
                "meta" => exports with { Meta = JsonDecode.Map(value, "Meta") },
                "services" => exports with { Services = [.. ListOrOne(value, "Services", "[]ExportedService").Select(Service)] },
                _ => throw JsonDecode.Unknown(name),
            };
        }

        return exports;
    }

    /// <summary>Whether it is such an entry, well formed or not.</summary>
    public static bool IsMeantBy(string json) =>
        GoJsonParser.Parse(Encoding.UTF8.GetBytes(json)).Members.Any(static member => Spell(member.Key) == "kind" && member.Value.Text == ExportedServices.EntryKind);

    internal static string Unsupported(string kind) =>
        $"config entries of the kind {GoText.Quote(kind)} are not implemented: they configure the service mesh. The only kind here is {ExportedServices.EntryKind}";

    /// <summary>HCL cannot tell one block from a list of one.</summary>
    private static IReadOnlyList<GoJsonValue> ListOrOne(GoJsonValue value, string field, string type) =>
        value.Kind == GoJsonKind.Object ? [value] : JsonDecode.List(value, field, type);

    private static ExportedService Service(GoJsonValue body)
    {
        (string service, List<string> peers) = (string.Empty, []);
        foreach ((string name, GoJsonValue value) in JsonDecode.Members(body, "Services", "ExportedService"))
        {
            switch (Spell(name))
            {
                case "name":
                    service = JsonDecode.Text(value, "Services.Name");
                    break;
                case "namespace" when JsonDecode.Text(value, "Services.Namespace") is "" or "default" or "*":
                    break;
                case "namespace":
                    throw new GoJsonException("Namespaces are a Consul Enterprise feature: only \"default\" and \"*\" can be exported");
                case "consumers":
                    peers.AddRange(ListOrOne(value, "Services.Consumers", "[]ServiceConsumer").Select(Peer));
                    break;
                default:
                    throw JsonDecode.Unknown(name);
            }
        }

        return service.Length > 0 ? new ExportedService(service, peers) : throw new GoJsonException("an exported service must have a name");
    }

    private static string Peer(GoJsonValue body)
    {
        string peer = string.Empty;
        foreach ((string name, GoJsonValue value) in JsonDecode.Members(body, "Services.Consumers", "ServiceConsumer"))
        {
            peer = Spell(name) is "peer" or "peername" ? JsonDecode.Text(value, "Services.Consumers.Peer") : throw JsonDecode.Unknown(name);
        }

        return peer.Length > 0 ? peer : throw new GoJsonException("a consumer of an exported service must name a peer");
    }

    /// <summary>CamelCase, camelCase and snake_case are the same.</summary>
    private static string Spell(string name) => name.Replace("_", string.Empty, StringComparison.Ordinal).ToLowerInvariant();
}
