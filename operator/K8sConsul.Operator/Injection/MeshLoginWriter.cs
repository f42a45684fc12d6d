using System.Text.Json.Nodes;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities.Injection;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.Injection;

/// <summary>Keeps <see cref="MeshLogin"/> in Consul. Binding rules that users added are left alone.</summary>
internal sealed class MeshLoginWriter(KubeApi api, IConsulGateway consul)
{
    public async Task EnsureAsync(string server, MeshIdentities identities, CancellationToken cancellation)
    {
        AclAuthMethod method = MeshLogin.Method(identities, await KeySetAsync(api, cancellation));
        await EnsureMethodAsync(consul, server, method, cancellation);
        await SyncRulesAsync(consul, server, [.. MeshLogin.Rules(identities)], MeshLogin.Description, cancellation);
    }

    /// <summary>Creates the missing rules, and deletes the other ones that have this description.</summary>
    public static async Task SyncRulesAsync(
        IConsulGateway consul, string server, AclBindingRule[] wanted, string description, CancellationToken cancellation)
    {
        // New rules first, so that no valid login fails in between.
        List<AclBindingRule> present = await consul.SendAsync(server, AclApi.BindingRules(MeshLogin.MethodName), cancellation);
        foreach (AclBindingRule rule in wanted.ExceptBy(present.Select(KeyOf), KeyOf))
        {
            await consul.SendAsync(server, AclApi.CreateBindingRule(rule), cancellation);
        }

        var kept = wanted.Select(KeyOf).ToHashSet();
        foreach (AclBindingRule rule in present.Where(rule => rule.Description == description && !kept.Contains(KeyOf(rule))))
        {
            await consul.SendAsync(server, AclApi.DeleteBindingRule(rule.ID), cancellation);
        }

        static (string, string, string) KeyOf(AclBindingRule rule) => (rule.BindType, rule.BindName, rule.Selector);
    }

    /// <summary>Consul deletes the rules and the tokens with the method.</summary>
    public async Task RemoveAsync(string server, CancellationToken cancellation)
    {
        if (await consul.SendAsync(server, AclApi.AuthMethod(MeshLogin.MethodName), cancellation) is { Description: MeshLogin.Description })
        {
            await consul.SendAsync(server, AclApi.DeleteAuthMethod(MeshLogin.MethodName), cancellation);
        }
    }

    /// <summary>While a server is older, stores the method without the bound on a JWT's age. A later reconcile adds it.</summary>
    internal static async Task EnsureMethodAsync(
        IConsulGateway consul, string server, AclAuthMethod method, CancellationToken cancellationToken)
    {
        AclAuthMethod? stored = await consul.SendAsync(server, AclApi.AuthMethod(method.Name), cancellationToken);
        if (stored is not null && stored.Description != method.Description)
        {
            throw new ReconcileException("NameConflict", $"the auth method {method.Name} exists and is not the operator's: delete it");
        }

        try
        {
            await StoreAsync();
        }
        catch (ConsulException refusal) when (refusal.Code is RefusalCode.UpgradeRequired or RefusalCode.UnknownField)
        {
            method.Config!.Remove(MeshLogin.MaxAgeKey);
            await StoreAsync();
        }

        async Task StoreAsync()
        {
            if (stored is null || stored.MaxTokenTTL != method.MaxTokenTTL || !JsonNode.DeepEquals(stored.Config, method.Config))
            {
                await consul.SendAsync(
                    server, stored is null ? AclApi.CreateAuthMethod(method) : AclApi.UpdateAuthMethod(method), cancellationToken);
            }
        }
    }

    public static async Task<JsonNode> KeySetAsync(KubeApi api, CancellationToken cancellation)
    {
        try
        {
            return await api.ServiceAccountKeysAsync(cancellation);
        }
        catch (KubeApiException refused) when (refused.IsForbidden || refused.IsNotFound)
        {
            throw new ReconcileException(
                "NoServiceAccountKeys",
                "the API server needs an https --service-account-issuer, and the operator needs the ClusterRole "
                + "system:service-account-issuer-discovery: " + refused.Message);
        }
    }
}
