using K8sConsul.Acl;
using K8sConsul.Api.Tokens;

namespace K8sConsul.Agent.Tests.Caching;

/// <summary>Resolves every token to what the test has set.</summary>
internal sealed class FakeTokenResolver : ITokenResolver
{
    public Task<Authorizer?> Result { get; set; } = Task.FromResult<Authorizer?>(Authorizer.Management);

    public ValueTask<Authorizer?> ResolveAsync(string secret, CancellationToken cancellationToken) => new(Result);

    public Task WaitForChangeAsync(string secret, Authorizer? known, CancellationToken cancellationToken) =>
        throw new NotSupportedException("The cache resolves the token at each read.");
}
