using K8sConsul.Agent.Tests.Http.Reads;
using K8sConsul.Agent.Tests.Requests;
using K8sConsul.Api;
using K8sConsul.Server.Settings;
using K8sConsul.State;

namespace K8sConsul.Server.Tests.Writes;

/// <summary>Finds reads of a <see cref="StartingState"/> that use every parameter on every read route of the servers.</summary>
internal static class ParameterReads
{
    private static readonly string[] _arguments = ["", "web", "big", "any", "app/"];
    private static readonly string[] _values = ["big", "true", "1"];

    public static async Task<IReadOnlyList<GeneratedRequest>> FindAsync(StateSnapshot state)
    {
        await using LoneServer server = await LoneServer.StartAsync(state);
        IEnumerable<ReadTarget> targets =
            from route in ServerModules.RoutesForClients(new RouteSettings())
            where route.Find("GET") is { Scope: ApiScope.Read }
            from argument in _arguments
            let target = new ReadTarget(route, argument, string.Empty)
            where target.HasArgument || argument.Length == 0
            select target;
        List<string> urls = [];
        foreach (ReadTarget target in targets)
        {
            if (await GetAsync(server, target.ToString()) is { Status: 200 } plain)
            {
                urls.AddRange(await VaryAsync(server, target, plain));
            }
        }

        return urls.ConvertAll(static url => new GeneratedRequest("GET", url, []));
    }

    /// <summary>Most parameters do not change the response, and share one read. Each of the others gets its own.</summary>
    private static async Task<List<string>> VaryAsync(LoneServer server, ReadTarget target, Reply plain)
    {
        List<string> urls = [];
        List<string> shared = [];
        foreach (string name in ReadParameters.Of(target).Except(["wait", "index"]))
        {
            foreach (string parameter in _values.Select(value => $"{name}={value}"))
            {
                if (await GetAsync(server, target.With(string.Join('&', [parameter, .. shared]))) == plain)
                {
                    shared.Add(parameter);
                    break;
                }

                if (await GetAsync(server, target.With(parameter)) is { Status: 200 })
                {
                    urls.Add(target.With(parameter));
                    break;
                }
            }
        }

        return [.. urls, target.With(string.Join('&', shared))];
    }

    private static Task<Reply> GetAsync(LoneServer server, string url) => server.SendAsync(new GeneratedRequest("GET", url, []));
}
