namespace K8sConsul.Mesh;

/// <summary>Keeps an older gateway from serving the parts of a model whose restrictions it cannot read.</summary>
/// <remarks>
/// During an upgrade, gateways of different releases read one ConfigMap, and each skips the fields that it does not know. So such a part
/// gets a mark in front of a text that every release acts on: a rule then has an error, a backend an unknown kind, and a listener an
/// unknown protocol, which closes its port. A gateway removes the marks of the versions that it reads.
/// </remarks>
public static class GatewayModelGuard
{
    /// <summary>The first version with API gateways.</summary>
    private const FormatVersion Oldest = FormatVersion.Release21;

    private static readonly (FormatVersion Version, string Text)[] _marks =
    [
        .. FormatVersions.All
            .Where(static version => version > Oldest)
            .Select(static version => (version, $"needs a gateway that reads format version {version.ToNumber()}; ")),
    ];

    /// <summary>The model for gateways of any release. A restriction of the model itself applies to each listener.</summary>
    public static GatewayModel Protect(GatewayModel model) => SetSniListenersAside(Mark(model));

    /// <summary>Undoes <see cref="Protect"/>, except for the marks of later releases and the order of the listeners.</summary>
    public static GatewayModel Open(GatewayModel model)
    {
        GatewayModel whole = model with { Listeners = [.. model.Listeners, .. model.SniListeners], SniListeners = [] };
        return Change(whole, static (_, text) => WithoutMark(text));
    }

    /// <summary>Release 2.1 does not know their protocol, and would close a port that they share with HTTPS listeners.</summary>
    private static GatewayModel SetSniListenersAside(GatewayModel model)
    {
        ILookup<bool, GatewayListener> isSni = model.Listeners.ToLookup(static listener => listener.Protocol == GatewayListener.Sni);
        return model with { Listeners = [.. isSni[false]], SniListeners = [.. isSni[true]] };
    }

    private static GatewayModel Mark(GatewayModel model)
    {
        if (model.RequiredVersion() <= Oldest)
        {
            return model;
        }

        GatewayModel shared = model with { Listeners = [], Backends = [] };
        HashSet<string> trusting =
            new(IdentityHeaders.ByBackend(model).Select(static it => IdentityHeaders.ServiceOf(it.Key)), StringComparer.Ordinal);
        return Change(model, (part, text) => MarkOf(part) + text);

        string MarkOf(IVersioned part) => part switch
        {
            GatewayListener => MarkFor(part, shared),

            // An older gateway would pass on the headers that such a backend trusts, so the rule counts as if it had the guard.
            GatewayRule rule when rule.Backends().Select(IdentityHeaders.ServiceOf).Any(trusting.Contains) =>
                MarkFor(rule with { ExternalAuth = new() }),
            _ => MarkFor(part),
        };
    }

    /// <returns>Empty if every gateway can enforce the parts.</returns>
    private static string MarkFor(params IVersioned[] parts)
    {
        string mark = string.Empty;
        FormatVersion reader = Oldest;
        foreach ((FormatVersion version, string text) in _marks)
        {
            if (parts.Any(part => FieldFilter.LosesRestriction(part, reader)))
            {
                mark = text;
            }

            reader = version;
        }

        return mark;
    }

    private static string WithoutMark(string text)
    {
        foreach ((_, string mark) in _marks)
        {
            if (text.StartsWith(mark, StringComparison.Ordinal))
            {
                return text[mark.Length..];
            }
        }

        return text;
    }

    /// <param name="change">Gets each part, without the parts inside it, and its text that can have a mark.</param>
    private static GatewayModel Change(GatewayModel model, Func<IVersioned, string, string> change)
    {
        return model with
        {
            Listeners = [.. model.Listeners.Select(ChangeListener)],
            Backends = [.. model.Backends.Select(backend => backend with { Kind = change(backend, backend.Kind) })],
        };

        GatewayListener ChangeListener(GatewayListener listener) => listener with
        {
            Protocol = change(listener with { Hosts = [.. listener.Hosts.Select(WithoutRules)] }, listener.Protocol),
            Hosts = [.. listener.Hosts.Select(host => host with { Rules = [.. host.Rules.Select(ChangeRule)] })],
        };

        GatewayRule ChangeRule(GatewayRule rule) => rule with { Error = change(rule, rule.Error) };

        static GatewayHost WithoutRules(GatewayHost host) => host with { Rules = [] };
    }
}
