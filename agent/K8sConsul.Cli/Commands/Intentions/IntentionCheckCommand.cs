using System.Text;
using K8sConsul.Cli.GoFlags;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Go;
using K8sConsul.Mesh;

namespace K8sConsul.Cli.Commands.Intentions;

/// <summary>Asks the servers about a connection. Explanations and requests are evaluated here, by the code that the proxy uses.</summary>
internal sealed class IntentionCheckCommand : IntentionCommand
{
    private const string Failed = "Error checking the connection";

    private readonly Flag<bool> _explain;
    private readonly Flag<string> _method;
    private readonly Flag<string> _path;
    private readonly ListFlag<string> _headers;

    public IntentionCheckCommand(Terminal terminal)
        : base(terminal)
    {
        _explain = Flags.Bool("explain", "Also print the rule that decided.");
        _method = Flags.String("method", "Check an HTTP request with this method. The default is GET.", "GET");
        _path = Flags.String("path", "Check an HTTP request for this path. The default is /.", "/");
        _headers = Flags.Strings("header", "Check an HTTP request with this header, given as \"Name: value\". Repeatable.");
    }

    protected override int FailureCode => 2;

    protected override string UsageText => """
        Usage: consul intention check [options] SRC DST

          Prints whether SRC may connect to DST. The exit code is 0 for "Allowed", 1 for
          "Denied" and 2 for an error.

              $ consul intention check web db

          An intention with HTTP permissions denies a bare connection. Describe a
          request to check the permissions:

              $ consul intention check -explain -method POST -path /admin web api

        """;

    private bool HasRequest => _method.IsSet || _path.IsSet || _headers.IsSet;

    protected override int Execute(ConsulClient client, IReadOnlyList<string> arguments)
    {
        Require(arguments.Count == 2, "Error: command requires exactly two arguments: src and dst");
        bool allowed = Send(client, IntentionApi.Check(arguments[0], arguments[1], Http.Query), Failed);
        if (!_explain.Value && !HasRequest)
        {
            return Report(allowed);
        }

        // If no intention matches, the verdict is the default. Otherwise only a request can need the default.
        Intention pair = Between(arguments[0], arguments[1]);
        List<Intention> intentions = Match(client, "destination", pair.DestinationName);
        bool? byDefault = Send(client, IntentionApi.DefaultAllow(arguments[0], arguments[1], Http.Query), Failed);
        SourceRules rules = new IntentionSet(pair.DestinationName, intentions, byDefault ?? allowed).For(pair.SourceName, pair.SourcePeer);
        Require(rules.Connection.Allowed == allowed, $"{Failed}: the intentions changed during the check, or the token cannot read them");
        return HasRequest && rules.HasPermissions
            ? CheckRequest(client, rules, knowsDefault: byDefault is not null)
            : Report(allowed, "Reason: " + rules.Connection.Reason);
    }

    private static KeyValuePair<string, string> ParseHeader(string header)
    {
        string[] parts = header.Split(':', 2, StringSplitOptions.TrimEntries);
        Require(parts is [not "", _], $"Error: -header must be \"Name: value\", not {GoText.Quote(header)}");
        return new(parts[0], parts[1]);
    }

    private int CheckRequest(ConsulClient client, SourceRules rules, bool knowsDefault)
    {
        RequestNormalization? options = ReadMesh(client)?.Http?.Incoming?.RequestNormalization;
        var target = RequestTarget.Normalize(_path.Value, options);
        if (target.Action == TargetAction.Reject)
        {
            return Report(allowed: false, "Reason: the proxy rejects this path with status 400");
        }

        List<KeyValuePair<string, string>> headers = [.. _headers.Values.Select(ParseHeader)];
        if (options is { HeadersWithUnderscoresAction: "DROP_HEADER" or "REJECT_REQUEST" })
        {
            int dropped = headers.RemoveAll(static header => header.Key.Contains('_', StringComparison.Ordinal));
            if (dropped > 0 && options.HeadersWithUnderscoresAction == "REJECT_REQUEST")
            {
                return Report(allowed: false, "Reason: the proxy rejects header names with underscores");
            }
        }

        string method = _method.Value.ToUpperInvariant();
        var request = new DescribedRequest(method, target, headers);
        IntentionDecision decision = rules.Decide(request);
        IntentionDecision exact = rules.Decide(request, exactGuards: true);
        if (exact != decision && HasExactGuards(client))
        {
            decision = exact;
        }

        IntentionPermission? rule = decision.Intention?.Permissions.ElementAtOrDefault(decision.PermissionIndex);
        Require(rule is not null || knowsDefault, $"{Failed}: no permission matches, and the server does not report its default");
        string[] lines = [$"Request: {method} {target.Value}", "Reason: " + decision.Reason];
        return Report(decision.Allowed, rule is null ? lines : [.. lines, "Rule: " + Encoding.UTF8.GetString(MeshJson.Serialize(rule))]);
    }

    private MeshEntry? ReadMesh(ConsulClient client) => Attempt(Failed, () =>
        client.Send(ConfigEntryApi.Get(ConfigEntryKinds.Mesh, MeshEntry.EntryName, Http.Query)).Value is { } json
            ? MeshTree.Decode<MeshEntry>(MeshJson.ToTree(json))
            : null);

    /// <summary>Only the central setting is read. The registration of a proxy can have another.</summary>
    private bool HasExactGuards(ConsulClient client) => Attempt(Failed, () =>
        client.Send(ConfigEntryApi.Get(ConfigEntryKinds.ProxyDefaults, ProxyDefaultsEntry.EntryName, Http.Query)).Value is { } json
        && ProxySettings.Read(MeshTree.Decode<ProxyDefaultsEntry>(MeshJson.ToTree(json)).Config, ServiceKinds.Sidecar, []).ExactGuards);

    private int Report(bool allowed, params string[] explanation)
    {
        Print([allowed ? "Allowed" : "Denied", .. _explain.Value ? explanation : []]);
        return allowed ? ExitCode.Success : ExitCode.Failure;
    }
}
