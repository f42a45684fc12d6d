using System.Collections.Concurrent;
using K8sConsul.Acl;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.SelfService;

/// <summary>Brings policies and roles in line with their resources, and then the tokens and bindings that refer to them.</summary>
/// <remarks>
/// A refused resource keeps its object, without any rights. So does every resource that refers to a refused or missing one, because
/// the part that is missing may have held a deny rule. For the same reason rights are taken away from the outside in: first from tokens
/// and bindings, then from roles, and last from policies.
/// </remarks>
internal sealed class AclSync(SyncContext context)
{
    /// <summary>The IDs of the policies that can be linked.</summary>
    private readonly ConcurrentDictionary<ObjectKey, string> _policies = [];

    /// <summary>The roles that can be linked.</summary>
    private readonly ConcurrentDictionary<ObjectKey, (string Id, Rights Rights)> _roles = [];

    /// <summary>The writes that empty policies and roles. Policies are pushed first, and so come last.</summary>
    private readonly ConcurrentStack<(Declared Declared, Func<Task> Write)> _revocations = new();

    public async Task RunAsync()
    {
        List<AclPolicy> policies = await context.SendAsync(AclApi.Policies(context.Primary));
        List<AclRole> roles = await context.SendAsync(AclApi.Roles(context.Primary));
        await SyncPoliciesAsync(policies.ToDictionary(policy => policy.Name, StringComparer.OrdinalIgnoreCase));

        Dictionary<string, AclRole> rolesByName = roles.ToDictionary(role => role.Name, StringComparer.OrdinalIgnoreCase);
        await context.ForEachAsync(
            context.All<ConsulRole>(),
            one => context.TryAsync(one.Declared, () => SyncRoleAsync(one.Declared, one.Resource.Spec, rolesByName)));

        // A binding has a role of its own, so that tokens from earlier logins follow its changes and lose their rights with it.
        foreach ((Declared declared, ConsulBinding binding) in context.All<ConsulBinding>())
        {
            Rights rights = RightsOf(declared, binding.Spec);
            await context.TryAsync(declared, () => WriteRoleAsync(declared, description: null, rights, rolesByName));
        }

        await new TokenSync(context).RunAsync(RightsOf);
        foreach ((Declared declared, Func<Task> revoke) in _revocations)
        {
            await context.TryAsync(declared, revoke);
        }

        await new LoginSync(context).RunAsync();

        foreach (AclRole role in roles.Where(role => context.IsAbandoned(OwnerMark.Parse(role.Description))))
        {
            await context.SendAsync(AclApi.DeleteRole(role.ID));
        }

        foreach (AclPolicy policy in policies.Where(policy => context.IsAbandoned(OwnerMark.Parse(policy.Description))))
        {
            await context.SendAsync(AclApi.DeletePolicy(policy.ID));
        }
    }

    private static void RequireOwn(OwnerMark mark, string name, string? storedDescription)
    {
        if (storedDescription is not null && !mark.HasSameResource(OwnerMark.Parse(storedDescription)))
        {
            throw new ReconcileException(
                Reasons.NameConflict, $"\"{name}\" exists in Consul and does not belong to this resource: delete or rename one of them");
        }
    }

    private static T[] Resolve<T>(Declared user, string kind, IList<string>? names, ConcurrentDictionary<ObjectKey, T> usable) =>
    [
        .. (names ?? []).Select(name => usable.TryGetValue(new ObjectKey(user.Key.Namespace, name), out T? found)
            ? found
            : throw new ReconcileException(Reasons.Waiting, $"the {kind} {name} is missing, is not synced, or belongs to another cluster")),
    ];

    private async Task SyncPoliciesAsync(Dictionary<string, AclPolicy> stored)
    {
        ConcurrentDictionary<string, string> rulesByHash = [];
        await context.ForEachAsync(
            context.All<ConsulPolicy>(),
            one => context.TryAsync(one.Declared, () => SyncPolicyAsync(one.Declared, one.Resource.Spec, stored, rulesByHash)));
        context.Memory.PolicyRules = rulesByHash;
    }

    private async Task SyncPolicyAsync(
        Declared declared, ConsulPolicySpec spec, Dictionary<string, AclPolicy> policies, ConcurrentDictionary<string, string> rulesByHash)
    {
        bool isAccepted = declared.Passes(() => AclAdmission.Check(spec, context.GrantOf(declared)));
        OwnerMark mark = context.MarkOf(declared);
        string name = mark.ObjectName(context.Layout.Primary is not null);
        AclPolicy? stored = policies.GetValueOrDefault(name);
        RequireOwn(mark, name, stored?.Description);
        if (stored is null && !isAccepted)
        {
            return;
        }

        var wanted = new AclPolicy
        {
            ID = stored?.ID ?? "",
            Name = name,
            Description = mark.AppendTo(spec.Description),
            Rules = isAccepted ? spec.Rules : "",
            Datacenters = isAccepted ? spec.Datacenters?.ToList() : null,
        };
        if (stored is null)
        {
            stored = await context.SendAsync(AclApi.CreatePolicy(wanted));
        }

        // Before the update: if that fails for a moment, the tokens keep this policy.
        if (isAccepted)
        {
            _policies[declared.Key] = wanted.ID = stored.ID;
        }

        if (stored.Description != wanted.Description
            || !(stored.Datacenters ?? []).SequenceEqual(wanted.Datacenters ?? [], StringComparer.Ordinal)
            || await RulesOfAsync(stored) != wanted.Rules)
        {
            if (!isAccepted)
            {
                EmptyLater(declared, wanted);
                return;
            }

            stored = await UpdatePolicyAsync(declared, stored, wanted);
        }

        rulesByHash[Convert.ToHexString(stored.Hash ?? [])] = wanted.Rules;
        declared.Observed = new AclObjectStatus { Name = name, Id = stored.ID };
    }

