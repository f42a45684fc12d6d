using K8sConsul.Mesh;

namespace K8sConsul.State.Records;

/// <summary>A stored question for the instances of a service, which clients ask by its name or ID.</summary>
[WireRecord("structs.PreparedQuery")]
[Since(FormatVersion.PreparedQueries)]
public sealed partial record PreparedQueryRecord
{
    /// <summary>The one type of <see cref="PreparedQueryTemplate"/> that there is.</summary>
    public const string NamePrefixMatch = "name_prefix_match";

    /// <summary>A UUID. Of a query without a name it is the secret that lets use it.</summary>
    [Field("ID")]
    public required string Id { get; init; }

    /// <summary>Unique, compared without case. Empty for a query that is asked by its ID, and for the template of all names.</summary>
    public string Name { get; init; } = string.Empty;

    /// <summary>The query is deleted when this session ends; empty for none.</summary>
    public string Session { get; init; } = string.Empty;

    /// <summary>Secret. What it may see is found, whoever asks; empty: what the caller may see.</summary>
    public string Token { get; init; } = string.Empty;

    public PreparedQueryTemplate Template { get; init; } = PreparedQueryTemplate.None;

    public PreparedQueryService Service { get; init; } = new();

    [Field("DNS")]
    public QueryDnsOptions Dns { get; init; } = QueryDnsOptions.Empty;

    public ulong CreateIndex { get; init; }

    public ulong ModifyIndex { get; init; }

    public bool IsTemplate => Template.Type.Length > 0;

    /// <summary>Whether rules about names apply to it. All others are known to who knows the ID.</summary>
    public bool HasRules => Name.Length > 0 || IsTemplate;

    /// <summary>Without the token, which a log line must not show.</summary>
    public override string ToString() => Id;
}

/// <summary>Makes a query stand for all names that begin with its own.</summary>
/// <param name="Type">Empty for a query that is no template.</param>
/// <param name="Regexp">Of Go, matched with the name that was asked for; empty for none.</param>
/// <param name="RemoveEmptyTags">Tags that turn out to be empty are no condition.</param>
[WireRecord("structs.QueryTemplateOptions")]
public sealed partial record PreparedQueryTemplate(
    [property: Values(typeof(QueryTemplateTypes))] string Type, string Regexp, bool RemoveEmptyTags)
{
    public static readonly PreparedQueryTemplate None = new(string.Empty, string.Empty, RemoveEmptyTags: false);
}

public static class QueryTemplateTypes
{
    public static ValueSet All { get; } = new(PreparedQueryRecord.NamePrefixMatch);
}

/// <summary>Which instances a query finds. Clients see the difference between an absent list and an empty one.</summary>
[WireRecord("structs.ServiceQuery")]
public sealed partial record PreparedQueryService
{
    public string Service { get; init; } = string.Empty;

    public QueryFailover Failover { get; init; } = QueryFailover.Empty;

    /// <summary>Instances with a warning are left out, as those that are critical always are.</summary>
    public bool OnlyPassing { get; init; }

    /// <summary>Checks that say nothing about an instance.</summary>
    [Field("IgnoreCheckIDs", GoType = "types.CheckID")]
    public IReadOnlyList<string>? IgnoreCheckIds { get; init; }

    /// <summary>A node from which to sort, <c>_agent</c>, <c>_ip</c>, or empty.</summary>
    public string Near { get; init; } = string.Empty;

    /// <summary>All are required; those that begin with <c>!</c> are forbidden.</summary>
    public IReadOnlyList<string>? Tags { get; init; }

    public StringMap? NodeMeta { get; init; }

    public StringMap? ServiceMeta { get; init; }

    /// <summary>Find mesh-capable instances.</summary>
    public bool Connect { get; init; }
}

/// <summary>Where a query looks when its own datacenter has no instance.</summary>
[WireRecord("structs.QueryDatacenterOptions")]
public sealed partial record QueryFailover
{
    /// <summary>So many of the nearest datacenters are asked first.</summary>
    public int NearestN { get; init; }

    /// <summary>Then these, in their order.</summary>
    public IReadOnlyList<string>? Datacenters { get; init; }

    /// <summary>Instead of both: datacenters and peers, in their order.</summary>
    [Since(FormatVersion.Version2Fields)]
    public IReadOnlyList<FailoverTarget>? Targets { get; init; }
}

/// <summary>A peer or a datacenter; the other name is empty.</summary>
[WireRecord("structs.QueryFailoverTarget")]
public sealed partial record FailoverTarget(string Peer, string Datacenter);

/// <param name="Ttl">How long DNS clients may keep an answer, as a Go duration; empty for the agent's configuration.</param>
[WireRecord("structs.QueryDNSOptions")]
public sealed partial record QueryDnsOptions([property: Field("TTL")] string Ttl);
