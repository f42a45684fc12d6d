using K8sConsul.Acl;

namespace K8sConsul.Api;

/// <summary>What a token must grant for a request. Every operation of a route declares one.</summary>
public sealed class Permission
{
    /// <summary>Allows every caller, with or without a token.</summary>
    public static readonly Permission Open = new("none");

    /// <summary>Needs no rule, but unlike <see cref="Open"/> refuses a token that is unknown.</summary>
    public static readonly Permission AnyToken = new("any token");

    private readonly AclResource _resource;
    private readonly AclAccess _access;
    private readonly Func<ApiRequest, string>? _name;

    private Permission(string text, AclResource resource = default, AclAccess access = default, Func<ApiRequest, string>? name = null)
    {
        Text = text;
        _resource = resource;
        _access = access;
        _name = name;
    }

    /// <summary>The permission as the documentation shows it, such as <c>key:read</c>.</summary>
    public string Text { get; }

    /// <summary>The handler must consult <see cref="ApiRequest.Authorizer"/> on every path that succeeds.</summary>
    internal bool IsCheckedByHandler { get; private init; }

    /// <summary>Requires access to a resource that has no names, such as <c>operator</c>.</summary>
    public static Permission To(AclAccess access, AclResource resource) => To(access, resource, static _ => string.Empty);

    /// <param name="access">The minimum access level.</param>
    /// <param name="resource">The kind of resource.</param>
    /// <param name="name">Gets the name of the resource from the request's path.</param>
    public static Permission To(AclAccess access, AclResource resource, Func<ApiRequest, string> name) =>
        new(AclDenial.Describe(access, resource), resource, access, name);

    /// <summary>The handler filters the response, leaving out what the token may not read.</summary>
    public static Permission Filtered(params ReadOnlySpan<AclResource> resources)
    {
        var parts = new List<string>();
        foreach (AclResource resource in resources)
        {
            parts.Add(AclDenial.Describe(AclAccess.Read, resource));
        }

        return new Permission(string.Join(" + ", parts) + " (filter)") { IsCheckedByHandler = true };
    }

    /// <summary>The handler checks the permission, because it depends on the body or on the record that the request refers to.</summary>
    public static Permission CheckedByHandler(AclAccess access, params ReadOnlySpan<AclResource> resources)
    {
        var parts = new List<string>();
        foreach (AclResource resource in resources)
        {
            parts.Add(AclDenial.Describe(access, resource));
        }

        return new Permission(string.Join(" or ", parts)) { IsCheckedByHandler = true };
    }

    /// <exception cref="ApiRefusedException">403: the token does not grant the permission.</exception>
    public void Demand(ApiRequest request)
    {
        if (_name is not null)
        {
            request.Authorizer.Demand(_access, _resource, _name(request));
        }
    }
}
