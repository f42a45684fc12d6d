using System.Text.Json.Nodes;
using K8sConsul.Entities.Injection;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.Gateways;

/// <summary>The ACL rules of a gateway's token. They are JSON, so that no service name can add a rule. Pure.</summary>
internal static class GatewayPolicy
{
    /// <param name="linked">The services of a terminating gateway's config entry. It presents their certificates.</param>
    public static string RulesOf(string kind, string name, IReadOnlyCollection<string> linked)
    {
        var services = new JsonObject { [name] = Access("write") };
        var rules = new JsonObject { ["service"] = services, ["node_prefix"] = All("read") };
        if (kind != GatewayKinds.Terminating)
        {
            rules["service_prefix"] = All("read");
        }

        foreach (string service in linked.Order(StringComparer.Ordinal))
        {
            if (service == "*")
            {
                rules["service_prefix"] = All("write");
            }
            else
            {
                services[service] = Access("write");
            }
        }

        return AgentConfiguration.Text(rules);
    }

    private static JsonObject All(string access) => new() { [""] = Access(access) };

    private static JsonObject Access(string access) => new() { ["policy"] = access };
}
