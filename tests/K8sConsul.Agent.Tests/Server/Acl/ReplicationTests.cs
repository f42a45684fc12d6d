using K8sConsul.Api;
using K8sConsul.Server.Acl;
using K8sConsul.Server.Acl.Replication;
using K8sConsul.Server.Authorization;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Tests.Support;
using K8sConsul.State.Acl;
using Microsoft.Extensions.Logging.Abstractions;

namespace K8sConsul.Server.Tests.Acl;

/// <summary>The copy of access control that a second datacenter keeps.</summary>
public sealed class ReplicationTests
{
    [Theory]
    [SearchedData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void After_the_changes_of_any_difference_the_copy_is_the_original(int seed)
    {
        var random = new Random(seed);
        var primary = new StoreLog();
        var copy = new StoreLog();
        copy.Apply(new AclSetCommand(Token(random, "only-there", isLocal: true)));
        for (int round = 0; round < 20; round++)
        {
            for (int i = 0; i < 10; i++)
            {
                string id = $"t{random.Next(30)}";
                primary.Apply(random.Next(3) == 0
                    ? new AclDeleteCommand(ReplicatedKind.Tokens.Delete, [id])
                    : new AclSetCommand(Token(random, id, isLocal: random.Next(5) == 0)));
            }

            List<AclRecord> original = Travel(ReplicatedKind.Tokens, primary);
            var difference = AclDifference.Between(ReplicatedKind.Tokens, ReplicatedKind.Tokens.All(copy.Store.Current, null).Records, original);
            copy.Apply(new AclDeleteCommand(ReplicatedKind.Tokens.Delete, difference.Deleted));
            foreach (AclRecord record in difference.Stored)
            {
                Assert.Null(copy.Apply(new AclSetCommand(record)).Result.Refused);
            }

            Assert.Equal(Contents(primary), Contents(copy));
            Assert.NotNull(copy.Store.Current.AclToken("only-there").Token);
            Assert.Empty(AclDifference.Between(ReplicatedKind.Tokens, ReplicatedKind.Tokens.All(copy.Store.Current, null).Records, original).Stored);
        }
    }

    [Fact]
    public void Records_travel_in_pages_whose_order_is_that_of_their_keys()
    {
        var primary = new StoreLog();
        for (int i = 0; i < 40; i++)
        {
            primary.Apply(new AclSetCommand(AclContents.Hashed(new PolicyRecord { Id = $"P{i * 7 % 40:00}", Name = $"p{i}", Rules = new string('#', 100_000) })));
        }

        byte[] first = ReplicaPage.Write(ReplicatedKind.Policies, ReplicatedKind.Policies.All(primary.Store.Current, null).Records, after: string.Empty);
        Assert.InRange(first.Length, 1_000_000, 1_300_000);
        Assert.Equal(Enumerable.Range(0, 40).Select(i => $"P{i:00}"), Travel(ReplicatedKind.Policies, primary).Select(ReplicatedKind.Policies.KeyOf));
    }

    /// <summary>An older release has copied it without them, and with the hash.</summary>
    [Fact]
    public void A_copy_that_lacks_templated_policies_is_made_again()
    {
        RoleRecord original = AclContents.Hashed(new RoleRecord { Id = "r", Name = "r", TemplatedPolicies = [new("builtin/dns", "", [])] });
        Assert.Equal([original], AclDifference.Between(ReplicatedKind.Roles, [original with { TemplatedPolicies = [] }], [original]).Stored);
        Assert.Empty(AclDifference.Between(ReplicatedKind.Roles, [original], [original]).Stored);
    }

    /// <summary>The other kinds go on meanwhile, so that nobody else would begin again with this one.</summary>
    [Fact]
    public async Task A_copy_that_the_log_does_not_take_is_made_again()
    {
        var primary = new StoreLog();
        primary.Apply(new AclSetCommand(AclContents.Hashed(new PolicyRecord { Id = "p", Name = "p" })));
        int refusals = 0;
        var copy = new StoreLog { Refuse = _ => refusals++ == 0 ? ConsensusFailure.OutOfSpace : null };
        var time = new ManualTime();
        var replicator = new AclReplicator(
            new AclOptions { IsEnabled = true, PrimaryDatacenter = "dc1" },
            (request, _) => new(AnswerOf(primary, request)),
            new ApiSource("s1", "dc2", string.Empty),
            copy.Store,
            copy,
            new ReplicationStatus(time),
            time,
            NullLogger<AclReplicator>.Instance);
        using var stop = new CancellationTokenSource();
        Task running = replicator.RunAsync(stop.Token);
        await time.AdvanceWhenArmedAsync(TimeSpan.FromSeconds(2));
        await Eventually.TrueAsync(() => copy.Store.Current.AclPolicy("p").Policy is not null, "the policy is copied");
        await stop.EndAsync(running);
    }

    [Theory]
    [InlineData("policies")]
    [InlineData("roles")]
    [InlineData("tokens")]
    [Searched]
    public async Task Names_and_secrets_can_change_hands_in_any_order(string kindName)
    {
        ReplicatedKind kind = ReplicatedKind.Find(kindName)!;
        var random = new Random(FreshSeed.Or(26));
        var copy = new StoreLog();
        string[] names = ["a", "b", "c", "d", "e", "f"];
        for (int round = 0; round < 20; round++)
        {
            var primary = new StoreLog();
            random.Shuffle(names);
            for (int i = 0; i < 5; i++)
            {
                string name = random.Next(2) == 0 ? names[i] : names[i].ToUpperInvariant();
                primary.Apply(new AclSetCommand(kindName switch
                {
                    "policies" => AclContents.Hashed(new PolicyRecord { Id = $"{i}", Name = name }),
                    "roles" => AclContents.Hashed(new RoleRecord { Id = $"{i}", Name = name }),
                    _ => AclContents.Hashed(new TokenRecord { AccessorId = $"{i}", SecretId = name }),
                }));
            }

            await ReplicateAsync(copy, (request, _) => new(AnswerOf(primary, request)));
            Assert.Equal(Encoded(primary), Encoded(copy));
        }

        IEnumerable<byte[]> Encoded(StoreLog log) =>
            Travel(kind, log).Select(record => new AclSetCommand(record with { CreateIndex = 0, ModifyIndex = 0 }).Encode());
    }

    [Fact]
    public async Task A_token_is_stored_after_its_roles_and_policies()
    {
        var primary = new StoreLog();
        var copy = new StoreLog();
        await ReplicateAsync(copy, (request, _) =>
        {
            // Policies and roles were just found unchanged.
            if (request.Path.EndsWith("/tokens", StringComparison.Ordinal) && primary.Applied.Count == 0)
            {
                primary.Apply(new AclSetCommand(new PolicyRecord { Id = "p", Name = "p" }));
                primary.Apply(new AclSetCommand(new RoleRecord { Id = "r", Name = "r", Policies = [new("p", "p")] }));
                primary.Apply(new AclSetCommand(new TokenRecord { AccessorId = "t", SecretId = "s", Roles = [new("r", "r")] }));
            }

            return new(AnswerOf(primary, request));
        });
        Assert.Equal(primary.Applied.Select(command => command.Type), copy.Applied.Select(command => command.Type));
    }

    /// <summary>One round for each kind: nothing waits before the first pause, which never ends.</summary>
    private static async Task ReplicateAsync(StoreLog copy, Func<ApiRequest, CancellationToken, ValueTask<ApiResponse>> primary)
    {
        var time = new ManualTime();
        var options = new AclOptions { IsEnabled = true, PrimaryDatacenter = "dc1", ReplicatesTokens = true };
        var logger = new CollectingLogger<AclReplicator>();
        var replicator = new AclReplicator(options, primary, new("s1", "dc2", ""), copy.Store, copy, new(time), time, logger);
        using var stop = new CancellationTokenSource();
        await stop.EndAsync(replicator.RunAsync(stop.Token));
        Assert.Empty(logger.Lines);
    }

    private static ApiResponse AnswerOf(StoreLog primary, ApiRequest request)
    {
        ReplicatedKind kind = ReplicatedKind.Find(request.Path[AclReplicaEndpoints.Path.Length..])!;
        return ApiResponse
            .Bytes(200, null, ReplicaPage.Write(kind, kind.All(primary.Store.Current, null).Records, request.Query["after"]))
            .WithHeader("X-Consul-Index", "2");
    }

    /// <summary>Page by page, as the replicator asks.</summary>
    private static List<AclRecord> Travel(ReplicatedKind kind, StoreLog primary)
    {
        var records = new List<AclRecord>();
        while (true)
        {
            string after = records.Count == 0 ? string.Empty : kind.KeyOf(records[^1]);
            List<AclRecord> page = ReplicaPage.Read(ReplicaPage.Write(kind, kind.All(primary.Store.Current, null).Records, after));
            if (page.Count == 0)
            {
                return records;
            }

            records.AddRange(page);
        }
    }

    private static List<(string, string, string)> Contents(StoreLog log) =>
    [
        .. ReplicatedKind.Tokens.All(log.Store.Current, null).Records.Cast<TokenRecord>()
            .Select(token => (token.AccessorId, token.SecretId, token.Description)).Order(),
    ];

    private static TokenRecord Token(Random random, string id, bool isLocal) => AclContents.Hashed(new TokenRecord
    {
        AccessorId = id,
        SecretId = "secret of " + id,
        Description = $"{random.Next(3)}",
        Local = isLocal,
    });
}
