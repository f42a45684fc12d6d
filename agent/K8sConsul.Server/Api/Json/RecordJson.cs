using System.Globalization;
using K8sConsul.Contracts.GoJson;
using K8sConsul.State.Records;

namespace K8sConsul.Api.Json;

/// <summary>Writes state records as JSON for clients. The order of members, and the choice of null or empty, are Consul's.</summary>
public static class RecordJson
{
    public static void WriteKv(GoJsonWriter json, KvRecord entry)
    {
        json.BeginObject();
        json.Name("LockIndex"u8);
        json.Number(entry.LockIndex);
        json.Name("Key"u8);
        json.String(entry.Key);
        json.Name("Flags"u8);
        json.Number(entry.Flags);
        json.Name("Value"u8);
        if (entry.Value.Length == 0)
        {
            json.Null();
        }
        else
        {
            json.Base64(entry.Value);
        }

        if (entry.Session.Length > 0)
        {
            json.Name("Session"u8);
            json.String(entry.Session);
        }

        WriteIndexes(json, entry.CreateIndex, entry.ModifyIndex);
        json.EndObject();
    }

    public static void WriteSession(GoJsonWriter json, SessionRecord session)
    {
        json.BeginObject();
        json.Name("ID"u8);
        json.String(session.Id);
        json.Name("Name"u8);
        json.String(session.Name);
        json.Name("Node"u8);
        json.String(session.Node);
        json.Name("LockDelay"u8);
        json.Number(session.LockDelay.Ticks * TimeSpan.NanosecondsPerTick);
        json.Name("Behavior"u8);
        json.String(session.Behavior);
        json.Name("TTL"u8);
        json.String(session.Ttl);
        json.Name("NodeChecks"u8);
        WriteTexts(json, session.NodeChecks);
        json.Name("ServiceChecks"u8);
        if (session.ServiceChecks.Count == 0)
        {
            json.Null();
        }
        else
        {
            json.BeginArray();
            foreach (SessionServiceCheck check in session.ServiceChecks)
            {
                json.BeginObject();
                json.Name("ID"u8);
                json.String(check.Id);
                json.Name("Namespace"u8);
                json.String(check.Namespace);
                json.EndObject();
            }

            json.EndArray();
        }

        WriteIndexes(json, session.CreateIndex, session.ModifyIndex);
        json.EndObject();
    }

    public static void WriteNode(GoJsonWriter json, NodeRecord node) => ApiFields.Write(json, node);

    /// <summary>Writes a service in the form that it has inside a node, a health entry or a transaction.</summary>
    /// <param name="tagsNullable">Whether absent tags are <c>null</c>, as in transactions and prepared queries, or an empty list.</param>
    public static void WriteNodeService(GoJsonWriter json, ServiceRecord service, bool tagsNullable = false) =>
        ApiFields.Write(json, service, tagsNullable ? JsonForm.NullForEmptyList : JsonForm.None);

    /// <summary>An instance flattened with its node, as <c>/v1/catalog/service</c> lists it.</summary>
    public static void WriteCatalogService(GoJsonWriter json, NodeRecord node, ServiceRecord service)
    {
        json.BeginObject();
        ApiFields.WriteCatalogRowMembers(json, service.PeerName.Length > 0 ? node with { PeerName = service.PeerName } : node, JsonForm.None);
        json.Name("NodeMeta"u8);
        WriteMap(json, node.Meta);
        json.Name("ServiceKind"u8);
        json.String(service.Kind);
        json.Name("ServiceID"u8);
        json.String(service.Id);
        json.Name("ServiceName"u8);
        json.String(service.Service);
        ApiFields.WriteCatalogRowMembers(json, service, JsonForm.EmptyForNullMap);
        WriteIndexes(json, service.CreateIndex, service.ModifyIndex);
        json.EndObject();
    }

    public static void WriteCheck(GoJsonWriter json, CheckRecord check) => ApiFields.Write(json, check);

    /// <param name="tagsNullable">Transactions show absent tags as null.</param>
    public static void WriteCheck(GoJsonWriter json, CheckRecord check, bool tagsNullable) =>
        ApiFields.Write(json, check, tagsNullable ? JsonForm.NullForEmptyList : JsonForm.None);

    public static void WriteHealth(GoJsonWriter json, K8sConsul.State.HealthRecord entry) => WriteHealth(json, entry, nullable: false);

