using System.Text.Json;
using K8sConsul.Cli.GoFlags;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;

namespace K8sConsul.Cli.Completion;

/// <summary>Completes names by asking the agent. If it fails or is slow, there are no choices.</summary>
internal static class LiveNames
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);
    private static readonly QueryOptions Stale = new() { AllowStale = true };

    /// <param name="name">The command's name.</param>
    /// <param name="command">The command, whose flags are parsed here.</param>
    /// <param name="arguments">The words between the command's name and the cursor.</param>
    /// <param name="flag">The flag whose value is completed; empty for a positional argument.</param>
    /// <param name="begun">What the user has typed of the name.</param>
    /// <param name="clock">For the timeout.</param>
    public static IEnumerable<string> Of(
        string name, Command command, IReadOnlyList<string> arguments, string flag, string begun, TimeProvider clock)
    {
        Func<PatientClient, IEnumerable<string>>? list = (name, flag) switch
        {
            ("kv get" or "kv put" or "kv delete" or "kv export", "") or ("watch", "key" or "prefix") => agent => Keys(agent, begun),
            ("kv history" or "kv purge" or "kv rollback" or "kv ttl", "") => agent => Keys(agent, begun),
            ("kv retention delete" or "kv retention list" or "kv retention set", "") => agent => Keys(agent, begun),
            ("health" or "intention check" or "intention create" or "intention match" or "troubleshoot upstream", "") => Services,
            ("catalog nodes" or "watch" or "connect expose", "service") => Services,
            ("force-leave" or "rtt", "") or ("catalog services" or "health", "node") or ("catalog nodes", "near") => Nodes,
            ("services deregister", "id") or ("maint", "service") or ("connect proxy", "sidecar-for" or "proxy-id") => Instances,
            ("acl policy read" or "acl policy update" or "acl policy delete", "name") => Policies,
            (_, "policy-name" or "append-policy-name") => Policies,
            ("acl role read" or "acl role update" or "acl role delete", "name") or (_, "role-name" or "append-role-name") => Roles,
            ("config read" or "config delete", "name") => agent => ConfigEntries(agent, command),
            _ => null,
        };
        using ConsulClient? client = list is null ? null : (command as ClientCommand)?.TryConnectQuietly(arguments);
        if (list is null || client is null)
        {
            return [];
        }

        try
        {
            return list(new PatientClient(client, clock) { Grace = Timeout })
                .Where(choice => choice.StartsWith(begun, StringComparison.Ordinal) && choice.All(IsPlain));
        }
        catch (ConsulException)
        {
            // An error message would garble the line that the user is typing.
            return [];
        }
    }

    /// <summary>The shell inserts a choice without quoting it, and anyone who can write a key can choose its name.</summary>
    private static bool IsPlain(char letter) => char.IsLetterOrDigit(letter) || letter is '/' or '.' or '_' or '-';

    private static List<string> Keys(PatientClient client, string begun) => Send(client, KvApi.Keys(begun, "/", Stale));

    private static IEnumerable<string> Services(PatientClient client) => Send(client, CatalogApi.Services(Stale)).Keys;

    private static IEnumerable<string> Nodes(PatientClient client) =>
        Send(client, CatalogApi.Nodes(Stale)).Select(static node => node.Node);

    /// <summary>The IDs at this agent, because these commands work only there.</summary>
    private static IEnumerable<string> Instances(PatientClient client) => Send(client, AgentApi.Services()).Keys;

    private static IEnumerable<string> Policies(PatientClient client) =>
        Send(client, AclApi.Policies(Stale)).Select(static policy => policy.Name).Order(StringComparer.Ordinal);

    private static IEnumerable<string> Roles(PatientClient client) =>
        Send(client, AclApi.Roles(Stale)).Select(static role => role.Name).Order(StringComparer.Ordinal);

    /// <summary>Those of the kind that is given so far, or else of all kinds.</summary>
    private static IEnumerable<string> ConfigEntries(PatientClient client, Command command)
    {
        string kind = command.OfferedFlags.OfType<Flag<string>>().First(static flag => flag.Name == "kind").Value;
        return Send(client, ConfigEntryApi.List(kind, Stale))
            .Select(static entry => entry.TryGetProperty("Name", out JsonElement name) ? name.GetString() : null)
            .OfType<string>()
            .Distinct(StringComparer.Ordinal);
    }

    private static T Send<T>(PatientClient client, ConsulRequest<T> request) =>
        client.SendAsync(request, CancellationToken.None).AsTask().GetAwaiter().GetResult().Value;
}
