using K8sConsul.Raft;
using K8sConsul.Server.Rpc.Wire;

namespace K8sConsul.Server.Replicas;

/// <summary>How the state of one server compares with that of a majority.</summary>
/// <param name="Barrier">The log entry at which the states were compared.</param>
/// <param name="Tables">The names of the tables that differ, separated by commas. Empty if the server agrees.</param>
internal sealed record ReplicaJudgement(ServerId Server, EntryId Barrier, string Tables)
{
    public static ReplicaJudgement FromWire(VerdictRequest request) =>
        new(new ServerId(request.ServerId), new EntryId(new Term(request.Term), new LogIndex(request.Index)), request.Tables);

    public VerdictRequest ToWire() =>
        new() { ServerId = Server.Value, Term = Barrier.Term.Value, Index = Barrier.Index.Value, Tables = Tables };
}
