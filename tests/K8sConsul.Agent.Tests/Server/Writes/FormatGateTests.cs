using System.Reflection;
using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Mesh;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Tests.Support;
using K8sConsul.Server.Writes;
using K8sConsul.State.Acl;

namespace K8sConsul.Server.Tests.Writes;

/// <summary>A server of an older release reads a token with templated policies, and forgets them.</summary>
public sealed class FormatGateTests
{
    private static readonly TokenRecord _token = new() { AccessorId = "t", SecretId = "s" };
    private static readonly TemplatedPolicy[] _policies = [new("builtin/dns", "", [])];

    private readonly StoreLog _log = new();
    private readonly List<FormatVersion> _asked = [];
    private string? _obstacle = "server s2 is of an older release";

    public static TheoryData<AclRecord> Records =>
    [
        _token with { TemplatedPolicies = _policies },
        new RoleRecord { Id = "r", Name = "r", TemplatedPolicies = _policies },
        new BindingRuleRecord { Id = "b", BindType = BindingRuleRecord.TemplatedPolicyType, BindName = "builtin/dns" },
    ];

    private ICommandLog Log => TestWritePath.Behind(Gate, _log.Store, _log);

    private FormatGate Gate => new(_log.Store, (kind, _) =>
    {
        _asked.Add(kind);
        return ValueTask.FromResult(_obstacle);
    });

    [Theory]
    [MemberData(nameof(Records))]
    public async Task The_first_templated_policy_waits_for_the_upgrade_of_all_servers(AclRecord record)
    {
        var refusal = await Assert.ThrowsAsync<ApiRefusedException>(async () => await Log.ApplyAsync(new AclSetCommand(record)));
        Assert.Equal((500, "templated policies cannot be stored yet: server s2 is of an older release"), (refusal.Status, refusal.Message));
        Assert.Empty(_log.Applied);

        _obstacle = null;
        await Log.ApplyAsync(new AclSetCommand(record));
        await Log.ApplyAsync(new AclSetCommand(record));
        Assert.Equal([FormatVersion.TemplatedPolicies, FormatVersion.TemplatedPolicies], _asked);
        Assert.Equal(2, _log.Applied.Count);
    }

    /// <summary>An older server grants nothing for a template that it does not know, so a new name needs a format version.</summary>
    [Fact]
    public void Every_policy_template_is_a_declared_value() =>
        Assert.Equal(PolicyTemplate.All.Select(template => template.Name).Order(), PolicyTemplateNames.All.Names.Order());

    [Fact]
    public async Task The_replication_of_config_entries_asks_only_about_the_versions_that_they_use()
    {
        IEnumerable<FormatVersion> used = typeof(ConfigEntry).Assembly.GetTypes()
            .SelectMany(static type => type.GetMembers(BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Instance
                | BindingFlags.Static).Append(type))
            .Select(static member => member.GetCustomAttribute<SinceAttribute>()?.Version ?? FormatVersion.Initial)
            .Where(static version => version > FormatVersions.Unstated);

        Assert.Equal(FormatVersions.Unstated, await Gate.HighestEntryVersionAsync(TestContext.Current.CancellationToken));

        Assert.Equal(used.Distinct().OrderDescending(), _asked);
    }

    [Fact]
    public async Task Other_tokens_do_not_wait()
    {
        await Log.ApplyAsync(new AclSetCommand(_token));
        Assert.Empty(_asked);
        Assert.Single(_log.Applied);
    }
}