    private async Task<AclPolicy> UpdatePolicyAsync(Declared declared, AclPolicy stored, AclPolicy wanted)
    {
        try
        {
            return await context.SendAsync(AclApi.UpdatePolicy(wanted));
        }
        catch (ConsulException refused) when (SyncContext.IsRefusal(refused))
        {
            // An older server may refuse rules that are valid here. They must not preserve what a grant took away.
            if (!RuleText.Read(await RulesOfAsync(stored) ?? "").Rules.All(context.GrantOf(declared).Allows))
            {
                _policies.TryRemove(declared.Key, out _);
                EmptyLater(declared, wanted);
            }

            throw;
        }
    }

    private void EmptyLater(Declared declared, AclPolicy policy)
    {
        var empty = new AclPolicy { ID = policy.ID, Name = policy.Name, Description = policy.Description, Rules = "" };
        _revocations.Push((declared, () => context.SendAsync(AclApi.UpdatePolicy(empty))));
    }

    private async Task<string?> RulesOfAsync(AclPolicy policy) =>
        policy.Rules
        ?? (policy.Hash is { Length: > 0 } hash ? context.Memory.PolicyRules.GetValueOrDefault(Convert.ToHexString(hash)) : null)
        ?? (await context.SendAsync(AclApi.Policy(policy.ID, context.Primary))).Rules;

    private async Task SyncRoleAsync(Declared declared, RightsSpec spec, Dictionary<string, AclRole> roles)
    {
        Rights rights = RightsOf(declared, spec);
        if (await WriteRoleAsync(declared, spec.Description, rights, roles) is not { } role)
        {
            return;
        }

        declared.Observed = new AclObjectStatus { Name = role.Name, Id = role.ID };
        if (declared.Failure is null)
        {
            _roles[declared.Key] = (role.ID, rights);
        }
    }

    /// <returns>Null if the resource is refused and has no role.</returns>
    private async Task<AclRole?> WriteRoleAsync(Declared declared, string? description, Rights rights, Dictionary<string, AclRole> roles)
    {
        OwnerMark mark = context.MarkOf(declared);
        var wanted = new AclRole { Name = mark.ObjectName(context.Layout.Primary is not null), Description = mark.AppendTo(description) };
        AclRole? stored = roles.GetValueOrDefault(wanted.Name);
        RequireOwn(mark, wanted.Name, stored?.Description);
        if (stored is null)
        {
            return declared.Failure is null ? await context.SendAsync(AclApi.CreateRole(rights.CopyTo(wanted))) : null;
        }

        if (stored.Description != wanted.Description || !rights.AreThoseOf(stored))
        {
            wanted.ID = stored.ID;
            await rights.UpdateAsync(stored, UpdateAsync);
        }

        return stored;

        Task UpdateAsync(Rights given)
        {
            Task WriteAsync() => context.SendAsync(AclApi.UpdateRole(given.CopyTo(wanted)));
            if (given != Rights.None || declared.Resource is not ConsulRole)
            {
                return WriteAsync();
            }

            _revocations.Push((declared, WriteAsync));
            return Task.CompletedTask;
        }
    }

    private Rights RightsOf(Declared declared, RightsSpec spec) => NoneIfRefused(declared, () =>
    {
        AclAdmission.Check(spec, context.GrantOf(declared));
        return Rights.Of(
            spec,
            Resolve(declared, nameof(ConsulPolicy), spec.Policies, _policies),
            Resolve(declared, nameof(ConsulRole), (spec as ConsulTokenSpec)?.Roles, _roles).Select(role => role.Id),
            context.Cluster.Spec.Datacenter);
    });

    private Rights RightsOf(Declared declared, ConsulBindingSpec spec) => NoneIfRefused(declared, () =>
    {
        AclAdmission.Check(spec, context.GrantOf(declared));
        return Rights.Union(Resolve(declared, nameof(ConsulRole), spec.Roles, _roles).Select(role => role.Rights));
    });

    private static Rights NoneIfRefused(Declared declared, Func<Rights> resolve)
    {
        Rights rights = Rights.None;
        return declared.Passes(() => rights = resolve()) ? rights : Rights.None;
    }
}
