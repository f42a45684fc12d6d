using System.Text.Json.Serialization;
using K8sConsul.Controllers.Api;

namespace K8sConsul.Entities;

/// <summary>A prepared query: a DNS name for selected instances of a service, with failover to other datacenters.</summary>
[CustomResource("consulqueries", "consulquery")]
public sealed class ConsulQuery : ConsulResource<ConsulQuerySpec, ConsulQueryStatus>
{
    public static KubeResource<ConsulQuery> Resource { get; } = new("k8sconsul.io", "v1alpha1", "consulqueries", "ConsulQuery");
}

/// <summary>The query. Its name and its service must be within what spec.access of the ConsulCluster grants to this namespace.</summary>
public sealed class ConsulQuerySpec : ResourceSpec
{
    /// <summary>The name of the query, which resolves as NAME.query.consul. Default: the name of this resource.</summary>
    [JsonPropertyName("name")]
    [Pattern("^[a-z0-9._-]*$")]
    [Length(0, 253)]
    public string? Name { get; set; }

    /// <summary>Makes the query respond to every name that begins with its own.</summary>
    [JsonPropertyName("template")]
    public QueryTemplateSpec? Template { get; set; }

    /// <summary>Which instances the query returns.</summary>
    [JsonPropertyName("service")]
    [Required]
    public QueryServiceSpec Service { get; set; } = new();

    /// <summary>How long DNS clients may cache a response, such as 10s. Default: as the agents are configured.</summary>
    [JsonPropertyName("dnsTtl")]
    [Pattern("^([0-9]+(ms|s|m|h))+$")]
    public string? DnsTtl { get; set; }
}

public sealed class QueryTemplateSpec
{
    /// <summary>A regular expression for the requested name. The fields of the service can use its groups as ${match(1)}.</summary>
    [JsonPropertyName("regexp")]
    [Length(0, 1024)]
    public string? Regexp { get; set; }

    /// <summary>Whether to ignore tags that are empty once the template is filled in.</summary>
    [JsonPropertyName("removeEmptyTags")]
    public bool RemoveEmptyTags { get; set; }
}

public sealed class QueryServiceSpec
{
    /// <summary>The name of the service.</summary>
    [JsonPropertyName("name")]
    [Required]
    [Length(1, 256)]
    public string Name { get; set; } = "";

    /// <summary>Tags that an instance must have. A tag that begins with ! must be absent.</summary>
    [JsonPropertyName("tags")]
    public IList<string>? Tags { get; set; }

    /// <summary>Whether to leave out instances with a warning. Critical instances are always left out.</summary>
    [JsonPropertyName("onlyPassing")]
    public bool OnlyPassing { get; set; }

    /// <summary>The IDs of health checks that do not count.</summary>
    [JsonPropertyName("ignoreCheckIds")]
    public IList<string>? IgnoreCheckIds { get; set; }

    /// <summary>Metadata that the node of an instance must have.</summary>
    [JsonPropertyName("nodeMeta")]
    public IDictionary<string, string>? NodeMeta { get; set; }

    /// <summary>Metadata that an instance must have.</summary>
    [JsonPropertyName("serviceMeta")]
    public IDictionary<string, string>? ServiceMeta { get; set; }

    /// <summary>Sorts by the distance from this node, from the agent (_agent) or from the client (_ip). Default: random order.</summary>
    [JsonPropertyName("near")]
    public string? Near { get; set; }

    /// <summary>Whether to return the service's proxies in the mesh instead of its instances.</summary>
    [JsonPropertyName("connect")]
    public bool Connect { get; set; }

    /// <summary>Where to look if this datacenter has no healthy instance.</summary>
    [JsonPropertyName("failover")]
    public QueryFailoverSpec? Failover { get; set; }
}

public sealed class QueryFailoverSpec
{
    /// <summary>How many of the nearest datacenters to try.</summary>
    [JsonPropertyName("nearestN")]
    [Between(0, 100)]
    public int? NearestN { get; set; }

    /// <summary>Datacenters to try after those, in this order.</summary>
    [JsonPropertyName("datacenters")]
    public IList<string>? Datacenters { get; set; }

    /// <summary>Peers and datacenters to try in this order. This cannot be combined with the other two fields.</summary>
    [JsonPropertyName("targets")]
    public IList<QueryTargetSpec>? Targets { get; set; }
}

public sealed class QueryTargetSpec
{
    /// <summary>The name of a peer. Set either this or the datacenter.</summary>
    [JsonPropertyName("peer")]
    public string? Peer { get; set; }

    /// <summary>The name of a datacenter.</summary>
    [JsonPropertyName("datacenter")]
    public string? Datacenter { get; set; }
}

/// <summary>What the operator last observed.</summary>
public sealed class ConsulQueryStatus : ResourceStatus
{
    /// <summary>The ID in Consul.</summary>
    [JsonPropertyName("id")]
    public string? Id { get; set; }

    /// <summary>The name that resolves to the instances. A * stands for the rest of a template's name.</summary>
    [JsonPropertyName("dnsName")]
    public string? DnsName { get; set; }
}
