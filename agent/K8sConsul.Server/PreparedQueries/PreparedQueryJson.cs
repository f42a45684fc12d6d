using K8sConsul.Api;
using K8sConsul.Api.Json;
using K8sConsul.Contracts.GoJson;
using K8sConsul.State;
using K8sConsul.State.Records;

namespace K8sConsul.Server.PreparedQueries;

/// <summary>Prepared queries and what they find, as clients see them.</summary>
internal static class PreparedQueryJson
{
    public static void Write(GoJsonWriter json, PreparedQueryRecord query, bool withToken) =>
        ApiFields.Write(json, withToken || query.Token.Length == 0 ? query : query with { Token = PreparedQueryRules.HiddenToken });

    /// <summary>What a query has found.</summary>
    /// <param name="source">Where the instances are.</param>
    /// <param name="failovers">How many other datacenters were asked.</param>
    public static void WriteFound(
        GoJsonWriter json,
        PreparedQueryRecord query,
        IReadOnlyList<HealthRecord> instances,
        FailoverTarget source,
        int failovers,
        in ReadMeta meta)
    {
        json.BeginObject();
        json.Name("Service"u8);
        json.String(query.Service.Service);
        json.Name("Nodes"u8);
        json.BeginArray();
        json.Items(instances, static (json, instance) => RecordJson.WriteHealth(json, instance, nullable: true));
        json.EndArray();
        json.Name("DNS"u8);
        ApiFields.Write(json, query.Dns);
        json.Name("Datacenter"u8);
        json.String(source.Datacenter);
        if (source.Peer.Length > 0)
        {
            json.Name("PeerName"u8);
            json.String(source.Peer);
        }

        json.Name("Failovers"u8);
        json.Number(failovers);
        WriteMeta(json, meta);
        json.EndObject();
    }

    /// <summary>The members that Consul's answers repeat from their headers.</summary>
    public static void WriteMeta(GoJsonWriter json, in ReadMeta meta)
    {
        json.Name("Index"u8);
        json.Number(0);
        json.Name("LastContact"u8);
        json.Number(meta.LastContact.Ticks * TimeSpan.NanosecondsPerTick);
        json.Name("KnownLeader"u8);
        json.Bool(meta.KnownLeader);
        json.Name("ConsistencyLevel"u8);
        json.String(meta.Consistency ?? string.Empty);
    }
}
