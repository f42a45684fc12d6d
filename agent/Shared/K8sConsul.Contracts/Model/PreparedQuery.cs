using System.Text.Json.Serialization;

namespace K8sConsul.Contracts.Model;

/// <summary>A prepared query: a question for the instances of a service that is stored and asked by its name.</summary>
public sealed class PreparedQuery
{
    /// <summary>Given by the server; left out when the query is created.</summary>
    public string ID { get; set; } = string.Empty;

    public string Name { get; set; } = string.Empty;

    /// <summary>The query is deleted with this session; empty for none.</summary>
    public string Session { get; set; } = string.Empty;

    /// <summary>Says what is found, in place of the caller's; <c>&lt;hidden&gt;</c> for who may not see it.</summary>
    public string Token { get; set; } = string.Empty;

    public PreparedQueryTemplate Template { get; set; } = new();

    public PreparedQueryService Service { get; set; } = new();

    public PreparedQueryDns DNS { get; set; } = new();

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ulong CreateIndex { get; set; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ulong ModifyIndex { get; set; }
}

/// <summary>Makes a query stand for all names that begin with its own.</summary>
public sealed class PreparedQueryTemplate
{
    /// <summary><c>name_prefix_match</c>, or empty for no template.</summary>
    public string Type { get; set; } = string.Empty;

    public string Regexp { get; set; } = string.Empty;

    public bool RemoveEmptyTags { get; set; }
}

/// <summary>Which instances a prepared query finds.</summary>
public sealed class PreparedQueryService
{
    public string Service { get; set; } = string.Empty;

    public PreparedQueryFailover Failover { get; set; } = new();

    public bool OnlyPassing { get; set; }

    public List<string>? IgnoreCheckIDs { get; set; }

    /// <summary>A node, <c>_agent</c> or <c>_ip</c>: where to sort from.</summary>
    public string Near { get; set; } = string.Empty;

    /// <summary>All are required; those that begin with <c>!</c> are forbidden.</summary>
    public List<string>? Tags { get; set; }

    public Dictionary<string, string>? NodeMeta { get; set; }

    public Dictionary<string, string>? ServiceMeta { get; set; }

    public bool Connect { get; set; }
}

/// <summary>Which datacenters are asked when the own one has no instance.</summary>
public sealed class PreparedQueryFailover
{
    public int NearestN { get; set; }

    public List<string>? Datacenters { get; set; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public List<PreparedQueryTarget>? Targets { get; set; }
}

/// <summary>A peer or a datacenter to fail over to; the other name is empty.</summary>
public sealed class PreparedQueryTarget
{
    public string Peer { get; set; } = string.Empty;

    public string Datacenter { get; set; } = string.Empty;
}

public sealed class PreparedQueryDns
{
    /// <summary>A Go duration; empty for the agent's configuration.</summary>
    public string TTL { get; set; } = string.Empty;
}

/// <summary>What a prepared query has found.</summary>
public sealed class PreparedQueryResult
{
    public string Service { get; set; } = string.Empty;

    /// <summary>In the order in which they should be used.</summary>
    public List<ServiceEntry> Nodes { get; set; } = [];

    public PreparedQueryDns DNS { get; set; } = new();

    /// <summary>Where the instances are.</summary>
    public string Datacenter { get; set; } = string.Empty;

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? PeerName { get; set; }

    /// <summary>How many other datacenters were asked.</summary>
    public int Failovers { get; set; }
}

/// <summary>What a prepared query asks for by a certain name.</summary>
public sealed class PreparedQueryExplanation
{
    public PreparedQuery Query { get; set; } = new();
}
