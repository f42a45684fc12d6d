using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;
using K8sConsul.State.Commands;
using K8sConsul.State.Migration;

namespace K8sConsul.Cli.Commands.Migration;

/// <summary>The two clusters of a switch, and the steps that differ with its direction.</summary>
internal sealed class SwitchSides(ConsulClientOptions source, ConsulClientOptions target) : IDisposable
{
    /// <summary>The target once it has the source's tokens.</summary>
    private readonly DatacenterClient _restored = new("target", WithTokenOf(source, target));

    public DatacenterClient Source { get; } = new("source", source);

    public DatacenterClient Target { get; } = new("target", target is { Token: "", TokenFile: "" } ? WithTokenOf(source, target) : target);

    public DatacenterSettings From => field ??= Source.ReadSettings();

    /// <summary>Relaying servers know only the source's tokens.</summary>
    public DatacenterSettings To => field ??= (IsBack ? Target : _restored).ReadSettings();

    public bool IsBack => From.IsK8sConsul;

    public DatacenterClient Ours => IsBack ? Source : _restored;

    public DatacenterClient Theirs => IsBack ? Target : Source;

    /// <summary>The target's state before the switch. Its autopilot configuration is about its own servers, and so stays.</summary>
    public StateArchive Replaced => field ??= IsBack ? Target.Save() : Ours.Save(MigrationApi.Save());

    /// <returns>The snapshot for the target, and the state that the target must have after its restore.</returns>
    public (StateArchive Copy, Inventory Expected) Convert(StateArchive original, Findings findings)
    {
        HashSet<string> clients = LiveMembers()
            .Where(static member => member.Tags.GetValueOrDefault("role") == Gossip.ConsulTags.ClientRole)
            .Select(static member => member.Name)
            .ToHashSet(StringComparer.OrdinalIgnoreCase);
        StateArchive copy = Handover.Prepare(IsBack ? original : original.Import(findings), findings, clients);
        copy = ReadIndexes.Raise(copy).Taking(CommandType.Autopilot, Replaced);
        if (!IsBack)
        {
            return (copy, ImportRules.Check(copy, findings));
        }

        StateArchive export = new LegacyExport(copy, From, findings).Convert();
        return (Handover.WithServersOf(Replaced, export), export.ToInventory());
    }

    /// <returns>The target's state afterwards.</returns>
    public Inventory Restore(StateArchive copy, ulong hold, DateTimeOffset now)
    {
        if (!IsBack)
        {
            Ours.Restore(copy, now, archive => MigrationApi.Restore(hold, archive));
            return Ours.Save(MigrationApi.Save()).ToInventory();
        }

        // Their servers know nothing of holds, and another command may have put them in use while this one was stopped.
        RequireHold(hold);
        Target.Restore(copy, now);
        return _restored.SaveComplete(To).ToInventory();
    }

    public void RequireHold(ulong hold)
    {
        if (Ours.ReadMigration().Stage != hold)
        {
            throw new CommandFailedException("The hold has ended during the copy, by -hold-timeout or with a change of the leader.");
        }
    }

    /// <summary>Ends the sessions that the source ended after the last comparison, and that the copy has brought back.</summary>
    /// <param name="sinceCommit">The time since the commit was sent.</param>
    public void EndRevivedSessions(StateArchive copied, Func<TimeSpan> sinceCommit)
    {
        List<SessionEntry> left = Source.Send("listing the sessions of", SessionApi.List());
        foreach (string id in SwitchRules.EndedSessions(copied, left.Select(static session => session.ID), sinceCommit()))
        {
            Ours.Send($"destroying the session {id} on", SessionApi.Destroy(id));
        }
    }

    public void Dispose()
    {
        Source.Dispose();
        Target.Dispose();
        _restored.Dispose();
    }

    private List<AgentMember> LiveMembers() => (Ours.Send("listing the members of", AgentApi.Members(string.Empty, wan: false)) ?? [])
        .FindAll(static member => member.Status == (int)MemberStatus.Alive);

    private static ConsulClientOptions WithTokenOf(ConsulClientOptions owner, ConsulClientOptions options) =>
        options with { Token = owner.Token, TokenFile = owner.TokenFile };
}
