using K8sConsul.Agent.Configuration.Definitions;
using K8sConsul.Api.Json;
using K8sConsul.Clustering.Sync;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Mesh;
using K8sConsul.State.Records;

namespace K8sConsul.Agent.Local.Storage;

/// <summary>
/// The files' JSON, in the shape of Consul 1.8's <c>persistedService</c>, <c>persistedCheck</c> and <c>persistedCheckState</c>. Members that
/// this build does not know are passed over: a later one may have written them.
/// </summary>
internal static class RegistrationJson
{
    public static void Write(GoJsonWriter json, LocalService service)
    {
        json.BeginObject();
        json.Name("Token"u8);
        json.String(service.Token);
        json.Name("Service"u8);
        RecordJson.WriteNodeService(json, service.Record);
        json.Name("Source"u8);
        json.String("remote");
        if (service.IsSidecar)
        {
            json.Name("LocallyRegisteredAsSidecar"u8);
            json.Bool(value: true);
        }

        json.EndObject();
    }

    /// <summary>Null when the service has no name.</summary>
    public static ServiceDefinition? ReadService(GoJsonValue root)
    {
        GoJsonValue service = root["Service"];
        if (service["Meta"].Members.CountBy(static pair => pair.Key, StringComparer.Ordinal).Any(static key => key.Value > 1))
        {
            throw new GoJsonException("a key of the metadata stands twice");
        }

        ServiceRecord record = ServiceBody.Decode(service, strict: false);
        if (record.Service.Length == 0)
        {
            return null;
        }

        // Files have the proxy of every service, and most services have none.
        record = record with { Proxy = ProxyRecord.Same(record.Proxy, null) ? null : record.Proxy };

        // The saved record repeats its default port, which a definition must not.
        record = record.Ports.Count > 0 ? record with { Port = 0 } : record;
        return new ServiceDefinition(record)
        {
            Token = JsonDecode.Text(root["Token"], "Token"),
            IsSidecar = root["LocallyRegisteredAsSidecar"].Bool,
        };
    }

    /// <summary>The output is not saved: that of TTL checks is in <see cref="PersistedCheckState"/>, and others run again.</summary>
    public static void Write(GoJsonWriter json, LocalCheck check)
    {
        json.BeginObject();
        json.Name("Check"u8);
        ApiFields.Write(json, check.Record.ForVersion(FormatVersion.Initial) with { Output = string.Empty }, JsonForm.ForOlderReaders);
        json.Name("ChkType"u8);
        if (check.Definition is { } definition)
        {
            WriteDefinition(json, check.Record, definition);
        }
        else
        {
            json.Null();
        }

        json.Name("Token"u8);
        json.String(check.Token);
        json.Name("Source"u8);
        json.String("remote");
        json.EndObject();
    }

    /// <summary>Null when the check has no id. Without a definition it is one of maintenance mode.</summary>
    public static LocalCheck? ReadCheck(GoJsonValue root)
    {
        CheckRecord record = CheckBody.Decode(root["Check"], "Check", strict: false);
        if (record.CheckId.Length == 0)
        {
            return null;
        }

        CheckDefinitionRecord? definition = null;
        foreach ((string name, GoJsonValue value) in root["ChkType"].Members)
        {
            definition ??= CheckDefinitionRecord.Empty;
            definition = CheckField.Find(name)?.Read(definition, value, name) ?? definition;
        }

        return new LocalCheck
        {
            // The check gets the tags from its service again. Those of all files together could exceed the memory.
            Record = record with { Definition = null, ServiceTags = [] },
            Definition = definition,
            Token = JsonDecode.Text(root["Token"], "Token"),
            Source = RegistrationSource.Api,
        };
    }

    public static void Write(GoJsonWriter json, PersistedCheckState state)
    {
        json.BeginObject();
        json.Name("CheckID"u8);
        json.String(state.CheckId);
        json.Name("Output"u8);
        json.String(state.Output);
        json.Name("Status"u8);
        json.String(state.Status);
        json.Name("Expires"u8);
        json.Number(state.Expires.ToUnixTimeSeconds());
        json.EndObject();
    }

    public static PersistedCheckState? ReadState(GoJsonValue root)
    {
        string id = JsonDecode.Text(root["CheckID"], "CheckID");
        string status = JsonDecode.Text(root["Status"], "Status");
        return id.Length > 0 && CheckStatus.IsKnown(status)
            ? new PersistedCheckState(
                id, JsonDecode.Text(root["Output"], "Output"), status, DateTimeOffset.FromUnixTimeSeconds((long)JsonDecode.UInt(root["Expires"], "Expires")))
            : null;
    }

    private static void WriteDefinition(GoJsonWriter json, CheckRecord check, CheckDefinitionRecord definition)
    {
        json.BeginObject();
        json.Name("CheckID"u8);
        json.String(check.CheckId);
        json.Name("Name"u8);
        json.String(check.Name);
        json.Name("Status"u8);
        json.String(check.Status);
        json.Name("Notes"u8);
        json.String(check.Notes);
        foreach (CheckField field in CheckField.All.Where(field => !field.IsLater || field.IsGiven(definition)))
        {
            json.Name(field.Name);
            field.WriteValue(json, definition, durationsInWords: false);
        }

        json.EndObject();
    }
}

/// <summary>The last report of a TTL check; worth nothing once <paramref name="Expires"/> has passed.</summary>
internal sealed record PersistedCheckState(string CheckId, string Output, string Status, DateTimeOffset Expires);
