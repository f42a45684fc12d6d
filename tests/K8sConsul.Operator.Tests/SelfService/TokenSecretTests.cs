using System.Globalization;
using k8s.Models;
using K8sConsul.Contracts.Model;
using K8sConsul.Entities;
using K8sConsul.Operator.SelfService;

namespace K8sConsul.Operator.Tests.SelfService;

/// <summary>The token "b" has replaced "a" after a day. The resource is as old as "a" if it has a status, and else the newest.</summary>
public sealed class TokenSecretTests
{
    private static readonly DateTime _start = new(2026, 1, 1, 0, 0, 0, DateTimeKind.Utc);

    private readonly Dictionary<char, TokenSecret> _tokens = new()
    {
        ['a'] = TokenSecret.Issue(_start),
        ['b'] = TokenSecret.Issue(_start.AddDays(1)),
        ['e'] = TokenSecret.Issue(_start),
    };

    [Theory]
    [InlineData("a crash before the token was stored", 'b', true, 'a', "", 'b')]
    [InlineData("an older snapshot of Consul", 'b', true, 'b', "a", 'b')]
    [InlineData("a rotation that could not write the Secret", 'a', true, 'a', "ab", 'a')]
    [InlineData("a value that the user has edited", 'e', true, 'a', "a", 'e')]
    [InlineData("a restore of etcd", 'a', true, 'a', "b", 'b')]
    [InlineData("a restore that repairs the owner", 'a', true, null, "b", 'b')]
    [InlineData("the same after a revocation", 'a', true, null, "", null)]
    [InlineData("a restore with the status, in the overlap", 'a', false, 'a', "ab", 'b')]
    [InlineData("an old Secret and an old snapshot", 'a', true, 'b', "a", null)]
    [InlineData("a restored Secret that is newer than the snapshot", 'b', false, null, "a", null)]
    [InlineData("the same with a repaired owner", 'b', true, null, "a", null)]
    public void Only_a_token_that_has_no_successor_is_kept(
        string story, char inSecret, bool isOwned, char? reported, string inConsul, char? expected)
    {
        var resource = new ConsulToken
        {
            Metadata = new() { Name = "web", Uid = "uid", CreationTimestamp = reported is null ? _start.AddDays(2) : _start },
            Status = reported is { } name ? new() { AccessorId = _tokens[name].Accessor, IssuedAt = _tokens[name].IssuedAt } : null,
        };
        V1ObjectMeta metadata = isOwned ? NamedObjects.OwnedBy(resource, "web") : new V1ObjectMeta();
        V1Secret secret = _tokens[inSecret].ToSecret(metadata, new ClientSettings("http://consul", null));

        TokenSecret? current = TokenSecret.Current(secret, resource, [.. inConsul.Select(Stored)]);

        Assert.True(current?.Token == (expected is { } kept ? _tokens[kept].Token : null), story);
    }

    private AclToken Stored(char name) => new()
    {
        AccessorID = _tokens[name].Accessor,
        SecretID = _tokens[name].Token,
        CreateTime = _tokens[name].IssuedAt.ToString("O", CultureInfo.InvariantCulture),
    };
}
