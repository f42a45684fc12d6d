using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using K8sConsul.Agent.Tests.Acl;
using K8sConsul.Api;

namespace K8sConsul.Agent.Tests.Api;

/// <summary>
/// How each endpoint was compared with Consul 1.8.7: the conformance scripts, counted by endpoint. tests/results/endpoints.md is what came of it; with
/// K8SCONSUL_RECORD=1 it is written anew.
/// </summary>
public sealed partial class EndpointTableTests
{
    private static readonly string _root = Path.Combine(AppContext.BaseDirectory, "../../../..");
    private static readonly string _scripts = Path.Combine(_root, "tests/K8sConsul.Cli.Tests/Conformance/Testdata");

    [Fact]
    public void The_page_about_endpoints_is_what_the_conformance_scripts_say()
    {
        (ApiRoute Route, ApiOperation Operation)[] operations = [.. PermissionTests.Operations()];
        var router = new ApiRouter(operations.Select(static known => known.Route).Distinct());
        ILookup<string, Call> calls = Calls(router).ToLookup(static call => call.Endpoint, StringComparer.Ordinal);
        ILookup<string, string> differences = Differences(router).ToLookup(static found => found.Endpoint, static found => found.Reason, StringComparer.Ordinal);
        var page = new StringBuilder(Head);
        foreach (string endpoint in operations.Select(static known => $"{known.Operation.Method} {known.Route.Path}").Order(StringComparer.Ordinal))
        {
            Call[] made = [.. calls[endpoint]];
            page.Append(
                CultureInfo.InvariantCulture,
                $"| {endpoint} | {Count(made, static c => c.Status < 400)} | {Count(made, static c => c.Status >= 400 && !c.IsDenied)} | {Count(made, static c => c.IsDenied)} | {Count(made, static c => c.Blocks)} | {string.Join("; ", differences[endpoint].Distinct())} |\n");
        }

        string file = Path.Combine(_root, "tests/results/endpoints.md");
        if (Environment.GetEnvironmentVariable("K8SCONSUL_RECORD") == "1")
        {
            File.WriteAllText(file, page.ToString());
        }

        Assert.Equal(File.ReadAllText(file), page.ToString());
    }

    private static string Head =>
        """
        # Endpoints

        The HTTP API, with the number of requests whose responses tests compare with those of Consul 1.8.7. The last column states where they differ on purpose.
        This page is generated.

        A row without numbers is from a later release of Consul, such as [peerings](../../docs/guides/peering.md), or K8sConsul's own, such as
        [`/v1/operator/cluster`](../../docs/reference/http-api.md#additions). These are tested without Consul 1.8.7.

        | endpoint | successes | errors | permission denied | blocking | differences |
        |---|--:|--:|--:|--:|---|

        """;

    private static string Count(Call[] calls, Func<Call, bool> isSuch) => calls.Count(isSuch) is var count and > 0 ? count.ToString(CultureInfo.InvariantCulture) : "";

    /// <summary>
    /// The requests of all transcripts, each with the status that the real program answered. One that waits in the background has none below it: the scripts
    /// await those in the order in which they were sent.
    /// </summary>
    private static IEnumerable<Call> Calls(ApiRouter router)
    {
        foreach (string file in Directory.EnumerateFiles(_scripts, "*.real.txt", SearchOption.AllDirectories))
        {
            string[] lines = File.ReadAllLines(file);
            var waiting = new Queue<string>();
            for (int i = 0; i < lines.Length - 1; i++)
            {
                bool isAnswered = int.TryParse(lines[i + 1], NumberStyles.None, CultureInfo.InvariantCulture, out int status);
                if (lines[i].StartsWith("--- AWAIT ", StringComparison.Ordinal))
                {
                    yield return new Call(waiting.Dequeue(), status, IsDenied(status, lines.AsSpan(i + 1)), Blocks: true);
                }
                else if (EndpointOf(lines[i], router) is not { } endpoint)
                {
                    continue;
                }
                else if (isAnswered)
                {
                    yield return new Call(endpoint, status, IsDenied(status, lines.AsSpan(i + 1)), status < 400 && lines[i].Contains("index=", StringComparison.Ordinal));
                }
                else if (lines[i + 1].StartsWith("--- ", StringComparison.Ordinal))
                {
                    waiting.Enqueue(endpoint);
                }
            }
        }
    }

    /// <summary>Transactions and the keyring have another status for it, and say it in words.</summary>
    /// <param name="rest">The transcript from the answer on.</param>
    private static bool IsDenied(int status, ReadOnlySpan<string> rest)
    {
        for (int i = 0; status >= 400 && i < rest.Length && !rest[i].StartsWith("--- ", StringComparison.Ordinal); i++)
        {
            if (rest[i].Contains("Permission denied", StringComparison.Ordinal) || rest[i].Contains("keyring denied ", StringComparison.Ordinal))
            {
                return true;
            }
        }

        return status == 403;
    }

    private static IEnumerable<(string Endpoint, string Reason)> Differences(ApiRouter router)
    {
        string reason = string.Empty;
        foreach (string line in Directory.GetFiles(_scripts, "accepted*.txt").Order(StringComparer.Ordinal).SelectMany(File.ReadLines))
        {
            if (line.StartsWith("reason: ", StringComparison.Ordinal))
            {
                reason = line["reason: ".Length..];
            }
            else if (EndpointOf(line, router) is { } endpoint)
            {
                yield return (endpoint, reason);
            }
        }
    }

    /// <returns>Null when the line is no request, or one for a path or method that does not exist.</returns>
    private static string? EndpointOf(string line, ApiRouter router) =>
        Request().Match(line) is { Success: true } request
        && router.Find(request.Groups["path"].Value, out _) is { } route
        && route.Find(request.Groups["method"].Value) is { } operation
            ? $"{operation.Method} {route.Path}"
            : null;

    [GeneratedRegex("^--- (?<method>[A-Z]+) (?<path>[^? ]+)", RegexOptions.CultureInvariant)]
    private static partial Regex Request();

    private sealed record Call(string Endpoint, int Status, bool IsDenied, bool Blocks);
}
