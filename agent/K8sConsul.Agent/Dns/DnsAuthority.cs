using K8sConsul.Acl;
using K8sConsul.Server.Acl;
using K8sConsul.Server.Subscriptions;

namespace K8sConsul.Agent.Dns;

/// <summary>What the agent's DNS token may see on a server. A token that is not valid sees what the anonymous token sees.</summary>
/// <param name="token">The secret, as of now.</param>
internal sealed class DnsAuthority(TokenAuthorities authorities, Func<string> token, TimeProvider time)
{
    private static readonly Authority DenyAll = Authority.Compile([], allowsByDefault: false, string.Empty);

    private readonly TrackedToken _anonymous = new(authorities, string.Empty, time);
    private volatile TrackedToken? _configured;

    public async ValueTask<Authority> GetAsync(CancellationToken cancellationToken) =>
        await Configured().GetAsync(cancellationToken).ConfigureAwait(false)
        ?? await _anonymous.GetAsync(cancellationToken).ConfigureAwait(false)
        ?? DenyAll;

    /// <summary>Whether a result of <see cref="GetAsync"/> is known to hold still.</summary>
    public bool IsCurrent(Authority authority) =>
        !authorities.IsEnabled
        || (Configured().TryGet(out Authority? current)
            && (current is not null || _anonymous.TryGet(out current))
            && ReferenceEquals(current, authority));

    private TrackedToken Configured()
    {
        string secret = token();
        return _configured is { } known && known.Secret == secret ? known : _configured = new TrackedToken(authorities, secret, time);
    }
}
