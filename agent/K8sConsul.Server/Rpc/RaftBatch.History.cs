using K8sConsul.Raft;

namespace K8sConsul.Server.Rpc.Wire;

public sealed partial class RaftBatch
{
    /// <summary>An ID that cannot be read counts as none, so only a member is admitted with it.</summary>
    public SenderHistory History
    {
        get => new(Raft.ClusterId.Parse(ClusterId), new EntryId(new Term(LogStartTerm), new LogIndex(LogStartIndex)));
        set
        {
            ClusterId = value.Cluster?.ToString() ?? string.Empty;
            LogStartIndex = value.LogStart.Index.Value;
            LogStartTerm = value.LogStart.Term.Value;
        }
    }
}
