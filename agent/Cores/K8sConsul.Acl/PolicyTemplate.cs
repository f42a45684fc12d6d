using System.Diagnostics;
using K8sConsul.Go;

namespace K8sConsul.Acl;

/// <summary>A policy that every cluster has. Some are for one service or node, whose name is given where the policy is linked.</summary>
/// <param name="Name">Begins with <c>builtin/</c>.</param>
/// <param name="Description">One sentence for people.</param>
/// <param name="NameMeaning">What the variable <c>Name</c> is the name of; empty for a template without variables.</param>
/// <param name="Rules">In HCL, with <c>{{.Name}}</c> for the variable.</param>
/// <remarks>The names, variables and rules are those of Consul's documentation.</remarks>
public sealed record PolicyTemplate(string Name, string Description, string NameMeaning, string Rules)
{
    public const string Node = "builtin/node";

    public const string Service = "builtin/service";

    private const int VariableLengthMax = 256;

    private const string Variable = "{{.Name}}";

    /// <summary>In the order of their names.</summary>
    public static IReadOnlyList<PolicyTemplate> All { get; } =
    [
        new(
            "builtin/api-gateway",
            "Lets an API gateway register itself, read its routes, and find all services.",
            "The name of the gateway.",
            """
            mesh = "read"
            service "{{.Name}}" { policy = "write" }
            service_prefix "" { policy = "read" }
            node_prefix "" { policy = "read" }
            """),
        new(
            "builtin/dns",
            "Lets DNS answer questions about all nodes, services and prepared queries.",
            string.Empty,
            """
            node_prefix "" { policy = "read" }
            service_prefix "" { policy = "read" }
            query_prefix "" { policy = "read" }
            """),
        new(
            Node,
            "Lets the agent of a node register it, and read all services.",
            "The name of the node.",
            """
            node "{{.Name}}" { policy = "write" }
            service_prefix "" { policy = "read" }
            """),
        new(
            "builtin/nomad-client",
            "Lets a Nomad client register the services of its jobs, and read keys for their templates.",
            string.Empty,
            """
            agent_prefix "" { policy = "read" }
            node_prefix "" { policy = "read" }
            service_prefix "" { policy = "write" }
            key_prefix "" { policy = "read" }
            """),
        new(
            "builtin/nomad-server",
            "Lets a Nomad server register services and manage access control.",
            string.Empty,
            """
            acl = "write"
            agent_prefix "" { policy = "read" }
            node_prefix "" { policy = "read" }
            service_prefix "" { policy = "write" }
            """),
        new(
            Service,
            "Lets a service register itself and its sidecar proxy, and find all others.",
            "The name of the service.",
            """
            service "{{.Name}}" { policy = "write" }
            service "{{.Name}}-sidecar-proxy" { policy = "write" }
            service_prefix "" { policy = "read" }
            node_prefix "" { policy = "read" }
            """),
    ];

    public static PolicyTemplate? Find(string name) => All.FirstOrDefault(template => string.Equals(template.Name, name, StringComparison.Ordinal));

    /// <summary>The rules that a link to a templated policy grants.</summary>
    /// <returns>
    /// Nothing for a template that is unknown here or a variable that it does not take; a snapshot of another program may have such. Templates only allow,
    /// so that nothing is granted that one of them denies.
    /// </returns>
    public static IReadOnlyList<AclRule> RulesOf(string template, string variable) =>
        Find(template) is not { } found || found.FindError(variable) is not null ? []
        : RuleText.TryParse(found.Render(variable), out IReadOnlyList<AclRule> rules, out string error) ? rules
        : throw new UnreachableException(error);

    /// <summary>Why the template does not take a value of its variable, or null.</summary>
    /// <param name="variable">Empty when none is given.</param>
    public string? FindError(string variable) =>
        variable.Length == 0 ? (NameMeaning.Length == 0 ? null : $"templated policy {GoText.Quote(Name)} needs the variable Name")
        : NameMeaning.Length == 0 ? $"templated policy {GoText.Quote(Name)} has no variables"
        : variable.Length > VariableLengthMax ? $"the variable Name of templated policy {GoText.Quote(Name)} has more than {VariableLengthMax} characters"
        : !IsPlain(variable) ? $"the variable Name of templated policy {GoText.Quote(Name)} must not contain quotes, backslashes, control characters or ${{"
        : null;

    /// <param name="variable">One that <see cref="FindError"/> has nothing against.</param>
    public string Render(string variable) => Rules.Replace(Variable, variable, StringComparison.Ordinal);

    /// <summary>It stands in a quoted text of HCL, and must not end it: the name may come from a login.</summary>
    private static bool IsPlain(string variable) =>
        !variable.Any(static c => c is '"' or '\\' || char.IsControl(c)) && !variable.Contains("${", StringComparison.Ordinal);
}
