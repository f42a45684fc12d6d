using K8sConsul.Clustering.Members;
using K8sConsul.Gossip;
using K8sConsul.Raft;
using K8sConsul.Server.Tests.Support;

namespace K8sConsul.Server.Tests.Leader;

/// <summary>The server s1 as a leader whose steps all end at once, on a clock that the test sets.</summary>
internal sealed class InstantLeader(StoreLog log, params RaftServer[] peers)
{
    public static readonly TimeSpan ReconnectTimeout = TimeSpan.FromHours(72);

    private MemberList _members = MemberList.Empty;

    public MemberReconciliation Core { get; } =
        new(new ReconcilerOptions("s1", "dc1", ReconnectTimeout), new RestartTracker(), log.Store.Current.Restores);

    public RaftConfiguration Configuration { get; private set; } = new(peers);

    public List<ReconcileStep> Steps { get; } = [];

    public IEnumerable<ConfigurationChange> Changes => Steps.OfType<ChangePeer>().Select(step => step.Change);

    public ServerVerdict Verdict { get; set; } = new();

    public bool Responds { get; set; }

    /// <summary>Selects the steps for which the log has no room.</summary>
    public Func<ReconcileStep, bool> Refuses { get; set; } = static _ => false;

    public TimeSpan Now { get; private set; }

    public TimeSpan Due { get; private set; }

    public bool HasForeignServers { get; set; }

    public ReconcileView View => new(_members, log.Store.Current, Configuration) { HasForeignServers = HasForeignServers };

    public static RaftServer Peer(string name, string ip) => new(new ServerId($"id-{name}"), $"{ip}:8300");

    public void See(params Member[] members)
    {
        _members = Members.List(members);
        Settle();
    }

    public void AdvanceTo(TimeSpan now)
    {
        Now = now;
        Settle();
    }

    /// <summary>Carries out a write or a change of peers.</summary>
    public void Apply(ReconcileStep step)
    {
        if (step is WriteNode write)
        {
            log.Before?.Invoke(write.Command);
            log.Apply(write.Command);
        }
        else if (step is ChangePeer change)
        {
            Assert.True(Configuration.TryApply(change.Change, out RaftConfiguration next, out string? problem), problem);
            Configuration = next;
        }
    }

    private void Settle()
    {
        ReconcilePlan plan;
        do
        {
            plan = Core.Plan(View, Now);
            foreach (ReconcileStep step in plan.Steps)
            {
                Steps.Add(step);
                Run(step);
            }
        }
        while (plan.Steps.Count > 0);

        Due = plan.Due;
    }

    private void Run(ReconcileStep step)
    {
        if (Refuses(step))
        {
            Core.Refused(step, Now);
        }
        else if (step is ExamineServer examine)
        {
            Core.Examined(examine, Verdict);
        }
        else if (step is ProbeServer probe)
        {
            Core.Probed(probe, Responds);
        }
        else
        {
            Apply(step);
            Core.Finished(step);
        }
    }
}
