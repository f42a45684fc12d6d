using System.Text.Json;
using K8sConsul.Agent.Diagnostics;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Server.Overview;

namespace K8sConsul.Cli.Commands.Status;

/// <summary>A diagnosis for programs.</summary>
internal static class StatusJson
{
    public static void Write(GoJsonWriter json, Diagnosis diagnosis)
    {
        json.BeginObject();
        Field(json, "Status", diagnosis.Verdict.ToText());
        Field(json, "Datacenter", diagnosis.Observations.Datacenter);
        Field(json, "NotChecked", diagnosis.NotChecked);
        json.Name("Problems"u8);
        json.BeginArray();
        foreach ((string part, Problem problem) in diagnosis.Problems)
        {
            json.BeginObject();
            Field(json, "Part", part);
            Field(json, "Kind", problem.Kind);
            Field(json, "Severity", problem.Severity.ToText());
            Field(json, "Symptom", problem.Symptom);
            Field(json, "Cause", problem.Cause);
            Field(json, "NextStep", problem.NextStep);
            json.EndObject();
        }

        json.EndArray();
        json.Name("Parts"u8);
        json.BeginArray();
        foreach ((string name, PartStatus part) in diagnosis.Parts)
        {
            json.BeginObject();
            Field(json, "Name", name);
            Field(json, "Status", part.Severity.ToText());
            Field(json, "Summary", part.Summary);
            Field(json, "NotChecked", part.Gap?.Reason ?? string.Empty);
            json.EndObject();
        }

        json.EndArray();
        json.Name("Servers"u8);
        json.BeginArray();
        foreach (OverviewServer server in diagnosis.Observations.Cluster.Value?.Servers ?? [])
        {
            json.Value(GoJsonParser.Parse(JsonSerializer.SerializeToUtf8Bytes(server, OverviewJsonContext.Default.OverviewServer)));
        }

        json.EndArray();
        json.EndObject();
    }

    private static void Field(GoJsonWriter json, string name, string value)
    {
        json.Name(name);
        json.String(value);
    }
}
