using K8sConsul.Api.Json;
using K8sConsul.Contracts.GoJson;
using K8sConsul.State.Records;

namespace K8sConsul.Agent.Configuration.Definitions;

/// <summary>
/// A check as the agent's API takes it. Consul has two structs for it: a check of its own is told by <c>ID</c>, one within a
/// service by <c>CheckID</c>. Names are compared without case, and those of configuration files (<c>grpc_use_tls</c>) are understood too.
/// </summary>
public static class CheckDefinitionBody
{
    private const string SharedFields =
        """Interval interface {}; Timeout interface {}; TTL interface {}; DeregisterCriticalServiceAfter interface {}; Args []string "json:\"args\""; ScriptArgsSnake []string "json:\"script_args\""; DeregisterCriticalServiceAfterSnake interface {} "json:\"deregister_critical_service_after\""; DockerContainerIDSnake string "json:\"docker_container_id\""; TLSSkipVerifySnake bool "json:\"tls_skip_verify\""; """;

    /// <summary>Go's name of what a body must be, as it stands in the error for one that is not.</summary>
    public const string GoType = "struct { " + SharedFields + """ServiceIDSnake string "json:\"service_id\""; *structs.Alias }""";

    private const string GoTypeOfService =
        "struct { " + SharedFields + """ServiceID string "json:\"ServiceID\""; ServiceIDSnake string "json:\"service_id\""; *structs.Alias }""";

    /// <summary>The body of <c>/v1/agent/check/register</c>.</summary>
    public static CheckDefinition Decode(GoJsonValue body) => Decode(body.Members, "id", static field => "." + field);

    /// <param name="holder">The field of the service that holds it; errors name no field within.</param>
    public static CheckDefinition DecodeOfService(GoJsonValue body, string holder) =>
        Decode(JsonDecode.Members(body, holder, GoTypeOfService), "checkid", _ => holder);

    /// <summary>The part of a service's body that registers the check. What says nothing is left out.</summary>
    public static void Encode(GoJsonWriter json, CheckDefinition definition)
    {
        json.BeginObject();
        WriteText(json, "CheckID"u8, definition.Id);
        WriteText(json, "Name"u8, definition.Name);
        WriteText(json, "Notes"u8, definition.Record.Notes);
        WriteText(json, "Status"u8, definition.Record.Status);
        foreach (CheckField field in CheckField.All.Where(field => field.IsGiven(definition.Run)))
        {
            json.Name(field.Name == "ScriptArgs" ? "Args" : field.Name);
            field.WriteValue(json, definition.Run, durationsInWords: true);
        }

        json.EndObject();
    }

    private static void WriteText(GoJsonWriter json, ReadOnlySpan<byte> name, string value)
    {
        if (value.Length > 0)
        {
            json.Name(name);
            json.String(value);
        }
    }

    private static CheckDefinition Decode(IEnumerable<KeyValuePair<string, GoJsonValue>> members, string idName, Func<string, string> field)
    {
        CheckRecord check = CheckDefinition.Empty.Record;
        CheckDefinitionRecord run = CheckDefinitionRecord.Empty;
        string token = string.Empty;
        foreach ((string name, GoJsonValue value) in members)
        {
            switch (name.ToLowerInvariant())
            {
                case var id when id == idName:
                    check = check with { CheckId = JsonDecode.Text(value, field("ID"), "types.CheckID") };
                    break;
                case "name":
                    check = check with { Name = JsonDecode.Text(value, field("Name")) };
                    break;
                case "notes":
                    check = check with { Notes = JsonDecode.Text(value, field("Notes")) };
                    break;
                case "serviceid":
                    check = check with { ServiceId = JsonDecode.Text(value, field("ServiceID")) };
                    break;
                case "service_id":
                    check = check with { ServiceId = JsonDecode.Text(value, field("service_id")) };
                    break;
                case "status":
                    check = check with { Status = JsonDecode.Text(value, field("Status")) };
                    break;
                case "token":
                    token = JsonDecode.Text(value, field("Token"));
                    break;
                default:
                    CheckField known = CheckField.Find(name) ?? throw JsonDecode.Unknown(name);
                    run = known.Read(run, value, field(known.Name));
                    break;
            }
        }

        return new CheckDefinition(check with { Definition = run }) { Token = token };
    }
}
