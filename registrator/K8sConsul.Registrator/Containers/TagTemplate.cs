using System.Text;
using System.Text.Json;
using K8sConsul.Go;
using K8sConsul.Registrator.Containers.Models;
using K8sConsul.Registrator.Reconciliation;
using K8sConsul.Template;

namespace K8sConsul.Registrator.Containers;

/// <summary>The flag <c>-tags</c>: a comma list, in which a template may ask for what the engine knows of the container.</summary>
internal sealed class TagTemplate
{
    private const string Name = "tags";

    private readonly TemplateSet _template;

    /// <exception cref="TemplateException">The text is no template.</exception>
    public TagTemplate(string text, HttpClient http)
    {
        _template = new TemplateSet(Functions(http)).Parse(Name, text);
    }

    /// <exception cref="TemplateException">The template asks for something that this container does not have.</exception>
    public IReadOnlyList<string> Of(ContainerInspectResponse container) => TagList.Split(_template.Execute(Name, Structure.Of(container)));

    private static TemplateFunctions Functions(HttpClient http) => new TemplateFunctions()
        .AddVariadic("strSlice", (string text, IReadOnlyList<int> bounds) => Slice(text, bounds))
        .Add("sIndex", (int index, List<string> items) => At(items, index))
        .Add("mIndex", (string key, Dictionary<string, string> items) => items.GetValueOrDefault(key) ?? string.Empty)
        .Add("toUpper", (string text) => text.ToUpperInvariant())
        .Add("toLower", (string text) => text.ToLowerInvariant())
        .Add("replace", (int count, string old, string with, string text) => Replace(text, old, with, count))
        .Add("join", (string separator, List<string> items) => string.Join(separator, items))
        .Add("split", (string separator, string text) => text.Split(separator).ToList())
        .Add("splitIndex", (int index, string separator, string text) => At([.. text.Split(separator)], index))
        .Add("matchFirstElement", (string pattern, List<string> items) => items.Find(Matching(pattern)) ?? string.Empty)
        .Add("matchAllElements", (string pattern, List<string> items) => items.FindAll(Matching(pattern)))
        .Add("httpGet", (string url) => Get(http, url))
        .Add("jsonParse", (byte[] json, string path) => ReadPath(json, path));

    private static string Slice(string text, IReadOnlyList<int> bounds)
    {
        int start = Math.Clamp(bounds.Count > 0 ? bounds[0] : 0, 0, text.Length);
        int end = Math.Clamp(bounds.Count > 1 ? bounds[1] : text.Length, start, text.Length);
        return text[start..end];
    }

    /// <summary>Counts from the end where the index is negative; beyond either end it is the item there.</summary>
    private static string At(List<string> items, int index) =>
        items.Count == 0 ? string.Empty : items[Math.Clamp(index < 0 ? items.Count + index : index, 0, items.Count - 1)];

    /// <param name="count">Negative: all.</param>
    private static string Replace(string text, string old, string with, int count)
    {
        if (old.Length == 0 || count < 0)
        {
            return old.Length == 0 ? text : text.Replace(old, with, StringComparison.Ordinal);
        }

        var replaced = new StringBuilder();
        int from = 0;
        for (int done = 0; done < count && text.IndexOf(old, from, StringComparison.Ordinal) is >= 0 and int at; done++)
        {
            replaced.Append(text, from, at - from).Append(with);
            from = at + old.Length;
        }

        return replaced.Append(text, from, text.Length - from).ToString();
    }

    private static Predicate<string> Matching(string pattern) =>
        GoRegex.TryCompile(pattern, out GoRegex? regex, out string? error, PatternDialect.Go)
            ? regex.IsMatch
            : throw new TemplateFunctionException(error);

    /// <summary>Empty when there is no good answer: a metadata service that is away must not keep a container out of the catalog.</summary>
    private static byte[] Get(HttpClient http, string url)
    {
        try
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, url);
            using HttpResponseMessage answer = http.Send(request);
            using var body = new MemoryStream();
            answer.EnsureSuccessStatusCode().Content.ReadAsStream().CopyTo(body);
            return body.ToArray();
        }
        catch (Exception failure) when (failure is HttpRequestException or IOException or OperationCanceledException or UriFormatException)
        {
            return [];
        }
    }

    /// <param name="path">Names separated by <c>::</c>.</param>
    private static string ReadPath(byte[] json, string path)
    {
        if (json.Length == 0)
        {
            return string.Empty;
        }

        try
        {
            using JsonDocument document = JsonDocument.Parse(json);
            JsonElement value = document.RootElement;
            foreach (string name in path.Split("::"))
            {
                if (value.ValueKind != JsonValueKind.Object || !value.TryGetProperty(name, out value))
                {
                    return string.Empty;
                }
            }

            return value.ToString();
        }
        catch (JsonException failure)
        {
            throw new TemplateFunctionException(failure.Message, failure);
        }
    }
}
