using System.Text.Json;
using K8sConsul.Acl;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.SelfService;

/// <summary>Brings prepared queries in line with the ConsulQuery resources.</summary>
/// <remarks>
/// A query has neither metadata nor a description. Its owner mark is the last entry of IgnoreCheckIDs, where it matches no check.
/// </remarks>
internal sealed class QuerySync(SyncContext context)
{
    private const string PrefixMatch = "name_prefix_match";

    public async Task RunAsync()
    {
        Dictionary<string, (Declared Declared, PreparedQuery Query)> wanted = Accepted();
        Dictionary<string, PreparedQuery> stored = new(StringComparer.OrdinalIgnoreCase);

        // Queries without a name cannot collide, except for the one template that matches every name.
        foreach (PreparedQuery query in (await context.SendAsync(PreparedQueryApi.List())).Where(HasName))
        {
            OwnerMark? mark = MarkOf(query);
            if (!wanted.ContainsKey(query.Name) && (context.IsDeclared(mark) || context.IsAbandoned(mark)))
            {
                await context.SendAsync(PreparedQueryApi.Delete(query.ID));
            }
            else
            {
                stored[query.Name] = query;
            }
        }

        await context.ForEachAsync(
            wanted.Values,
            one => context.TryAsync(one.Declared, () => WriteAsync(one.Declared, one.Query, stored.GetValueOrDefault(one.Query.Name))));
    }

    private static bool HasName(PreparedQuery query) => query.Name.Length > 0 || IsTemplate(query);

    private static bool IsTemplate(PreparedQuery query) => query.Template.Type.Length > 0;

    private static OwnerMark? MarkOf(PreparedQuery query) => OwnerMark.Parse(query.Service.IgnoreCheckIDs?.LastOrDefault());

    /// <summary>A template responds to all names below its own, and one that computes its service can return any.</summary>
    private static AclRule[] RightsNeededBy(PreparedQuery query) =>
    [
        new AclRule(AclResource.Query, IsTemplate(query), query.Name, AclAccess.Write),
        IsTemplate(query) && query.Service.Service.Contains("${", StringComparison.Ordinal)
            ? AclRule.All(AclResource.Service, AclAccess.Read)
            : AclRule.One(AclResource.Service, query.Service.Service, AclAccess.Read),
    ];

    private static PreparedQuery ToQuery(ConsulQuery resource, OwnerMark mark)
    {
        (ConsulQuerySpec spec, QueryServiceSpec service) = (resource.Spec, resource.Spec.Service);
        return new PreparedQuery
        {
            Name = spec.Name ?? resource.Metadata.Name,
            Template = spec.Template is { } template
                ? new() { Type = PrefixMatch, Regexp = template.Regexp ?? "", RemoveEmptyTags = template.RemoveEmptyTags }
                : new(),
            Service = new PreparedQueryService
            {
                Service = service.Name,
                Tags = service.Tags?.ToList(),
                OnlyPassing = service.OnlyPassing,
                IgnoreCheckIDs = [.. service.IgnoreCheckIds ?? [], mark.ToString()],
                NodeMeta = service.NodeMeta?.ToDictionary(StringComparer.Ordinal),
                ServiceMeta = service.ServiceMeta?.ToDictionary(StringComparer.Ordinal),
                Near = service.Near ?? "",
                Connect = service.Connect,
                Failover = new PreparedQueryFailover
                {
                    NearestN = service.Failover?.NearestN ?? 0,
                    Datacenters = service.Failover?.Datacenters?.ToList(),
                    Targets = service.Failover?.Targets?
                        .Select(target => new PreparedQueryTarget { Peer = target.Peer ?? "", Datacenter = target.Datacenter ?? "" })
                        .ToList(),
                },
            },
            DNS = new PreparedQueryDns { TTL = spec.DnsTtl ?? "" },
        };
    }

    /// <summary>Resets what differs between equal queries: the indexes, and empty collections, which Consul may return as null.</summary>
    private static JsonElement Normalize(PreparedQuery query)
    {
        PreparedQueryService service = query.Service;
        query.CreateIndex = query.ModifyIndex = 0;
        service.Tags ??= [];
        service.NodeMeta ??= [];
        service.ServiceMeta ??= [];
        service.Failover.Datacenters ??= [];
        service.Failover.Targets = service.Failover.Targets is [] ? null : service.Failover.Targets;
        return JsonSerializer.SerializeToElement(query, ConsulJsonContext.Default.PreparedQuery);
    }

    /// <returns>By the name of the query. Of two resources with one name, the older wins.</returns>
    private Dictionary<string, (Declared Declared, PreparedQuery Query)> Accepted()
    {
        Dictionary<string, (Declared Declared, PreparedQuery Query)> accepted = new(StringComparer.OrdinalIgnoreCase);
        foreach ((Declared declared, ConsulQuery resource) in context.All<ConsulQuery>())
        {
            PreparedQuery query = ToQuery(resource, context.MarkOf(declared));
            if (!HasName(query))
            {
                declared.Fail("InvalidSpec", "only a template can have an empty spec.name");
            }

            if (declared.Passes(() => context.GrantOf(declared).Require(RightsNeededBy(query)))
                && !accepted.TryAdd(query.Name, (declared, query)))
            {
                ObjectKey older = accepted[query.Name].Declared.Key;
                declared.Fail(Reasons.Duplicate, $"the older ConsulQuery {older} already has the name \"{query.Name}\"");
            }

            if (declared.Failure is not null)
            {
                declared.Observed = new ConsulQueryStatus();
            }
        }

        return accepted;
    }

    private async Task WriteAsync(Declared declared, PreparedQuery query, PreparedQuery? stored)
    {
        if (stored is null)
        {
            query.ID = (await context.SendAsync(PreparedQueryApi.Create(query))).ID;
        }
        else
        {
            await UpdateAsync(declared, query, stored);
        }

        string name = query.Name + (IsTemplate(query) ? "*" : "");
        declared.Observed = new ConsulQueryStatus { Id = query.ID, DnsName = $"{name}.query.{context.Cluster.Spec.Domain.Trim('.')}" };
    }

    private async Task UpdateAsync(Declared declared, PreparedQuery query, PreparedQuery stored)
    {
        if (!context.IsDeclared(MarkOf(stored)) && !context.IsAbandoned(MarkOf(stored)))
        {
            throw new ReconcileException(
                Reasons.NameConflict,
                $"the query \"{query.Name}\" exists in Consul and belongs to no resource: delete it or choose another name");
        }

        query.ID = stored.ID;
        if (JsonElement.DeepEquals(Normalize(query), Normalize(stored)))
        {
            return;
        }

        try
        {
            await context.SendAsync(PreparedQueryApi.Update(query));
        }
        catch (ConsulException refused)
            when (SyncContext.IsRefusal(refused) && !RightsNeededBy(stored).All(context.GrantOf(declared).Allows))
        {
            // A bad spec must not preserve what a grant took away.
            await context.SendAsync(PreparedQueryApi.Delete(stored.ID));
            throw;
        }
    }
}
