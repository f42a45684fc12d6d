using K8sConsul.Api;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Server.Joining;

namespace K8sConsul.Agent.Audit;

/// <summary>What a request acts on, for the routes that have it in the body, and for all that change keys.</summary>
/// <remarks>
/// Only the fields that are named here can reach the log. Their names are compared without regard to case, as the handlers do. A field
/// that is given twice shows both values, so that the one that a handler takes cannot hide behind the other. Each key
/// is a target of its own, so that a query finds it.
/// </remarks>
/// <param name="Omitted">The number of further targets.</param>
internal sealed record AuditTargets(IReadOnlyList<AuditTarget> Items, int Omitted)
{
    /// <summary>The operations of the largest transaction, with its check of settings.</summary>
    public const int ItemsMax = 129;

    /// <summary>Far more than a join token with many CAs.</summary>
    private const int ResponseBytesMax = 1 << 20;

    private const string JoinTokenKind = "join-token";
    private const string Register = "register";
    private const string Deregister = "deregister";
    private const string Set = "set";

    public static readonly AuditTargets None = new([], 0);

    public static AuditTargets Of(string path, ReadOnlySpan<byte> body)
    {
        if (body.IsEmpty || ReaderOf(path) is not { } read)
        {
            return None;
        }

        GoJsonValue parsed;
        try
        {
            parsed = GoJsonParser.ParseRequest(body);
        }
        catch (GoJsonException)
        {
            // The handler refuses such a body, and the event has that status.
            return None;
        }

        List<AuditTarget> items = [];
        int omitted = 0;
        foreach (AuditTarget target in read(parsed))
        {
            if (items.Count < ItemsMax)
            {
                items.Add(target);
            }
            else
            {
                omitted++;
            }
        }

        return new AuditTargets(items, omitted);
    }

    /// <summary>A new join token gets its ID from the server, and the events of its uses have only that ID.</summary>
    public AuditTargets WithCreated(string path, ApiResponse response)
    {
        if (path != JoinPaths.Token || response.Status != 200 || !response.TryGetBody(ResponseBytesMax, out ReadOnlyMemory<byte> body))
        {
            return this;
        }

        try
        {
            GoJsonValue token = GoJsonParser.ParseRequest(body.Span);
            string node = Items is [var asked] ? asked.Node : string.Empty;
            return new AuditTargets([new(Set, JoinTokenKind, Text(token, "Role"), Text(token, "ID"), node)], 0);
        }
        catch (GoJsonException)
        {
            // The event still has what the request names.
            return this;
        }
    }

    private static Func<GoJsonValue, IEnumerable<AuditTarget>>? ReaderOf(string path) => path switch
    {
        "/v1/txn" => OfTransaction,
        "/v1/catalog/register" => OfRegistration,
        "/v1/catalog/deregister" => OfDeregistration,
        "/v1/agent/service/register" => static body => [new(Register, "service", Text(body, "Name"), Text(body, "ID"))],
        "/v1/agent/check/register" => static body => [new(Register, "check", Text(body, "Name"), Text(body, "ID", "CheckID"))],
        "/v1/config" => static body => [new(Set, Text(body, "Kind"), Text(body, "Name"))],
        "/v1/connect/intentions" =>
            static body => [new(Set, "intention", $"{Text(body, "SourceName")} => {Text(body, "DestinationName")}")],
        "/v1/acl/policy" => static body => [new(Set, "policy", Text(body, "Name"))],
        "/v1/acl/role" => static body => [new(Set, "role", Text(body, "Name"))],
        "/v1/acl/auth-method" => static body => [new(Set, "auth-method", Text(body, "Name"))],
        "/v1/acl/binding-rule" => static body => [new(Set, "binding-rule", Text(body, "AuthMethod"))],
        "/v1/acl/login" or "/v1/acl/oidc/callback" => static body => [new("login", "auth-method", Text(body, "AuthMethod"))],
        "/v1/query" => static body => [new(Set, "query", Text(body, "Name"))],
        "/v1/peering/token" or "/v1/peering/establish" => static body => [new(Set, "peering", Text(body, "PeerName"))],
        JoinPaths.Token => static body => [new(Set, JoinTokenKind, Text(body, "Role"), Node: Text(body, "Replace", "Prefix"))],
        JoinPaths.Enrol => static body => [new("join", JoinTokenKind, Text(body, "Role"), Text(body, "JoinTokenID"), Text(body, "Node"))],
        _ => null,
    };

