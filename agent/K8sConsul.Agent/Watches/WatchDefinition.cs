using System.Globalization;
using System.Text;
using K8sConsul.Agent.Configuration;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Contracts.Watches;

namespace K8sConsul.Agent.Watches;

/// <summary>An entry of the configuration's <c>watches</c>: what is followed, and who is told.</summary>
internal sealed record WatchDefinition
{
    public required WatchQuery Query { get; init; }

    /// <summary>Empty for the agent's own.</summary>
    public required string Datacenter { get; init; }

    /// <summary>Empty for the agent's default token.</summary>
    public required string Token { get; init; }

    /// <summary>The program of <c>args</c>; empty when another handler is told.</summary>
    public required IReadOnlyList<string> Arguments { get; init; }

    /// <summary>The old key <c>handler</c>, a command for the shell; empty when another handler is told.</summary>
    public required string Script { get; init; }

    /// <summary>Null when a program is told.</summary>
    public required HttpHandlerSettings? Http { get; init; }

    /// <summary>Null when all watches can be run.</summary>
    public static string? FindError(RuntimeConfig config)
    {
        try
        {
            return ReadAll(config).Count > 0 && config.Addresses.Http.Count + config.Addresses.Https.Count == 0
                ? "watch plans require an HTTP or HTTPS endpoint"
                : null;
        }
        catch (WatchRefusedException refusal)
        {
            return refusal.Message;
        }
    }

    /// <exception cref="WatchRefusedException">With the place of the watch, and Consul's text.</exception>
    public static IReadOnlyList<WatchDefinition> ReadAll(RuntimeConfig config)
    {
        var watches = new List<WatchDefinition>();
        foreach (string json in config.Watches)
        {
            try
            {
                watches.Add(Read(new WatchParameters(GoJsonParser.Parse(Encoding.UTF8.GetBytes(json)).Members.ToDictionary(StringComparer.Ordinal))));
            }
            catch (WatchRefusedException refusal)
            {
                throw new WatchRefusedException(string.Create(CultureInfo.InvariantCulture, $"watches[{watches.Count}]: {refusal.Message}"));
            }
        }

        return watches;
    }

    private static WatchDefinition Read(WatchParameters parameters)
    {
        string handlerType = parameters.TakeText("handler_type");
        if (handlerType is not ("" or "script" or "http"))
        {
            throw new WatchRefusedException($"Handler type '{handlerType}' not recognized");
        }

        var watch = new WatchDefinition
        {
            Query = WatchQuery.Create(parameters),
            Datacenter = parameters.TakeText("datacenter"),
            Token = parameters.TakeText("token"),
            Arguments = [.. parameters.TakeTexts("args")],
            Script = parameters.TakeText("handler"),
            Http = handlerType == "http" ? ReadHttp(parameters.Take("http_handler_config")) : null,
        };
        parameters.RequireAllTaken();
        return ((watch.Arguments.Count > 0 ? 1 : 0) + (watch.Script.Length > 0 ? 1 : 0) + (watch.Http is null ? 0 : 1)) switch
        {
            0 => throw new WatchRefusedException("Must define a watch handler"),
            1 => watch,
            _ => throw new WatchRefusedException("Only one watch handler allowed"),
        };
    }

    private static HttpHandlerSettings ReadHttp(GoJsonValue? section)
    {
        if (section is null)
        {
            throw new WatchRefusedException("Handler type 'http' requires 'http_handler_config' to be set");
        }

        try
        {
            return HttpHandlerSettings.Read(section);
        }
        catch (WatchRefusedException refusal)
        {
            throw new WatchRefusedException($"Failed to parse 'http_handler_config': {refusal.Message}");
        }
    }
}
