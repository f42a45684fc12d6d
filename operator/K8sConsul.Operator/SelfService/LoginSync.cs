using System.Text.Json.Nodes;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Model;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities;
using K8sConsul.Operator.Injection;

namespace K8sConsul.Operator.SelfService;

/// <summary>Keeps the auth method of the ConsulBinding resources, and a binding rule for each of their service accounts.</summary>
internal sealed class LoginSync(SyncContext context)
{
    private const string MethodName = "k8s-workloads";

    /// <summary>Marks the method as the operator's.</summary>
    private const string MethodDescription = "ConsulBinding resources, managed by consul-operator";

    /// <summary>The mesh has another audience, so that the credentials of a sidecar cannot log in here.</summary>
    private string Audience => $"k8sconsul.io/{ObjectKey.Of(context.Cluster)}/workloads";

    public async Task RunAsync()
    {
        Dictionary<Declared, AclBindingRule[]> wanted = context.All<ConsulBinding>()
            .Where(one => one.Declared.Failure is null)
            .ToDictionary(one => one.Declared, one => RulesOf(one.Declared, one.Resource.Spec));
        List<AclBindingRule> stored = await context.SendAsync(AclApi.BindingRules(MethodName));

        HashSet<(string, string, string, string)> kept = [.. wanted.Values.SelectMany(rules => rules).Select(KeyOf)];
        foreach (AclBindingRule rule in stored.Where(rule => !kept.Contains(KeyOf(rule))))
        {
            OwnerMark? mark = OwnerMark.Parse(rule.Description);
            if (context.IsDeclared(mark) || context.IsAbandoned(mark))
            {
                await context.SendAsync(AclApi.DeleteBindingRule(rule.ID));
            }
        }

        // All bindings share one attempt, and each reports its failure.
        Task? method = null;
        HashSet<(string, string, string, string)> present = [.. stored.Select(KeyOf)];
        foreach ((Declared declared, AclBindingRule[] rules) in wanted)
        {
            await context.TryAsync(declared, async () =>
            {
                await (method ??= EnsureMethodAsync());
                foreach (AclBindingRule rule in rules.Where(rule => !present.Contains(KeyOf(rule))))
                {
                    await context.SendAsync(AclApi.CreateBindingRule(rule));
                }

                declared.Observed = new ConsulBindingStatus { AuthMethod = MethodName, Audience = Audience };
            });
        }
    }

    private static (string, string, string, string) KeyOf(AclBindingRule rule) =>
        (rule.Description, rule.BindType, rule.BindName, rule.Selector);

    private AclBindingRule[] RulesOf(Declared declared, ConsulBindingSpec spec)
    {
        OwnerMark mark = context.MarkOf(declared);
        return
        [
            .. spec.ServiceAccounts.Distinct(StringComparer.Ordinal).Select(account => new AclBindingRule
            {
                AuthMethod = MethodName,
                Description = mark.ToString(),
                BindType = "role",
                BindName = mark.ObjectName(context.Layout.Primary is not null),
                Selector = $"value.namespace == \"{declared.Key.Namespace}\" and value.account == \"{account}\"",
            }),
        ];
    }

    private async Task EnsureMethodAsync()
    {
        JsonNode keySet = await MeshLoginWriter.KeySetAsync(context.Api, context.CancellationToken);
        AclAuthMethod method = MeshLogin.ServiceAccountMethod(MethodName, MethodDescription, Audience, keySet);
        await MeshLoginWriter.EnsureMethodAsync(context.Consul, context.Server, method, context.CancellationToken);
    }
}