    /// <param name="nullable">Prepared queries show absent tags and checks as null.</param>
    public static void WriteHealth(GoJsonWriter json, K8sConsul.State.HealthRecord entry, bool nullable)
    {
        json.BeginObject();
        json.Name("Node"u8);
        WriteNode(json, entry.Node);
        json.Name("Service"u8);
        WriteNodeService(json, entry.Service, tagsNullable: nullable);
        json.Name("Checks"u8);
        if (nullable && entry.Checks.Count == 0)
        {
            json.Null();
        }
        else
        {
            json.BeginArray();
            foreach (CheckRecord check in entry.Checks)
            {
                WriteCheck(json, check, tagsNullable: nullable);
            }

            json.EndArray();
        }

        json.EndObject();
    }

    public static void WriteCoordinate(GoJsonWriter json, CoordinateRecord coordinate)
    {
        json.BeginObject();
        json.Name("Node"u8);
        json.String(coordinate.Node);
        json.Name("Segment"u8);
        json.String(coordinate.Segment);
        json.Name("Coord"u8);
        WriteCoordinate(json, coordinate.Vec, coordinate.Error, coordinate.Adjustment, coordinate.Height);
        json.EndObject();
    }

    /// <summary>Writes a network coordinate without the name of its node.</summary>
    public static void WriteCoordinate(GoJsonWriter json, ReadOnlySpan<double> vec, double error, double adjustment, double height)
    {
        json.BeginObject();
        json.Name("Vec"u8);
        json.BeginArray();
        foreach (double component in vec)
        {
            json.Number(component);
        }

        json.EndArray();
        json.Name("Error"u8);
        json.Number(error);
        json.Name("Adjustment"u8);
        json.Number(adjustment);
        json.Name("Height"u8);
        json.Number(height);
        json.EndObject();
    }

    /// <summary>Formats a time as Go does: RFC 3339 in UTC, without trailing zeros in the fraction.</summary>
    public static string Time(DateTimeOffset time) =>
        time.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.FFFFFFF'Z'", CultureInfo.InvariantCulture);

    /// <summary>The same in a zone east of UTC. A restored offset can be any number; an impossible one gives the time in UTC.</summary>
    public static string Time(DateTimeOffset time, int offsetMinutes)
    {
        var offset = TimeSpan.FromMinutes(offsetMinutes);
        long localTicks = time.UtcTicks + offset.Ticks;
        if (offsetMinutes == 0 || offset.Days != 0 || localTicks < 0 || localTicks > DateTime.MaxValue.Ticks)
        {
            return Time(time);
        }

        var local = new DateTime(localTicks, DateTimeKind.Unspecified);
        char sign = offsetMinutes < 0 ? '-' : '+';
        return string.Create(CultureInfo.InvariantCulture, $"{local:yyyy-MM-dd'T'HH:mm:ss.FFFFFFF}{sign}{offset:hh\\:mm}");
    }

    /// <param name="heldBytes">See <see cref="JsonItems.Items"/>.</param>
    public static void WriteList<T>(GoJsonWriter json, IEnumerable<T> rows, Action<GoJsonWriter, T> write, long? heldBytes = null)
    {
        json.BeginArray();
        json.Items(rows, write, heldBytes);
        json.EndArray();
    }

    public static void WriteTexts(GoJsonWriter json, IReadOnlyList<string> texts)
    {
        json.BeginArray();
        for (int i = 0; i < texts.Count; i++)
        {
            json.String(texts[i]);
        }

        json.EndArray();
    }

    public static void WriteMap(GoJsonWriter json, StringMap? map)
    {
        if (map is null)
        {
            json.Null();
            return;
        }

        json.BeginObject();
        foreach ((string key, string value) in map)
        {
            json.Name(key);
            json.String(value);
        }

        json.EndObject();
    }

    /// <param name="nullable">Whether an empty list is written as null.</param>
    public static void WriteTags(GoJsonWriter json, IReadOnlyList<string> tags, bool nullable)
    {
        if (nullable && tags.Count == 0)
        {
            json.Null();
        }
        else
        {
            WriteTexts(json, tags);
        }
    }

    private static void WriteIndexes(GoJsonWriter json, ulong create, ulong modify)
    {
        json.Name("CreateIndex"u8);
        json.Number(create);
        json.Name("ModifyIndex"u8);
        json.Number(modify);
    }
}
