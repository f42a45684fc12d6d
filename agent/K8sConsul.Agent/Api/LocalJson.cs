using K8sConsul.Api.Json;
using K8sConsul.Contracts.GoJson;
using K8sConsul.State.Records;

namespace K8sConsul.Agent.Api;

/// <summary>The agent's own services as its API shows them; the catalog shows them with other members and another null.</summary>
internal static class LocalJson
{
    /// <param name="contentHash">Only the endpoint of a single service shows it.</param>
    public static void WriteService(GoJsonWriter json, ServiceRecord record, string datacenter, string? contentHash = null)
    {
        json.BeginObject();
        ApiFields.WriteAgentMembers(json, record, JsonForm.Agent | JsonForm.EmptyForNullMap);
        if (contentHash is not null)
        {
            json.Name("ContentHash"u8);
            json.String(contentHash);
        }

        if (record.Proxy is not null && record.Kind.Length > 0)
        {
            json.Name("Proxy"u8);
            ApiFields.Write(json, record.Proxy, JsonForm.Agent);
        }

        if (record.ConnectNative)
        {
            json.Name("Connect"u8);
            ApiFields.Write(json, record.Connect);
        }

        json.Name("Datacenter"u8);
        json.String(datacenter);
        json.EndObject();
    }

    /// <summary>A check with its definition spelled out in zero values, as the health endpoints of the agent show it.</summary>
    public static void WriteHealthCheck(GoJsonWriter json, CheckRecord check)
    {
        json.BeginObject();
        ApiFields.WriteAgentMembers(json, check with { Type = string.Empty }, JsonForm.NullForEmptyList);
        json.Name("Definition"u8);
        json.BeginObject();
        json.Name("Interval"u8);
        json.String("0s");
        json.Name("Timeout"u8);
        json.String("0s");
        json.Name("DeregisterCriticalServiceAfter"u8);
        json.String("0s");
        json.Name("HTTP"u8);
        json.String(string.Empty);
        json.Name("Header"u8);
        json.Null();
        json.Name("Method"u8);
        json.String(string.Empty);
        json.Name("Body"u8);
        json.String(string.Empty);
        json.Name("TLSSkipVerify"u8);
        json.Bool(value: false);
        json.Name("TCP"u8);
        json.String(string.Empty);
        json.EndObject();
        json.Name("CreateIndex"u8);
        json.Number(0);
        json.Name("ModifyIndex"u8);
        json.Number(0);
        json.EndObject();
    }
}
