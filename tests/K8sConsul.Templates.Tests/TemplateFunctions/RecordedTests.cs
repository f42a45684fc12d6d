using System.Text.Json;

namespace K8sConsul.Template.Functions.Tests;

/// <summary>What Go's text/template, Sprig and sigs.k8s.io/yaml themselves answered (Testdata/recorder), template by template.</summary>
public sealed class RecordedTests
{
    // The recorded templates print their results with Helm's toYaml and Sprig's date, which the product does not have.
    private static readonly TemplateSet _functions = new(new TemplateFunctions()
        .AddSprig(Sample.Host with { PrivateKey = PrivateKeys.Create })
        .AddWithCall("toYaml", (TemplateCall call, object? data) => ToYaml(call, data))
        .Add("date", (string layout, object? date) => GoTimeLayout.Format(GoTime.Utc(((GoTime)date!).Time), layout)));

    public static TheoryData<int> Rows => [.. Enumerable.Range(0, Recorded.All.Count)];

    [Theory]
    [MemberData(nameof(Rows))]
    public void Functions_answer_as_the_real_ones(int row)
    {
        Recorded expected = Recorded.All[row];
        string answer = Run(expected.Template, AsJson(YamlInput.Read(call: null, expected.Values)));
        string wanted = expected.Err is null ? expected.Out! : "! " + expected.Err;
        Assert.True(wanted == answer, $"{expected.Template}\n with {expected.Values}\n wanted {wanted}\n but is {answer}");
    }

    private static string Run(string template, object? values)
    {
        try
        {
            var run = new TemplateRun { MissingKey = MissingKey.Zero, State = new ScratchState() };
            string printed = _functions.Parse("t", template).Execute("t", new Dictionary<string, object?> { ["Values"] = values }, run);
            return printed.Replace("<no value>", "", StringComparison.Ordinal);
        }
        catch (TemplateException refused)
        {
            return "! " + refused.Message;
        }
    }

    /// <summary>As sigs.k8s.io/yaml does it: by way of JSON, where 3.0 is 3. It prints nothing where there is no form for the data.</summary>
    private static string ToYaml(TemplateCall call, object? data)
    {
        try
        {
            string yaml = YamlOutput.Write(call, YamlInput.Read(call, JsonText.Write(call, data)));
            return yaml.EndsWith('\n') ? yaml[..^1] : yaml;
        }
        catch (TemplateFunctionException)
        {
            return "";
        }
    }

    /// <summary>Of JSON every number is a float64, and every key a text.</summary>
    private static object? AsJson(object? value) => value switch
    {
        nint whole => (double)whole,
        ulong whole => (double)whole,
        List<object?> list => list.ConvertAll(AsJson),
        Dictionary<string, object?> map => map.ToDictionary(entry => entry.Key, entry => AsJson(entry.Value), StringComparer.Ordinal),
        Dictionary<object, object?> map => map.ToDictionary(entry => entry.Key is bool flag ? flag ? "true" : "false" : $"{entry.Key}", entry => AsJson(entry.Value), StringComparer.Ordinal),
        _ => value,
    };

    private sealed record Recorded(string Template, string Values, string? Out, string? Err)
    {
        public static IReadOnlyList<Recorded> All { get; } =
            JsonSerializer.Deserialize<List<Recorded>>(File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "TemplateFunctions", "Testdata", "functions.json")))!;
    }
}
