using System.Collections.Immutable;
using System.Net;
using System.Net.Sockets;
using K8sConsul.Go;
using K8sConsul.State.Records;

namespace K8sConsul.Agent.Configuration.Definitions;

/// <summary>A service as a file or the API defines it: the catalog's record, and what only the agent has to know.</summary>
/// <param name="Record">Its node is set at registration. Without an id it has that of its name.</param>
public sealed record ServiceDefinition(ServiceRecord Record)
{
    public string Token { get; init; } = "";

    /// <summary>In the order given; those without an id are numbered by their position.</summary>
    public ImmutableArray<CheckDefinition> Checks { get; init; } = [];

    /// <summary>It has a <c>connect</c> block, even if an empty one.</summary>
    public bool HasConnect { get; init; }

    /// <summary><c>connect.sidecar_service</c> as given; <see cref="Sidecars"/> adds its defaults.</summary>
    public ServiceDefinition? Sidecar { get; init; }

    /// <summary>It is the <c>sidecar_service</c> of another service, and is removed with that one.</summary>
    public bool IsSidecar { get; init; }

    public string Name => Record.Service;

    public string Id => Record.Id.Length > 0 ? Record.Id : Record.Service;

    /// <summary>The ID under which one of <see cref="Checks"/> is registered.</summary>
    public string CheckId(int position) =>
        Checks[position].Id is { Length: > 0 } given ? given
        : Checks.Length == 1 ? $"service:{Id}"
        : FormattableString.Invariant($"service:{Id}:{position + 1}");

    /// <summary>The first rule that the definition breaks, in the words and order of the API, or null.</summary>
    public string? Validate() => Validate(out _);

    /// <inheritdoc cref="Validate()"/>
    /// <param name="checkError">If the result is that a check cannot run: the reason alone. Otherwise null.</param>
    public string? Validate(out string? checkError) =>
        ServiceRules.Service(Record, Sidecar is not null, Checks.Select(static check => check.Record), out checkError);

    /// <summary>
    /// The record as it is registered: with node and id, and with the address copied into the tagged addresses of its family
    /// where they are not given. A host name is copied nowhere.
    /// </summary>
    public ServiceRecord ToRecord(string node)
    {
        ServiceRecord record = Record.WithDefaultPort() with { Node = node, Id = Id, Meta = Record.Meta is { Count: > 0 } ? Record.Meta : null };
        if (!GoIp.TryParseHost(record.Address, out IPAddress? address))
        {
            return record;
        }

        // Go calls an IPv4 address in IPv6 clothes an IPv4 address.
        bool four = address.AddressFamily == AddressFamily.InterNetwork || address.IsIPv4MappedToIPv6;
        IEnumerable<TaggedAddress> copies = (four ? FourNames : SixNames)
            .Where(name => !record.TaggedAddresses.Any(tagged => tagged.Name == name))
            .Select(name => new TaggedAddress(name, record.Address, record.Port));
        return record with { TaggedAddresses = [.. record.TaggedAddresses.Concat(copies).OrderBy(static tagged => tagged.Name, StringComparer.Ordinal)] };
    }

    private static readonly string[] FourNames = ["lan_ipv4", "wan_ipv4"];
    private static readonly string[] SixNames = ["lan_ipv6", "wan_ipv6"];
}
