using K8sConsul.State.Acl;
using K8sConsul.State.Commands;
using K8sConsul.State.Joining;
using K8sConsul.State.Snapshots;
using K8sConsul.State.Tests.Support;

namespace K8sConsul.State.Tests.Joining;

/// <summary>Join tokens and machines on a <see cref="TestStore"/>. A token's secret has the hash <c>hash of ID</c>.</summary>
internal static class Joins
{
    public static readonly DateTimeOffset Start = new(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);

    public static JoinTokenRecord Token(string id, int uses = 1) => new()
    {
        Id = id,
        SecretHash = $"hash of {id}",
        Role = JoinRoles.Client,
        CreateTime = Start,
        ExpirationTime = Start.AddHours(1),
        UsesMax = uses,
    };

    public static JoinApplication Application(string token, string node, string machine) => new()
    {
        JoinTokenId = token,
        SecretHash = $"hash of {token}",
        Role = JoinRoles.Client,
        Node = node,
        AttemptHash = machine,
        Time = Start,
    };

    public static void Add(this TestStore store, JoinTokenRecord token) => store.Apply(new JoinTokenCommand(token));

    /// <returns>Why the machine is refused, or null.</returns>
    public static string? Join(this TestStore store, JoinApplication application)
    {
        var token = new TokenRecord { AccessorId = $"accessor {store.Index}", SecretId = $"secret {store.Index}" };
        return store.Run(new EnrolCommand(application, token)).Refused;
    }

    public static string? Join(this TestStore store, string token, string node, string machine) =>
        store.Join(Application(token, node, machine));

    public static byte[] Save(StateSnapshot state) => [.. SnapshotWriter.Write(state).SelectMany(static piece => piece.ToArray())];

    public static void Restore(this TestStore store, byte[] snapshot)
    {
        store.Apply(new RestoreCommand("r", RestoreStep.Begin, []));
        store.Apply(new RestoreCommand("r", RestoreStep.Piece, snapshot));
        store.Apply(new RestoreCommand("r", RestoreStep.Commit, []));
    }
}