    /// <summary>Each operation has its first target before any has a second, so that repeated fields cannot push a key out.</summary>
    private static IEnumerable<AuditTarget> OfTransaction(GoJsonValue body)
    {
        AuditTarget[][] operations = [.. body.Items.Select(OfOperation)];
        return operations.SelectMany(static targets => targets.Take(1)).Concat(operations.SelectMany(static targets => targets.Skip(1)));
    }

    private static AuditTarget[] OfOperation(GoJsonValue operation) =>
    [
        .. Objects(operation, "KV").Reverse().SelectMany(OfKeys),
        .. OfCatalogOperation(operation, "Node", static (verb, node, _) => new(verb, "node", Text(node, "Node"), Text(node, "ID"))),
        .. OfCatalogOperation(operation, "Service", OfService),
        .. OfCatalogOperation(operation, "Check", static (verb, check, _) => OfCheck(verb, check, Text(check, "Node"))),
    ];

    /// <summary>The handler takes the last key. It reads null as the empty key, which is a prefix of all keys.</summary>
    private static IEnumerable<AuditTarget> OfKeys(GoJsonValue operation)
    {
        // The bounded verb is shared, so that the work does not grow with the product of verbs and keys.
        var shared = AuditTarget.OfKey(Text(operation, "Verb"), string.Empty);
        return Fields(operation, "Key")
            .Select(static key => key.Kind == GoJsonKind.String ? key.Text : string.Empty)
            .Reverse()
            .Distinct(StringComparer.Ordinal)
            .DefaultIfEmpty(string.Empty)
            .Select(key => new AuditTarget(shared.Verb, shared.Kind, key));
    }

    /// <summary>Such an operation has its record in a field of the same name as its own.</summary>
    /// <param name="describe">Takes the verb, the record, and the node that the operation names.</param>
    private static IEnumerable<AuditTarget> OfCatalogOperation(
        GoJsonValue operation, string name, Func<string, GoJsonValue, string, AuditTarget> describe)
    {
        foreach (GoJsonValue outer in Objects(operation, name))
        {
            string verb = Text(outer, "Verb");
            string node = Text(outer, "Node");
            foreach (GoJsonValue record in Objects(outer, name))
            {
                yield return describe(verb, record, node);
            }
        }
    }

    private static IEnumerable<AuditTarget> OfRegistration(GoJsonValue body)
    {
        string node = Text(body, "Node");
        IEnumerable<GoJsonValue> checks = Objects(body, "Check").Concat(Fields(body, "Checks").SelectMany(static list => list.Items));
        return Objects(body, "Service")
            .Select(service => OfService(Register, service, node))
            .Concat(checks.Select(check => OfCheck(Register, check, node)))
            .Prepend(new AuditTarget(Register, "node", node));
    }

    private static IEnumerable<AuditTarget> OfDeregistration(GoJsonValue body)
    {
        string node = Text(body, "Node");
        string service = Text(body, "ServiceID");
        string check = Text(body, "CheckID");
        if (service.Length > 0)
        {
            yield return new AuditTarget(Deregister, "service", string.Empty, service, node);
        }

        if (check.Length > 0)
        {
            yield return new AuditTarget(Deregister, "check", string.Empty, check, node);
        }

        if (service.Length + check.Length == 0)
        {
            yield return new AuditTarget(Deregister, "node", node);
        }
    }

    private static AuditTarget OfService(string verb, GoJsonValue service, string node) =>
        new(verb, "service", Text(service, "Service"), Text(service, "ID"), node);

    private static AuditTarget OfCheck(string verb, GoJsonValue check, string node) =>
        new(verb, "check", Text(check, "Name"), Text(check, "CheckID"), node);

    private static IEnumerable<GoJsonValue> Fields(GoJsonValue value, string name) =>
        value.Members.Where(member => IsNamed(member.Key, name)).Select(static member => member.Value);

    private static IEnumerable<GoJsonValue> Objects(GoJsonValue value, string name) =>
        Fields(value, name).Where(static found => found.Kind == GoJsonKind.Object);

    /// <summary>The last value comes first, because that is the one that most handlers take.</summary>
    private static string Text(GoJsonValue value, string name, string? alias = null) => string.Join(", ", value.Members
        .Where(member => member.Value.Kind == GoJsonKind.String && (IsNamed(member.Key, name) || IsNamed(member.Key, alias)))
        .Select(static member => member.Value.Text)
        .Reverse()
        .Distinct(StringComparer.Ordinal));

    /// <summary>The handlers convert to lower case, which turns the Kelvin sign into a k.</summary>
    private static bool IsNamed(string key, string? name) =>
        string.Equals(key.Replace('\u212A', 'k'), name, StringComparison.OrdinalIgnoreCase);
}
