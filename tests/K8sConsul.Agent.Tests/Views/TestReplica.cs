using K8sConsul.Api.Memory;
using K8sConsul.Server.Authorization;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.MeshCatalog;
using K8sConsul.Server.Subscriptions;
using K8sConsul.State;
using K8sConsul.State.Acl;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;
using K8sConsul.State.Snapshots;

namespace K8sConsul.Agent.Tests.Views;

/// <summary>
/// A server's state, ACLs and subscriptions, without Raft or a network. <see cref="Token"/> may read everything at first.
/// </summary>
internal sealed class TestReplica
{
    public const string Token = "reader";
    public const string ReadAll = """service_prefix "" { policy = "read" } node_prefix "" { policy = "read" }""";

    private ulong _index;

    public TestReplica(TimeProvider time, int reserveRecordsMax = DnsReserveTopic.RecordsMax, MemoryBudget? memory = null)
    {
        Authorities = new TokenAuthorizers(new AclOptions { IsEnabled = true, AllowsByDefault = false }, Store, "dc1", time);
        Topic[] topics = [.. Topics.All, new DnsReserveTopic(reserveRecordsMax), MeshTopics.ProxyInputs, MeshTopics.Directory];
        Hub = new SubscriptionHub(Store, topics, Authorities, () => new ReadFreshness(KnownLeader: true, Lag), time)
        {
            Memory = (memory ?? MemoryBudget.OfProcess(time)).Subscriptions,
        };
        Apply(SetRules(ReadAll));
        Apply(SetToken());
    }

    public static StateCommand DeleteToken { get; } = new AclDeleteCommand(CommandType.AclTokenDelete, ["accessor"]);

    public StateStore Store { get; } = new();

    public TokenAuthorizers Authorities { get; }

    public SubscriptionHub Hub { get; }

    public TimeSpan Lag { get; set; }

    public static StateCommand SetRules(string rules) => new AclSetCommand(new PolicyRecord { Id = "policy", Name = "p", Rules = rules });

    public static StateCommand SetToken(DateTimeOffset? expiry = null) => new AclSetCommand(
        new TokenRecord { AccessorId = "accessor", SecretId = Token, Policies = [new AclLink("policy", "p")], ExpirationTime = expiry });

    /// <summary>A token with a policy of its own, which has the same name.</summary>
    public static StateCommand SetOwnToken(string name, DateTimeOffset? expiry = null) => new AclSetCommand(
        new TokenRecord { AccessorId = name, SecretId = name, Policies = [new AclLink(name, name)], ExpirationTime = expiry });

    public static StateCommand SetOwnRules(string name, string rules) =>
        new AclSetCommand(new PolicyRecord { Id = name, Name = name, Rules = rules });

    public static StateCommand DeleteOwnToken(string name) => new AclDeleteCommand(CommandType.AclTokenDelete, [name]);

    public static RegisterCommand Register(int node, string service = "web", string status = CheckStatus.Passing) => new()
    {
        Node = new NodeRecord { Node = $"n{node}", Address = $"10.0.{node / 256}.{node % 256}", Datacenter = "dc1" },
        Service = new ServiceRecord { Node = $"n{node}", Id = service, Service = service, Port = 80, Tags = [$"t{node}"] },
        Checks = [new CheckRecord { Node = $"n{node}", CheckId = service, ServiceId = service, Status = status }],
    };

    public void Apply(StateCommand command)
    {
        Store.Apply(++_index, StateCommand.Decode(command.Encode()));
        Store.Publish();
    }

    /// <summary>Adds a token that may read everything, by rules that no other token has.</summary>
    public void AddReader(string name, DateTimeOffset? expiry = null)
    {
        Apply(SetOwnRules(name, $$"""{{ReadAll}} key "{{name}}" { policy = "read" }"""));
        Apply(SetOwnToken(name, expiry));
    }

    public void Restore(StateSnapshot state)
    {
        var reader = new SnapshotReader();
        foreach (ReadOnlyMemory<byte> chunk in SnapshotWriter.Write(state))
        {
            reader.Feed(chunk.ToArray());
        }

        Store.Replace(reader.Finish(), ++_index);
    }
}
