using System.Runtime.InteropServices;
using System.Text.Json;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;
using K8sConsul.Entities.Injection;
using K8sConsul.Mesh;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Injection;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.Gateways;

/// <summary>Keeps a policy and a binding rule in Consul for each gateway of a cluster, and deletes those of removed gateways.</summary>
/// <remarks>A token refers to its policy, so the running pods of a terminating gateway get the right to a newly linked service.</remarks>
internal sealed class GatewayAclWriter(IConsulGateway consul, string server, ClusterLayout layout)
{
    /// <summary>Policies are written in the primary datacenter, and a replica of them may be older.</summary>
    private readonly QueryOptions _primary = new() { Datacenter = layout.Primary };

    /// <summary>Marks what the operator may change and delete. Federated datacenters share their policies.</summary>
    private string Description =>
        $"gateway of {layout.Namespace}/{layout.Name} in {layout.Cluster.Spec.Datacenter}, managed by consul-operator";

    public async Task SyncAsync(IReadOnlyList<GatewayObjects> gateways, CancellationToken cancellationToken)
    {
        // A policy comes before its rule and goes after it, so that no login gets a token without rights.
        List<AclPolicy> policies = await consul.SendAsync(server, AclApi.Policies(_primary), cancellationToken);
        foreach (GatewayObjects gateway in gateways)
        {
            await EnsurePolicyAsync(gateway, policies.Find(policy => policy.Name == PolicyName(gateway)), cancellationToken);
        }

        AclBindingRule[] wanted = [.. gateways.Select(RuleOf)];
        await MeshLoginWriter.SyncRulesAsync(consul, server, wanted, Description, cancellationToken);
        foreach (AclPolicy policy in policies.Where(policy => policy.Description == Description))
        {
            if (!wanted.Any(rule => rule.BindName == policy.Name))
            {
                await consul.SendAsync(server, AclApi.DeletePolicy(policy.ID), cancellationToken);
            }
        }
    }

    private string PolicyName(GatewayObjects gateway) => $"k8s-gateway-{layout.Cluster.Spec.Datacenter}-{gateway.Spec.Name}";

    private AclBindingRule RuleOf(GatewayObjects gateway) => new()
    {
        AuthMethod = MeshLogin.MethodName,
        Description = Description,
        BindType = "policy",
        BindName = PolicyName(gateway),
        Selector = MeshLogin.SelectorOf(layout.Namespace, gateway.AccountName),
    };

    private async Task EnsurePolicyAsync(GatewayObjects gateway, AclPolicy? listed, CancellationToken cancellationToken)
    {
        if (listed is not null && listed.Description != Description)
        {
            throw new ReconcileException("NameConflict", $"the policy {listed.Name} exists and is not the operator's: delete it");
        }

        string kind = gateway.Spec.Kind();
        string[] linked = kind == GatewayKinds.Terminating ? await LinkedServicesAsync(gateway.Spec.Name, cancellationToken) : [];
        var wanted = new AclPolicy
        {
            Name = PolicyName(gateway),
            Description = Description,
            Rules = GatewayPolicy.RulesOf(kind, gateway.Spec.Name, linked),
        };
        if (listed is null)
        {
            await consul.SendAsync(server, AclApi.CreatePolicy(wanted), cancellationToken);
        }
        else if ((await consul.SendAsync(server, AclApi.Policy(listed.ID, _primary), cancellationToken)).Rules != wanted.Rules)
        {
            wanted.ID = listed.ID;
            await consul.SendAsync(server, AclApi.UpdatePolicy(wanted), cancellationToken);
        }
    }

    /// <summary>Reads the entry and not its resource, because "consul config write" can link services too.</summary>
    private async Task<string[]> LinkedServicesAsync(string gateway, CancellationToken cancellationToken)
    {
        ConsulRequest<JsonElement?> read = ConfigEntryApi.Get(ConfigEntryKinds.TerminatingGateway, gateway);
        if (await consul.SendAsync(server, read, cancellationToken) is not { } json)
        {
            return [];
        }

        var entry = (TerminatingGatewayEntry)MeshJson.ParseEntry(JsonMarshal.GetRawUtf8Value(json), strict: false);
        return [.. entry.Services.Select(service => service.Name)];
    }
}
