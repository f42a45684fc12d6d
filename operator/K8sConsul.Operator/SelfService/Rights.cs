using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;
using K8sConsul.Entities;

namespace K8sConsul.Operator.SelfService;

/// <summary>What a role or a token is linked to in Consul.</summary>
internal sealed class Rights
{
    private readonly HashSet<Link> _links;

    private Rights(IEnumerable<Link> links) => _links = [.. links];

    private enum LinkKind
    {
        Policy,
        Role,
        Service,
        Node,
        Template,

        /// <summary>An identity that somebody has limited to some datacenters. No resource declares one.</summary>
        Limited,
    }

    public static Rights None { get; } = new([]);

    public static Rights Of(RightsSpec spec, IEnumerable<string> policyIds, IEnumerable<string> roleIds, string datacenter) => new(
    [
        .. policyIds.Select(id => new Link(LinkKind.Policy, id)),
        .. roleIds.Select(id => new Link(LinkKind.Role, id)),
        .. (spec.ServiceIdentities ?? []).Select(name => new Link(LinkKind.Service, name)),
        .. (spec.NodeIdentities ?? []).Select(name => new Link(LinkKind.Node, name, datacenter)),
        .. (spec.TemplatedPolicies ?? []).Select(policy => new Link(LinkKind.Template, policy.Template, policy.Name ?? "")),
    ]);

    public static Rights Of(IAclGrantee stored) => new(
    [
        .. (stored.Policies ?? []).Select(link => new Link(LinkKind.Policy, link.ID)),
        .. ((stored as AclToken)?.Roles ?? []).Select(link => new Link(LinkKind.Role, link.ID)),
        .. (stored.ServiceIdentities ?? []).Select(identity =>
            new Link(identity.Datacenters is [_, ..] ? LinkKind.Limited : LinkKind.Service, identity.ServiceName)),
        .. (stored.NodeIdentities ?? []).Select(identity => new Link(LinkKind.Node, identity.NodeName, identity.Datacenter)),
        .. (stored.TemplatedPolicies ?? []).Select(policy => new Link(
            policy.Datacenters is [_, ..] ? LinkKind.Limited : LinkKind.Template,
            policy.TemplateName,
            policy.TemplateVariables?.Name ?? "")),
    ]);

    public static Rights Union(IEnumerable<Rights> all) => new(all.SelectMany(rights => rights._links));

    public bool AreThoseOf(IAclGrantee stored) => _links.SetEquals(Of(stored)._links);

    /// <summary>Gives these rights to a stored role or token.</summary>
    /// <remarks>If Consul refuses them, the object is emptied where needed: a bad spec must not preserve what a grant took away.</remarks>
    public async Task UpdateAsync(IAclGrantee stored, Func<Rights, Task> write)
    {
        try
        {
            await write(this);
        }
        catch (ConsulException refused) when (SyncContext.IsRefusal(refused) && !_links.IsSupersetOf(Of(stored)._links))
        {
            await write(None);
            throw;
        }
    }

    public T CopyTo<T>(T target)
        where T : IAclGrantee
    {
        target.Policies = ListOf(LinkKind.Policy, link => new AclLink { ID = link.Name });
        target.ServiceIdentities = ListOf(LinkKind.Service, link => new AclServiceIdentity { ServiceName = link.Name });
        target.NodeIdentities = ListOf(LinkKind.Node, link => new AclNodeIdentity { NodeName = link.Name, Datacenter = link.Argument });
        target.TemplatedPolicies = ListOf(LinkKind.Template, link => new AclTemplatedPolicy
        {
            TemplateName = link.Name,
            TemplateVariables = link.Argument.Length == 0 ? null : new AclTemplateVariables { Name = link.Argument },
        });
        if (target is AclToken token)
        {
            token.Roles = ListOf(LinkKind.Role, link => new AclLink { ID = link.Name });
        }

        return target;
    }

    private List<T>? ListOf<T>(LinkKind kind, Func<Link, T> convert) =>
        _links.Where(link => link.Kind == kind).Select(convert).ToList() is { Count: > 0 } list ? list : null;

    /// <param name="Name">For a policy or a role, its ID: one that was deleted and created again must be linked again.</param>
    /// <param name="Argument">The datacenter of a node, or the variable of a template.</param>
    private readonly record struct Link(LinkKind Kind, string Name, string Argument = "");
}
