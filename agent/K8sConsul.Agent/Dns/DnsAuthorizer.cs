using K8sConsul.Acl;
using K8sConsul.Server.Authorization;
using K8sConsul.Server.Subscriptions;

namespace K8sConsul.Agent.Dns;

/// <summary>What the agent's DNS token may see on a server. A token that is not valid sees what the anonymous token sees.</summary>
/// <param name="token">The secret, as of now.</param>
internal sealed class DnsAuthorizer(TokenAuthorizers authorizers, Func<string> token, TimeProvider time)
{
    private static readonly Authorizer DenyAll = Authorizer.Compile([], allowsByDefault: false, string.Empty);

    private readonly TrackedToken _anonymous = new(authorizers, string.Empty, time);
    private volatile TrackedToken? _configured;

    public async ValueTask<Authorizer> GetAsync(CancellationToken cancellationToken) =>
        await Configured().GetAsync(cancellationToken).ConfigureAwait(false)
        ?? await _anonymous.GetAsync(cancellationToken).ConfigureAwait(false)
        ?? DenyAll;

    /// <summary>Whether a result of <see cref="GetAsync"/> is known to hold still.</summary>
    public bool IsCurrent(Authorizer authorizer) =>
        !authorizers.IsEnabled
        || (Configured().TryGet(out Authorizer? current)
            && (current is not null || _anonymous.TryGet(out current))
            && ReferenceEquals(current, authorizer));

    private TrackedToken Configured()
    {
        string secret = token();
        return _configured is { } known && known.Secret == secret ? known : _configured = new TrackedToken(authorizers, secret, time);
    }
}
