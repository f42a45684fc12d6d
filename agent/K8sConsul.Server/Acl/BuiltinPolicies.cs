using K8sConsul.State.Acl;

namespace K8sConsul.Server.Acl;

/// <summary>The policies that every cluster has. They can be renamed, but not deleted, limited or given other rules.</summary>
internal static class BuiltinPolicies
{
    public static IReadOnlyList<PolicyRecord> All { get; } =
    [
        new()
        {
            Id = PolicyRecord.GlobalManagementId,
            Name = PolicyRecord.GlobalManagementName,
            Description = "Builtin Policy that grants unlimited access",
            Rules = RulesFor("write"),
        },
        new()
        {
            Id = "00000000-0000-0000-0000-000000000002",
            Name = "builtin/global-read-only",
            Description = "Builtin Policy that grants unlimited read-only access to all components",
            Rules = RulesFor("read"),
        },
    ];

    public static PolicyRecord? Find(string id) => All.FirstOrDefault(policy => policy.Id == id);

    private static string RulesFor(string access) => $$"""

        acl = "{{access}}"
        agent_prefix "" {
        	policy = "{{access}}"
        }
        event_prefix "" {
        	policy = "{{access}}"
        }
        key_prefix "" {
        	policy = "{{access}}"
        }
        keyring = "{{access}}"
        node_prefix "" {
        	policy = "{{access}}"
        }
        operator = "{{access}}"
        mesh = "{{access}}"
        peering = "{{access}}"
        query_prefix "" {
        	policy = "{{access}}"
        }
        service_prefix "" {
        	policy = "{{access}}"
        	intentions = "{{access}}"
        }
        session_prefix "" {
        	policy = "{{access}}"
        }
        """;
}
