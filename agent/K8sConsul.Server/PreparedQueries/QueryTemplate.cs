using System.Globalization;
using K8sConsul.Go;
using K8sConsul.Server.PreparedQueries.Interpolation;
using K8sConsul.State.Records;

namespace K8sConsul.Server.PreparedQueries;

/// <summary>A parsed template, which can be rendered for any name that begins with its own.</summary>
internal sealed class QueryTemplate
{
    private readonly Dictionary<string, Expression> _texts = new(StringComparer.Ordinal);
    private readonly PreparedQueryRecord _query;
    private readonly GoPattern? _pattern;

    private QueryTemplate(PreparedQueryRecord query)
    {
        _query = query;
        if (!QueryTemplateTypes.All.Contains(query.Template.Type))
        {
            throw new InterpolationException($"Bad Template.Type '{query.Template.Type}'");
        }

        ForEachText(query.Service, (path, text) =>
        {
            _texts[path] = Within($"Bad format '{text}' in Service{path}", () => InterpolationParser.Parse(text));
            return text;
        });
        if (query.Template.Regexp.Length > 0 && !GoPattern.TryCompile(query.Template.Regexp, out _pattern, out string? error))
        {
            throw new InterpolationException("Bad Regexp: " + error);
        }
    }

    /// <summary>
    /// Parses a stored query. A server keeps only the record and parses it for each execution, which takes longer for a larger template.
    /// </summary>
    /// <exception cref="InterpolationException">It cannot be used; the text is Consul's.</exception>
    public static QueryTemplate Of(PreparedQueryRecord query) => new(query);

    /// <returns>Why a query cannot be stored as a template, in Consul's words; null for no reason.</returns>
    public static string? FindError(PreparedQueryRecord query)
    {
        try
        {
            var template = new QueryTemplate(query);
            string pattern = query.Template.Regexp;
            if ((PatternCost.FindError(pattern, captures: true) ?? PatternCompatibility.FindError(pattern, captures: true)) is { } error)
            {
                return "Bad Regexp: " + error;
            }

            // The shortest name that it is for shows what would fail for all.
            template.Render(query.Name);
            return null;
        }
        catch (InterpolationException mistake)
        {
            return mistake.Message;
        }
    }

    /// <exception cref="InterpolationException">An expression fails for this name.</exception>
    public PreparedQueryRecord Render(string name)
    {
        var scope = new QueryName(name, _query.Name, _pattern?.FindGroups(name) ?? []);
        PreparedQueryService service = ForEachText(_query.Service, (path, text) => Within($"Bad evaluation for '{text}' in Service{path}", () =>
        {
            _texts[path].Check(scope);
            return _texts[path].Evaluate(scope).ToText();
        }));
        return _query with
        {
            Service = _query.Template.RemoveEmptyTags ? service with { Tags = [.. (service.Tags ?? []).Where(static tag => tag.Length > 0)] } : service,
        };
    }

    private static PreparedQueryService ForEachText(PreparedQueryService service, Func<string, string, string> make)
    {
        return service with
        {
            Service = make(".Service", service.Service),
            Failover = service.Failover with
            {
                Datacenters = List(".Failover.Datacenters", service.Failover.Datacenters),
                Targets = service.Failover.Targets?.Select(Target).ToArray(),
            },
            IgnoreCheckIds = List(".IgnoreCheckIDs", service.IgnoreCheckIds),
            Near = make(".Near", service.Near),
            Tags = List(".Tags", service.Tags),
            NodeMeta = Map(".NodeMeta", service.NodeMeta),
            ServiceMeta = Map(".ServiceMeta", service.ServiceMeta),
        };

        FailoverTarget Target(FailoverTarget target, int i)
        {
            string path = string.Create(CultureInfo.InvariantCulture, $".Failover.Targets[{i}]");
            return new(make(path + ".Peer", target.Peer), make(path + ".Datacenter", target.Datacenter));
        }

        string[]? List(string path, IReadOnlyList<string>? texts) =>
            texts?.Select((text, i) => make(string.Create(CultureInfo.InvariantCulture, $"{path}[{i}]"), text)).ToArray();

        StringMap? Map(string path, StringMap? map) =>
            map is null ? null : StringMap.Of(map.AsEnumerable<KeyValuePair<string, string>>().Select(pair => KeyValuePair.Create(pair.Key, make($"{path}[{pair.Key}]", pair.Value))));
    }

    private static T Within<T>(string where, Func<T> work)
    {
        try
        {
            return work();
        }
        catch (InterpolationException mistake)
        {
            throw new InterpolationException($"{where}: {mistake.Message}");
        }
    }
}
