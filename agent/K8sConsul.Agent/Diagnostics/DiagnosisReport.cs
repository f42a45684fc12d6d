using System.Text.Json;
using K8sConsul.Agent.Diagnostics.Observing;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Server.Overview;

namespace K8sConsul.Agent.Diagnostics;

/// <summary>A diagnosis as JSON, for the command and the agent. It does not keep the observations, which can be large.</summary>
public sealed class DiagnosisReport(Diagnosis diagnosis)
{
    private readonly Severity _verdict = diagnosis.Verdict;
    private readonly string _headline = diagnosis.Headline;
    private readonly string _datacenter = diagnosis.Observations.Datacenter;
    private readonly string _notChecked = diagnosis.NotChecked;
    private readonly IReadOnlyList<Problem> _problems = diagnosis.Problems();
    private readonly IReadOnlyList<(string Name, PartStatus Status)> _parts = diagnosis.Parts;
    private readonly List<OverviewServer> _servers = diagnosis.Observations.Cluster.Value?.Servers ?? [];

    public void Write(GoJsonWriter json)
    {
        json.BeginObject();
        Field(json, "Status", _verdict.ToText());
        Field(json, "Headline", _headline);
        Field(json, "Datacenter", _datacenter);
        Field(json, "NotChecked", _notChecked);
        json.Name("Problems"u8);
        json.BeginArray();
        foreach (Problem problem in _problems)
        {
            // Scripts look for a kind in this list, so it has the effects too.
            WriteProblem(json, problem, isEffect: false);
            foreach (Problem effect in problem.Effects)
            {
                WriteProblem(json, effect, isEffect: true);
            }
        }

        json.EndArray();
        json.Name("Parts"u8);
        json.BeginArray();
        foreach ((string name, PartStatus part) in _parts)
        {
            WritePart(json, name, part);
        }

        json.EndArray();
        json.Name("Servers"u8);
        json.BeginArray();
        foreach (OverviewServer server in _servers)
        {
            json.Value(GoJsonParser.Parse(JsonSerializer.SerializeToUtf8Bytes(server, OverviewJsonContext.Default.OverviewServer)));
        }

        json.EndArray();
        json.EndObject();
    }

    private static void WriteProblem(GoJsonWriter json, Problem problem, bool isEffect)
    {
        json.BeginObject();
        WriteIdentity(json, problem);
        Field(json, "Cause", problem.Cause);
        Field(json, "NextStep", problem.NextStep);
        json.Name("IsEffect"u8);
        json.Bool(isEffect);
        json.Name("Effects"u8);
        json.BeginArray();
        foreach (Problem effect in problem.Effects)
        {
            json.BeginObject();
            WriteIdentity(json, effect);
            json.EndObject();
        }

        json.EndArray();
        json.EndObject();
    }

    private static void WriteIdentity(GoJsonWriter json, Problem problem)
    {
        Field(json, "Part", problem.Part);
        Field(json, "Kind", problem.Kind);
        Field(json, "Severity", problem.Severity.ToText());
        Field(json, "Symptom", problem.Symptom);
    }

    private static void WritePart(GoJsonWriter json, string name, PartStatus part)
    {
        json.BeginObject();
        Field(json, "Name", name);
        Field(json, "Status", part.Severity.ToText());
        Field(json, "Summary", part.Summary);
        Field(json, "NotChecked", part.Gap?.Reason ?? string.Empty);
        json.Name("IsDenied"u8);
        json.Bool(part.Gap?.Kind == GapKind.Denied);
        json.EndObject();
    }

    private static void Field(GoJsonWriter json, string name, string value)
    {
        json.Name(name);
        json.String(value);
    }
}
